// LogArchive: lines that are written all day and read hardly ever: compressed, in files of limited
// size and age, NAME-NUMBER.gz, which zcat reads as well. What is oldest goes first, also when the
// disk is full.
//
// Its calls block. One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/result.h"

namespace covey {

inline constexpr int64_t kHourMs = 3600 * 1000;

struct ArchiveLimits {
  uint64_t bytes_max = 0;           // of all files
  int64_t age_max_ms = 0;           // of a file's last line
  uint64_t bytes_per_hour_max = 0;  // written, for the sake of the disk; 0: as many as come
};

class LogArchive {
 public:
  LogArchive(std::string folder, std::string name)
      : folder_(std::move(folder)), name_(std::move(name)) {}

  // All of the lines or none. Errors: kOverloaded (bytes_per_hour_max), kNoSpace, kIo.
  Status append(std::string_view lines, const ArchiveLimits& limits, WallTime now);
  // Does not look at the disk, which may be asleep, before a file can have become too old.
  void remove_expired(const ArchiveLimits& limits, WallTime now);

  struct Found {
    std::vector<std::string> lines;  // as they came, without line breaks
    bool more = false;               // older ones
    int64_t since_ms = 0;            // what came before is gone; 0: there is nothing
  };
  // The last `most` lines that have `text` in them.
  Found find(std::string_view text, size_t most) const;

 private:
  struct OldFile {
    int64_t number = 0;  // when it was begun, in milliseconds
    uint64_t bytes = 0;
    int64_t changed_ms = 0;
  };
  std::vector<OldFile> files() const;  // the oldest first
  void remove_old(const ArchiveLimits& limits, WallTime now);
  std::string path_of(int64_t number) const;
  Status write(std::string_view packed);

  const std::string folder_, name_;
  int64_t current_ = 0;    // 0: none yet. What another process left may have been cut short
  uint64_t size_ = 0;      // of it
  int64_t oldest_ms_ = 0;  // no file was last changed before this; 0: not known
  int64_t hour_ = 0;
  uint64_t bytes_in_hour_ = 0;
};

// One member of a gzip file.
std::string gzip(std::string_view text);
// Calls `see` with one piece after the other, up to the end or to what is damaged. Returns whether
// it reached the end.
bool gunzip(std::string_view packed, const std::function<void(std::string_view piece)>& see);

}  // namespace covey

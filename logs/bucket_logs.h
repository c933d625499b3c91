// BucketLogs: makes objects of the lines that requests leave in the logs of buckets
// (s3gw/ops/bucket_log.h). Each node writes what came to it, every few minutes. As on AWS a line
// may be missing: what a node holds when it is killed, and what nobody could store for so long that
// kLogBytesMax of it waited.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "s3gw/ops/request_record.h"
#include "store/objects/objects.h"

namespace covey {

inline constexpr size_t kLogBytesMax = 4 * 1024 * 1024;  // that wait, of all buckets
inline constexpr size_t kLogObjectBytes = 1024 * 1024;   // so many are not kept waiting

class BucketLogs {
 public:
  // Everything outlives it.
  BucketLogs(Runtime runtime, ObjectStore& store, std::string region, Duration every)
      : runtime_(runtime), store_(store), region_(std::move(region)), every_(every) {}

  // REQUIRES: record.log has a target.
  void add(const RequestRecord& record);
  Job job();
  // Stores what waits. An error: some of it waits on.
  Task<Status> deliver(TimePoint until);

  uint64_t dropped() const { return dropped_; }  // lines, since the start

 private:
  // Lines that go into one object.
  struct Key {
    std::string target, owner, source, day;
    auto operator<=>(const Key&) const = default;
  };
  struct Lines {
    std::string text;
    uint64_t count = 0;
  };
  Task<Status> store_lines(const Key& key, std::string text, TimePoint until);
  std::string name_object(const Key& key) const;
  void drop(const Lines& lines, std::string_view why);

  Runtime runtime_;
  ObjectStore& store_;
  const std::string region_;
  const Duration every_;
  std::map<Key, Lines> waiting_;
  size_t bytes_ = 0;  // of them
  uint64_t dropped_ = 0;
};

}  // namespace covey

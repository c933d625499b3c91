// TarReader: the entries of a tar stream, through libarchive. Blocking; one thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features/bulk/tar/byte_stream.h"

struct archive;

namespace covey {

inline constexpr size_t kTarBlockBytes = 512;
// A PAX record with this prefix is an HTTP header of its entry.
inline constexpr std::string_view kPaxHeaderPrefix = "minio.metadata.";

struct TarEntry {
  enum class Kind : uint8_t { kFile, kDirectory, kHardLink, kOther };
  Kind kind = Kind::kFile;
  std::string name;  // byte for byte as in the archive
  uint64_t size = 0;
  std::vector<std::pair<std::string, std::string>> records;  // PAX records named "minio.*"
};

// Errors: kInvalid, kIncompleteBody, and those of the source. No call may follow an error.
class TarReader {
 public:
  // Without the end marker, an archive that was cut between two entries looks complete.
  TarReader(ByteStream source, bool needs_end_marker);
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;
  ~TarReader();

  // nullopt at the end. REQUIRES: the previous entry was read completely.
  Result<std::optional<TarEntry>> next();
  // Exactly so many bytes of the current entry.
  Result<std::string> read(size_t bytes);
  // How much of the source was consumed.
  uint64_t position() const;

 private:
  Result<std::string_view> supply();
  std::string_view supplied_since(uint64_t start) const;
  Status check_end(uint64_t start);
  std::unexpected<Error> error() const;

  ByteStream source_;
  const bool needs_end_marker_;
  archive* const archive_;
  bool opened_ = false, source_ended_ = false;
  Status supply_status_;
  std::string_view unsupplied_;
  // libarchive discards PAX records that it does not know, so the bytes of a header are retained.
  std::string window_;
  uint64_t window_start_ = 0;
  std::optional<uint64_t> header_start_;  // while a header is read
};

}  // namespace covey

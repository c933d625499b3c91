// ArchiveSpool: an unnamed temporary file. It is encrypted under a key that exists only in memory,
// so that no object reaches a disk in plain text. Blocking; one thread at a time.
#pragma once

#include <string>

#include "base/async/loop.h"
#include "base/async/rng.h"
#include "base/core/limits.h"
#include "features/bulk/tar/byte_stream.h"
#include "store/crypt/body_cipher.h"

namespace covey {

inline constexpr size_t kSpoolPieceBytes = 128 * kKiB;

class ArchiveSpool {
 public:
  // Closing a large file blocks, so the destructor submits that to `pool`, from the loop thread.
  ArchiveSpool(Pool& pool, Rng& rng);
  ArchiveSpool(const ArchiveSpool&) = delete;
  ArchiveSpool& operator=(const ArchiveSpool&) = delete;
  ~ArchiveSpool();

  // Errors of both: kNoSpace, kIo.
  Status open(const std::string& folder, uint64_t expected_bytes);
  // REQUIRES: every piece but the last has kSpoolPieceBytes.
  Status append(std::string_view piece);

  uint64_t size() const { return size_; }
  // From the first byte. The spool outlives the stream. Its errors: kIo.
  ByteStream read() const;

 private:
  Status check_space(uint64_t more_bytes) const;

  Pool& pool_;
  int fd_ = -1;
  uint64_t size_ = 0;
  DataKey key_;
};

}  // namespace covey

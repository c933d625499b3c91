// ReaderSource: a reader as a body to store. Its ETag is the MD5 of what was read.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "store/objects/model/body.h"
#include "store/objects/model/digest.h"

namespace covey {

class ReaderSource final : public BodySource {
 public:
  // `algorithm`: of its checksum; empty: none. `cpu` outlives it.
  ReaderSource(std::unique_ptr<BodyReader> reader, uint64_t size, std::string algorithm, Pool& cpu);

  int64_t declared_bytes() const override { return static_cast<int64_t>(size_); }
  // Errors: kIncompleteBody (the reader has not `size` bytes), and those of the reader.
  Task<Result<Blob>> next(size_t max_bytes) override;
  Task<Result<BodyDigests>> finish() override;
  // Reads the body for its digests alone.
  Task<Result<BodyDigests>> read_to_end();

 private:
  std::unique_ptr<BodyReader> reader_;
  const uint64_t size_;
  uint64_t read_ = 0;
  std::string algorithm_;
  Pool& cpu_;
  Digest md5_{DigestKind::kMd5};
  std::optional<Digest> checksum_;
  Blob left_;
};

}  // namespace covey

// CopySources: what a copy takes from its source: the bytes or the parts, and their digests.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/loop.h"
#include "store/objects/model/body.h"

namespace covey {

class ObjectData;
struct HeadAt;
namespace rows {
class ManifestPart;
}

class CopySources {
 public:
  // Both outlive it. `cpu` hashes.
  CopySources(Pool& cpu, ObjectData& data) : cpu_(cpu), data_(data) {}

  // The source's bytes as a body to store: where the copy cannot lean on the source's blocks.
  // It computes an ETag and, unless `algorithm` is empty, a checksum.
  Task<Result<std::unique_ptr<BodySource>>> body(HeadAt& source, uint64_t first, uint64_t length,
                                                 std::string algorithm);
  // ETag and checksum of those bytes: the source's own where they hold, else the bytes are read.
  Task<Result<BodyDigests>> digests(HeadAt& source, uint64_t first, uint64_t length,
                                    std::string algorithm);
  // As AWS documents: a direct one of the whole object, even where the source's is composite.
  Task<Result<Checksum>> checksum(HeadAt& source, const std::vector<rows::ManifestPart>& parts,
                                  std::string algorithm);
  // Where the copy shares the source's blocks. A small body is a part, too.
  Task<Result<std::vector<rows::ManifestPart>>> parts(HeadAt& source, TimePoint deadline);

 private:
  Pool& cpu_;
  ObjectData& data_;
};

}  // namespace covey

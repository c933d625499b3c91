#include "store/objects/copies/copy_sources.h"

#include "store/objects/bodies/manifest.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/bodies/reader_source.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/stored_size.h"

namespace covey {

Task<Result<std::unique_ptr<BodySource>>> CopySources::body(HeadAt& source, uint64_t first,
                                                            uint64_t length,
                                                            std::string algorithm) {
  CO_TRY(std::unique_ptr<BodyReader> reader, co_await data_.open(source, first, length));
  co_return std::make_unique<ReaderSource>(std::move(reader), length, std::move(algorithm), cpu_);
}

Task<Result<BodyDigests>> CopySources::digests(HeadAt& source, uint64_t first, uint64_t length,
                                               std::string algorithm) {
  const Checksum known = from_row(source.row.checksum());
  bool whole = length == source.row.size() && source.row.parts() == 0;
  if (whole && known.algorithm == algorithm) {
    BodyDigests digests;
    digests.etag = source.row.etag();
    digests.checksum = known;
    co_return digests;
  }
  CO_TRY(std::unique_ptr<BodyReader> reader, co_await data_.open(source, first, length));
  ReaderSource body(std::move(reader), length, std::move(algorithm), cpu_);
  co_return co_await body.read_to_end();
}

Task<Result<Checksum>> CopySources::checksum(HeadAt& source,
                                             const std::vector<rows::ManifestPart>& parts,
                                             std::string algorithm) {
  Checksum known = from_row(source.row.checksum());
  if (algorithm.empty() || (known.algorithm == algorithm && known.full_object)) co_return known;
  if (find_checksum_algorithm(algorithm)->full_object) {
    CO_TRY(Checksum combined, checksum_of_parts(parts, algorithm, true));
    if (!combined.value.empty()) co_return combined;
  }
  CO_TRY(BodyDigests digests,
         co_await this->digests(source, 0, source.row.size(), std::move(algorithm)));
  co_return std::move(digests.checksum);
}

Task<Result<std::vector<rows::ManifestPart>>> CopySources::parts(HeadAt& source,
                                                                 TimePoint deadline) {
  if (source.row.inline_body()) {
    CO_TRY_STATUS(co_await data_.load_inline_body(source, deadline));
    rows::ManifestPart part;
    part.set_size(source.row.size());
    part.set_etag(source.row.etag());
    if (source.row.size() > 0) {
      rows::Extent& extent = *part.add_extents() = inline_extent(
          *source.inline_body, source.row.size(), inline_compressed_bytes(source.row));
      if (source.row.has_cipher()) {
        extent.set_version(source.row.version());
        *extent.mutable_cipher() = source.row.cipher();
      }
    }
    std::vector<rows::ManifestPart> parts;
    parts.push_back(std::move(part));
    co_return parts;
  }
  co_return co_await data_.parts(source, deadline);
}

}  // namespace covey

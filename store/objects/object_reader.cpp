// GET, HEAD and the parts of an object: one linearizable read of the head; an inline body comes
// with it.
#include "store/objects/object_reader.h"

#include <algorithm>

#include "base/async/cohort.h"
#include "base/core/limits.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/refusal.h"
#include "store/objects/tables/tables.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {
namespace {

// The bytes a range asks for. RFC 9110 section 14.1.2.
Status apply_range(const RangeSpec& range, GetResult& result) {
  uint64_t size = result.info.size;
  uint64_t first = 0, last = 0;
  if (range.suffix) {
    if (*range.suffix == 0 || size == 0)
      return fail(ErrorCode::kInvalidRange, "the requested range is not satisfiable");
    first = size - std::min(size, *range.suffix);
    last = size - 1;
  } else {
    first = range.first.value_or(0);
    if (first >= size)
      return fail(ErrorCode::kInvalidRange, "the requested range is not satisfiable");
    last = range.last ? std::min(*range.last, size - 1) : size - 1;
  }
  result.first = first;
  result.length = last - first + 1;
  result.partial = true;
  result.checksum = Checksum();
  return {};
}

}  // namespace

// Narrows the result to the part that was uploaded under this number. Objects that were not made by
// multipart have one part, number 1.
Task<Status> ObjectReader::apply_part_range(HeadAt& head, uint32_t part, GetResult& result,
                                            TimePoint deadline) {
  if (head.row.parts() == 0) {
    if (part != 1) co_return fail(ErrorCode::kInvalidPart, "the requested part does not exist");
    result.partial = head.row.size() > 0;
    co_return Status();
  }
  CO_TRY(rows::ManifestChunk chunk, co_await data_.chunk_with(head, part, result.info, deadline));
  result.first = chunk.offset();
  for (const auto& row : chunk.parts()) {
    if (row.number() != part) {
      result.first += row.size();
      continue;
    }
    result.length = row.size();
    result.partial = true;
    // The part's own, under the type of the object's: clients compare it with the bytes that come.
    bool has = !row.checksum().value().empty();
    result.checksum = {has ? row.checksum().algorithm() : "", row.checksum().value(),
                       result.checksum.full_object};
    co_return Status();
  }
  co_return fail(ErrorCode::kInvalidPart, "the requested part does not exist");
}

Task<Result<GetResult>> ObjectReader::open(GetRequest request, bool with_body, TimePoint deadline) {
  CO_TRY(auto&& head, co_await heads_.find(std::move(request.bucket), request.key, request.version,
                                           with_body, deadline));
  GetResult result{.info = object_info(*head.at, std::move(request.key), head.row)};
  result.length = head.row.size();
  result.checksum = result.info.checksum;
  Status fits = check_read_conditions(request.conditions, head.row);
  if (fits && request.part_number != 0) {
    fits = co_await apply_part_range(head, request.part_number, result, deadline);
    if (!fits && !fits.is(ErrorCode::kInvalidPart))
      co_return std::unexpected<Error>(std::move(fits).error());
  } else if (fits && request.range) {
    fits = apply_range(*request.range, result);
  }
  if (fits) fits = check_client_key(result.info.encryption, request.client_key);
  if (!fits) {
    result.refused = std::move(fits).error();
    result.length = 0;
  }
  if (!with_body || result.refused) co_return result;
  co_await next_stage();
  const uint64_t first = result.first, length = result.length;
  head.client_key = std::move(request.client_key);
  CO_TRY(result.body, co_await data_.take_body(head, first, length));
  co_return result;
}

Task<Result<GetResult>> ObjectReader::get(GetRequest request, TimePoint deadline) {
  return open(std::move(request), true, deadline);
}

Task<Result<GetResult>> ObjectReader::head(GetRequest request, TimePoint deadline) {
  return open(std::move(request), false, deadline);
}

Task<Result<std::vector<PartInfo>>> ObjectReader::parts(OpenBucket bucket, std::string key,
                                                        std::optional<std::string> version,
                                                        uint32_t after, size_t limit,
                                                        TimePoint deadline) {
  CO_TRY(HeadAt head, co_await heads_.find(bucket, key, std::move(version), false, deadline));
  std::vector<PartInfo> parts;
  if (head.row.parts() == 0) co_return parts;
  CO_TRY(std::vector<rows::ManifestPart> rows, co_await data_.parts(head, deadline));
  for (const auto& row : rows) {
    if (row.number() <= after) continue;
    if (parts.size() == limit) break;
    parts.push_back(part_info(row));
  }
  co_return parts;
}

}  // namespace covey

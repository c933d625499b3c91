#include "features/import/source/old_headers.h"

#include <fmt/format.h>

#include "base/core/limits.h"
#include "features/import/source/listed_page.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

// The N of "...-N"; 0 if there is none.
uint32_t count_at_end(std::string_view text) {
  const size_t dash = text.rfind('-');
  if (dash == std::string_view::npos) return 0;
  const uint64_t count = parse_number(text.substr(dash + 1)).value_or(0);
  return count <= kPartNumberMax ? uint32_t(count) : 0;
}

void add_old_fields(const S3Reply& reply, rows::HeadRow& row) {
  constexpr std::string_view kMeta = "x-amz-meta-";
  for (const auto& [name, value] : reply.headers) {
    if (name.starts_with(kMeta)) {
      const std::string key = name.substr(kMeta.size());
      const bool again = row.user_metadata().contains(key);
      (*row.mutable_user_metadata())[key] += again ? "," + value : value;
    } else if (is_kept_header(name) && !value.empty()) {
      // Some stores keep how the upload was framed.
      if (name != "content-encoding" || value != "aws-chunked")
        (*row.mutable_headers())[name] = value;
    }
  }
}

// A wrong checksum would make clients refuse a good body, so one of an unclear kind is left out.
void add_old_checksum(const S3Reply& reply, bool minio, rows::HeadRow& row) {
  for (const ChecksumAlgorithm& algorithm : kChecksumAlgorithms) {
    const std::string_view value = reply.header(algorithm.header);
    const std::string_view digits = value.substr(0, value.find('-'));
    if (!base64_decode(digits, algorithm.bytes)) continue;
    const std::string_view type = reply.header("x-amz-checksum-type");
    const bool in_parts = row.parts() > 0;
    const bool composite =
        in_parts && (type == "COMPOSITE" || digits != value || !algorithm.full_object);
    if (!in_parts && digits != value) return;
    if (in_parts && !composite && type.empty() && algorithm.composite && !minio) return;
    rows::ChecksumValue& checksum = *row.mutable_checksum();
    checksum.set_algorithm(std::string(algorithm.name));
    checksum.set_value(composite ? fmt::format("{}-{}", digits, row.parts()) : std::string(value));
    checksum.set_composite(composite);
    return;
  }
}

Status add_old_lock(const S3Reply& reply, rows::HeadRow& row) {
  const std::string mode = lower(reply.header("x-amz-object-lock-mode"));
  const std::string hold = lower(reply.header("x-amz-object-lock-legal-hold"));
  const auto until = parse_exact_date(reply.header("x-amz-object-lock-retain-until-date"));
  const bool known = (mode.empty() || ((mode == "governance" || mode == "compliance") && until)) &&
                     (hold.empty() || hold == "on" || hold == "off");
  if (!known)
    return fail(ErrorCode::kInvalid,
                "the retention or legal hold setting is invalid; set it again in the source store");
  if (!mode.empty()) {
    row.mutable_lock()->set_mode(mode == "governance" ? 1 : 2);
    row.mutable_lock()->set_until_ms(until->ms);
  }
  if (!hold.empty()) row.mutable_lock()->set_hold(hold == "on" ? 2 : 1);
  return {};
}

}  // namespace

Result<rows::HeadRow> row_of_old_headers(const S3Reply& reply, std::string_view etag, bool minio) {
  rows::HeadRow row;
  row.set_parts(count_at_end(etag));
  add_old_fields(reply, row);
  add_old_checksum(reply, minio, row);
  TRY_STATUS(add_old_lock(reply, row));
  if (const auto tags = parse_tag_header(reply.header("x-amz-tagging")); tags && minio)
    row.mutable_tags()->insert(tags->begin(), tags->end());
  const std::string_view storage_class = reply.header("x-amz-storage-class");
  if (is_storage_class(storage_class) && storage_class != "STANDARD")
    row.set_storage_class(std::string(storage_class));
  const std::string_view encryption = reply.header("x-amz-server-side-encryption");
  if (!encryption.empty())
    row.mutable_encryption()->set_kind(encryption.starts_with("aws:kms") ? 2 : 1);
  return row;
}

std::optional<SentRange> sent_range(const S3Reply& reply) {
  const std::string_view text = reply.header("content-range");
  const size_t space = text.find(' '), dash = text.find('-'), slash = text.find('/');
  if (space >= dash || dash >= slash) return std::nullopt;
  const auto first = parse_number(text.substr(space + 1, dash - space - 1));
  const auto last = parse_number(text.substr(dash + 1, slash - dash - 1));
  if (!first || !last || *last < *first) return std::nullopt;
  return SentRange{*first, *last - *first + 1};
}

}  // namespace covey

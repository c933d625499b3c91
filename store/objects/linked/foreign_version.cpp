#include "store/objects/linked/foreign_version.h"

#include <algorithm>

#include "base/core/limits.h"
#include "base/core/text.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/storage_class.h"
#include "store/objects/versions/merge.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

constexpr size_t kForeignTextMax = 256;
constexpr int64_t kForeignTimeMax = 253'402'300'799'999;  // the end of the year 9999

std::unexpected<Error> bad_version(const char* what) {
  return fail(ErrorCode::kInvalid, std::string("a replicated version has an invalid ") + what);
}

bool has_only(std::string_view text, std::string_view beside_letters) {
  return text.empty() || is_word(text, beside_letters, kUserMetadataBytesMax);
}

bool is_time(int64_t ms) { return ms >= 0 && ms <= kForeignTimeMax; }

bool is_stamp(uint64_t stamp) { return !is_marked(stamp) && leaves_room(stamp); }

bool is_good(const rows::LockMessage& lock) {
  return lock.mode() <= 2 && lock.hold() <= 2 && is_time(lock.until_ms());
}

bool is_good(const rows::LockStatements& said) {
  return std::all_of(said.seen().begin(), said.seen().end(), is_stamp) &&
         std::all_of(said.statements().begin(), said.statements().end(),
                     [](const auto& one) { return is_good(one.lock()); });
}

Status check_digests(const std::string& etag, const rows::ChecksumValue& checksum) {
  if (etag.size() > kForeignTextMax || !has_only(etag, "-")) return bad_version("ETag");
  const bool known = checksum.algorithm().empty() || find_checksum_algorithm(checksum.algorithm());
  if (!known || checksum.value().size() > kForeignTextMax || !has_only(checksum.value(), "+/=-"))
    return bad_version("checksum");
  return {};
}

// These texts become headers of answers.
Status check_headers(const rows::HeadRow& version) {
  static constexpr std::string_view kKept[] = {"content-type",
                                               "cache-control",
                                               "content-disposition",
                                               "content-encoding",
                                               "content-language",
                                               "expires",
                                               "x-amz-website-redirect-location"};
  for (const auto& [name, value] : version.headers())
    if (std::find(std::begin(kKept), std::end(kKept), name) == std::end(kKept))
      return bad_version("header");
  for (const auto& [name, value] : version.user_metadata())
    if (!has_only(name, "!#$%&'*+-.^_`|~")) return bad_version("user metadata name");
  return {};
}

}  // namespace

Status check_foreign_version(const rows::HeadRow& version) {
  if (version.version().size() != VersionId::kSize) return bad_version("ID");
  if (!version.old_id().empty() && (!is_old_id(version.old_id()) || is_null(version)))
    return bad_version("ID");
  if (!leaves_room(version.order())) return bad_version("sequence number");
  if (version.ByteSizeLong() > kRowBytesMax * 3 / 4 || version.size() > kObjectBytesMax ||
      version.parts() > kPartNumberMax || (version.deletion() && version.size() > 0))
    return bad_version("size");
  if (!is_time(version.modified_ms())) return bad_version("date");
  if (!version.storage_class().empty() && !is_storage_class(version.storage_class()))
    return bad_version("storage class");
  if (!is_stamp(version.tags_stamp()) || !is_stamp(version.acl_stamp()))
    return bad_version("timestamp");
  if (!is_good(version.lock()) || !is_good(version.retentions()) || !is_good(version.holds()) ||
      !has_few_statements(version) || !is_time(version.compliance_until_ms()))
    return bad_version("lock");
  TRY_STATUS(check_digests(version.etag(), version.checksum()));
  return check_headers(version);
}

rows::HeadRow brief_version(const rows::HeadRow& version) {
  rows::HeadRow brief;
  brief.set_version(id_of(version)), brief.set_order(version.order());
  brief.set_null_version(version.null_version()), brief.set_deletion(version.deletion());
  brief.set_size(version.size()), brief.set_arrived_ms(version.arrived_ms());
  *brief.mutable_tags() = version.tags();
  brief.set_tags_stamp(version.tags_stamp());
  brief.set_acl(version.acl()), brief.set_acl_stamp(version.acl_stamp());
  if (version.has_lock()) *brief.mutable_lock() = version.lock();
  if (version.has_retentions()) *brief.mutable_retentions() = version.retentions();
  if (version.has_holds()) *brief.mutable_holds() = version.holds();
  brief.set_compliance_until_ms(version.compliance_until_ms());
  if (version.has_default_retention()) drop_default_retention(brief);
  if (is_null(version)) brief.set_etag(version.etag());  // for are_twins()
  return brief;
}

rows::HeadRow whole_version(const rows::HeadRow& version) {
  rows::HeadRow whole = brief_version(version);
  whole.set_etag(version.etag()), whole.set_modified_ms(version.modified_ms());
  whole.set_storage_class(version.storage_class()), whole.set_parts(version.parts());
  whole.set_by_lifecycle(version.by_lifecycle()), whole.set_old_id(version.old_id());
  *whole.mutable_headers() = version.headers();
  *whole.mutable_user_metadata() = version.user_metadata();
  if (version.has_checksum()) *whole.mutable_checksum() = version.checksum();
  if (version.has_encryption()) whole.mutable_encryption()->set_kind(version.encryption().kind());
  return whole;
}

Result<rows::HeadRow> admit_version(const BucketState& bucket, const rows::HeadRow& sent) {
  rows::HeadRow version = whole_version(sent);
  TRY_STATUS(check_foreign_version(version));
  if (has_locks(version) && !bucket.lock.enabled)
    return fail(ErrorCode::kInvalid, "the version is locked, but bucket " + bucket.name +
                                         " does not have Object Lock enabled");
  version.set_id(version.version());
  version.clear_version();
  version.set_owner(bucket.owner);
  if (version.storage_class() == "STANDARD") version.clear_storage_class();
  if (bucket.public_access.block_acls || bucket.ownership == Ownership::kBucketOwnerEnforced)
    version.clear_acl();
  return version;
}

Result<rows::ManifestPart> admit_part(const rows::ManifestPart& sent) {
  TRY_STATUS(check_digests(sent.etag(), sent.checksum()));
  if (sent.size() > kPutBytesMax || sent.number() == 0 || sent.number() > kPartNumberMax ||
      !is_time(sent.modified_ms()))
    return bad_version("part");
  rows::ManifestPart part;
  part.set_number(sent.number()), part.set_size(sent.size()), part.set_etag(sent.etag());
  part.set_modified_ms(sent.modified_ms());
  if (sent.has_checksum()) *part.mutable_checksum() = sent.checksum();
  return part;
}

Encryption encryption_here(const BucketState& bucket, const rows::HeadRow& sent) {
  Encryption asked;
  if (bucket.encryption.kind != Encryption::Kind::kNone || !sent.has_encryption()) return asked;
  const bool kms = sent.encryption().kind() == static_cast<uint32_t>(Encryption::Kind::kKms);
  asked.kind = kms ? Encryption::Kind::kKms : Encryption::Kind::kServer;
  return asked;
}

}  // namespace covey

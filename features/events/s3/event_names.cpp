#include "features/events/s3/event_names.h"

#include <algorithm>

#include "features/events/core/rules.h"
#include "features/events/s3/format.h"

namespace covey {
namespace {

using Change = rows::ChangeRow;

struct ChangeNames {
  Change::Name change;
  std::string_view aws, minio;
};
// MinIO has no event for ACLs, and AWS has none for legal holds.
constexpr ChangeNames kChangeNames[] = {
    {Change::PUT, "s3:ObjectCreated:Put", "s3:ObjectCreated:Put"},
    {Change::POST, "s3:ObjectCreated:Post", "s3:ObjectCreated:Post"},
    {Change::COPY, "s3:ObjectCreated:Copy", "s3:ObjectCreated:Copy"},
    {Change::COMPLETE, "s3:ObjectCreated:CompleteMultipartUpload",
     "s3:ObjectCreated:CompleteMultipartUpload"},
    {Change::DELETE, "s3:ObjectRemoved:Delete", "s3:ObjectRemoved:Delete"},
    {Change::DELETE_MARKER, "s3:ObjectRemoved:DeleteMarkerCreated",
     "s3:ObjectRemoved:DeleteMarkerCreated"},
    {Change::EXPIRE, "s3:LifecycleExpiration:Delete", "s3:ObjectRemoved:Delete"},
    {Change::EXPIRE_MARKER, "s3:LifecycleExpiration:DeleteMarkerCreated",
     "s3:ObjectRemoved:DeleteMarkerCreated"},
    {Change::TRANSITION, "s3:LifecycleTransition", "s3:ObjectTransition:Complete"},
    {Change::TAGS_PUT, "s3:ObjectTagging:Put", "s3:ObjectCreated:PutTagging"},
    {Change::TAGS_DELETE, "s3:ObjectTagging:Delete", "s3:ObjectCreated:DeleteTagging"},
    {Change::ACL, "s3:ObjectAcl:Put", "s3:ObjectAcl:Put"},
    {Change::RETENTION, "s3:ObjectRetention:Put", "s3:ObjectCreated:PutRetention"},
    // Not MinIO's name: readers of AWS's format take every "ObjectCreated:" for a new object.
    {Change::LEGAL_HOLD, "s3:ObjectLegalHold:Put", "s3:ObjectCreated:PutLegalHold"},
    {Change::NOT_SENT, "s3:Replication:OperationFailedReplication",
     "s3:Replication:OperationFailedReplication"},
};

// Clients ask for these by default, or bring them along from other stores.
constexpr std::string_view kNeverCaused[] = {
    // AWS's.
    "s3:IntelligentTiering", "s3:MultipartUpload:Aborted", "s3:MultipartUpload:PartCopied",
    "s3:MultipartUpload:PartUploaded", "s3:ObjectAnnotation:Delete", "s3:ObjectAnnotation:Put",
    "s3:ObjectRestore:Completed", "s3:ObjectRestore:Delete", "s3:ObjectRestore:Post",
    "s3:ReducedRedundancyLostObject", "s3:Replication:OperationMissedThreshold",
    "s3:Replication:OperationNotTracked", "s3:Replication:OperationReplicatedAfterThreshold",
    // MinIO's.
    "s3:BucketCreated:*", "s3:BucketRemoved:*", "s3:LifecycleDelMarkerExpiration:Delete",
    "s3:ObjectAccessed:Attributes", "s3:ObjectAccessed:Get", "s3:ObjectAccessed:GetLegalHold",
    "s3:ObjectAccessed:GetRetention", "s3:ObjectAccessed:Head", "s3:ObjectCreated:PutEncryption",
    "s3:ObjectRemoved:DeleteAllVersions", "s3:ObjectRemoved:NoOP", "s3:ObjectTransition:Failed",
    "s3:Replication:OperationCompletedReplication", "s3:Scanner:BigPrefix",
    "s3:Scanner:LargeVersions", "s3:Scanner:ManyVersions"};

// "s3:ObjectRemoved:*" covers "s3:ObjectRemoved:Delete".
bool name_covers(std::string_view asked, std::string_view name) {
  if (asked == name) return true;
  const size_t kind_end = name.rfind(':') + 1;
  return kind_end > std::string_view("s3:").size() && asked.size() == kind_end + 1 &&
         asked.back() == '*' && asked.starts_with(name.substr(0, kind_end));
}

bool asks_for_change(std::string_view asked, const ChangeNames& names,
                     rows::TargetRow::Format format) {
  if (name_covers(asked, names.aws)) return true;
  // MinIO files changes of tags and locks under this name. They create nothing.
  if (asked == "s3:ObjectCreated:*") return false;
  // Only in MinIO's format is an expiry a deletion like any other.
  const bool expiry = names.change == Change::EXPIRE || names.change == Change::EXPIRE_MARKER;
  if (expiry && format != rows::TargetRow::MINIO) return false;
  return name_covers(asked, names.minio);
}

}  // namespace

std::string_view event_name(rows::ChangeRow::Name name, rows::TargetRow::Format format) {
  if (name == Change::TEST) return "s3:TestEvent";
  for (const ChangeNames& names : kChangeNames)
    if (names.change == name) return format == rows::TargetRow::MINIO ? names.minio : names.aws;
  return "s3:Unknown:Change";  // a later release has recorded it
}

std::optional<uint32_t> changes_named(std::string_view asked, rows::TargetRow::Format format) {
  uint32_t bits = 0;
  for (const ChangeNames& names : kChangeNames)
    if (asks_for_change(asked, names, format)) bits |= bit_of(names.change);
  const bool known =
      bits != 0 || std::any_of(std::begin(kNeverCaused), std::end(kNeverCaused),
                               [asked](std::string_view name) { return name_covers(asked, name); });
  return known ? std::optional(bits) : std::nullopt;
}

}  // namespace covey

#include "features/replication/carriers/plain_locks.h"

#include <fmt/format.h>

#include "remote/plain_listing.h"
#include "remote/s3_uploads.h"
#include "s3gw/ops/text.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

// The copy of a past version is looked for among so many of the key's versions with its size.
constexpr size_t kCopiesLookedAtMax = 100;

// A version in the old store.
struct LockedCopy {
  std::string id;  // empty: its bucket has no versions
  ObjectLock lock;
};

bool is_retained(const ObjectLock& lock, WallTime now) {
  return lock.mode != Retention::kNone && lock.until.ms > now.ms;
}

std::unexpected<Error> lock_failure(std::string_view what, const Error& error) {
  if (!is_declined(error)) return std::unexpected(error);
  return fail(kLockDeclined,
              fmt::format("the source store rejected the object's {}: {}", what, error.message));
}

// Adds the version with this id, or else the current one, if it is a copy of `version`.
Task<Status> add_if_copy(const PlainEnds& ends, const ObjectInfo& version, std::string id,
                         std::vector<LockedCopy>& copies) {
  S3Call call = ends.head(version.key, version);
  if (!id.empty()) call.query.emplace_back("versionId", std::move(id));
  const Result<S3Reply> there = co_await ends.client.call(std::move(call));
  if (!there && !is_declined(there.error())) co_return std::unexpected(there.error());
  if (!there || !is_same_version(version, *there)) co_return Status();
  LockedCopy& copy = copies.emplace_back();
  copy.id = there->header("x-amz-version-id");
  copy.lock.legal_hold = there->header("x-amz-object-lock-legal-hold") == "ON";
  copy.lock.mode =
      retention_named(there->header("x-amz-object-lock-mode")).value_or(Retention::kNone);
  copy.lock.until =
      parse_date(there->header("x-amz-object-lock-retain-until-date")).value_or(WallTime());
  co_return Status();
}

Task<Result<std::vector<LockedCopy>>> find_copies(const PlainEnds& ends,
                                                  const DesiredState& desired) {
  const ObjectInfo& version = desired.object;
  std::vector<LockedCopy> copies;
  CO_TRY_STATUS(co_await add_if_copy(ends, version, std::string(), copies));
  if (desired.imported && (copies.empty() || copies[0].id != version.version_id)) {
    CO_TRY_STATUS(co_await add_if_copy(ends, version, version.version_id, copies));
  }
  if (!copies.empty()) co_return copies;
  S3Call call = ends.call("GET", "");
  call.query.emplace_back("versions", "");
  call.query.emplace_back("encoding-type", "url");
  call.query.emplace_back("prefix", version.key);
  const Result<XmlNode> list =
      co_await ask_document(ends.client, std::move(call), "ListVersionsResult");
  if (!list) co_return lock_failure("locks", list.error());
  size_t looked = 0;
  for (const XmlNode& entry : list->children) {
    if (entry.name != "Version" || listed_key(*list, entry) != version.key ||
        listed_number(entry, "Size") != version.size)
      continue;
    CO_TRY_STATUS(
        co_await add_if_copy(ends, version, std::string(entry.value("VersionId")), copies));
    if (!copies.empty() || ++looked == kCopiesLookedAtMax) break;
  }
  co_return copies;
}

S3Call lock_call(const PlainEnds& ends, const std::string& key, const LockedCopy& copy,
                 const char* resource, std::string document) {
  S3Call call = ends.call("PUT", key);
  call.query.emplace_back(resource, "");
  if (!copy.id.empty()) call.query.emplace_back("versionId", copy.id);
  set_body_with_md5(call, std::move(document));
  return call;
}

// A store that does not know locks might take the document for the object's new body.
Task<Status> send_lock(const PlainEnds& ends, S3Call call, const char* what) {
  CO_TRY_STATUS(co_await check_takes_locks(ends, what));
  const Result<S3Reply> set = co_await ends.client.call(std::move(call));
  if (!set) co_return lock_failure(what, set.error());
  co_return Status();
}

// Returns whether the copy was changed.
Task<Result<bool>> lock_copy(const PlainEnds& ends, const ObjectInfo& version, LockedCopy copy) {
  const ObjectLock& lock = version.lock;
  const bool hold_differs = lock.legal_hold && lock.legal_hold != copy.lock.legal_hold;
  if (hold_differs) {
    XmlWriter xml("LegalHold");
    xml.element("Status", std::string_view(*lock.legal_hold ? "ON" : "OFF"));
    S3Call call = lock_call(ends, version.key, copy, "legal-hold", xml.take());
    CO_TRY_STATUS(co_await send_lock(ends, std::move(call), "legal hold"));
  }
  // Some stores keep whole seconds.
  const bool weaker =
      copy.lock.mode < lock.mode || copy.lock.until.ms / 1000 < lock.until.ms / 1000;
  if (!weaker || !is_retained(lock, ends.deps.runtime.clock.wall_now())) co_return hold_differs;
  XmlWriter xml("Retention");
  xml.element("Mode", retention_name(lock.mode));
  xml.element("RetainUntilDate", iso8601_ms(lock.until));
  S3Call call = lock_call(ends, version.key, copy, "retention", xml.take());
  // A store may count the step to compliance as the end of the governance retention.
  if (copy.lock.mode == Retention::kGovernance && lock.mode == Retention::kCompliance)
    call.headers.emplace_back("x-amz-bypass-governance-retention", "true");
  CO_TRY_STATUS(co_await send_lock(ends, std::move(call), "retention"));
  co_return true;
}

}  // namespace

S3Fields lock_headers(const ObjectLock& lock, WallTime now) {
  S3Fields headers;
  if (lock.legal_hold == true) headers.emplace_back("x-amz-object-lock-legal-hold", "ON");
  if (!is_retained(lock, now)) return headers;
  headers.emplace_back("x-amz-object-lock-mode", retention_name(lock.mode));
  headers.emplace_back("x-amz-object-lock-retain-until-date", iso8601_ms(lock.until));
  return headers;
}

Task<Result<std::optional<DesiredState>>> locked_past_version(const PlainEnds& ends, Changed thing,
                                                              uint64_t current) {
  std::optional<DesiredState> past;
  if (!thing.order || *thing.order == current) co_return past;
  const Result<VersionOrGrave> found =
      co_await ends.deps.store.linked().find(ends.bucket, thing.key, *thing.order, ends.soon());
  if (!found) co_return source_failure(found.error());
  if (!found->version || found->version->deletion()) co_return past;
  DesiredState desired = desired_state_of(ends, thing.key, *found->version);
  // A retention that has not changed went with the version, if that went at all.
  const ObjectLock& lock = desired.object.lock;
  if (lock.legal_hold == true || (thing.why == Changed::Why::kDetails && !lock.empty()))
    past = std::move(desired);
  co_return past;
}

Task<Result<LockedCopies>> make_locks_equal(const PlainEnds& ends, DesiredState version) {
  CO_TRY(const std::vector<LockedCopy> copies, co_await find_copies(ends, version));
  LockedCopies result;
  for (const LockedCopy& copy : copies) {
    CO_TRY(const bool changed, co_await lock_copy(ends, version.object, copy));
    result.found = true, result.changed |= changed;
  }
  co_return result;
}

Task<Status> check_takes_locks(const PlainEnds& ends, const char* what) {
  S3Call call = ends.call("GET", "");
  call.query.emplace_back("object-lock", "");
  const Result<XmlNode> lock =
      co_await ask_document(ends.client, std::move(call), "ObjectLockConfiguration");
  if (!lock) co_return lock_failure(what, lock.error());
  if (lock->value("ObjectLockEnabled") == "Enabled") co_return Status();
  co_return fail(kLockDeclined, fmt::format("cannot set the object's {} in the source store: "
                                            "object lock is not enabled on that bucket",
                                            what));
}

}  // namespace covey

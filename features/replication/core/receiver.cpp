#include "features/replication/core/receiver.h"

#include <algorithm>

#include "base/async/jobs.h"
#include "base/async/together.h"
#include "base/core/utf8.h"
#include "store/objects/linked/foreign_version.h"
#include "store/objects/versions/merge.h"

namespace covey {
namespace {

constexpr size_t kItemsAtOnce = 16;

rows::LinkVerdict verdict_of(rows::LinkVerdict::Kind kind, std::string why = {}) {
  rows::LinkVerdict verdict;
  verdict.set_kind(kind), verdict.set_why(std::move(why));
  return verdict;
}

// What every item would get: then the whole link has to wait.
bool stops_all(const Error& error) {
  return error.code == ErrorCode::kNoSuchBucket || error.code == ErrorCode::kNoSpace ||
         error.code == ErrorCode::kCancelled || error.code == ErrorCode::kUnavailable ||
         error.code == ErrorCode::kOverloaded;
}

rows::LinkVerdict verdict_of(const Error& error) {
  const bool refused = error.code == ErrorCode::kInvalid || error.code == ErrorCode::kDenied ||
                       error.code == ErrorCode::kNotImplemented ||
                       error.code == ErrorCode::kEntityTooLarge;
  return verdict_of(refused ? rows::LinkVerdict::REFUSED : rows::LinkVerdict::FAILED,
                    error.message.empty() ? std::string(error_name(error.code)) : error.message);
}

Status check_item(const rows::LinkItem& item, const LinkRights& may) {
  if (item.key().empty() || item.key().size() > kObjectKeyBytesMax || !is_utf8(item.key()) ||
      item.key().find('\0') != std::string::npos || !rows::LinkItem::Kind_IsValid(item.kind()))
    return fail(ErrorCode::kInvalid,
                "invalid replication request: invalid object key or change type");
  const bool deletes = item.kind() == rows::LinkItem::REMOVED || item.version().deletion();
  if (may(deletes ? LinkRight::kDelete : LinkRight::kWrite, item.key())) return {};
  return fail(ErrorCode::kDenied,
              std::string("the link's access key does not have the permission ") +
                  (deletes ? "s3:ReplicateDelete" : "s3:ReplicateObject"));
}

bool has_same_metadata(const rows::HeadRow& a, const rows::HeadRow& b) {
  const auto sorted = [](const auto& fields) { return HeaderMap(fields.begin(), fields.end()); };
  return sorted(a.headers()) == sorted(b.headers()) &&
         sorted(a.user_metadata()) == sorted(b.user_metadata());
}

const char* aspect_name(Aspect aspect) {
  switch (aspect) {
    case Aspect::kTags: return "tags differ";
    case Aspect::kAcl: return "ACL differs";
    case Aspect::kRetention: return "retention differs";
    default: return "legal hold differs";
  }
}

}  // namespace

Task<Result<std::string>> Receiver::serve(OpenBucket bucket, BodySource& body, LinkRights may,
                                          TimePoint deadline) {
  if (!may(LinkRight::kWrite, ""))
    co_return fail(ErrorCode::kDenied,
                   "The access key does not have the s3:ReplicateObject permission.");
  ReceivedRequest request(body, room_);
  Asked asked{std::move(bucket), {}, std::move(may), deadline, {}};
  CO_TRY(asked.call, co_await request.read_call());
  if (!rows::LinkCall::Verb_IsValid(asked.call.verb()))
    co_return fail(ErrorCode::kNotImplemented,
                   "The destination cluster's release does not support this request. Upgrade the "
                   "destination.");
  if (asked.call.verb() == rows::LinkCall::HELLO) {
    CO_TRY_STATUS(co_await hello(asked));
  } else if (asked.call.verb() == rows::LinkCall::LIST) {
    CO_TRY_STATUS(co_await list(asked));
  } else {
    CO_TRY_STATUS(co_await make_linked(asked));
    CO_TRY_STATUS(co_await judge_items(asked, request));
  }
  co_return asked.answer.SerializeAsString();
}

Task<Status> Receiver::hello(Asked& asked) {
  CO_TRY(BucketRef now,
         co_await store_.buckets().find(asked.at->name, asked.deadline, Freshness::kNow));
  CO_TRY_STATUS(asked.at.renew(now));
  const std::string id(now->id.view());
  asked.answer.set_bucket_id(id);
  asked.answer.set_versions(now->versioning == Versioning::kEnabled && !now->space.available);
  asked.answer.set_lock(now->lock.enabled), asked.answer.set_keep_ms(ms_of(now->keep_removed));
  std::vector<std::string> path(asked.call.path().begin(), asked.call.path().end());
  if (path.empty() || path.size() >= kLinkPathMax ||
      std::find(path.begin(), path.end(), id) != path.end())
    co_return Status();
  const std::vector<rows::LinkedBucket> reached = co_await reach_(now, std::move(path));
  for (const rows::LinkedBucket& one : reached) *asked.answer.add_reached() = one;
  co_return Status();
}

// From then on a removal here leaves a grave, so that a late request cannot undo it.
Task<Status> Receiver::make_linked(Asked& asked) {
  auto has_versions = [&asked] {
    return asked.at->versioning == Versioning::kEnabled && !asked.at->space.available;
  };
  const bool writes = asked.call.verb() != rows::LinkCall::COMPARE;
  auto unmarked = [&asked, writes] {
    return writes && !asked.at->settings.contains(kLinkedSetting);
  };
  // Object lock may have been switched on a moment ago, too.
  const bool needs_lock =
      !asked.at->lock.enabled &&
      std::any_of(asked.call.items().begin(), asked.call.items().end(),
                  [](const rows::LinkItem& item) { return has_locks(item.version()); });
  if (has_versions() && !unmarked() && !needs_lock) co_return Status();
  CO_TRY(BucketRef now,
         co_await store_.buckets().find(asked.at->name, asked.deadline, Freshness::kNow));
  CO_TRY_STATUS(asked.at.renew(std::move(now)));
  if (!has_versions())
    co_return fail(ErrorCode::kInvalid,
                   "Versioning must be enabled on the destination bucket " + asked.at->name + ".");
  if (!unmarked()) co_return Status();
  std::optional<std::string> yes = "1";
  CO_TRY(now, co_await store_.buckets().set(asked.at->name, kLinkedSetting, std::move(yes),
                                            asked.deadline));
  co_return asked.at.renew(std::move(now));
}

Task<Status> Receiver::list(Asked& asked) {
  if (!asked.may(LinkRight::kList, asked.call.prefix()))
    co_return fail(ErrorCode::kDenied,
                   "The access key does not have the s3:ListBucketVersions permission.");
  ListVersionsRequest request;
  request.bucket = asked.at, request.prefix = asked.call.prefix(), request.limit = kLinkListedMax;
  request.key_marker = asked.call.after_key(), request.version_marker = asked.call.after_version();
  CO_TRY(ListVersionsResult page,
         co_await store_.list_versions(std::move(request), asked.deadline));
  for (const ListedVersion& version : page.versions) {
    rows::LinkAnswer::Listed& listed = *asked.answer.add_listed();
    listed.set_key(version.object.key), listed.set_version_id(version.version_id);
    listed.set_hides(version.deletion && version.latest), listed.set_kept(version.kept);
  }
  asked.answer.set_more(page.truncated), asked.answer.set_keep_ms(ms_of(asked.at->keep_removed));
  co_return Status();
}

Task<Status> Receiver::judge_items(Asked& asked, BodySource& piece) {
  const bool many =
      asked.call.verb() == rows::LinkCall::TELL || asked.call.verb() == rows::LinkCall::COMPARE;
  if (!many && asked.call.items_size() != 1)
    co_return fail(ErrorCode::kInvalid,
                   "A replication data request must contain exactly one object version.");
  for (int i = 0; i < asked.call.items_size(); ++i) asked.answer.add_verdicts();
  for (int next = 0; next < asked.call.items_size();) {
    std::vector<Task<Status>> some;
    do {
      some.push_back(judge(asked, next++, piece));
    } while (next < asked.call.items_size() && some.size() < kItemsAtOnce);
    CO_TRY_STATUS(co_await together(std::move(some)));
  }
  co_return Status();
}

Task<Status> Receiver::judge(Asked& asked, int index, BodySource& piece) {
  rows::LinkItem& item = *asked.call.mutable_items(index);
  Result<rows::HeadRow> theirs = rows::HeadRow();
  if (Status allowed = check_item(item, asked.may); !allowed) {
    theirs = std::unexpected<Error>(std::move(allowed).error());
  } else if (asked.call.verb() != rows::LinkCall::PIECE) {
    theirs = admit_version(*asked.at, item.version());
    if (theirs)
      theirs = co_await store_.linked().named_as_twin(asked.at, item.key(), std::move(*theirs),
                                                      asked.deadline);
  }
  Result<rows::LinkVerdict> verdict = rows::LinkVerdict();
  if (!theirs) {
    verdict = std::unexpected<Error>(std::move(theirs).error());
  } else if (asked.call.verb() == rows::LinkCall::TELL) {
    verdict = co_await take(asked, item, std::move(*theirs));
  } else if (asked.call.verb() == rows::LinkCall::COMPARE) {
    verdict = co_await compare(asked, item, std::move(*theirs));
  } else if (item.kind() == rows::LinkItem::REMOVED || item.version().deletion()) {
    verdict = fail(ErrorCode::kInvalid,
                   "invalid replication request: a deletion cannot include object data");
  } else {
    Status done = co_await transfer(asked, item.key(), std::move(*theirs), piece);
    if (!done) verdict = std::unexpected<Error>(std::move(done).error());
  }
  if (!verdict && stops_all(verdict.error())) co_return std::unexpected<Error>(verdict.error());
  *asked.answer.mutable_verdicts(index) = verdict ? *verdict : verdict_of(verdict.error());
  co_return Status();
}

Task<Result<rows::LinkVerdict>> Receiver::take(Asked& asked, rows::LinkItem& item,
                                               rows::HeadRow theirs) {
  LinkedVersions& versions = store_.linked();
  if (item.kind() == rows::LinkItem::REMOVED) {
    CO_TRY_STATUS(co_await versions.bury(asked.at, item.key(), std::move(theirs), asked.deadline));
  } else if (item.kind() == rows::LinkItem::WHOLE) {
    ItemBody body(std::move(*item.mutable_body()));
    CO_TRY_STATUS(
        co_await versions.arrive(asked.at, item.key(), std::move(theirs), body, asked.deadline));
  } else {
    CO_TRY(bool known,
           co_await versions.offer(asked.at, item.key(), std::move(theirs), asked.deadline));
    if (!known) co_return verdict_of(rows::LinkVerdict::WANTED);
  }
  co_return verdict_of(rows::LinkVerdict::SAME);
}

Task<Result<rows::LinkVerdict>> Receiver::compare(Asked& asked, const rows::LinkItem& item,
                                                  rows::HeadRow theirs) {
  CO_TRY(VersionOrGrave here,
         co_await store_.linked().find(asked.at, item.key(), theirs.order(), asked.deadline));
  if (!here.version || id_of(*here.version) != id_of(theirs)) {
    const bool removed = here.grave && id_of(*here.grave) == id_of(theirs);
    co_return verdict_of(rows::LinkVerdict::WANTED,
                         removed ? "deleted at the destination" : "missing at the destination");
  }
  const rows::HeadRow& mine = *here.version;
  // Twins keep their own dates and metadata.
  const bool same_date = is_null(mine) || mine.modified_ms() == theirs.modified_ms();
  if (mine.etag() != theirs.etag() || mine.size() != theirs.size() || !same_date ||
      mine.deletion() != theirs.deletion())
    co_return verdict_of(rows::LinkVerdict::DIFFERS, "size, ETag or date differs");
  if (item.kind() == rows::LinkItem::WHOLE && !has_same_metadata(mine, theirs))
    co_return verdict_of(rows::LinkVerdict::DIFFERS, "metadata differs");
  for (Aspect aspect : kMergedAspects) {
    rows::HeadRow own = mine;
    if (merge_aspect(own, theirs, aspect) || merge_aspect(theirs, mine, aspect))
      co_return verdict_of(rows::LinkVerdict::DIFFERS, aspect_name(aspect));
  }
  co_return verdict_of(rows::LinkVerdict::SAME);
}

Task<Status> Receiver::transfer(Asked& asked, std::string key, rows::HeadRow theirs,
                                BodySource& piece) {
  const rows::LinkCall& call = asked.call;
  Transfers& transfers = store_.transfers();
  if (call.verb() == rows::LinkCall::BEGIN) {
    CO_TRY(Transfers::Begun begun,
           co_await transfers.begin(asked.at, std::move(key), std::move(theirs), call.piece_bytes(),
                                    asked.deadline));
    asked.answer.set_transfer(std::string(begun.id.view()));
    for (const auto& [number, etag] : begun.pieces) asked.answer.add_pieces(number);
    co_return Status();
  }
  const UploadId id = UploadId::from_bytes(call.transfer()).value_or(UploadId{});
  if (call.verb() == rows::LinkCall::PIECE)
    co_return co_await outcome_of(
        transfers.put_piece(asked.at, std::move(key), id, call.piece(), piece, asked.deadline));
  Transfers::Ending ending{key, id, theirs, {}, call.piece_bytes()};
  for (const rows::ManifestPart& sent : call.parts()) {
    CO_TRY(rows::ManifestPart part, admit_part(sent));
    ending.parts.push_back(std::move(part));
  }
  Status finished = co_await transfers.finish(asked.at, std::move(ending), asked.deadline);
  if (!changed_nothing(finished) && !finished.is(ErrorCode::kNoSuchUpload)) co_return finished;
  // Another sender was faster, or the version was removed meanwhile.
  CO_TRY(bool known, co_await store_.linked().offer(asked.at, std::move(key), std::move(theirs),
                                                    asked.deadline));
  if (!known) co_return fail(ErrorCode::kConflict, "the transfer is no longer in progress");
  co_return Status();
}

}  // namespace covey

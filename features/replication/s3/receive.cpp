#include "features/replication/s3/receive.h"

#include <set>

#include "base/core/limits.h"
#include "s3gw/access/replication.h"
#include "s3gw/ops/reply.h"

namespace covey {
namespace {

// The largest part of an object, and the message before it.
constexpr uint64_t kLinkRequestBytesMax = kPutBytesMax + 16 * kMiB;
constexpr size_t kRememberedRightsMax = 4096;

// What the sender of one request may do, key by key. It remembers what it has allowed, because that
// has to hold again if the bucket changes during the request.
class SenderRights {
 public:
  SenderRights(AskerRef asker, BucketRef bucket)
      : asker_(std::move(asker)), bucket_(std::move(bucket)) {}

  bool may(LinkRight right, std::string_view key) {
    if (!decide_in(*bucket_, right, key).allowed()) return false;
    if (allowed_.size() <= kRememberedRightsMax) allowed_.emplace(right, key);
    return true;
  }

  // An OpenBucket::Permit. Each item of the request asks, so the last good state is kept.
  Status renew(const BucketState& now) {
    if (now.generation <= bucket_->generation) return {};
    if (allowed_.size() > kRememberedRightsMax)
      return fail(ErrorCode::kUnavailable, "the bucket was modified during the request");
    for (const auto& [right, key] : allowed_) {
      TRY_STATUS(outcome(decide_in(now, right, key)));
    }
    bucket_ = std::make_shared<const BucketState>(now);
    return {};
  }

 private:
  Decision decide_in(const BucketState& bucket, LinkRight right, std::string_view key) const {
    if (right == LinkRight::kList) {
      Asker listing = *asker_;
      listing.context.set("s3:prefix", std::string(key));
      return decide(listing, {s3_action("s3:ListBucketVersions"), {}, {}}, bucket, nullptr);
    }
    const auto what = right == LinkRight::kWrite ? Replicating::kObject : Replicating::kDelete;
    if (key.empty()) return decide_some_replication(*asker_, what, bucket);
    return decide_replication(*asker_, what, key, bucket);
  }

  const AskerRef asker_;
  BucketRef bucket_;
  std::set<std::pair<LinkRight, std::string>> allowed_;
};

// The body says what is done. If nothing protects it, anybody on the way could say something else.
Status check_protected(const Call& call) {
  if (call.who.identity.anonymous)
    return s3_error(S3Code::kAccessDenied, "This operation requires a signed request.");
  const VerifiedSignature& signature = call.who.identity.signature;
  if (signature.place != VerifiedSignature::Place::kHeader)
    return s3_error(S3Code::kAccessDenied,
                    "This operation does not support presigned URLs. Sign the request with the "
                    "Authorization header.");
  const Payload payload = call.who.payload;
  if (call.http.tls || (payload != Payload::kUnsigned && payload != Payload::kUnsignedTrailer))
    return {};
  return s3_error(
      S3Code::kAccessDenied,
      "This operation requires a signed payload or TLS. Sign the payload, or use HTTPS.");
}

// The store names no code of S3. Without one the sender would not hear the reason.
std::unexpected<Error> for_sender(Error error) {
  if (error.detail.empty() && error.code == ErrorCode::kInvalid)
    return s3_error(S3Code::kInvalidRequest, std::move(error.message));
  if (error.detail.empty() && error.code == ErrorCode::kDenied)
    return s3_error(S3Code::kAccessDenied, std::move(error.message));
  if (error.detail.empty() && error.code == ErrorCode::kTooLarge)
    return s3_error(S3Code::kEntityTooLarge, std::move(error.message));
  return std::unexpected<Error>(std::move(error));
}

HttpResponse bytes_reply(std::string bytes) {
  HttpResponse reply = empty_reply(200);
  reply.set("Content-Type", "application/octet-stream");
  reply.body = Blob::own(std::move(bytes));
  return reply;
}

// A key that was made a moment ago may be known here before its policy is.
Task<Status> require(Call& call, Decision (*decide_call)(const Call&)) {
  if (decide_call(call).allowed()) co_return Status();
  (void)co_await policies_changed(call);
  co_return outcome(decide_call(call));
}

Decision may_bring_objects(const Call& call) {
  return decide_some_replication(*call.asker, Replicating::kObject, *call.bucket);
}

Decision may_bring_users(const Call& call) {
  return decide_service(*call.asker, "covey:ReplicateUsers", "*");
}

}  // namespace

ReplyTask serve_link_call(Call& call, Links& links) {
  CO_TRY_STATUS(check_protected(call));
  CO_TRY_STATUS(co_await require(call, may_bring_objects));
  CO_TRY(auto body, open_body(call.http, call.who, ChecksumPlan(), call.gateway.hashing()));
  if (body->declared_bytes() < 0) co_return s3_error(S3Code::kMissingContentLength);
  if (static_cast<uint64_t>(body->declared_bytes()) > kLinkRequestBytesMax)
    co_return s3_error(S3Code::kEntityTooLarge);

  auto rights = std::make_shared<SenderRights>(call.asker, call.bucket.state());
  (void)rights->may(LinkRight::kWrite, "");  // so that a change of the bucket is judged by it, too
  OpenBucket bucket =
      open_permitted(call.bucket.state(), *call.asker,
                     [rights](const BucketState& now) { return rights->renew(now); });
  LinkRights may = [rights](LinkRight right, std::string_view key) {
    return rights->may(right, key);
  };
  auto answer = co_await links.serve(std::move(bucket), *body, std::move(may), call.long_after());
  if (!answer) co_return for_sender(std::move(answer).error());
  co_return bytes_reply(std::move(*answer));
}

ReplyTask serve_user_sync_call(Call& call, UserSyncDoor& users) {
  CO_TRY_STATUS(check_protected(call));
  CO_TRY_STATUS(co_await require(call, may_bring_users));
  std::optional<AccessKey> key = call.gateway.users().find(call.who.identity.access_key);
  if (!key || call.who.identity.session)
    co_return s3_error(S3Code::kAccessDenied,
                       "This operation does not accept temporary credentials. Use the access key "
                       "created by `covey link accept --users`.");
  UserSyncDoor::Request request;
  request.key = std::move(*key);
  request.may_replicate = [asker = call.asker](const BucketState& bucket) {
    return decide_some_replication(*asker, Replicating::kObject, bucket).allowed();
  };
  CO_TRY(request.sealed,
         co_await read_small_body(call.http, call.who, kUserSyncBytesMax, call.runtime().cpu));
  auto answer = co_await users.serve(std::move(request));
  if (!answer) co_return for_sender(std::move(answer).error());
  call.changes_iam = !answer->changed.empty();
  call.log_reason = std::move(answer->changed);
  co_return bytes_reply(std::move(answer->sealed));
}

}  // namespace covey

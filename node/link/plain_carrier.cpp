#include "node/link/plain_carrier.h"

#include <algorithm>

#include "node/link/plain_check.h"
#include "node/link/plain_listing.h"
#include "node/link/plain_uploads.h"
#include "s3gw/http/header_text.h"
#include "store/objects/bodies/digest.h"

namespace covey {
namespace {

constexpr size_t kPlainBatchMax = 32;
// Keys at once, over all batches. Each needs a connection.
constexpr size_t kPlainKeysAtOnce = 64;
// How often a key that changes while it is sent is begun again within one try.
constexpr size_t kPlainRoundsMax = 3;
// The error for an object that no try can send. S3Client never gives it.
constexpr ErrorCode kNeverSendable = ErrorCode::kInvalidArgument;

// The answer to a HEAD has no words. If the store refuses one, the write that follows gets them.
bool leaves_open(const Error& error) {
  const int status = refusal_of(error).status;
  return status / 100 == 3 || (status / 100 == 4 && status != 429);
}

Task<Result<bool>> make_tags_equal(const PlainEnds& ends, ObjectInfo object) {
  S3Call ask = ends.call("GET", object.key);
  ask.query.emplace_back("tagging", "");
  const Result<XmlNode> has = co_await ask_document(ends.client, std::move(ask), "Tagging");
  if (has) {
    std::map<std::string, std::string> tags;
    const XmlNode none, *set = has->child("TagSet");
    for (const XmlNode& tag : (set ? *set : none).children)
      if (tag.child("Key"))
        tags[tag.child("Key")->text] = tag.child("Value") ? tag.child("Value")->text : "";
    if (tags == object.tags) co_return false;
  } else if (!leaves_open(has.error()) && !has.is(ErrorCode::kNotImplemented)) {
    co_return tl::unexpected(has.error());
  } else if (object.tags.empty()) {
    co_return false;  // the store has no tags, or the key may not see them
  }
  S3Call call = ends.call(object.tags.empty() ? "DELETE" : "PUT", object.key);
  call.query.emplace_back("tagging", "");
  if (!object.tags.empty()) {
    XmlWriter xml("Tagging");
    xml.open("TagSet");
    for (const auto& [key, value] : object.tags) {
      xml.open("Tag");
      xml.element("Key", key);
      xml.element("Value", value);
      xml.close("Tag");
    }
    xml.close("TagSet");
    call.body = Blob::own(xml.take());
    call.headers.emplace_back("content-md5",
                              base64_encode(digest(DigestKind::kMd5, call.body.view())));
  }
  CO_TRY_STATUS(co_await ends.client.call(std::move(call)));
  co_return true;
}

class PlainCarrier final : public Carrier {
 public:
  PlainCarrier(const rows::LinkRow& link, CarrierDeps deps)
      : deps_(deps), client_(deps.runtime, remote_of(link)) {}

  size_t batch_max() const override { return kPlainBatchMax; }

  Task<std::vector<Carried>> carry(BucketRef bucket, Destination to,
                                   std::vector<Changed> things) override {
    const PlainEnds ends{deps_, client_, bucket, to.bucket()};
    std::vector<Carried> results(things.size());
    Scope scope;
    for (size_t i = 0; i < things.size(); ++i)
      scope.spawn(carry_one(ends, to, std::move(things[i]), results[i]));
    co_await scope.join();
    if (std::ranges::any_of(results, &Carried::sent)) co_await uploads_.sweep(ends, to);
    co_return results;
  }

  Task<Result<Greeting>> greet(std::string bucket, std::vector<std::string> path) override {
    S3Call call;
    call.bucket = std::move(bucket);
    call.query.emplace_back("list-type", "2");
    call.query.emplace_back("encoding-type", "url");
    call.query.emplace_back("max-keys", "1");
    const Result<XmlNode> list =
        co_await ask_document(client_, std::move(call), "ListBucketResult");
    if (!list) co_return fail(list.code(), list.error().message);
    Greeting greeting;
    greeting.said = "an S3 store";
    co_return greeting;
  }

  Task<Result<CheckPage>> check(BucketRef bucket, Destination to, std::string from) override {
    const PlainEnds ends{deps_, client_, bucket, to.bucket()};
    Result<CheckPage> page = co_await plain_check(ends, to, std::move(from));
    if (!page) co_return fail(page.code(), page.error().message);
    co_return page;
  }

  void interrupt() override { client_.interrupt(); }

 private:
  Task<void> carry_one(const PlainEnds& ends, const Destination& to, Changed thing,
                       Carried& result) {
    co_await room_.acquire();
    Result<bool> sent = false;
    for (size_t round = 0; round < kPlainRoundsMax; ++round) {
      sent = co_await make_equal(ends, to, thing);
      if (!sent.is(ErrorCode::kStale)) break;
    }
    result.sent = sent && *sent;
    result.outcome.kind = SendOutcome::Kind::kTaken;
    if (!sent) result.outcome = plain_outcome(sent.error());
    result.hopeless = sent.is(kNeverSendable);
    // A waiter that ends without waiting would else run on this stack, and so would the next.
    if (room_.waiting() > 0) co_await deps_.runtime.loop.yield();
    room_.release();
  }

  // Returns whether the other side was changed.
  Task<Result<bool>> make_equal(const PlainEnds& ends, const Destination& to, Changed thing) {
    CO_TRY(const PlainWish wish, co_await plain_wish(ends, to, thing));
    if (wish.kind == PlainWish::Kind::kNothing) {
      co_await uploads_.abandon(ends, thing.key);
      co_return false;
    }
    if (wish.object.encryption.kind == Encryption::Kind::kClient)
      co_return fail(kNeverSendable, std::string(kUnderClientKey));
    if (!ends.bucket->import.id.empty()) {
      CO_TRY(const bool fetched, co_await deps_.store.far().save_null(ends.bucket, thing.key));
      if (fetched) co_return fail(ErrorCode::kStale, "it changed while it was sent");
    }
    const Result<S3Reply> there = co_await client_.call(ends.head(thing.key, wish.object));
    if (!there && !leaves_open(there.error())) co_return tl::unexpected(there.error());

    if (wish.kind == PlainWish::Kind::kAbsent) {
      co_await uploads_.abandon(ends, thing.key);
      // In a bucket with versions, each DELETE would add a marker.
      if (!there && refusal_of(there.error()).status == 404) co_return false;
      const Result<S3Reply> deleted = co_await client_.call(ends.call("DELETE", thing.key));
      if (!deleted && !deleted.is(ErrorCode::kNoSuchKey)) co_return tl::unexpected(deleted.error());
      co_return true;
    }
    if (there && is_same_object(wish.object, *there)) {
      co_await uploads_.abandon(ends, thing.key);
      co_return co_await make_tags_equal(ends, wish.object);
    }
    CO_TRY_STATUS(co_await send_object(ends, wish.object));
    co_return true;
  }

  Task<Status> send_object(const PlainEnds& ends, ObjectInfo object) {
    S3Call put = ends.call("PUT", object.key);
    put.headers = plain_headers(object);
    for (const auto& [name, value] : put.headers)
      if (std::ranges::any_of(value, is_control))
        co_return fail(kNeverSendable,
                       "its metadata has a control character, which no header can carry. Write it "
                       "again without that");
    CO_TRY(std::vector<uint64_t> sizes, co_await plain_parts(ends, object));
    if (sizes.empty()) {
      co_await uploads_.abandon(ends, object.key);
      CO_TRY_STATUS(co_await send_range(ends, std::move(put), object, 0, object.size));
      co_return Status();
    }
    CO_TRY(const bool resumed, co_await uploads_.send(ends, object, std::move(sizes)));
    if (resumed) {
      CO_TRY_STATUS(co_await make_tags_equal(ends, object));
    }
    co_return Status();
  }

  const CarrierDeps deps_;
  S3Client client_;
  PlainUploads uploads_;
  Semaphore room_{kPlainKeysAtOnce};
};

}  // namespace

SendOutcome plain_outcome(const Error& error) {
  using Kind = SendOutcome::Kind;
  const auto as = [&](Kind kind) { return SendOutcome{kind, error.message}; };
  const S3Refusal refusal = refusal_of(error);
  if (refusal.status == 0) {
    if (error.code == ErrorCode::kCorrupt || error.code == kNeverSendable)
      return as(Kind::kRefused);
    // One key may be unreadable here, or all of them.
    const bool here = error.code == ErrorCode::kStale || error.code == ErrorCode::kIo;
    return as(here ? Kind::kFault : Kind::kAway);
  }
  // A policy may deny one prefix, or all.
  if (refusal.code == "AccessDenied" || refusal.status == 500) return as(Kind::kFault);
  switch (error.code) {
    case ErrorCode::kDenied:
    case ErrorCode::kNoSuchBucket:
    case ErrorCode::kNoSpace:
    case ErrorCode::kOverloaded:
    case ErrorCode::kUnavailable: return as(Kind::kAway);
    case ErrorCode::kNotImplemented: return as(Kind::kRefused);
    case ErrorCode::kInvalid:
      if (refusal.status / 100 == 3 || refusal.code == "AuthorizationHeaderMalformed")
        return as(Kind::kAway);
      return as(refusal.code.empty() && refusal.status != 413 ? Kind::kFault : Kind::kRefused);
    default: return as(Kind::kFault);
  }
}

std::unique_ptr<Carrier> plain_carrier(const rows::LinkRow& link, CarrierDeps deps) {
  return std::make_unique<PlainCarrier>(link, deps);
}

}  // namespace covey

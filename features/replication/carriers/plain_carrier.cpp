#include "features/replication/carriers/plain_carrier.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/replication/carriers/plain_check.h"
#include "features/replication/carriers/plain_locks.h"
#include "features/replication/carriers/plain_uploads.h"
#include "remote/plain_listing.h"
#include "remote/s3_signing.h"
#include "remote/s3_uploads.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

constexpr size_t kPlainBatchMax = 32;
// Keys at once, over all batches. Each needs a connection.
constexpr size_t kPlainKeysAtOnce = 64;
// How often a key that changes while it is sent is begun again within one try.
constexpr size_t kPlainRoundsMax = 3;
// The error for an object that no try can send. S3Client never gives it.
constexpr ErrorCode kNeverSendable = ErrorCode::kInvalidArgument;
// The key of the uploads with which `covey link add` tries a store. It never becomes an object.
constexpr const char* kTrialKey = "covey-link-test";

bool is_bad_signature(const Error& error) {
  return refusal_of(error).code == "SignatureDoesNotMatch";
}

// The answer to a HEAD has no words. If the store refuses one, the write that follows gets them.
bool leaves_open(const Error& error) {
  const int status = refusal_of(error).status;
  return status / 100 == 3 || (status / 100 == 4 && status != 429);
}

Task<Result<bool>> make_tags_equal(const PlainEnds& ends, ObjectInfo object) {
  S3Call ask = ends.call("GET", object.key);
  ask.query.emplace_back("tagging", "");
  const Result<S3Reply> has = co_await ends.client.call(std::move(ask));
  if (has) {
    const XmlNode none, document = parse_store_xml(trim_space(has->body)).value_or(XmlNode());
    // Ceph 16 cannot read the tags of an upload in parts, and sends no document until they are set.
    const bool unreadable = has->body.empty() && object.size > 0;
    // A store that does not know the question sends the object, and would take the tags for a body.
    if (document.name != "Tagging" && !unreadable)
      co_return fail(ErrorCode::kUnavailable, "the destination did not return the object's tags");
    std::map<std::string, std::string> tags;
    const XmlNode* set = document.child("TagSet");
    for (const XmlNode& tag : (set ? *set : none).children)
      if (tag.child("Key"))
        tags[tag.child("Key")->text] = tag.child("Value") ? tag.child("Value")->text : "";
    if (!unreadable && tags == object.tags) co_return false;
  } else if (!leaves_open(has.error()) && !has.is(ErrorCode::kNotImplemented)) {
    co_return std::unexpected(has.error());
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
    set_body_with_md5(call, xml.take());
  }
  CO_TRY_STATUS(co_await ends.client.call(std::move(call)));
  co_return true;
}

class PlainCarrier final : public Carrier {
 public:
  PlainCarrier(const rows::LinkRow& link, CarrierDeps deps)
      : deps_(deps),
        client_(deps.runtime, remote_of(link)),
        way_back_(link.name() == kImportName),
        refused_(remembered_refusals(link)) {}

  size_t batch_max() const override { return kPlainBatchMax; }

  Task<std::vector<Carried>> carry(BucketRef bucket, Destination to,
                                   std::vector<Changed> things) override {
    const PlainEnds ends = ends_of(bucket, to);
    std::vector<Result<bool>> sent(things.size(), false);
    Scope scope;
    for (size_t i = 0; i < things.size(); ++i)
      scope.spawn(carry_one(ends, to, std::move(things[i]), sent[i]));
    co_await scope.join();
    const std::vector<Carried> results = co_await judge(ends, std::move(sent));
    if (std::ranges::any_of(results, &Carried::sent)) co_await uploads_.sweep(ends, to);
    co_return results;
  }

  Task<Result<Greeting>> greet(std::string bucket, std::vector<std::string> path) override {
    const Status listed = co_await list_one(bucket);
    if (!listed) co_return fail(listed.code(), listed.error().message);
    Greeting greeting;
    greeting.said = "generic S3 store";
    if (!path.empty()) co_return greeting;
    Result<StoreTrial> trial = co_await try_store(client_, std::move(bucket), kTrialKey);
    if (trial) {
      greeting.refused_headers = std::move(trial->refused);
      greeting.warning = std::move(trial->warning);
    } else {
      // The key may be good for some prefixes only.
      greeting.warning =
          fmt::format("test upload to {} failed: {}", kTrialKey, trial.error().message);
    }
    co_return greeting;
  }

  Task<Result<CheckPage>> check(BucketRef bucket, Destination to, std::string from) override {
    const PlainEnds ends = ends_of(bucket, to);
    Result<CheckPage> page = co_await plain_check(ends, to, std::move(from));
    if (!page) co_return fail(page.code(), page.error().message);
    co_return page;
  }

  std::vector<std::string> left_out() const override { return left_out_by(known_refusals()); }

  void interrupt() override { client_.interrupt(); }

 private:
  RefusedHeaders known_refusals() const { return refused_.value_or(RefusedHeaders()); }

  PlainEnds ends_of(const BucketRef& bucket, const Destination& to) {
    const bool with_locks = way_back_ && !bucket->import.id.empty() && bucket->lock.enabled;
    return {deps_, client_, bucket, to.bucket(), known_refusals(), with_locks};
  }

  Task<Status> list_one(std::string bucket) {
    S3Call call;
    call.bucket = std::move(bucket);
    call.query.emplace_back("list-type", "2");
    call.query.emplace_back("encoding-type", "url");
    call.query.emplace_back("max-keys", "1");
    CO_TRY_STATUS(co_await ask_document(client_, std::move(call), "ListBucketResult"));
    co_return Status();
  }

  // An error that seems to be the store's may be one object's. That object would be tried for ever,
  // with all others behind it. So the store is asked something else.
  Task<std::vector<Carried>> judge(const PlainEnds& ends, std::vector<Result<bool>> sent) {
    std::vector<Carried> results;
    std::optional<bool> store_works;
    for (const Result<bool>& one : sent) {
      Carried& result = results.emplace_back();
      result.sent = one && *one, result.hopeless = one.is(kNeverSendable);
      result.outcome.kind = SendOutcome::Kind::kTaken;
      if (one) continue;
      result.outcome = plain_outcome(one.error());
      const SendOutcome own = plain_outcome(one.error(), true);
      // A line that breaks often still brings a large object over, part by part.
      const bool of_line =
          refusal_of(one.error()).status == 0 && (!ends.answered || ends.took_part);
      if (own.kind == result.outcome.kind || of_line) continue;
      if (!store_works) {
        const Status listed = co_await list_one(ends.there);
        store_works = listed.has_value();
      }
      if (*store_works) result.outcome = own;
    }
    co_return results;
  }

  Task<void> carry_one(const PlainEnds& ends, const Destination& to, Changed thing,
                       Result<bool>& sent) {
    co_await room_.acquire();
    for (size_t round = 0; round < kPlainRoundsMax; ++round) {
      sent = co_await make_equal(ends, to, thing);
      if (!sent.is(ErrorCode::kStale)) break;
    }
    // A waiter that ends without waiting would else run on this stack, and so would the next.
    if (room_.waiting() > 0) co_await deps_.runtime.loop.yield();
    room_.release();
  }

  // Returns whether the other side was changed.
  Task<Result<bool>> make_equal(const PlainEnds& ends, const Destination& to, Changed thing) {
    CO_TRY(DesiredState desired, co_await desired_state(ends, to, thing));
    if (desired.kind == DesiredState::Kind::kNothing) {
      co_await uploads_.abandon(ends, thing.key);
      co_return false;
    }
    if (!ends.bucket->import.id.empty()) {
      CO_TRY(const bool fetched, co_await deps_.store.far().save_null(ends.bucket, thing.key));
      if (fetched) co_return fail(ErrorCode::kStale, "the object changed while it was being sent");
    }
    // First, because a past version that is sent becomes the current one there.
    Result<bool> past = false;
    if (ends.with_locks) past = co_await lock_past_version(ends, thing, desired.object.order);
    CO_TRY(const bool changed, co_await make_current_equal(ends, thing.key, std::move(desired)));
    if (!past) co_return past;
    co_return changed || *past;
  }

  Task<Result<bool>> make_current_equal(const PlainEnds& ends, std::string key,
                                        DesiredState desired) {
    ObjectInfo& object = desired.object;
    if (object.encryption.kind == Encryption::Kind::kClient)
      co_return fail(kNeverSendable, std::string(kUnderClientKey));
    const Result<S3Reply> there = co_await client_.call(ends.head(key, object));
    if (there || refusal_of(there.error()).status != 0) ends.answered = true;
    if (!there && !leaves_open(there.error())) co_return std::unexpected(there.error());

    if (desired.kind == DesiredState::Kind::kAbsent) {
      co_await uploads_.abandon(ends, key);
      // In a bucket with versions, each DELETE would add a marker.
      if (!there && refusal_of(there.error()).status == 404) co_return false;
      const Result<S3Reply> deleted = co_await client_.call(ends.call("DELETE", key));
      if (!deleted && !deleted.is(ErrorCode::kNoSuchKey))
        co_return std::unexpected(deleted.error());
      co_return true;
    }
    CO_TRY_STATUS(co_await fit_to_store(ends, object));
    bool changed = true;
    // New tags on an equal imported version would make it differ from its copy here.
    const bool is_candidate = there && !(way_back_ && is_foreign_version(object, *there));
    if (is_candidate && (ends.with_locks ? is_same_version : is_same_object)(object, *there)) {
      co_await uploads_.abandon(ends, key);
      CO_TRY(changed, co_await send_tags(ends, object));
    } else {
      CO_TRY_STATUS(co_await send_object(ends, object));
    }
    if (object.lock.empty()) co_return changed;
    // Also after a PUT with the locks, since a store may ignore their headers.
    CO_TRY(const LockedCopies copies, co_await make_locks_equal(ends, desired));
    if (!copies.found)
      co_return fail(
          kLockDeclined,
          "cannot apply object lock settings: the version was not found in the source store");
    co_return changed || copies.changed;
  }

  // A past version under a legal hold goes to the old store, if it is not there.
  Task<Result<bool>> lock_past_version(const PlainEnds& ends, Changed thing, uint64_t current) {
    CO_TRY(std::optional<DesiredState> past,
           co_await locked_past_version(ends, std::move(thing), current));
    if (!past) co_return false;
    CO_TRY_STATUS(co_await fit_to_store(ends, past->object));
    CO_TRY(const LockedCopies copies, co_await make_locks_equal(ends, *past));
    if (copies.found || past->object.lock.legal_hold != true) co_return copies.changed;
    CO_TRY_STATUS(co_await check_takes_locks(ends, "legal hold"));
    CO_TRY_STATUS(co_await send_object(ends, past->object));
    CO_TRY_STATUS(co_await make_locks_equal(ends, *past));
    co_return true;
  }

  // A link that remembers nothing tries the store with the first object for which it matters.
  Task<Status> fit_to_store(const PlainEnds& ends, ObjectInfo& object) {
    const bool matters =
        !object.tags.empty() || object.headers.contains(kRedirectHeader) || object.parts > 0;
    Status tried;
    if (matters && !refused_) {
      co_await trying_.acquire();
      if (!refused_) tried = co_await learn_refusals(ends, object.key);
      trying_.release();
    }
    leave_out(known_refusals(), object);
    co_return tried;
  }

  Task<Status> learn_refusals(const PlainEnds& ends, std::string key) {
    if (ends.broken) co_return std::unexpected(*ends.broken);
    const Result<StoreTrial> trial = co_await try_store(client_, ends.there, std::move(key));
    if (trial) refused_ = trial->refused;
    if (trial.is(ErrorCode::kTimeout)) ends.broken = trial.error();
    if (trial || is_declined(trial.error())) co_return Status();
    co_return std::unexpected(trial.error());
  }

  Task<Result<bool>> send_tags(const PlainEnds& ends, ObjectInfo object) {
    if (refuses(known_refusals(), kTaggingHeader)) co_return false;
    co_return co_await make_tags_equal(ends, std::move(object));
  }

  // If the store declines the locks, the object goes without them. make_locks_equal() then says so.
  Task<Status> send_object(const PlainEnds& ends, ObjectInfo object) {
    const S3Fields bare = plain_headers(ends, object);
    for (const auto& [name, value] : bare)
      if (std::ranges::any_of(value, is_control))
        co_return fail(kNeverSendable,
                       "the object's metadata contains a control character, which cannot be sent "
                       "in an HTTP header; rewrite the object without that character");
    S3Fields locked = lock_headers(object.lock, deps_.runtime.clock.wall_now());
    if (!locked.empty()) {
      locked.insert(locked.end(), bare.begin(), bare.end());
      const Status sent = co_await send_signed(ends, object, std::move(locked));
      if (sent || !is_declined(sent.error())) co_return sent;
    }
    co_return co_await send_signed(ends, std::move(object), bare);
  }

  // Only a refusal shows how the store signs wide spaces.
  Task<Status> send_signed(const PlainEnds& ends, ObjectInfo object, S3Fields headers) {
    const bool folds = folds_wide_spaces_;
    Status sent = co_await send_body(ends, object, headers, folds);
    const bool wide =
        std::ranges::any_of(headers, [](const auto& one) { return has_wide_space(one.second); });
    if (sent || !wide || !is_bad_signature(sent.error())) co_return sent;
    sent = co_await send_body(ends, std::move(object), std::move(headers), !folds);
    if (sent) folds_wide_spaces_ = !folds;
    co_return sent;
  }

  Task<Status> send_body(const PlainEnds& ends, ObjectInfo object, S3Fields headers, bool folds) {
    S3Call put = ends.call("PUT", object.key);
    put.headers = std::move(headers), put.folds_wide_spaces = folds;
    // R2 refuses uneven parts only when all are sent. It is one of the few stores without tags.
    const bool even = wants_even_parts_ || refuses(known_refusals(), kTaggingHeader);
    CO_TRY(const std::vector<uint64_t> sizes, co_await plain_parts(ends, object, even));
    if (sizes.empty()) {
      co_await uploads_.abandon(ends, object.key);
      CO_TRY_STATUS(co_await send_range(ends, std::move(put), object, 0, object.size));
      co_return Status();
    }
    const Result<bool> resumed = co_await uploads_.send(ends, object, sizes, std::move(put));
    if (!resumed && refusal_of(resumed.error()).code == "InvalidPart" && !are_even(sizes)) {
      wants_even_parts_ = true;
      co_return fail(ErrorCode::kStale, resumed.error().message);  // the next round cuts it anew
    }
    if (!resumed) co_return std::unexpected(resumed.error());
    // Ceph 16 spoils the tags that an upload begins with.
    if (*resumed || !object.tags.empty()) {
      CO_TRY_STATUS(co_await send_tags(ends, object));
    }
    co_return Status();
  }

  const CarrierDeps deps_;
  S3Client client_;
  PlainUploads uploads_;
  Semaphore room_{kPlainKeysAtOnce};
  const bool way_back_;
  // What is known of the store.
  std::optional<RefusedHeaders> refused_;
  Semaphore trying_{1};
  bool wants_even_parts_ = false, folds_wide_spaces_ = false;
};

}  // namespace

SendOutcome plain_outcome(const Error& error, bool store_works) {
  using Kind = SendOutcome::Kind;
  const auto as = [&](Kind kind) { return SendOutcome{kind, error.message}; };
  const S3Refusal refusal = refusal_of(error);
  if (error.code == ErrorCode::kOverloaded || error.code == ErrorCode::kCancelled)
    return as(Kind::kAway);
  const Kind away = store_works ? Kind::kFault : Kind::kAway;
  if (refusal.status == 0) {
    if (error.code == ErrorCode::kCorrupt || error.code == kNeverSendable ||
        error.code == kLockDeclined)
      return as(Kind::kRefused);
    // One key may be unreadable here, or all of them.
    const bool here = error.code == ErrorCode::kStale || error.code == ErrorCode::kIo;
    return as(here ? Kind::kFault : away);
  }
  if (store_works && is_bad_signature(error))
    return {Kind::kRefused,
            "the destination returns 403 SignatureDoesNotMatch for this object but accepts other "
            "requests; check the object's key and headers for unusual characters"};
  // A policy may deny one prefix, or all.
  if (refusal.code == "AccessDenied" || refusal.status == 500) return as(Kind::kFault);
  switch (error.code) {
    case ErrorCode::kDenied:
    case ErrorCode::kNoSuchBucket:
    case ErrorCode::kNoSpace:
    case ErrorCode::kUnavailable: return as(away);
    case ErrorCode::kNotImplemented: return as(Kind::kRefused);
    case ErrorCode::kInvalid:
      if (refusal.status / 100 == 3 || refusal.code == "AuthorizationHeaderMalformed")
        return as(away);
      return as(refusal.code.empty() && refusal.status != 413 ? Kind::kFault : Kind::kRefused);
    default: return as(Kind::kFault);
  }
}

std::unique_ptr<Carrier> plain_carrier(const rows::LinkRow& link, CarrierDeps deps) {
  return std::make_unique<PlainCarrier>(link, deps);
}

}  // namespace covey

// Rights of a request: what s3gw/access decides, with what it must know fetched.
#include <algorithm>

#include "proto/events.pb.h"
#include "s3gw/access/minio_rules.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/refusal.h"
#include "store/objects/versions/version_name.h"

namespace covey {

using Verdict = Decision::Verdict;

// The reason is for the operator: clients read AWS's text.
Status outcome(const Decision& decision) {
  if (decision.allowed()) return {};
  std::string code;
  if (decision.reason == kOwnersAlone) code = describe(S3Code::kMethodNotAllowed).name;
  return fail(ErrorCode::kDenied, full_reason(decision), std::move(code));
}

// A question, and what its answer rested on of the object.
struct Answered {
  Question what;
  std::optional<ObjectFacts> object;
};

// What a request says of the bucket itself.
struct Terms {
  std::optional<std::string> expected_owner;
  bool pays = false;
  std::optional<uint64_t> generation;  // the only one under which the request may proceed
};

std::unexpected<Error> assumption_failed() {
  return fail(ErrorCode::kUnavailable, "the bucket's settings have changed; try again");
}

static Terms terms_of(const Call& call, std::string_view expected_owner_header) {
  Terms terms;
  if (auto expected = call.header(expected_owner_header)) terms.expected_owner = *expected;
  terms.pays = lower(call.header_or_empty("x-amz-request-payer")) == "requester";
  return terms;
}

// Where requesters pay they must say that they know; the owner does not.
static Status check(const Terms& terms, const Identity& who, const BucketState& bucket) {
  if (terms.generation && *terms.generation != bucket.generation) return assumption_failed();
  if (bucket.import.closed) return closed_for_import(bucket);
  if (terms.expected_owner && *terms.expected_owner != bucket.owner)
    return fail(ErrorCode::kDenied, "the bucket owner does not match the expected bucket owner");
  if (!bucket.settings.contains("requestPayment")) return {};
  if (!who.anonymous && (who.user_id == bucket.owner || terms.pays)) return {};
  return fail(ErrorCode::kDenied,
              "this is a Requester Pays bucket; the request must be signed and include "
              "x-amz-request-payer");
}

// All of it asked again when the bucket changes on the way. It owns what it needs: a store may ask
// from a task of its own.
static OpenBucket::Permit permit_of(AskerRef asker, Terms terms, std::vector<Answered> all) {
  return [asker = std::move(asker), terms = std::move(terms),
          all = std::move(all)](const BucketState& now) -> Status {
    TRY_STATUS(check(terms, asker->who, now));
    for (const Answered& one : all) {
      TRY_STATUS(outcome(decide(*asker, one.what, now, one.object ? &*one.object : nullptr)));
    }
    return {};
  };
}

// The permit beside it in the OpenBucket owns `asker`. With a plain pointer nothing is allocated.
static OpenBucket::Origin origin_of(const Asker* asker) {
  return [asker] {
    constexpr size_t kAgentBytesMax = 200;
    rows::ChangeOrigin origin;
    if (!asker->who.anonymous) origin.set_user(asker->who.display_name);
    if (const std::string* address = asker->context.find("aws:sourceip"))
      origin.set_address(*address);
    if (const std::string* agent = asker->context.find("aws:useragent"))
      origin.set_agent(agent->substr(0, kAgentBytesMax));
    origin.set_request_id(asker->request_id.data(), asker->request_id.size());
    return origin.SerializeAsString();
  };
}

// Whether the sender may know that the key is missing. That needs the right to list this key.
static bool may_hear_of(const Call& call, const std::string& key, const BucketState& bucket) {
  Asker asker = *call.asker;
  asker.context.set("s3:prefix", key);
  const Question listing{s3_action("s3:ListBucket"), {}, {}};
  return decide(asker, listing, bucket, nullptr).allowed();
}

static bool is_missing(const Error& error) {
  return error.code == ErrorCode::kNoSuchKey || error.code == ErrorCode::kNoSuchVersion;
}

bool hides_missing(const Call& call, const Error& error) {
  return is_missing(error) && error.detail != kCopySource && call.bucket && !call.key.empty() &&
         !has_minio_rules(call.who.identity, *call.bucket) &&
         !may_hear_of(call, call.key, *call.bucket);
}

static Task<Result<ObjectFacts>> read_facts(Call& call, OpenBucket bucket, Question what) {
  if (call.only_reads()) bucket.read_locally();
  GetRequest request;
  request.bucket = bucket;
  request.key = what.key;
  request.version = what.version;
  auto got = co_await call.store().head(std::move(request), call.soon());
  call.judged_on_stale |= bucket.was_stale();
  if (got) co_return ObjectFacts{got->info.owner, got->info.acl, std::move(got->info.tags)};
  if (is_missing(got.error()) && !may_hear_of(call, what.key, *bucket))
    co_return fail(ErrorCode::kDenied,
                   "the key does not exist, and the requester is not allowed to list the bucket");
  co_return std::unexpected<Error>(std::move(got).error());
}

Status check_terms(const Call& call, const BucketState& bucket,
                   std::string_view expected_owner_header) {
  return check(terms_of(call, expected_owner_header), call.who.identity, bucket);
}

// Reads the object where its ACL or tags decide.
Task<Result<OpenBucket>> open_state(Call& call, BucketRef state, AccessRequest wish) {
  Terms terms = terms_of(call, wish.expected_owner_header);
  // Encryption, storage class and quotas are chosen once, so they must not come from old settings.
  if (state == call.assumed && !call.only_reads()) terms.generation = state->generation;
  const AskerRef asker = wish.asker ? wish.asker : call.asker;
  call.judged_on_stale |= state->stale;
  CO_TRY_STATUS(check(terms, asker->who, *state));
  std::vector<Answered> all;
  all.reserve(wish.asks.size());
  std::optional<ObjectFacts> object;
  for (Question& what : wish.asks) {
    Decision decision = decide(*asker, what, *state, nullptr);
    const bool by_object = decision.verdict == Verdict::kByObject && !what.key.empty();
    if (by_object) {
      if (!object) {
        CO_TRY(object, co_await read_facts(call, OpenBucket(state), what));
      }
      decision = decide(*asker, what, *state, &*object);
    }
    CO_TRY_STATUS(outcome(decision));
    all.push_back({std::move(what), by_object ? object : std::nullopt});
  }
  OpenBucket opened(std::move(state), permit_of(asker, std::move(terms), std::move(all)),
                    origin_of(asker.get()));
  if (call.only_reads()) opened.read_locally();
  co_return opened;
}

OpenBucket open_permitted(BucketRef state, const Asker& asker, OpenBucket::Permit permit) {
  return OpenBucket(std::move(state), std::move(permit), origin_of(&asker));
}

Task<bool> policies_changed(Call& call) {
  if (call.who.identity.anonymous) co_return false;
  Status sure = co_await call.gateway.users().confirm(call.soon());
  (void)sure;
  auto now = std::make_shared<Asker>(*call.asker);
  now->policies = policies_of(call);
  const bool changed = now->policies != call.asker->policies;
  if (changed) call.asker = std::move(now);
  co_return changed;
}

static Task<Result<BucketRef>> known_bucket(BucketRef state) { co_return state; }

Task<Result<BucketRef>> find_bucket(Call& call, std::string name, Freshness freshness) {
  if (call.assumed && freshness == Freshness::kCached && call.assumed->name == name)
    return known_bucket(call.assumed);
  const ReadMode mode = call.only_reads() ? ReadMode::kStale : ReadMode::kQuorum;
  return call.store().buckets().find(std::move(name), call.soon(), freshness, mode);
}

Task<Result<BucketRef>> find_open_bucket(Call& call, std::string name, Freshness freshness) {
  CO_TRY(BucketRef state, co_await find_bucket(call, std::move(name), freshness));
  const auto& wait = call.gateway.settings().wait_until_open;
  if (!state->import.closed) co_return state;
  if (!wait) co_return closed_for_import(*state);
  co_return co_await wait(std::move(state));
}

Task<bool> may_have_old_id(Call& call, std::string bucket, std::string version) {
  if (!is_old_id(version)) co_return false;
  const auto state = co_await find_bucket(call, std::move(bucket));
  // Where the bucket cannot be read now, the request fails for that reason.
  co_return state ? (*state)->has_old_ids : !state.is(ErrorCode::kNoSuchBucket);
}

Task<Result<OpenBucket>> open_bucket(Call& call, AccessRequest wish) {
  std::string name = wish.bucket;
  Result<BucketRef> found = co_await find_bucket(call, name, wish.freshness);
  if (found && (*found)->import.closed)
    found = co_await find_open_bucket(call, name, wish.freshness);
  CO_TRY(BucketRef state, std::move(found));
  auto opened = co_await open_state(call, state, wish);
  // The gateway repeats a request that an assumed state has refused.
  if (!opened.is(ErrorCode::kDenied) || call.assumed) co_return opened;
  // A right given a moment ago through another node counts.
  bool changed = co_await policies_changed(call);
  if (wish.freshness != Freshness::kNow) {
    const uint64_t before = state->generation;
    CO_TRY(state, co_await find_bucket(call, name, Freshness::kNow));
    changed |= state->generation != before;
  }
  if (!changed) co_return opened;
  if (wish.asker) {
    auto asker = std::make_shared<Asker>(*wish.asker);
    asker->policies = call.asker->policies;
    wish.asker = std::move(asker);
  }
  co_return co_await open_state(call, std::move(state), std::move(wish));
}

// ---- what the table of rights asks

static bool has_header(const Call& call, std::string_view name) {
  if (!name.ends_with('*')) return call.header(name).has_value();
  name.remove_suffix(1);
  const auto& headers = call.http.headers;
  return std::any_of(headers.begin(), headers.end(),
                     [name](const auto& header) { return header.first.starts_with(name); });
}

static bool is_on(const Call& call, std::string_view header) {
  return lower(call.header(header).value_or("")) == "true";
}

// Does the request ask for the right of this row? `element`: one of its document.
static bool asks_for(const Call& call, const Right& row, std::string_view element) {
  switch (row.asks) {
    case Asks::kAlways:
    case Asks::kSigned: return true;
    case Asks::kHeader: return has_header(call, row.name);
    case Asks::kTags: return !call.asker->context.tags.empty();
    case Asks::kSwitch: return is_on(call, row.name);
    case Asks::kNotPrivate: return call.header(row.name).value_or("private") != "private";
    case Asks::kETag:
      if (row.name.starts_with('<')) return element == row.name;
      return trim(call.http.joined(row.name).value_or("*")) != "*";
    case Asks::kElement: return element == row.name;
    case Asks::kSource:
    case Asks::kSourceTags:
    case Asks::kEffect:
    case Asks::kShown: return false;
  }
  return true;
}

// Of the rights that depend on a request's headers, MinIO asks only for those about locks.
static bool is_only_at_aws(const Right& row) {
  const bool own = row.asks == Asks::kAlways || row.asks == Asks::kSigned ||
                   row.asks == Asks::kSource || row.asks == Asks::kEffect;
  return !own && row.name.find("object-lock") == std::string_view::npos;
}

static void add_question(std::vector<Question>& all, const Right& row, const std::string& key,
                         const std::optional<std::string>& version) {
  const bool known = std::any_of(all.begin(), all.end(),
                                 [&row](const Question& one) { return one.action == row.action; });
  const bool made = row.asks == Asks::kHeader || row.asks == Asks::kTags;
  if (!known) all.push_back({row.action, key, version, made, is_only_at_aws(row)});
}

std::vector<Question> questions_of(const Call& call, const std::string& key,
                                   const std::optional<std::string>& version,
                                   std::string_view element) {
  std::vector<Question> all;
  for (const Right& row : call.route.rights)
    if (asks_for(call, row, element)) add_question(all, row, key, version);
  return all;
}

std::vector<Question> questions_about(const Call& call, Asks asks, const std::string& key,
                                      const std::optional<std::string>& version) {
  std::vector<Question> all;
  for (const Right& row : call.route.rights)
    if (row.asks == asks) add_question(all, row, key, version);
  return all;
}

static Status check_signed(const Call& call) {
  const bool must = !call.route.rights.empty() && call.route.rights.front().asks == Asks::kSigned;
  if (!must || !call.who.identity.anonymous) return {};
  return s3_error(S3Code::kAccessDenied, "This operation requires a signed request.");
}

Task<Status> authorize(Call& call, Freshness freshness) {
  CO_TRY_STATUS(check_signed(call));
  std::optional<std::string> version;
  if (call.route.takes & kVersionId) {
    CO_TRY(version, read_version(call));
  }
  AccessRequest wish;
  wish.asks = questions_of(call, call.key, version);
  wish.bucket = call.bucket_name;
  wish.freshness = freshness;
  CO_TRY(call.bucket, co_await open_bucket(call, std::move(wish)));
  co_return Status();
}

// What is asked of the object that a request has read.
static Decision decide_read(const Call& call, const Right& row, const ObjectInfo& info) {
  const std::string* version = call.param("versionId");
  const Question what{row.action, call.key, version ? std::optional(*version) : std::nullopt, false,
                      is_only_at_aws(row)};
  const ObjectFacts facts{info.owner, info.acl, info.tags};
  return decide(*call.asker, what, *call.bucket, &facts);
}

Status check_object(const Call& call, const ObjectInfo& info) {
  for (const Right& row : call.route.rights)
    if (row.asks == Asks::kAlways) {
      TRY_STATUS(outcome(decide_read(call, row, info)));
    }
  return {};
}

void leave_out(const Call& call, const ObjectInfo& info, HttpResponse& reply) {
  for (const Right& row : call.route.rights) {
    if (row.asks != Asks::kShown) continue;
    auto of_row = [&row](const auto& header) { return header.first == row.name; };
    auto& headers = reply.headers;
    const auto shown = std::find_if(headers.begin(), headers.end(), of_row);
    if (shown != headers.end() && !decide_read(call, row, info).allowed()) headers.erase(shown);
  }
}

bool has_effect(const Call& call, std::string_view header, const std::string& key) {
  const auto& rows = call.route.rights;
  const auto row = std::find_if(rows.begin(), rows.end(), [header](const Right& one) {
    return one.asks == Asks::kEffect && one.name == header;
  });
  return row != rows.end() && is_on(call, header) &&
         decide(*call.asker, {row->action, key, {}}, *call.bucket, nullptr).allowed();
}

}  // namespace covey

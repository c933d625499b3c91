#include "admin/policies_api.h"

#include "proto/protocol.h"
#include "s3gw/access/authorize.h"
#include "s3gw/ops/text.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr std::string_view kExistingTag = "s3:ExistingObjectTag/",
                           kGivenTag = "s3:RequestObjectTag/";

// What somebody wants to know: may this user do that there?
struct Doubt {
  Asker asker;
  Question what;
  std::string bucket;
  std::map<std::string, std::string> tags;  // that the object is to have
};

bool same_name(std::string_view action, std::string_view wanted) {
  if (action.starts_with("s3:") && !lower(wanted).starts_with("s3:")) action.remove_prefix(3);
  return !action.empty() && lower(action) == lower(wanted);
}

// "GetObject", "s3:GetObjectVersion".
Status read_action(const std::string& wanted, Question& what) {
  for (const Action& action : kActions) {
    const bool version = same_name(action.version_name, wanted);
    if (!version && !same_name(action.name, wanted)) continue;
    what.action = &action;
    if (version) what.version = "null";
    return {};
  }
  return fail(ErrorCode::kInvalid,
              "unknown action " + wanted + "; expected a policy action such as s3:GetObject");
}

// "photos", "photos/cat", "arn:aws:s3:::photos/cat".
void read_resource(std::string_view resource, Doubt& doubt) {
  constexpr std::string_view kArn = "arn:aws:s3:::";
  if (resource.starts_with(kArn)) resource.remove_prefix(kArn.size());
  const size_t slash = resource.find('/');
  doubt.bucket = resource.substr(0, slash);
  if (slash != std::string_view::npos) doubt.what.key = resource.substr(slash + 1);
}

// What the request would say, by condition keys: {"aws:SourceIp": "192.0.2.7"}.
Status read_context(const std::map<std::string, std::string>& with, Doubt& doubt) {
  for (const auto& [key, text] : with) {
    std::string_view tag;
    const PolicyKey* known = find_policy_key(key, tag);
    if (!known)
      return fail(ErrorCode::kInvalid,
                  "unknown condition key " + key + "; expected a key such as aws:SourceIp");
    if (known->name == lower(kExistingTag)) {
      doubt.tags[std::string(tag)] = text;
    } else if (known->name == lower(kGivenTag)) {
      doubt.asker.context.tags[std::string(tag)] = text;
    } else if (known->name == "s3:versionid") {
      doubt.what.version = text;
    } else {
      doubt.asker.context.set(known->name, text);
    }
  }
  return {};
}

api::AccessDecision describe_decision(const Decision& decision) {
  api::AccessDecision shown{decision.allowed(), full_reason(decision),
                            std::string(decision.policy)};
  if (decision.statement)
    shown.statement = decision.statement->number, shown.sid = decision.statement->sid;
  return shown;
}

}  // namespace

PoliciesApi::PoliciesApi(AdminRegistry& admin, const AdminCore& core, ObjectStore& objects)
    : core_(core), objects_(objects) {
  admin.on(api::kListPolicies, &PoliciesApi::list, this);
  admin.on(api::kGetPolicy, &PoliciesApi::get, this);
  admin.on(api::kPutPolicy, &PoliciesApi::put, this);
  admin.on(api::kDeletePolicy, &PoliciesApi::remove, this);
  admin.on(api::kExplainAccess, &PoliciesApi::explain, this);
}

api::PolicyList PoliciesApi::policies_of(const std::string& user) const {
  const auto known = policies_.of(user);
  api::PolicyList all{.user = users_.display_name(user).value_or(""), .user_id = user};
  all.bound = is_bound(Asker{{}, known, {}});
  if (!known) return all;
  for (const auto& [name, policy] : *known) {
    const bool ready_made = policies_.document(user, name).value_or("") == ready_made_policy(name);
    all.policies.push_back({name, ready_made, policy.readable(), policy.statements().size()});
  }
  return all;
}

Task<Result<api::PolicyList>> PoliciesApi::list(api::PolicyRequest request) {
  CO_TRY(const std::string user, co_await core_.names.find(request.user, core_.soon()));
  CO_TRY_STATUS(co_await users_.confirm(core_.soon()));
  co_return policies_of(user);
}

Task<Result<api::PolicyDocument>> PoliciesApi::get(api::PolicyRequest request) {
  CO_TRY(const api::PolicyList all, co_await list(request));
  const auto kept = policies_.document(all.user_id, request.name);
  if (!kept) co_return fail(ErrorCode::kNotFound, "the user has no policy named " + request.name);
  co_return api::PolicyDocument{all.user, all.user_id, *kept};
}

Task<Result<api::PolicyList>> PoliciesApi::put(api::PolicyRequest request) {
  CO_TRY(const std::string user, co_await core_.names.find(request.user, core_.soon()));
  if (core_.topology.layout()->level < kPolicyLevel)
    co_return fail(ErrorCode::kUnavailable,
                   "some nodes are running a release that does not support policies; upgrade them, "
                   "then wait 10 minutes");
  if (request.end_sessions) {
    CO_TRY_STATUS(co_await core_.accounts.end_sessions(user, core_.soon()));
    co_return policies_of(user);
  }
  const std::string name = request.name, ready(ready_made_policy(name));
  std::string document = request.document;
  // Earlier releases let users give the name covey-admin to a document of their own.
  if (!ready.empty() && !document.empty() && name != "covey-admin")
    co_return fail(ErrorCode::kInvalid, name + " is a built-in policy; choose a different name");
  if (document.empty()) document = ready;
  if (document.empty())
    co_return fail(ErrorCode::kInvalid,
                   "a policy document is required unless the name is readonly, readwrite, "
                   "writeonly, admin or covey-admin");
  CO_TRY_STATUS(co_await core_.accounts.put_policy(user, name, document, core_.soon()));
  co_return policies_of(user);
}

Task<Result<api::PolicyList>> PoliciesApi::remove(api::PolicyRequest request) {
  CO_TRY(const std::string user, co_await core_.names.find(request.user, core_.soon()));
  const std::string name = request.end_sessions ? kRevocationPolicy : request.name;
  CO_TRY_STATUS(co_await core_.accounts.remove_policy(user, name, core_.soon()));
  co_return policies_of(user);
}

Task<Result<api::AccessDecision>> PoliciesApi::explain(api::AccessQuestion request) {
  Doubt doubt;
  doubt.asker.context.now = core_.clock.wall_now();
  if (!request.key.empty()) {
    CO_TRY_STATUS(co_await users_.confirm(core_.soon()));
    const std::optional<AccessKey> key = users_.find(request.key);
    if (!key) co_return key_not_found(request.key);
    const KeyTerms terms = terms_of(*key);
    if (terms.disabled) co_return api::AccessDecision{false, "the key is disabled"};
    if (terms.has_expired(doubt.asker.context.now))
      co_return api::AccessDecision{false, "the key expired at " + iso8601(terms.ends)};
    doubt.asker.who = {false, key->access_key, key->user_id, key->display_name,
                       key->create_buckets};
    doubt.asker.who.terms = key->terms, doubt.asker.limits = terms.limits;
    doubt.asker.policies = policies_.of(key->user_id);
  } else if (!request.user.empty()) {
    CO_TRY(const std::string user, co_await core_.names.find(request.user, core_.soon()));
    doubt.asker.who = {false, {}, user, users_.display_name(user).value_or(""), true};
    doubt.asker.policies = policies_.of(user);
    for (const AccessKey& key : users_.list())  // all keys of a user have the same rules
      if (key.user_id == user && is_from_minio(key.terms)) doubt.asker.who.terms = key.terms;
  }
  const std::string& wanted = request.action;
  const bool of_service = wanted.starts_with("covey:") || wanted.starts_with("iam:");
  CO_TRY_STATUS(of_service ? Status() : read_action(wanted, doubt.what));
  CO_TRY_STATUS(read_context(request.with, doubt));
  if (of_service) co_return describe_decision(decide_service(doubt.asker, wanted, "*"));
  read_resource(request.resource, doubt);
  if (doubt.what.action->name == "s3:CreateBucket" && !request.key.empty() &&
      !doubt.asker.who.create_buckets)
    co_return api::AccessDecision{false, "the key may not create buckets"};
  const std::string_view action = doubt.what.action->name;
  if (action == "s3:ListAllMyBuckets" || action == "s3:CreateBucket" ||
      action == "s3:ListenNotification")
    co_return describe_decision(decide_alone(doubt.asker, *doubt.what.action, doubt.bucket));
  auto bucket = co_await core_.buckets.find(doubt.bucket, core_.soon(), Freshness::kNow);
  if (!bucket) co_return std::unexpected(of_bucket(doubt.bucket, bucket.error()));
  Decision decision = decide(doubt.asker, doubt.what, **bucket, nullptr);
  if (decision.verdict != Decision::Verdict::kByObject || doubt.what.key.empty())
    co_return describe_decision(decision);
  GetRequest look;
  look.bucket = OpenBucket(*bucket);
  look.key = doubt.what.key;
  auto there = co_await objects_.head(std::move(look), core_.soon());
  if (!there && !there.is(ErrorCode::kNoSuchKey)) co_return std::unexpected(there.error());
  ObjectFacts object{(*bucket)->owner, {}, {}};
  if (there) object = {there->info.owner, there->info.acl, there->info.tags};
  if (!doubt.tags.empty()) object.tags = doubt.tags;
  api::AccessDecision shown = describe_decision(decide(doubt.asker, doubt.what, **bucket, &object));
  if (!there) shown.reason += "; the object does not currently exist";
  co_return shown;
}

}  // namespace covey

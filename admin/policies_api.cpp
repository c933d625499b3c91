#include "admin/policies_api.h"

#include <fmt/format.h>

#include "admin/reply.h"
#include "proto/protocol.h"
#include "s3gw/access/authorize.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr std::string_view kExistingTag = "s3:ExistingObjectTag/",
                           kGivenTag = "s3:RequestObjectTag/";

Json policy_json(const std::string& name, const Policy& policy, const std::string& document) {
  Json json;
  json["name"] = name;
  json["ready_made"] = document == ready_made_policy(name);
  json["readable"] = policy.readable();
  json["statements"] = policy.statements().size();
  return json;
}

// What somebody wants to know: may this user do that there?
struct Doubt {
  Asker asker;
  Question what;
  std::string bucket;
  std::map<std::string, std::string> tags;  // that the object is to have
};

bool same_name(std::string_view action, std::string_view wanted) {
  if (action.starts_with("s3:") && !lower_ascii(wanted).starts_with("s3:")) action.remove_prefix(3);
  return !action.empty() && lower_ascii(action) == lower_ascii(wanted);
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
  return fail(ErrorCode::kInvalid, "S3 has no action that is called " + wanted +
                                       ": it is one of a policy, as s3:GetObject");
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
Status read_context(const Json& with, Doubt& doubt) {
  if (!with.is_object()) return {};
  for (const auto& [key, value] : with.items()) {
    const std::string text = text_of(with, key.c_str());
    std::string_view tag;
    const PolicyKey* known = find_policy_key(key, tag);
    if (!known)
      return fail(ErrorCode::kInvalid, "there is no condition key " + key + ", as aws:SourceIp is");
    if (known->name == lower_ascii(kExistingTag)) {
      doubt.tags[std::string(tag)] = text;
    } else if (known->name == lower_ascii(kGivenTag)) {
      doubt.asker.context.tags[std::string(tag)] = text;
    } else if (known->name == "s3:versionid") {
      doubt.what.version = text;
    } else {
      doubt.asker.context.set(known->name, text);
    }
  }
  return {};
}

Json decision_json(const Decision& decision) {
  Json json;
  json["allowed"] = decision.allowed();
  json["reason"] = full_reason(decision);
  if (!decision.policy.empty()) json["policy"] = std::string(decision.policy);
  if (decision.statement) {
    json["statement"] = decision.statement->number;
    json["sid"] = decision.statement->sid;
  }
  return json;
}

}  // namespace

// What AWS's console gives somebody whose sessions are to end: all that was issued before is
// denied.
static std::string revocation(WallTime now) {
  Json statement;
  statement["Effect"] = "Deny";
  statement["Action"] = "*";
  statement["Resource"] = "*";
  statement["Condition"]["DateLessThan"]["aws:TokenIssueTime"] = iso8601({now.ms + 1000});
  Json document;
  document["Version"] = "2012-10-17";
  document["Statement"] = Json::array({std::move(statement)});
  return dump(document);
}

Task<HttpResponse> PoliciesApi::policies(std::string method, Json wish) {
  UserPolicies& policies = sources_.policies;
  auto user = co_await names_.find(text_of(wish, "user"), call_deadline(clock_));
  if (!user) co_return error_reply(user.error());
  std::string name = text_of(wish, "name"), document = text_of(wish, "document");
  if (flag_of(wish, "end_sessions")) {
    name = "AWSRevokeOlderSessions";
    document = revocation(clock_.wall_now());
  }
  if (method == "POST") {
    if (sources_.topology.layout()->level < kPolicyLevel)
      co_return error_reply(ErrorCode::kUnavailable,
                            "some nodes run a release that does not know policies: covey status "
                            "shows when all have been upgraded");
    const std::string ready(ready_made_policy(name));
    // Earlier releases let users give the name covey-admin to a document of their own.
    if (!ready.empty() && !document.empty() && name != "covey-admin")
      co_return error_reply(ErrorCode::kInvalid, name + " is ready-made: give yours another name");
    if (document.empty()) document = ready;
    if (document.empty())
      co_return error_reply(ErrorCode::kInvalid,
                            "ready-made are readonly, readwrite, writeonly, admin and covey-admin; "
                            "any other policy needs its document");
    Status done = co_await policies.put(*user, name, std::move(document), call_deadline(clock_));
    if (!done) co_return error_reply(done.error());
  } else if (method == "DELETE") {
    Status done = co_await policies.remove(*user, name, call_deadline(clock_));
    if (!done) co_return error_reply(done.error());
  } else {
    Status sure = co_await sources_.users.confirm(call_deadline(clock_));
    if (!sure) co_return error_reply(sure.error());
  }
  Json json;
  json["user"] = sources_.users.display_name(*user).value_or("");
  json["user_id"] = *user;
  const auto known = policies.of(*user);
  if (method == "GET" && !name.empty()) {
    auto kept = policies.document(*user, name);
    if (!kept) co_return error_reply(ErrorCode::kNotFound, "the user has no policy " + name);
    json["document"] = *kept;
    co_return reply(200, json);
  }
  json["policies"] = Json::array();
  if (known)
    for (const auto& [one, policy] : *known) {
      const std::string text = policies.document(*user, one).value_or("");
      json["policies"].push_back(policy_json(one, policy, text));
    }
  const Asker asker{{}, known, {}};
  json["bound"] = is_bound(asker);
  co_return reply(200, json);
}

Task<HttpResponse> PoliciesApi::explain(Json wish) {
  Doubt doubt;
  doubt.asker.context.now = clock_.wall_now();
  if (std::string named = text_of(wish, "user"); !named.empty()) {
    auto user = co_await names_.find(std::move(named), call_deadline(clock_));
    if (!user) co_return error_reply(user.error());
    doubt.asker.who = {false, {}, *user, sources_.users.display_name(*user).value_or(""), true};
    doubt.asker.policies = sources_.policies.of(*user);
    for (const AccessKey& key : sources_.users.list())  // all keys of a user have the same rules
      if (key.user_id == *user) doubt.asker.who.terms = key.terms;
  }
  const std::string wanted = text_of(wish, "action");
  const bool of_service = wanted.starts_with("covey:") || wanted.starts_with("iam:");
  Status read = of_service ? Status() : read_action(wanted, doubt.what);
  if (read) read = read_context(part_of(wish, "with"), doubt);
  if (read && of_service)
    co_return reply(200, decision_json(decide_service(doubt.asker, wanted, "*")));
  if (!read) co_return error_reply(read.error());
  read_resource(text_of(wish, "resource"), doubt);
  const std::string_view action = doubt.what.action->name;
  if (action == "s3:ListAllMyBuckets" || action == "s3:CreateBucket" ||
      action == "s3:ListenNotification")
    co_return reply(200,
                    decision_json(decide_alone(doubt.asker, *doubt.what.action, doubt.bucket)));
  auto bucket = co_await sources_.objects.buckets().find(doubt.bucket, call_deadline(clock_),
                                                         Freshness::kNow);
  if (!bucket)
    co_return error_reply(bucket.code(),
                          fmt::format("bucket {}: {}", doubt.bucket, bucket.error().message));
  Decision decision = decide(doubt.asker, doubt.what, **bucket, nullptr);
  if (decision.verdict != Decision::Verdict::kByObject || doubt.what.key.empty())
    co_return reply(200, decision_json(decision));
  GetRequest look;
  look.bucket = OpenBucket(*bucket);
  look.key = doubt.what.key;
  auto there = co_await sources_.objects.head(std::move(look), call_deadline(clock_));
  if (!there && !there.is(ErrorCode::kNoSuchKey)) co_return error_reply(there.error());
  ObjectFacts object{(*bucket)->owner, {}, {}};
  if (there) object = {there->info.owner, there->info.acl, there->info.tags};
  if (!doubt.tags.empty()) object.tags = doubt.tags;
  Json json = decision_json(decide(doubt.asker, doubt.what, **bucket, &object));
  if (!there) json["reason"] = text_of(json, "reason") + "; there is no such object now";
  co_return reply(200, json);
}

}  // namespace covey

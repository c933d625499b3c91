// GetBucketPolicy, PutBucketPolicy, DeleteBucketPolicy, GetBucketPolicyStatus. The document is kept
// and comes back byte for byte.
#include "store/policy/policy.h"

#include <algorithm>

#include "base/core/limits.h"
#include "proto/protocol.h"
#include "s3gw/ops/call.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/settings.h"
#include "store/iam/iam.h"

namespace covey {

static constexpr const char* kSetting = "policy";

static std::unexpected<Error> malformed_policy(std::string message) {
  return s3_error(S3Code::kMalformedPolicy, std::move(message));
}

// Some role, or a session of one: "role/path/backup", "assumed-role/backup/nightly".
static bool is_role(const Iam* iam, const PolicyPrincipal& principal) {
  std::string_view name = principal.user;
  const bool session = name.starts_with("assumed-role/");
  if (!iam || !(session || name.starts_with("role/"))) return false;
  if (session) name = name.substr(0, name.rfind('/'));
  const IamRef role = iam->find(IamKind::kRole, name.substr(name.rfind('/') + 1));
  return role && role->account() == principal.name;
}

// Somebody here is called so.
static bool is_known(const std::vector<AccessKey>& keys, const Iam* iam,
                     const PolicyPrincipal& principal) {
  if (is_role(iam, principal)) return true;
  return std::any_of(keys.begin(), keys.end(), [&principal](const AccessKey& key) {
    if (principal.kind == PolicyPrincipal::Kind::kUser) return key.user_id == principal.name;
    return account_of(key.user_id) == principal.name &&
           (principal.user.empty() || principal.user == key.display_name);
  });
}

// Only in an Allow the tenants of other stores may stand: whoever moves here brings them along.
Status check_principals(const std::vector<AccessKey>& keys, const Iam* iam, const Policy& policy) {
  using Kind = PolicyPrincipal::Kind;
  for (const PolicyStatement& statement : policy.statements())
    for (const PolicyPrincipal& principal : statement.principals) {
      const bool names = principal.kind == Kind::kAccount || principal.kind == Kind::kUser;
      const bool tenant = principal.kind == Kind::kAccount &&
                          principal.name.find_first_not_of("0123456789") != std::string::npos;
      if (!names || (tenant && statement.allow) || is_known(keys, iam, principal)) continue;
      return malformed_policy("Invalid principal in policy: unknown user " + principal.name +
                              (principal.user.empty() ? "" : ", " + principal.user));
    }
  return {};
}

static Task<Status> check_users(Call& call, const Policy& policy) {
  Users& users = call.gateway.users();
  const Iam* iam = call.gateway.iam();
  if (check_principals(users.list(), iam, policy)) co_return Status();
  CO_TRY_STATUS(co_await users.confirm(call.soon()));  // one may have been made a moment ago
  co_return check_principals(users.list(), iam, policy);
}

ReplyTask get_bucket_policy(Call& call) {
  const auto kept = call.bucket->settings.find(kSetting);
  if (kept == call.bucket->settings.end()) co_return s3_error(S3Code::kNoSuchBucketPolicy);
  HttpResponse reply = empty_reply(200);
  reply.set("Content-Type", "application/json");
  reply.body = Blob::own(std::string(kept->second));
  co_return reply;
}

ReplyTask put_bucket_policy(Call& call) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  const auto& level = call.gateway.settings().level;
  if (level && level() < kPolicyLevel)
    co_return s3_error(S3Code::kNotImplemented,
                       "Some nodes are running a release that does not support policies. Try again "
                       "after all nodes have been upgraded.");
  auto policy = Policy::read(body);
  if (!policy) co_return malformed_policy(policy.error().message);
  if (Status good = check_bucket_policy(*policy, call.bucket_name); !good)
    co_return malformed_policy(good.error().message);
  CO_TRY_STATUS(co_await check_users(call, *policy));
  if (call.bucket->public_access.block_policy && policy->is_public())
    co_return fail(ErrorCode::kDenied,
                   "the bucket's public access block does not allow public policies");
  std::optional<std::string> value = std::move(body);
  CO_TRY(BucketRef now, co_await call.store().buckets().set(call.bucket_name, kSetting,
                                                            std::move(value), call.soon()));
  co_return empty_reply(204);
}

ReplyTask delete_bucket_policy(Call& call) {
  if (!call.bucket->settings.contains(kSetting)) co_return empty_reply(204);
  std::optional<std::string> none;
  CO_TRY(BucketRef now, co_await call.store().buckets().set(call.bucket_name, kSetting,
                                                            std::move(none), call.soon()));
  co_return empty_reply(204);
}

// Also of a bucket without a policy: its ACL may make it public.
ReplyTask get_bucket_policy_status(Call& call) {
  const BucketState& bucket = *call.bucket;
  XmlWriter xml("PolicyStatus");
  xml.flag("IsPublic", is_public(bucket));
  co_return xml_reply(xml.take());
}

}  // namespace covey

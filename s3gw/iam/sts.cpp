// GetCallerIdentity, GetSessionToken, AssumeRole, AssumeRoleWithWebIdentity.
// Source: AWS, STS API reference; "Policies and permissions for temporary security credentials",
// IAM user guide.
#include <algorithm>

#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/iam/jwt.h"
#include "s3gw/iam/session_tags.h"
#include "s3gw/ops/text.h"
#include "store/iam/session.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr uint64_t kSecondsMin = 900, kRoleSecondsMax = 12 * 3600, kChainedSecondsMax = 3600;
constexpr uint64_t kUserSecondsMax = std::chrono::seconds(kSessionMax).count();
constexpr size_t kPolicyCharactersMax = 2048, kArnBytesMax = 2048, kPolicyArnsMax = 10;
constexpr size_t kLimitsBytesMax = 6 * 1024;  // policy and tags: a token has to fit into a URL
constexpr size_t kExternalIdBytesMax = 1224, kSourceIdentityMax = 256, kWebTokenBytesMax = 20'000;

std::string caller_arn(const IamCall& call) {
  const Identity& who = call.who();
  if (!who.session || who.session->role.empty()) return arn_of_user(call, who.user_id);
  return session_arn(who.user_id, who.session->role, who.session->name);
}

std::string caller_id(const Identity& who) {
  const bool role = who.session && !who.session->role.empty();
  return role ? who.user_id + ":" + who.session->name : who.user_id;
}

constexpr const char* kTagSession = "sts:TagSession";
// Only an explicit Deny refuses this action: stored trust policies rely on not having to allow it.
constexpr const char* kSetSourceIdentity = "sts:SetSourceIdentity";
constexpr const char* kSourceIdentityClaim = "https://aws.amazon.com/source_identity";

// The session, and its <Credentials>.
Task<Status> give(IamCall& call, Session session, uint64_t seconds) {
  session.secret_version = session.made_with.empty() ? 0 : call.who().secret_version;
  session.issued = call.now();
  session.ends = {session.issued.ms + static_cast<int64_t>(seconds) * 1000};
  CO_TRY(SessionKey key, co_await call.deps.session_keys.to_seal(call.soon()));
  const SessionCredentials made = seal_session(session, key);
  call.xml.open("Credentials");
  call.xml.element("AccessKeyId", made.access_key);
  call.xml.element("SecretAccessKey", made.secret_key);
  call.xml.element("SessionToken", made.token);
  call.xml.element("Expiration", iso8601(session.ends));
  call.xml.close("Credentials");
  co_return Status();
}

// What the session is to be bound to.
Status read_limits(const IamCall& call, Session& session) {
  session.policy = call.text("Policy");
  if (session.policy.size() > kPolicyCharactersMax)
    return s3_error(S3Code::kPackedPolicyTooLarge,
                    "A session policy must not exceed 2048 characters.");
  if (!session.policy.empty()) {
    TRY_STATUS(check_document(session.policy));
  }
  for (auto& [arn, none] : call.pairs("PolicyArns", "arn", "")) {
    if (call.deps.iam.document(arn).empty())
      return s3_error(S3Code::kMalformedPolicyDocument, "There is no policy " + arn + ".");
    session.policy_arns.push_back(arn);
  }
  if (session.policy_arns.size() > kPolicyArnsMax)
    return s3_error(S3Code::kValidationError, "A session can have at most 10 managed policies.");
  return {};
}

// How much of what a session may be bound to and have is used, in percent.
Result<uint64_t> packed_size(const Session& session) {
  size_t bytes = session.policy.size();
  for (const SessionTag& tag : session.tags) bytes += tag.key.size() + tag.value.size();
  const uint64_t percent =
      std::max(100 * session.policy.size() / kPolicyCharactersMax, 100 * bytes / kLimitsBytesMax);
  if (percent <= 100) return percent;
  return s3_error(
      S3Code::kPackedPolicyTooLarge,
      "The session policy and tags use " + std::to_string(percent) + "% of the allowed size.");
}

std::unexpected<Error> may_not(const std::string& who, const std::string& action,
                               const std::string& role, const std::string& why) {
  return s3_error(S3Code::kAccessDenied, who + " is not authorized to perform: " + action +
                                             " on resource: " + role + " (" + why + ")");
}

struct WantedRole {
  std::string arn, session_name, external_id, source_identity;
  SessionTags passed, tags;  // those of the request; all that the session is to have
};

Result<WantedRole> read_wanted_role(const IamCall& call) {
  WantedRole wanted;
  TRY(wanted.arn, call.needed("RoleArn", kArnBytesMax));
  TRY(wanted.session_name, call.needed("RoleSessionName", 64));
  TRY_STATUS(check_name("RoleSessionName", wanted.session_name));
  wanted.external_id = call.text("ExternalId");
  if (wanted.external_id.size() > kExternalIdBytesMax)
    return s3_error(S3Code::kValidationError, "ExternalId is too long.");
  return wanted;
}

Status check_source_identity(const std::string& name) {
  if (name.size() > kSourceIdentityMax)
    return s3_error(S3Code::kValidationError, "SourceIdentity is too long.");
  if (name.empty()) return {};
  return check_name("SourceIdentity", name);
}

// A session passes its source identity on to every role that it assumes.
Result<std::string> read_source_identity(const IamCall& call, const std::string& role_arn) {
  std::string given = call.text("SourceIdentity");
  TRY_STATUS(check_source_identity(given));
  const auto& session = call.who().session;
  if (!session || session->source_identity.empty()) return given;
  if (given.empty() || given == session->source_identity) return session->source_identity;
  return may_not(caller_arn(call), kSetSourceIdentity, role_arn,
                 "the session already has a different source identity");
}

// The requested role, if its trust policy lets the user assume it. The request's values are added
// to `context`.
Result<IamRef> find_role(const IamCall& call, const WantedRole& wanted, const PolicyUser& user,
                         const std::string& name, const std::string& action,
                         RequestContext& context) {
  const IamRef role = find_by_arn(call.deps.iam, IamKind::kRole, wanted.arn);
  if (!role) return may_not(name, action, wanted.arn, "the role does not exist");
  tell_tags(context, wanted.passed, *role);
  const auto trust = Policy::read_trust(role->document());
  if (!trust) return may_not(name, action, wanted.arn, "its trust policy cannot be read");
  using Answer = Policy::Ruling::Answer;
  auto answer = [&](std::string_view what) {
    const PolicyQuestion question{user,         what,    wanted.arn, role->id(),
                                  std::nullopt, context, nullptr};
    return trust->ask(question).answer;
  };
  if (answer(action) != Answer::kAllow)
    return may_not(name, action, wanted.arn,
                   "its trust policy does not allow the user to assume it");
  if (!wanted.tags.empty() && answer(kTagSession) != Answer::kAllow)
    return may_not(name, kTagSession, wanted.arn,
                   "its trust policy does not allow the user to pass session tags");
  if (!wanted.source_identity.empty() && answer(kSetSourceIdentity) == Answer::kDeny)
    return may_not(name, kSetSourceIdentity, wanted.arn, "its trust policy denies it");
  return role;
}

RequestContext context_of(const IamCall& call, const WantedRole& wanted) {
  RequestContext context = call.call.asker->context;
  if (!wanted.external_id.empty()) context.set("sts:externalid", wanted.external_id);
  if (!wanted.source_identity.empty()) context.set("sts:sourceidentity", wanted.source_identity);
  context.set("sts:rolesessionname", wanted.session_name);
  return context;
}

// Checks that neither the caller's own policies nor the caller's session deny it. If they do not,
// the role's trust policy is enough.
Status check_caller(const IamCall& call, const WantedRole& wanted, const RequestContext& context) {
  Asker asker = *call.call.asker;
  asker.context = context;
  for (const char* action : {"sts:AssumeRole", kTagSession}) {
    if (action == kTagSession && wanted.tags.empty()) break;
    const Decision decision = decide_service(asker, action, wanted.arn);
    // A key from MinIO may do only what a policy allows.
    if (decision.allowed() ||
        (decision.policy.empty() && !asker.limits && !is_from_minio(asker.who.terms)))
      continue;
    return may_not(caller_arn(call), action, wanted.arn, full_reason(decision));
  }
  if (wanted.source_identity.empty()) return {};
  const PolicyUser user = user_of(asker.who);
  const PolicyQuestion question{
      user, kSetSourceIdentity, wanted.arn, asker.who.user_id, std::nullopt, context, nullptr};
  for (const PolicySet* policies : {asker.policies.get(), asker.limits.get()}) {
    if (!policies) continue;
    for (const auto& [name, policy] : *policies)
      if (policy.ask(question).answer == Policy::Ruling::Answer::kDeny)
        return may_not(caller_arn(call), kSetSourceIdentity, wanted.arn, "denied by " + name);
  }
  return {};
}

Task<Status> give_role(IamCall& call, IamRef role, WantedRole wanted, Session session,
                       uint64_t seconds_max) {
  const uint64_t most = std::min<uint64_t>(role->session_max_s(), seconds_max);
  CO_TRY(uint64_t seconds,
         call.number("DurationSeconds", kSecondsMin, most, std::min<uint64_t>(most, 3600)));
  CO_TRY_STATUS(read_limits(call, session));
  session.principal = role->id();
  session.role = role->path().substr(1) + role->name();
  session.name = wanted.session_name;
  session.source_identity = wanted.source_identity;
  session.tags = wanted.tags;
  CO_TRY(const uint64_t packed, packed_size(session));
  const std::string arn = session_arn(role->id(), session.role, session.name);
  CO_TRY_STATUS(co_await give(call, std::move(session), seconds));
  call.xml.open("AssumedRoleUser");
  call.xml.element("Arn", arn);
  call.xml.element("AssumedRoleId", role->id() + ":" + wanted.session_name);
  call.xml.close("AssumedRoleUser");
  call.xml.element("PackedPolicySize", packed);
  if (!wanted.source_identity.empty()) call.xml.element("SourceIdentity", wanted.source_identity);
  co_return Status();
}

// ---- sessions without a role

Result<Session> session_of_caller(const IamCall& call) {
  if (call.who().session)
    return s3_error(S3Code::kAccessDenied,
                    "Cannot call " + call.text("Action") + " with session credentials");
  if (is_disabled(call.call.asker->policies.get()))
    return s3_error(S3Code::kAccessDenied, "This user is disabled.");
  if (call.has("SerialNumber") || call.has("TokenCode"))
    return s3_error(S3Code::kNotImplemented, "MFA codes are not implemented.");
  Session session;
  session.principal = call.who().user_id;
  session.made_with = call.who().access_key;
  return session;
}

// AWS's SDKs require a RoleArn, so programs that were written for MinIO send a placeholder.
Task<Result<bool>> names_no_role(IamCall& call) {
  const std::string arn = call.text("RoleArn");
  if (arn.empty()) co_return true;
  const std::string name = arn.substr(arn.rfind('/') + 1);
  if (!call.call.gateway.settings().any_role || call.deps.iam.find(IamKind::kRole, name))
    co_return false;
  CO_TRY_STATUS(co_await call.deps.users.confirm(call.soon()));
  co_return !call.deps.iam.find(IamKind::kRole, name);
}

// MinIO's AssumeRole: the caller's own permissions, narrowed by the session's policy.
Task<Status> assume_self(IamCall& call) {
  constexpr uint64_t kMinioSecondsMax = 365 * 24 * 3600;
  CO_TRY(Session session, session_of_caller(call));
  const Asker& asker = *call.call.asker;
  const Decision decision = decide_service(asker, "sts:AssumeRole", "*");
  if (!decision.allowed() && !decision.policy.empty())
    co_return may_not(caller_arn(call), "sts:AssumeRole", "*", full_reason(decision));
  if (asker.limits)
    co_return s3_error(S3Code::kAccessDenied,
                       "A key that has its own policy must specify a role. Use a different key, or "
                       "call GetSessionToken.");
  CO_TRY_STATUS(read_limits(call, session));
  CO_TRY(const uint64_t seconds,
         call.number("DurationSeconds", kSecondsMin, kMinioSecondsMax, 3600));
  co_return co_await give(call, std::move(session), std::min(seconds, kUserSecondsMax));
}

// ---- web identity

std::unexpected<Error> bad_token(std::string message) {
  return s3_error(S3Code::kInvalidIdentityToken, std::move(message));
}

// One of those that the administrator said this provider's tokens are made for.
Result<std::string> audience_of(const Jwt& token, const rows::IamRow& provider) {
  const auto said = token.claims.find("aud");
  if (said != token.claims.end())
    for (const std::string& audience : said->second)
      for (const std::string& known : provider.audiences())
        if (audience == known) return audience;
  return bad_token("Incorrect token audience: it is not a client ID of the provider " +
                   provider.name() + ".");
}

// Whom the issuer's keys prove, and who the issuer is.
struct WebIdentity {
  Jwt token;
  IamRef provider;
  std::string audience;
};

Task<Result<WebIdentity>> read_web_identity(IamCall& call) {
  WebIdentity who;
  CO_TRY(std::string text, call.needed("WebIdentityToken", kWebTokenBytesMax));
  auto token = read_jwt(text);
  if (!token)
    co_return bad_token("The ID token provided is not a valid JWT: " + token.error().message + ".");
  who.token = std::move(*token);
  const std::string issuer = who.token.claim("iss");
  const std::string name = issuer.substr(std::min(issuer.find("://") + 3, issuer.size()));
  who.provider = call.deps.iam.find(IamKind::kProvider, name);
  if (!who.provider) {
    CO_TRY_STATUS(co_await call.deps.users.confirm(call.soon()));
    who.provider = call.deps.iam.find(IamKind::kProvider, name);
  }
  if (!who.provider || who.provider->url() != issuer)
    co_return bad_token("No OpenIDConnect provider found in your account for " + issuer);
  CO_TRY_STATUS(check_token_times(who.token, call.now()));
  CO_TRY(who.audience, audience_of(who.token, *who.provider));
  Jwt to_prove = who.token;
  auto proved = co_await call.deps.oidc.has_signed(issuer, std::move(to_prove));
  if (!proved) co_return s3_error(S3Code::kIDPCommunicationError, proved.error().message);
  if (!*proved) co_return bad_token("The token was not signed with any key of " + issuer + ".");
  if (who.token.claim("sub").empty()) co_return bad_token("The token has no subject.");
  co_return who;
}

// "HOST:sub" and the like, for conditions of the trust policy.
std::map<std::string, std::vector<std::string>> claims_of(const WebIdentity& who) {
  std::map<std::string, std::vector<std::string>> claims;
  const std::string host = lower(who.provider->name());
  if (host.find('.') == host.npos) return claims;  // no condition can name it; "aws" is not one
  for (const auto& [name, values] : who.token.claims)
    if (!who.token.is_unverified(name)) claims[host + ":" + lower(name)] = values;
  claims[host + ":aud"] = {who.audience};
  return claims;
}

}  // namespace

Task<Status> get_caller_identity(IamCall& call) {
  call.xml.element("Arn", caller_arn(call));
  call.xml.element("UserId", caller_id(call.who()));
  call.xml.element("Account", account_of(call.who().user_id));
  co_return Status();
}

Task<Status> get_session_token(IamCall& call) {
  CO_TRY(Session session, session_of_caller(call));
  CO_TRY(uint64_t seconds,
         call.number("DurationSeconds", kSecondsMin, kUserSecondsMax, kRoleSecondsMax));
  co_return co_await give(call, std::move(session), seconds);
}

Task<Status> assume_role(IamCall& call) {
  CO_TRY(const bool without_role, co_await names_no_role(call));
  if (without_role) co_return co_await assume_self(call);
  CO_TRY(WantedRole wanted, read_wanted_role(call));
  if (call.has("SerialNumber") || call.has("TokenCode"))
    co_return s3_error(S3Code::kNotImplemented, "MFA codes are not implemented.");
  CO_TRY(wanted.source_identity, read_source_identity(call, wanted.arn));
  CO_TRY(wanted.passed, read_session_tags(call));
  CO_TRY(wanted.tags, with_inherited(wanted.passed, call.who().session.get()));
  const PolicyUser user = user_of(call.who());
  const std::string name = "User: " + caller_arn(call);
  RequestContext context = context_of(call, wanted);
  auto find = [&] { return find_role(call, wanted, user, name, "sts:AssumeRole", context); };
  auto role = find();
  if (!role) {  // it may have been made, or changed, elsewhere a moment ago
    CO_TRY_STATUS(co_await call.deps.users.confirm(call.soon()));
    role = find();
  }
  if (!role) co_return std::unexpected<Error>(std::move(role).error());
  CO_TRY_STATUS(check_caller(call, wanted, context));
  // From one role to the next nobody gets on for ever.
  const bool chained = call.who().session && !call.who().session->role.empty();
  const uint64_t most = chained ? kChainedSecondsMax : kRoleSecondsMax;
  Session session;
  session.made_with = call.who().session ? call.who().session->made_with : call.who().access_key;
  co_return co_await give_role(call, *role, std::move(wanted), std::move(session), most);
}

Task<Status> assume_role_with_web_identity(IamCall& call) {
  static constexpr char kAction[] = "sts:AssumeRoleWithWebIdentity";
  CO_TRY(WantedRole wanted, read_wanted_role(call));
  CO_TRY(WebIdentity who, co_await read_web_identity(call));
  CO_TRY(wanted.passed, read_session_tags(who.token));
  wanted.tags = wanted.passed;
  wanted.source_identity = who.token.claim(kSourceIdentityClaim);
  CO_TRY_STATUS(check_source_identity(wanted.source_identity));
  const std::string provider = iam_arn(IamKind::kProvider, *who.provider);
  const std::string subject = who.token.claim("sub");
  PolicyUser user;
  user.provider = provider;
  RequestContext context = context_of(call, wanted);
  context.claims = claims_of(who);
  context.set("aws:federatedprovider", provider);
  auto find = [&] { return find_role(call, wanted, user, subject, kAction, context); };
  auto role = find();
  if (!role) {
    CO_TRY_STATUS(co_await call.deps.users.confirm(call.soon()));
    role = find();
  }
  if (!role) co_return std::unexpected<Error>(std::move(role).error());
  Session session;
  session.provider = provider, session.subject = subject, session.audience = who.audience;
  CO_TRY_STATUS(
      co_await give_role(call, *role, std::move(wanted), std::move(session), kRoleSecondsMax));
  call.xml.element("SubjectFromWebIdentityToken", subject);
  call.xml.element("Provider", provider);
  call.xml.element("Audience", who.audience);
  co_return Status();
}

}  // namespace covey

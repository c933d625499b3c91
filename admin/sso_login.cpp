#include "admin/sso_login.h"

#include <fmt/format.h>

#include "admin/sso_api.h"
#include "base/core/log.h"
#include "report/json.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv4.h"
#include "store/iam/session.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr std::chrono::milliseconds kSsoSessionLasts = std::chrono::hours(8);
constexpr size_t kSessionNameBytesMax = 64, kSubjectBytesMax = 255;
constexpr size_t kVerifierBytesMin = 43, kVerifierBytesMax = 128, kSsoCodeBytesMax = 4096;
constexpr size_t kProviderWordsBytesMax = 200, kLoggedNamesBytesMax = 2000;

std::string form_value(std::string_view text) { return aws_uri_encode(text, false); }

WebQuestion token_question(const rows::SsoRow& row, const OidcEndpoints& endpoints,
                           const api::SsoCode& code) {
  WebQuestion question;
  question.url = endpoints.token, question.patient = true;
  question.form =
      fmt::format("grant_type=authorization_code&code={}&code_verifier={}&redirect_uri={}",
                  form_value(code.code), code.verifier, form_value(code.redirect_uri));
  const std::string id = form_value(row.client_id()), secret = form_value(row.client_secret());
  if (!secret.empty() && !endpoints.wants_secret_in_form)
    question.authorization = "Basic " + base64_encode(id + ":" + secret);
  else
    question.form += "&client_id=" + id + (secret.empty() ? "" : "&client_secret=" + secret);
  return question;
}

// For logs and the console; policies should go by aws:SourceIdentity, which nobody can choose.
std::string session_name_of(const Jwt& token) {
  std::string name;
  for (const char* claim : {"preferred_username", "email", "sub"})
    if (name.empty() && !token.is_unverified(claim))
      name = token.claim(claim).substr(0, kSessionNameBytesMax);
  std::ranges::replace_if(name, [](char c) { return !is_word({&c, 1}, "+=,.@_-"); }, '_');
  return name;
}

std::vector<std::string> granted_to(const Jwt& token, const rows::SsoRow& row) {
  const auto groups = token.claims.find(sso_claim(row));
  std::set<std::string> arns;
  for (const rows::SsoRow::Group& group : row.groups())
    if (groups != token.claims.end() && std::ranges::count(groups->second, group.name()) > 0)
      arns.insert(group.policy_arns().begin(), group.policy_arns().end());
  return {arns.begin(), arns.end()};
}

// Logs what the operator needs to correct --group or --claim. Returns the text for the user.
std::string report_refusal(const Jwt& token, const std::string& claim) {
  const std::string user = session_name_of(token);
  auto listed = [](const Json& names) {
    const std::string text = names.dump(-1, ' ', true, Json::error_handler_t::replace);
    return text.size() > kLoggedNamesBytesMax ? text.substr(0, kLoggedNamesBytesMax) + "..." : text;
  };
  if (const auto groups = token.claims.find(claim); groups != token.claims.end()) {
    log_warn(
        "single sign-on denied for {}: claim `{}` contains {}. To allow one of these groups, add "
        "it with `covey sso set --group`",
        user, claim, listed(groups->second));
    return user + " is not in any group that has access to this cluster";
  }
  Json names = Json::array();
  for (const auto& one : token.claims) names.push_back(one.first);
  log_warn(
      "single sign-on denied for {}: claim `{}` is missing or empty; the provider sent {}. Check "
      "the --claim and --scope options of `covey sso set`",
      user, claim, listed(names));
  return fmt::format("the provider returned no groups for {} in claim `{}`", user, claim);
}

}  // namespace

SsoLogin::SsoLogin(AdminRegistry& admin, const AdminCore& core, WebFetch& web, OidcKeys& oidc)
    : core_(core), web_(web), oidc_(oidc) {
  admin.on(api::kBeginSso, &SsoLogin::begin, this);
  admin.on(api::kFinishSso, &SsoLogin::finish, this);
}

Task<Result<SsoLogin::Provider>> SsoLogin::find_provider() {
  const SsoTable::Ref row = core_.accounts.sso().provider();
  if (!row)
    co_return fail(ErrorCode::kNotFound, "single sign-on is disabled; see `covey sso --help`");
  auto endpoints = co_await oidc_.endpoints(row->issuer());
  if (!endpoints)
    co_return fail(ErrorCode::kUnavailable,
                   "this node cannot use the identity provider: " + endpoints.error().message);
  if (endpoints->authorization.empty() || endpoints->token.empty())
    co_return fail(ErrorCode::kUnavailable,
                   "the provider must publish both an authorization endpoint and a token endpoint "
                   "that use HTTPS");
  co_return Provider{row, std::move(*endpoints)};
}

Task<Result<api::SsoStart>> SsoLogin::begin() {
  CO_TRY(const Provider provider, co_await find_provider());
  co_return api::SsoStart{provider.endpoints.authorization, provider.row->client_id(),
                          sso_scopes(*provider.row)};
}

Task<Status> SsoLogin::check_token(SsoTable::Ref row, Jwt token, std::string nonce) {
  auto wrong = [](const std::string& what) {
    return fail(ErrorCode::kInvalid, "the provider's ID token " + what);
  };
  const std::string party = token.claim("azp"), subject = token.claim("sub");
  if (token.claim("iss") != row->issuer()) co_return wrong("has the wrong issuer");
  if (std::ranges::count(token.claims["aud"], row->client_id()) == 0 ||
      (!party.empty() && party != row->client_id()))
    co_return wrong("was issued for a different client");
  if (token.claim("nonce") != nonce) co_return wrong("belongs to a different sign-in attempt");
  if (subject.empty() || subject.size() > kSubjectBytesMax) co_return wrong("has no valid subject");
  if (const Status holds = check_token_times(token, core_.clock.wall_now()); !holds)
    co_return wrong("was rejected: " + holds.error().message);
  CO_TRY(const bool is_signed, co_await oidc_.has_signed(row->issuer(), token));
  if (!is_signed)
    co_return wrong(std::string("is not signed with one of the provider's keys using ") +
                    kJwtAlgorithms);
  co_return Status();
}

// Many providers keep groups and names out of the ID token.
Task<Status> SsoLogin::add_userinfo(std::string url, std::string access_token, Jwt& token) {
  WebQuestion question;
  question.url = std::move(url), question.authorization = "Bearer " + access_token;
  question.patient = true;
  CO_TRY(const WebAnswer answer, co_await web_.ask(std::move(question)));
  const Json info = parse_json(answer.body);
  if (answer.status != 200 || text_of(info, "sub") != token.claim("sub"))
    co_return fail(
        ErrorCode::kUnavailable,
        fmt::format(
            "the provider's userinfo endpoint did not return JSON for this user (HTTP status {})",
            answer.status));
  Jwt more;
  more.claims = read_claims(answer.body);
  for (const auto& [name, values] : more.claims)
    if (!token.claims.contains(name) ||
        (name.ends_with("_verified") && more.claim(name) == "false"))
      token.claims[name] = values;
  co_return Status();
}

Task<Result<Jwt>> SsoLogin::redeem(Provider provider, api::SsoCode request) {
  WebQuestion question = token_question(*provider.row, provider.endpoints, request);
  CO_TRY(const WebAnswer answer, co_await web_.ask(std::move(question)));
  const Json said = parse_json(answer.body);
  if (answer.status != 200) {
    const std::string words = text_of(said, "error") + " " + text_of(said, "error_description");
    co_return fail(
        ErrorCode::kInvalid,
        fmt::format("the provider rejected the authorization code with HTTP status {}: {}",
                    answer.status, trim(words).substr(0, kProviderWordsBytesMax)));
  }
  Result<Jwt> token = read_jwt(text_of(said, "id_token"));
  if (!token)
    co_return fail(ErrorCode::kInvalid,
                   "the provider did not return a valid ID token: " + token.error().message);
  // This binds the token to the browser, also if the provider ignores PKCE.
  const std::string nonce = sigv4::sha256_hex("nonce " + request.verifier);
  CO_TRY_STATUS(co_await check_token(provider.row, *token, nonce));
  const std::string access_token = text_of(said, "access_token");
  if (!token->claims.contains(sso_claim(*provider.row)) && !provider.endpoints.userinfo.empty() &&
      is_word(access_token, "-._~+/=")) {
    CO_TRY_STATUS(co_await add_userinfo(provider.endpoints.userinfo, access_token, *token));
  }
  co_return token;
}

Task<Result<api::SsoSession>> SsoLogin::finish(api::SsoCode request) {
  if (request.code.empty() || request.code.size() > kSsoCodeBytesMax ||
      request.verifier.size() < kVerifierBytesMin ||
      !is_word(request.verifier, "-._~", kVerifierBytesMax))
    co_return fail(ErrorCode::kInvalid,
                   "the authorization code or code verifier is missing or malformed");
  CO_TRY(const Provider provider, co_await find_provider());
  if (redeeming_ >= kSignInsMax)
    co_return fail(ErrorCode::kOverloaded, "too many concurrent sign-ins; try again");
  ++redeeming_;
  auto redeemed = co_await redeem(provider, std::move(request));
  --redeeming_;
  CO_TRY(const Jwt token, std::move(redeemed));
  if (const std::string claim = sso_claim(*provider.row); token.is_unverified(claim))
    co_return fail(ErrorCode::kDenied, fmt::format("the provider has not verified the {} of {}; "
                                                   "verify it with the provider and sign in again",
                                                   claim, session_name_of(token)));
  // A node that was away may not know that a group has lost its policies.
  CO_TRY_STATUS(co_await core_.accounts.sso().confirm(core_.soon()));
  CO_TRY(const SessionKey key, co_await core_.accounts.session_keys().to_seal(core_.soon()));
  const IamRef role = core_.accounts.iam().find(IamKind::kRole, kSsoRole);
  if (!role)
    co_return fail(ErrorCode::kNotFound,
                   "role covey-sso has been deleted; run `covey sso set` to recreate it");
  if (core_.accounts.sso().provider() != provider.row)
    co_return fail(ErrorCode::kConflict,
                   "the single sign-on settings changed during sign-in; try again");
  Session session{role->id(), role->path().substr(1) + role->name(), session_name_of(token)};
  session.granted_arns = granted_to(token, *provider.row);
  if (session.granted_arns.empty())
    co_return fail(ErrorCode::kDenied, report_refusal(token, sso_claim(*provider.row)));
  session.subject = session.source_identity = token.claim("sub");
  session.issued = core_.clock.wall_now();
  session.ends = {session.issued.ms + kSsoSessionLasts.count()};
  const SessionCredentials made = seal_session(session, key);
  co_return api::SsoSession{"sso/" + session.name, session.subject, made.access_key,
                            made.secret_key, made.token};
}

}  // namespace covey

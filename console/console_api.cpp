#include "console/console_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "admin/audit.h"
#include "admin/policies_api.h"
#include "admin/reply.h"
#include "admin/routes.h"
#include "console/seal.h"
#include "s3gw/ops/call.h"
#include "store/iam/session.h"

namespace covey {
namespace {

HttpResponse api_error(const Error& error) {
  const S3Code code = answer_of(error, false);
  if (!is(error, code)) return error_reply(error);
  return reply(describe(code).status, api::Failure{std::string(describe(code).name),
                                                   std::string(client_message(error, code))});
}

Status identify_signer(Call& call) {
  TRY(call.who,
      authenticate(call.http, call.gateway.users(), auth_settings(call), call.wall_now()));
  const Identity& who = call.who.identity;
  // Otherwise somebody on the way could send another body under the same signature.
  const bool covers_body = call.who.payload == Payload::kSigned;
  if (who.anonymous || who.signature.place != VerifiedSignature::Place::kHeader || !covers_body)
    return s3_error(S3Code::kAccessDenied,
                    "Sign this request like an S3 request, using the Authorization header and the "
                    "SHA-256 of the body in x-amz-content-sha256.");
  call.asker = asker_of(call);
  if (is_disabled(call.asker->policies.get()))
    return s3_error(S3Code::kInvalidAccessKeyId, "This user is disabled.");
  // So that the page offers a new sign-in.
  if (who.session &&
      decide_service(*call.asker, "s3:ListAllMyBuckets", "*").policy == kRevocationPolicy)
    return s3_error(S3Code::kInvalidAccessKeyId, "This session has been revoked.");
  return {};
}

// Asks the other nodes first for keys and policies that this node has missed.
Task<Status> identify_confirmed(Call& call) {
  CO_TRY_STATUS(co_await call.gateway.users().confirm(call.runtime().clock.after(kConfirmKeys)));
  co_return identify_signer(call);
}

Status check_action(const Call& call, std::string_view action) {
  const Decision decision = decide_service(*call.asker, action, "*");
  if (decision.allowed()) return {};
  return s3_error(
      S3Code::kAccessDenied,
      fmt::format("This request requires the {} permission ({}). An administrator can grant it by "
                  "running this command on any node: covey user policy put USER covey-admin",
                  action, full_reason(decision)));
}

Result<Json> known_fields(const api::Route& route, const std::string& body) {
  TRY(Json given, request_fields(body));
  for (const auto& field : given.items())
    if (!has_word(route.console_fields, field.key()))
      return fail(ErrorCode::kInvalid, fmt::format("{} accepts only these fields: [{}]",
                                                   route.console, route.console_fields));
  return given;
}

Result<std::string> admin_target(const api::Route& route, const Json& fields) {
  const std::string name = path_field(route), value = text_of(fields, name.c_str());
  if (name.empty()) return std::string(route.path);
  // A "/" or "?" would lead to another request of the admin API.
  if (value.empty() || aws_uri_encode(value, false) != value)
    return fail(ErrorCode::kInvalid,
                fmt::format("the field \"{0}\" must be a valid {0} name", name));
  return path_with(route, value);
}

// The other sentences may name buckets, keys and folders of other users.
std::string summary_for_everybody(const std::string& summary) {
  if (summary.starts_with("degraded:") &&
      summary.find("; all data is available,") != summary.find(';'))
    return summary.substr(0, summary.find(';'));
  const bool general = summary.starts_with("healthy:") || summary.starts_with("degraded:");
  return general ? summary : summary.substr(0, summary.find(':'));
}

}  // namespace

Task<HttpResponse> ConsoleApi::answer(HttpRequest& request, std::string name) {
  if (name == "hello") co_return hello();
  Call call{gateway_, request};
  Result<HttpResponse> done;
  if (name == "sso-begin" || name == "sso-finish")
    done = co_await sign_on(call,
                            name == "sso-begin" ? api::kBeginSso.route() : api::kFinishSso.route());
  else
    done = co_await answer_signed(call, std::move(name));
  if (!done) co_return api_error(done.error());
  co_return std::move(*done);
}

// The page needs these before it can sign. Any S3 error tells the region and the time, too.
HttpResponse ConsoleApi::hello() const {
  const GatewaySettings& settings = gateway_.settings();
  Json json{{"region", settings.region}, {"now_ms", gateway_.runtime().clock.wall_now().ms}};
  if (const SsoTable::Ref provider = settings.accounts->sso().provider())
    json["sso"] = Json{{"label", provider->label()}};
  return json_reply(200, dump(json));
}

Task<Result<HttpResponse>> ConsoleApi::sign_on(Call& call, const api::Route& route) {
  if (call.http.method != "POST")
    co_return s3_error(S3Code::kMethodNotAllowed, "Send this request with POST.");
  CO_TRY(const std::string body,
         co_await read_small_body(call.http, call.who, kAdminBodyBytesMax, call.runtime().cpu));
  CO_TRY(const Json fields, request_fields(body));
  const std::string sent = dump(fields);
  const auto json = co_await admin_.registry().answer(route, sent);
  HttpResponse response = json ? json_reply(200, *json) : error_reply(json.error());
  // Only whom the provider knows gets a line: strangers could fill the log.
  if (json || json.is(ErrorCode::kDenied)) {
    HttpRequest inner;
    inner.method = route.method, inner.target = route.path, inner.remote = call.http.remote;
    admin_.audit(inner, {}, response);
  }
  co_return response;
}

Task<Result<HttpResponse>> ConsoleApi::answer_signed(Call& call, std::string name) {
  Status known = identify_signer(call);
  if (!known && rests_on_keys(known.error())) known = co_await identify_confirmed(call);
  CO_TRY_STATUS(std::move(known));
  if (name == "session") co_return session(call);
  if (name == "targets") co_return co_await usable_targets(call);
  if (name == "zip") co_return co_await prepare_zip(call);
  for (const api::Route& route : api::routes())
    if (!name.empty() && route.console == name) co_return co_await administer(call, route);
  co_return fail(ErrorCode::kNotFound,
                 "unknown console request; see docs/guide/console.md for the list of requests");
}

// Questions go by what this node knows of keys and policies, so that a node which is cut off can
// still say what is wrong.
Task<Result<HttpResponse>> ConsoleApi::administer(Call& call, const api::Route& route) {
  if (call.http.method != "POST" && (route.changes || call.http.method != "GET"))
    co_return s3_error(S3Code::kMethodNotAllowed, "Send this request with POST.");
  CO_TRY(const std::string body,
         co_await read_small_body(call.http, call.who, kAdminBodyBytesMax, call.runtime().cpu));
  if (route.changes) {
    CO_TRY_STATUS(co_await identify_confirmed(call));
  }
  HttpRequest inner;
  inner.method = route.method, inner.remote = call.http.remote;
  inner.target = path_field(route).empty() ? std::string(route.path) : path_with(route, "{}");
  inner.headers.emplace_back(kOperatorHeader, call.who.identity.display_name);
  inner.headers.emplace_back(kSignerHeader, call.who.identity.access_key);
  if (const Status allowed = check_action(call, route.action); !allowed) {
    HttpResponse denial = api_error(allowed.error());
    admin_.audit(inner, {}, denial);
    co_return denial;
  }
  CO_TRY(Json fields, known_fields(route, body));
  if (const std::string sealed = text_of(fields, "secrets"); !sealed.empty()) {
    CO_TRY(fields["secrets"], open_secrets(call.who, sealed));
  }
  CO_TRY(inner.target, admin_target(route, fields));
  HttpResponse response = co_await admin_.answer(inner, dump(fields));
  if (!route.secret_answer || response.status != 200 || call.http.tls) co_return response;
  co_return json_reply(200, dump(seal_answer(call.who, response.body.view())));
}

Task<Result<HttpResponse>> ConsoleApi::prepare_zip(Call& call) {
  CO_TRY(ZipDownloads::Slot slot, zips_.admit());
  CO_TRY(std::string list,
         co_await read_small_body(call.http, call.who, kZipListBytesMax, call.runtime().cpu));
  CO_TRY(const std::string ticket, zips_.prepare(std::move(slot), std::move(list)));
  co_return json_reply(200, dump(Json{{"ticket", ticket}}));
}

// Needs no action: users may know the names of the targets that their own buckets may use.
Task<HttpResponse> ConsoleApi::usable_targets(const Call& call) {
  const std::string request = api::write_json(api::ByUser{call.who.identity.user_id});
  const auto json = co_await admin_.registry().answer(api::kListUsableTargets.route(), request);
  co_return json ? json_reply(200, *json) : error_reply(json.error());
}

// Asks no other node, so that the first page has its sentence at once.
HttpResponse ConsoleApi::session(const Call& call) const {
  std::set<std::string> actions;
  for (const api::Route& route : api::routes())
    if (!route.action.empty() && check_action(call, route.action)) actions.emplace(route.action);
  const HealthWatch::Verdict health = admin_.health().last();
  Json json;
  json["user"] = call.who.identity.display_name;
  json["user_id"] = call.who.identity.user_id;
  const auto& session = call.who.identity.session;
  json["sso"] = session && !session->granted_arns.empty();
  json["node"] = node_;
  json["actions"] = actions;
  json["healthy"] = health.healthy;
  json["summary"] =
      actions.contains("covey:GetStatus") ? health.summary : summary_for_everybody(health.summary);
  return json_reply(200, dump(json));
}

}  // namespace covey

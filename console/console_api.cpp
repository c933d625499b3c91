#include "console/console_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "admin/audit.h"
#include "admin/reply.h"
#include "console/seal.h"
#include "s3gw/ops/call.h"
#include "store/policy/names.h"

namespace covey {

struct ConsoleRoute {
  std::string_view name, action;
  // The request to the admin API. "{}" stands for the first of `fields`.
  std::string_view method, target;
  // The fields of the body that are passed on. Others could ask for more than `action` allows.
  std::string_view fields = {};
  bool secret = false;  // the answer is sealed
};

namespace {

constexpr std::string_view kNewImportFields =
    "minio users key secrets region buckets owner way_back bytes_per_second from_minute "
    "until_minute fast";

// The cluster's secret, recovery, encryption keys and joining are left to the command line.
constexpr ConsoleRoute kConsoleRoutes[] = {
    {"status", "covey:GetStatus", "GET", "/v1/status"},
    {"activity", "covey:GetStatus", "GET", "/v1/activity", "node"},
    {"check-node", "covey:GetStatus", "GET", "/v1/nodes/{}/check", "node"},
    {"trace", "covey:TraceRequests", "GET", "/v1/traces", "number errors bucket key"},
    {"buckets", "covey:ListBuckets", "GET", "/v1/buckets"},
    {"bucket", "covey:ListBuckets", "GET", "/v1/buckets/{}", "bucket"},
    {"users", "covey:ListUsers", "GET", "/v1/users"},
    {"keys", "covey:ListUsers", "GET", "/v1/keys"},
    {"explain", "covey:ExplainAccess", "GET", "/v1/access", "user action resource with"},
    {"events", "covey:GetEvents", "GET", "/v1/events"},
    {"links", "covey:GetLinks", "GET", "/v1/links"},
    {"pause-link", "covey:ManageLinks", "POST", "/v1/links/pause", "name"},
    {"resume-link", "covey:ManageLinks", "POST", "/v1/links/resume", "name"},
    {"retry-link", "covey:ManageLinks", "POST", "/v1/links/retry", "name"},
    {"import", "covey:GetImport", "GET", "/v1/import"},
    {"check-import", "covey:GetImport", "GET", "/v1/import/check", "from all"},
    {"import-uploads", "covey:ManageImport", "GET", "/v1/import/uploads"},
    {"survey-import", "covey:ManageImport", "POST", "/v1/import/survey", kNewImportFields},
    {"start-import", "covey:ManageImport", "POST", "/v1/import/start", kNewImportFields},
    {"set-import", "covey:ManageImport", "POST", "/v1/import/set",
     "bytes_per_second from_minute until_minute fast"},
    {"pause-import", "covey:ManageImport", "POST", "/v1/import/pause"},
    {"resume-import", "covey:ManageImport", "POST", "/v1/import/resume"},
    {"prepare-import", "covey:ManageImport", "POST", "/v1/import/prepare"},
    {"copy-import", "covey:ManageImport", "POST", "/v1/import/copy"},
    {"switch-import", "covey:ManageImport", "POST", "/v1/import/switch", "force"},
    {"back-import", "covey:ManageImport", "POST", "/v1/import/back"},
    {"finish-import", "covey:ManageImport", "POST", "/v1/import/finish"},
    {"cancel-import", "covey:ManageImport", "POST", "/v1/import/cancel"},
    {"create-key", "covey:ManageUsers", "POST", "/v1/keys", "name user", true},
    {"end-sessions", "covey:ManageUsers", "POST", "/v1/policies", "user end_sessions"},
    {"grant", "covey:ManageUsers", "POST", "/v1/buckets/{}/grants", "bucket user read write owner"},
    {"user-quota", "covey:SetQuota", "POST", "/v1/users", "user quota"},
    {"bucket-quota", "covey:SetQuota", "POST", "/v1/buckets/{}/quota", "bucket bytes objects"},
    {"invite", "covey:InviteNode", "POST", "/v1/invite", "expires_s", true},
    {"plan-layout", "covey:ChangeLayout", "POST", "/v1/layout/plan", "remove add"},
    {"apply-layout", "covey:ChangeLayout", "POST", "/v1/layout/apply", "remove add accepted"},
    {"revert-layout", "covey:ChangeLayout", "POST", "/v1/layout/revert"},
};
constexpr int kBodyDepthMax = 4;  // copying and printing JSON recurse

HttpResponse api_error(const Error& error) {
  const S3Code code = answer_of(error, false);
  if (!is(error, code)) return error_reply(error);
  return reply(describe(code).status,
               Json{{"error", describe(code).name}, {"message", client_message(error, code)}});
}

Status identify_signer(Call& call) {
  TRY(call.who,
      authenticate(call.http, call.gateway.users(), auth_settings(call), call.wall_now()));
  const Identity& who = call.who.identity;
  // Otherwise somebody on the way could send another body under the same signature.
  const bool covers_body = call.who.payload == Payload::kSigned;
  if (who.anonymous || who.signature.place != VerifiedSignature::Place::kHeader || !covers_body)
    return s3_error(S3Code::kAccessDenied,
                    "Sign this request as for S3, in the Authorization header, with the SHA-256 of "
                    "its body in x-amz-content-sha256.");
  call.asker = asker_of(call);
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
  return s3_error(S3Code::kAccessDenied,
                  fmt::format("This needs the action {} ({}). An operator can allow it on any "
                              "node: covey user policy put USER covey-admin",
                              action, full_reason(decision)));
}

Result<Json> known_fields(const ConsoleRoute& route, const std::string& body) {
  if (body.empty()) return Json::object();
  bool deep = false;
  auto shallow = [&deep](int depth, Json::parse_event_t, Json&) {
    deep |= depth > kBodyDepthMax;
    return !deep;
  };
  Json given = Json::parse(body, shallow, false);
  if (deep || !given.is_object())
    return fail(ErrorCode::kInvalid, "the body is no flat JSON object");
  size_t known = 0;
  for (std::string_view rest = route.fields; !rest.empty();)
    known += given.count(std::string(next_word(rest)));
  if (known == given.size()) return given;
  return fail(ErrorCode::kInvalid,
              fmt::format("{} takes only these fields: [{}]", route.name, route.fields));
}

Result<std::string> admin_target(const ConsoleRoute& route, const Json& fields) {
  std::string target(route.target);
  const size_t at = target.find("{}");
  if (at == std::string::npos) return target;
  std::string_view names = route.fields;
  const std::string name(next_word(names)), value = text_of(fields, name.c_str());
  // A "/" or "?" would lead to another request of the admin API.
  if (value.empty() || aws_uri_encode(value, false) != value)
    return fail(ErrorCode::kInvalid, fmt::format("the field \"{0}\" has to name a {0}", name));
  return target.replace(at, 2, value);
}

// The other sentences may name buckets, keys and folders of other users.
std::string summary_for_everybody(const std::string& summary) {
  if (summary.starts_with("degraded:") &&
      summary.find("; everything is served,") != summary.find(';'))
    return summary.substr(0, summary.find(';'));
  const bool general = summary.starts_with("healthy:") || summary.starts_with("degraded:");
  return general ? summary : summary.substr(0, summary.find(':'));
}

}  // namespace

Task<HttpResponse> ConsoleApi::answer(HttpRequest& request, std::string name) {
  // The page needs these before it can sign. Any S3 error tells them, too.
  if (name == "hello")
    co_return reply(200, Json{{"region", gateway_.settings().region},
                              {"now_ms", gateway_.runtime().clock.wall_now().ms}});
  Call call{gateway_, request};
  auto done = co_await answer_signed(call, std::move(name));
  if (!done) co_return api_error(done.error());
  co_return std::move(*done);
}

Task<Result<HttpResponse>> ConsoleApi::answer_signed(Call& call, std::string name) {
  Status known = identify_signer(call);
  if (!known && rests_on_keys(known.error())) known = co_await identify_confirmed(call);
  CO_TRY_STATUS(std::move(known));
  if (name == "session") co_return session(call);
  if (name == "targets") co_return co_await usable_targets(call);
  if (name == "zip") co_return co_await prepare_zip(call);
  for (const ConsoleRoute& route : kConsoleRoutes)
    if (route.name == name) co_return co_await administer(call, route);
  co_return fail(ErrorCode::kNotFound,
                 "the console has no such request: docs/guide/console.md lists them");
}

// Questions go by what this node knows of keys and policies, so that a node which is cut off can
// still say what is wrong.
Task<Result<HttpResponse>> ConsoleApi::administer(Call& call, const ConsoleRoute& route) {
  const bool changes = is_act(route.method, route.target);
  if (call.http.method != "POST" && (changes || call.http.method != "GET"))
    co_return s3_error(S3Code::kMethodNotAllowed, "Send this request with POST.");
  CO_TRY(const std::string body,
         co_await read_small_body(call.http, call.who, kAdminBodyBytesMax, call.runtime().cpu));
  if (changes) {
    CO_TRY_STATUS(co_await identify_confirmed(call));
  }
  HttpRequest inner;
  inner.method = route.method, inner.target = route.target, inner.remote = call.http.remote;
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
  if (!route.secret || response.status != 200 || call.http.tls) co_return response;
  co_return reply(200, seal_answer(call.who, response.body.view()));
}

Task<Result<HttpResponse>> ConsoleApi::prepare_zip(Call& call) {
  CO_TRY(ZipDownloads::Slot slot, zips_.admit());
  CO_TRY(std::string list,
         co_await read_small_body(call.http, call.who, kZipListBytesMax, call.runtime().cpu));
  CO_TRY(const std::string ticket, zips_.prepare(std::move(slot), std::move(list)));
  co_return reply(200, Json{{"ticket", ticket}});
}

// Needs no action: users may know the names of the targets that their own buckets may use.
Task<HttpResponse> ConsoleApi::usable_targets(const Call& call) {
  HttpRequest inner;
  inner.method = "GET", inner.target = "/v1/targets/usable";
  Json wish;
  wish["user"] = call.who.identity.user_id;
  co_return co_await admin_.answer(inner, dump(wish));
}

// Asks no other node, so that the first page has its sentence at once.
HttpResponse ConsoleApi::session(const Call& call) const {
  std::set<std::string> actions;
  for (const ConsoleRoute& route : kConsoleRoutes)
    if (check_action(call, route.action)) actions.emplace(route.action);
  const HealthWatch::Verdict health = admin_.last_health();
  Json json;
  json["user"] = call.who.identity.display_name;
  json["user_id"] = call.who.identity.user_id;
  json["node"] = node_;
  json["actions"] = actions;
  json["healthy"] = health.healthy;
  json["summary"] =
      actions.contains("covey:GetStatus") ? health.summary : summary_for_everybody(health.summary);
  return reply(200, json);
}

}  // namespace covey

#include "admin/admin.h"

#include <fmt/format.h>

#include "admin/audit.h"
#include "admin/metrics.h"
#include "admin/reply.h"
#include "admin/routes.h"

namespace covey {
namespace {

Task<Result<std::string>> read_body(HttpRequest& request) {
  Json none;
  const api::Route* route = match_route(request.method, request.target, none);
  const size_t most = route ? route->body_kib << 10 : kAdminBodyBytesMax;
  std::string body;
  for (;;) {
    CO_TRY(Blob piece, co_await request.body->next(kAdminBodyBytesMax));
    if (piece.empty()) co_return body;
    if (body.size() + piece.size() > most)
      co_return fail(ErrorCode::kInvalid,
                     fmt::format("the request is larger than {} KiB", most >> 10));
    body.append(piece.view());
  }
}

}  // namespace

Admin::Admin(ClusterClock& clock, Peers& peers, const Topology& topology, AuditLog& audit_log,
             std::string name, std::function<std::vector<NodeView>()> gossip,
             std::function<std::string()> retired)
    : clock_(clock),
      audit_log_(audit_log),
      name_(std::move(name)),
      view_(clock, peers, topology, std::move(gossip)),
      health_(clock, topology, view_, std::move(retired)) {
  registry_.metrics.emplace_back([this, &topology](MetricText& out) {
    tell_release(out);
    tell_process(out);
    health_.tell(out);
    tell_members(out, topology);
  });
  peers.serve(PeerService::kAdmin, registry_);
}

Task<Status> Admin::look() {
  Status looked = co_await health_.look();
  for (const auto& look : registry_.looks) co_await look();
  co_return looked;
}

HttpResponse Admin::refuse(HttpRequest&, int status, std::string_view why) {
  HttpResponse response = reply(status, api::Failure{"invalid", std::string(why)});
  response.close = true;
  return response;
}

Task<std::optional<HttpResponse>> Admin::public_answer(const HttpRequest& request) {
  std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
  const std::string_view first = next_segment(path);
  if (first == "health") {
    std::string what(next_segment(path));
    HttpResponse health = co_await health_.answer(std::move(what), true);
    co_return health;
  }
  if (first != "metrics") co_return std::nullopt;
  MetricText out;
  for (const auto& tell : registry_.metrics) tell(out);
  co_return text_reply(200, out.take());
}

Task<HttpResponse> Admin::handle(HttpRequest& request) {
  auto response = co_await public_answer(request);
  if (response) co_return std::move(*response);
  auto body = co_await read_body(request);
  co_return co_await answer(request, std::move(body));
}

Task<HttpResponse> Admin::answer(const HttpRequest& request, Result<std::string> body) {
  const std::string sent = body ? *body : std::string();
  auto json = co_await dispatch(request, std::move(body));
  HttpResponse done = json ? json_reply(200, std::move(*json)) : error_reply(json.error());
  audit(request, sent, done);
  co_return done;
}

void Admin::audit(const HttpRequest& request, std::string_view body, const HttpResponse& response) {
  if (is_act(request.method, request.target))
    audit_log_.add(audit_line(request, body, response, clock_.wall_now(), name_));
}

Task<Result<std::string>> Admin::dispatch(const HttpRequest& request, Result<std::string> body) {
  CO_TRY(const std::string text, std::move(body));
  CO_TRY(Json fields, request_fields(text));
  const api::Route* route = match_route(request.method, request.target, fields);
  if (!route)
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("unknown admin API request: {} {}", request.method, request.target));
  co_return co_await registry_.answer(*route, dump(fields));
}

Task<HttpResponse> Admin::Public::handle(HttpRequest& request) {
  auto response = co_await admin_.public_answer(request);
  if (response) co_return std::move(*response);
  co_return error_reply(
      ErrorCode::kNotFound,
      "this port serves only /metrics and /health; use the covey command for administration");
}

}  // namespace covey

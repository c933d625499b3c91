#include "s3gw/ops/minio_health.h"

namespace covey {

Task<std::optional<HttpResponse>> answer_minio_health(const HttpRequest& request,
                                                      const GatewaySettings& settings) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!settings.health || !reads || !request.target.starts_with(kMinioHealthPath) ||
      request.header("authorization") || !named_access_key(request).empty())
    co_return std::nullopt;
  const std::string_view rest = std::string_view(request.target).substr(kMinioHealthPath.size());
  const std::string_view what = rest.substr(0, rest.find('?'));
  HttpResponse reply;
  reply.status = 200;
  if (what == "ready") {
    const HttpResponse health = co_await settings.health("");
    reply.status = health.status;
  } else if (what == "cluster" || what == "cluster/read") {
    std::string check = what == "cluster" ? "write" : "read";
    HttpResponse health = co_await settings.health(std::move(check));
    // Scripts ask so before they stop this node.
    const bool maintenance = rest.find("maintenance=true") != std::string_view::npos;
    if (maintenance && health.status == 200) health = co_await settings.health("spare");
    reply.status = maintenance && health.status != 200 ? 412 : health.status;
  } else if (what != "live") {
    co_return std::nullopt;
  }
  reply.set("Server", "Covey");
  co_return reply;
}

}  // namespace covey

#include "s3gw/ops/minio_health.h"

namespace covey {

bool asks_to_spare(const HttpRequest& request) {
  return request.target.find("/health/spare") != std::string::npos ||
         request.target.find("maintenance=true") != std::string::npos;
}

std::optional<HttpResponse> answer_minio_health(const HttpRequest& request,
                                                const GatewaySettings& settings) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!settings.health || !reads || !request.target.starts_with(kMinioHealthPath) ||
      request.header("authorization") || !named_access_key(request).empty())
    return std::nullopt;
  const std::string_view rest = std::string_view(request.target).substr(kMinioHealthPath.size());
  const std::string_view what = rest.substr(0, rest.find('?'));
  HttpResponse reply;
  reply.status = 200;
  if (what == "ready") {
    reply.status = settings.health("").status;
  } else if (what == "cluster" || what == "cluster/read") {
    reply.status = settings.health(what == "cluster" ? "write" : "read").status;
    // Scripts ask so before they stop this node.
    if (asks_to_spare(request) && (reply.status != 200 || settings.health("spare").status != 200))
      reply.status = 412;
  } else if (what != "live") {
    return std::nullopt;
  }
  reply.set("Server", "Covey");
  return reply;
}

}  // namespace covey

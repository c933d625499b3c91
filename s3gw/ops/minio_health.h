// MinIO's health checks, which Compose files, balancers and `mc ready` ask for without a signature.
#pragma once

#include <optional>
#include <string_view>

#include "s3gw/ops/gateway.h"

namespace covey {

inline constexpr std::string_view kMinioHealthPath = "/minio/health/";

// Whether a health check, of either form, asks if this node may be stopped.
bool asks_to_spare(const HttpRequest& request);

// nullopt: the request is none of them. A signed request means an object of a bucket "minio". It
// asks no other node, so it answers without a quorum too.
std::optional<HttpResponse> answer_minio_health(const HttpRequest& request,
                                                const GatewaySettings& settings);

}  // namespace covey

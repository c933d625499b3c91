// MinIO's health checks, which Compose files, balancers and `mc ready` ask for without a signature.
#pragma once

#include <optional>
#include <string_view>

#include "s3gw/ops/gateway.h"

namespace covey {

inline constexpr std::string_view kMinioHealthPath = "/minio/health/";

// nullopt: the request is none of them. A signed request means an object of a bucket "minio". It
// answers without a quorum too.
Task<std::optional<HttpResponse>> answer_minio_health(const HttpRequest& request,
                                                      const GatewaySettings& settings);

}  // namespace covey

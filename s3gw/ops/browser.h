// Leads a browser that opens the S3 port to the console.
#pragma once

#include <optional>

#include "s3gw/ops/gateway.h"

namespace covey {

// nullopt: the request is no browser's for the first page, or there is no console.
std::optional<HttpResponse> lead_to_console(const HttpRequest& request,
                                            const GatewaySettings& settings);

}  // namespace covey

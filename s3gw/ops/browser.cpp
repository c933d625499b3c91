#include "s3gw/ops/browser.h"

#include <fmt/format.h>

#include "base/core/text.h"

namespace covey {

std::optional<HttpResponse> lead_to_console(const HttpRequest& request,
                                            const GatewaySettings& settings) {
  if (request.target != "/" || request.method != "GET" || request.header("authorization") ||
      request.header("accept").value_or("").find("text/html") == std::string_view::npos)
    return std::nullopt;
  const uint16_t port = settings.console_port;
  std::string_view host = request.header("host").value_or("");
  if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
  if (port == 0 || !is_word(host, ".-_:[]")) return std::nullopt;
  HttpResponse reply;
  reply.status = 307;
  reply.set("Location", fmt::format("{}://{}:{}/", request.tls ? "https" : "http", host, port));
  return reply;
}

}  // namespace covey

// reload: the node takes over its settings, as far as it can while it runs.
// `covey reload`.
#include <fmt/format.h>

#include "box/service.h"
#include "cli/commands.h"

namespace covey {
namespace {

std::string names_in(const Json& reply, const char* field) {
  std::string names;
  for (const Json& name : reply.value(field, Json::array()))
    if (name.is_string()) names += (names.empty() ? "" : ", ") + name.get<std::string>();
  return names;
}

}  // namespace

int run_reload(const CliOptions& options) {
  int code = kExitOk;
  const Json done = request(options, "POST", "/v1/reload", {}, code);
  if (code != kExitOk) return code;
  if (options.json) {
    fmt::print("{}\n", dump(done));
    return code;
  }
  const std::string taken = names_in(done, "taken"), restart = names_in(done, "restart");
  if (!taken.empty()) fmt::print("in use now: {}\n", taken);
  if (!restart.empty())
    fmt::print("only after a restart: {}; {}\n", restart,
               is_service(find_config(options.config))
                   ? "systemctl restart covey"
                   : "stop the node, and start it again with covey serve");
  if (taken.empty() && restart.empty()) fmt::print("nothing has changed\n");
  return code;
}

}  // namespace covey

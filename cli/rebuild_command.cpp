// `covey meta rebuild`: the process around a Rebuild.
#include <fmt/format.h>

#include <optional>

#include "box/offline.h"
#include "cli/commands.h"

namespace covey {

int rebuild_command(const Config& config, const RebuildOptions& wish) {
  std::optional<Rebuild> rebuild;
  Status done = offline(config, config.log_level, [&](Runtime runtime) {
    rebuild.emplace(runtime, config, wish);
    return rebuild->run();
  });
  if (rebuild)
    for (const std::string& line : rebuild->story()) fmt::print("{}\n", line);
  if (done) return kExitOk;
  fmt::print(stderr, "covey: {}\n", done.error().message);
  return kExitFailed;
}

}  // namespace covey

// reload: the node takes over its settings, as far as it can while it runs.
#include "box/service.h"
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

Exit run_reload(const Cli& cli) {
  TRY(const api::Reloaded done, cli.ask(api::kReload));
  if (cli.json) return print_json_line(done), kExitOk;
  const std::string taken = names_in(done.taken), restart = names_in(done.restart);
  if (!taken.empty()) fmt::print("applied: {}\n", taken);
  if (!restart.empty())
    fmt::print("restart required for {}; {}\n", restart,
               is_service(find_config(cli.config_file))
                   ? "run `systemctl restart covey`"
                   : "stop the node and start it again with `covey serve`");
  if (taken.empty() && restart.empty()) fmt::print("no settings have changed\n");
  return kExitOk;
}

}  // namespace

void add_reload_command(Command root) {
  root.add("reload",
           "reload covey.toml and the TLS certificate, and show which changes require a restart",
           run_reload)
      .json();
}

}  // namespace covey

// covey prepare: after a change of folders in covey.toml.
#include <fmt/format.h>
#include <unistd.h>

#include "box/folders.h"
#include "box/service.h"
#include "cli/setup.h"

namespace covey {

int run_prepare(const CliOptions& options) {
  const std::string file = find_config(options.config);
  auto config = load_config(file);
  if (!config) return failed(config.error().message, kExitUsage);
  if (!is_service(file))
    return failed(fmt::format("no service of this box reads {}: there is nothing to do", file),
                  kExitUsage);
  if (::geteuid() != 0) return failed("only root can do that: sudo covey prepare");
  auto notes = prepare_folders(*config);
  if (!notes) return failed(notes.error().message);
  fmt::print("the service may use the folders of {}\n", file);
  print_notes(*notes);
  warn_of_disks(*config);
  return kExitOk;
}

}  // namespace covey

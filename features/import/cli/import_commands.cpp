#include "features/import/cli/import_commands.h"

namespace covey {

Command with_import_pace(Command command, WayOptions& way) {
  return command
      .option("--bandwidth", way.bandwidth,
              "the maximum transfer rate, such as 20Mbit or 2MB per second (default: unlimited)")
      .option("--hours", way.hours,
              "copy only during these hours in the node's time zone, such as 22:00-06:00 (default: "
              "all)");
}

void add_import_commands(Command root) {
  const Command group = root.group("import", "migrate from MinIO, another S3 store or a directory");
  add_import_start(group);
  add_import_folder(group);
  add_import_status(group);
  add_import_changes(group);
  add_import_switch(group);
  add_import_check(group);
  add_import_back(group);
  add_import_end(group);
}

}  // namespace covey

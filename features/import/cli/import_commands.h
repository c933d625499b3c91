// `covey import`.
#pragma once

#include "cli/command.h"
#include "features/replication/cli/way_options.h"

namespace covey {

void add_import_commands(Command root);

// Its parts, in the order of --help.
void add_import_start(Command group);
void add_import_folder(Command group);
void add_import_status(Command group);
void add_import_changes(Command group);
void add_import_switch(Command group);
void add_import_check(Command group);
void add_import_back(Command group);
void add_import_end(Command group);

// Of switch, back, finish and cancel.
struct ImportStepOptions {
  std::string run;
  bool force = false, yes = false, prepared = false;
};
// Adds --bandwidth and --hours.
Command with_import_pace(Command command, WayOptions& way);
// That there is no import is an error.
Result<api::ImportState> ask_import(const Cli& cli);

}  // namespace covey

#include "features/events/cli/event_commands.h"
#include "features/import/cli/import_commands.h"
#include "features/replication/cli/link_commands.h"
#include "node/serve.h"

int main(int argc, char** argv) {
  covey::EventCommands events;
  covey::LinkCommands replication;
  covey::ImportCommands import;
  return covey::run_cli(argc, argv, covey::serve_node, {&events, &replication, &import});
}

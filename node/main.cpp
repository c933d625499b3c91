#include "base/os/descriptors.h"
#include "base/os/resources.h"
#include "cli/cli.h"
#include "features/apply/cli/apply_commands.h"
#include "features/events/cli/event_commands.h"
#include "features/find/cli/find_command.h"
#include "features/import/cli/import_commands.h"
#include "features/replication/cli/link_commands.h"
#include "features/restore/cli/restore_command.h"
#include "node/serve.h"
#include "node/tls_ciphers.h"

int main(int argc, char** argv) {
  covey::fit_thread_stacks();
  covey::raise_descriptor_limit();
  covey::prefer_fastest_tls_cipher();
  constexpr const char* kFlows = "Events, replication and migration";
  return covey::run_cli(argc, argv, covey::serve_node,
                        {{"Buckets and users", covey::add_restore_command},
                         {"Buckets and users", covey::add_find_command},
                         {"Declarative configuration", covey::add_apply_commands},
                         {kFlows, covey::add_event_commands},
                         {kFlows, covey::add_link_commands},
                         {kFlows, covey::add_import_commands}});
}

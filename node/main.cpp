#include "base/os/resources.h"
#include "cli/cli.h"
#include "features/events/cli/event_commands.h"
#include "features/import/cli/import_commands.h"
#include "features/replication/cli/link_commands.h"
#include "node/serve.h"
#include "node/tls_ciphers.h"

int main(int argc, char** argv) {
  covey::fit_thread_stacks();
  covey::prefer_fastest_tls_cipher();
  return covey::run_cli(
      argc, argv, covey::serve_node,
      {covey::add_event_commands, covey::add_link_commands, covey::add_import_commands});
}

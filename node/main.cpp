#include "box/join_box.h"
#include "box/rebuild.h"
#include "cli/cli.h"
#include "node/serve.h"

int main(int argc, char** argv) {
  return covey::run_cli(argc, argv,
                        {covey::serve_node, covey::rebuild_command, covey::look_at_stopped_box,
                         covey::join_stopped_box});
}

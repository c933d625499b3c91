#include "base/os/descriptors.h"
#include "base/os/resources.h"
#include "cli/cli.h"
#include "node/feature_list.h"
#include "node/serve.h"
#include "node/tls_ciphers.h"

int main(int argc, char** argv) {
  covey::fit_thread_stacks();
  covey::raise_descriptor_limit();
  covey::prefer_fastest_tls_cipher();
  std::vector<covey::CommandFamily> commands;
  for (const auto& feature : covey::make_features()) feature->add_commands(commands);
  return covey::run_cli(argc, argv, covey::serve_node, commands);
}

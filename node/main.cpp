#include <sys/auxv.h>
#include <sys/prctl.h>

#include "base/os/descriptors.h"
#include "base/os/resources.h"
#include "cli/cli.h"
#include "node/feature_list.h"
#include "node/serve.h"
#include "node/tls_ciphers.h"

int main(int argc, char** argv) {
  // The archive's launcher runs a dynamic loader, after which the kernel has named the process.
  if (::getauxval(AT_BASE) == 0) ::prctl(PR_SET_NAME, "covey");
  covey::fit_thread_stacks();
  covey::raise_descriptor_limit();
  covey::prefer_fastest_tls_cipher();
  std::vector<covey::CommandFamily> commands;
  for (const auto& feature : covey::make_features()) feature->add_commands(commands);
  return covey::run_cli(argc, argv, covey::serve_node, commands);
}

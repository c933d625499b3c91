// local-reads: read leases for the cluster.
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

void print_local_reads(const api::LocalReads& reads) {
  const std::string text = local_reads_text(reads);
  fmt::print("{}\n", text.empty() ? "local reads are off" : text);
}

void print_switched_on(const api::LocalReads& /*reads*/) {
  fmt::print(
      "local reads are on\n  Each node serves reads from its own disk while it holds a read lease, "
      "and writes wait for it.\n  If such a node fails, writes are delayed by up to 3 s. Do not "
      "pause a virtual machine in a way\n  that stops its clock: the node could return stale data "
      "for 2 s after it resumes.\n");
}

}  // namespace

void add_local_reads_commands(Command root) {
  Command group =
      root.group("local-reads", "let each site serve GET, HEAD and LIST from its own disks");
  group
      .add("on", "enable read leases for the cluster; reads still return the latest write",
           showing(api::kEnableLocalReads, print_switched_on))
      .json()
      .example("covey local-reads on");
  group
      .add("off", "require a quorum for every read (the default)",
           showing(api::kDisableLocalReads, print_local_reads))
      .json()
      .example("covey local-reads off");
  group
      .add("show", "show whether local reads are enabled, with read statistics for this node",
           showing(api::kGetLocalReads, print_local_reads))
      .json()
      .example("covey local-reads show");
}

}  // namespace covey

//   register_sim --seeds N --seed FIRST [--trace] [--rollback] [--bound] [--sites] [--leases]
#include <cstdio>
#include <cstdlib>

#include "base/core/log.h"
#include "tests/sim/register/cluster.h"

namespace {

using ull = unsigned long long;

struct Arguments {
  ull seeds = 200, first = 1;
  bool trace = false, rollback = false, bound = false, sites = false, leases = false;
};

Arguments parse(int argc, char** argv) {
  Arguments args;
  for (int i = 1; i < argc; ++i) {
    std::string_view arg = argv[i];
    if (arg == "--seeds" && i + 1 < argc) args.seeds = std::strtoull(argv[++i], nullptr, 10);
    if (arg == "--seed" && i + 1 < argc) args.first = std::strtoull(argv[++i], nullptr, 10);
    if (arg == "--trace") args.trace = true;
    if (arg == "--rollback") args.rollback = true;
    if (arg == "--bound") args.bound = true;
    if (arg == "--sites") args.sites = true;
    if (arg == "--leases") args.leases = true;
  }
  return args;
}

int run_all(const Arguments& args, const char* program) {
  ull bad = 0;
  covey::History all;
  for (ull seed = args.first; seed < args.first + args.seeds; ++seed) {
    covey::RegisterCluster cluster(
        {seed, args.trace, args.rollback, args.bound, args.sites, args.leases});
    if (!cluster.run()) {
      ++bad;
      std::printf("replay: %s --seed %llu --seeds 1 --trace%s%s%s%s\n", program, seed,
                  args.rollback ? " --rollback" : "", args.bound ? " --bound" : "",
                  args.sites ? " --sites" : "", args.leases ? " --leases" : "");
      std::fflush(stdout);
    }
    const covey::History& one = cluster.history();
    all.ok += one.ok, all.unknown += one.unknown, all.failed += one.failed;
    all.refused += one.refused, all.stale += one.stale, all.pages += one.pages;
    all.links += one.links, all.forgot += one.forgot, all.layouts += one.layouts,
        all.pulled += one.pulled, all.collected += one.collected;
    all.leased += one.leased;
  }
  std::printf(
      "%llu seeds, %llu bad; operations: %llu ok, %llu refused, %llu unknown, %llu failed, %llu "
      "stale; %llu links of chains, %llu pages, %llu layout changes, %llu rows pulled, %llu "
      "tombstones collected, %llu "
      "disks found to have "
      "forgotten\n",
      args.seeds, bad, (ull)all.ok, (ull)all.refused, (ull)all.unknown, (ull)all.failed,
      (ull)all.stale, (ull)all.links, (ull)all.pages, (ull)all.layouts, (ull)all.pulled,
      (ull)all.collected, (ull)all.forgot);
  if (args.leases) std::printf("%llu reads were answered under a lease\n", (ull)all.leased);
  const bool untried = args.leases && args.seeds >= 10 && all.leased == 0;
  return bad == 0 && !untried ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  Arguments args = parse(argc, argv);
  covey::set_log_level("off");
  return run_all(args, argv[0]);
}

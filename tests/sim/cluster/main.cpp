// cluster_sim: whole nodes on simulated time, network and disks. One thread, one seed, one history.
//
//   cluster_sim [--seeds N] [--seed FIRST] [--trace | --messages] [--log] [--twice] [--fault NAME]
//
// --log: what the nodes say of themselves, too. --twice runs each seed two times and compares the
// histories' hashes; --fault has that fault only (knobs.cpp; "network": loss, delay and the like).
// --with-links passes over the seeds that draw no links, and does not count them; --with-import
// and --with-forms likewise.
#include <sodium.h>

#include <cstdlib>
#include <string>

#include "base/core/log.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {
namespace {

using Unsigned = unsigned long long;

struct Args {
  uint64_t seeds = 0, first = 1;
  Trace::Print print = Trace::Print::kNothing;
  bool twice = false, with_links = false, with_import = false, with_erasure = false;
  bool with_sites = false, with_nat = false, with_roles = false, with_leases = false;
  bool with_restore = false, with_logs = false, with_tolerance = false;
  bool with_cold = false;      // and no look-up may block the loop
  bool with_accounts = false;  // adds their load to every seed
  std::string fault;
};

Args parse(int argc, char** argv) {
  Args args;
  bool one = false;
  for (int i = 1; i < argc; ++i) {
    std::string_view arg = argv[i];
    bool more = i + 1 < argc;
    if (arg == "--seeds" && more) {
      args.seeds = std::strtoull(argv[++i], nullptr, 10);
    } else if (arg == "--seed" && more) {
      args.first = std::strtoull(argv[++i], nullptr, 10), one = true;
    } else if (arg == "--trace") {
      args.print = Trace::Print::kLines;
    } else if (arg == "--messages") {
      args.print = Trace::Print::kMessages;
    } else if (arg == "--log") {
      set_log_level("debug");
    } else if (arg == "--twice") {
      args.twice = true;
    } else if (arg == "--with-links") {
      args.with_links = true;
    } else if (arg == "--with-import") {
      args.with_import = true;
    } else if (arg == "--with-forms") {
      args.with_erasure = true;
    } else if (arg == "--with-sites") {
      args.with_sites = true;
    } else if (arg == "--with-nat") {
      args.with_nat = true;
    } else if (arg == "--with-roles") {
      args.with_roles = true;
    } else if (arg == "--with-restore") {
      args.with_restore = true;
    } else if (arg == "--with-accounts") {
      args.with_accounts = true;
    } else if (arg == "--with-logs") {
      args.with_logs = true;
    } else if (arg == "--with-tolerance") {
      args.with_tolerance = true;
    } else if (arg == "--with-leases") {
      args.with_leases = true;
    } else if (arg == "--with-cold") {
      args.with_cold = true;
    } else if (arg == "--fault" && more) {
      args.fault = argv[++i];
    } else {
      std::fprintf(stderr,
                   "usage: %s [--seeds N] [--seed FIRST] [--trace | --messages] [--log] [--twice] "
                   "[--fault NAME] [--with-links] [--with-import] [--with-forms] [--with-sites] "
                   "[--with-nat] [--with-roles] [--with-leases] [--with-cold] [--with-restore] "
                   "[--with-logs] [--with-accounts] [--with-tolerance]\n",
                   argv[0]);
      std::exit(2);
    }
  }
  if (args.seeds == 0) args.seeds = one ? 1 : 100;
  return args;
}

// The first one from `seed` on that is to be run.
uint64_t next_seed(uint64_t seed, const Args& args) {
  for (;; ++seed) {
    const Knobs knobs = Knobs::draw(seed, args.fault);
    if ((!args.with_links || knobs.links.sites > 0) && (!args.with_import || knobs.import.drawn) &&
        (!args.with_erasure || knobs.erasure.drawn) && (!args.with_sites || knobs.sites > 1) &&
        (!args.with_nat || knobs.nat) && (!args.with_roles || knobs.roles.drawn) &&
        (!args.with_leases || knobs.local_reads) && (!args.with_restore || knobs.restore) &&
        (!args.with_tolerance || knobs.has_tolerance) && (!args.with_logs || knobs.large_from) &&
        (!args.with_cold || knobs.seek_max > Duration(0)))
      return seed;
  }
}

struct Totals {
  uint64_t bad = 0, hash = 0;
  Counts counts;
};

void run_seed(uint64_t seed, const Args& args, Totals& totals) {
  World world(seed, args.fault, args.print);
  world.forbids_blocking = args.with_cold;
  world.with_accounts = args.with_accounts;
  bool good = world.run();
  if (args.twice) {
    World again(seed, args.fault, args.print);
    again.with_accounts = args.with_accounts;
    (void)again.run();
    if (again.trace.hash() != world.trace.hash()) {
      std::printf("seed %llu: two runs differ\n", static_cast<Unsigned>(seed));
      good = false;
    }
  }
  totals.hash = totals.hash * 31 + world.trace.hash();
  totals.counts.add(world.counts);
  if (good) return;
  ++totals.bad;
  std::string fault = args.fault.empty() ? "" : " --fault " + args.fault;
  if (args.with_cold) fault += " --with-cold";
  if (args.with_accounts) fault += " --with-accounts";
  std::printf("replay: tests/run sim --seed %llu%s --trace\n", static_cast<Unsigned>(seed),
              fault.c_str());
  std::fflush(stdout);
}

int run(const Args& args) {
  Totals totals;
  for (uint64_t i = 0, seed = args.first; i < args.seeds; ++i, ++seed) {
    seed = next_seed(seed, args);
    run_seed(seed, args, totals);
    if ((i + 1) % 100 == 0 && i + 1 < args.seeds) {
      std::printf("%llu of %llu seeds, %llu bad\n", static_cast<Unsigned>(i + 1),
                  static_cast<Unsigned>(args.seeds), static_cast<Unsigned>(totals.bad));
      std::fflush(stdout);
    }
  }
  const Counts& c = totals.counts;
  std::printf("a node held at most:");
  for (const auto& [name, used] : c.most)
    std::printf(" %s %llu", name.c_str(), static_cast<Unsigned>(used));
  std::printf("\n");
  std::printf("%llu reads were answered under a lease, and %llu were stale\n",
              static_cast<Unsigned>(c.leased_reads), static_cast<Unsigned>(c.stale_reads));
  std::printf("%llu look-ups blocked the loop\n", static_cast<Unsigned>(c.blocked));
  std::printf("subscribers heard %llu events\n", static_cast<Unsigned>(c.events));
  std::printf("links made %llu requests; at the end %llu versions from other sites read\n",
              static_cast<Unsigned>(c.link_requests), static_cast<Unsigned>(c.replicas));
  std::printf(
      "%llu imports opened, and asked for %llu bodies; their check compared %llu versions; at the "
      "end %llu objects read\n",
      static_cast<Unsigned>(c.switches), static_cast<Unsigned>(c.old_reads),
      static_cast<Unsigned>(c.compared), static_cast<Unsigned>(c.imported));
  std::printf("at the end %llu MiB were coded, and %llu MiB in slow folders\n",
              static_cast<Unsigned>(c.coded_bytes >> 20),
              static_cast<Unsigned>(c.slow_bytes >> 20));
  std::printf("%llu data folders left; %llu times a verdict was checked against a block\n",
              static_cast<Unsigned>(c.disks_left), static_cast<Unsigned>(c.verdicts));
  std::printf(
      "damage: %llu bits flipped, %llu files cut, %llu writes misdirected, %llu metadata rows "
      "spoilt; %llu copies were found bad, %llu fetched for them; at the end %llu copies read, "
      "%s\n",
      static_cast<Unsigned>(c.flips), static_cast<Unsigned>(c.files_cut),
      static_cast<Unsigned>(c.misdirected), static_cast<Unsigned>(c.rows_spoilt),
      static_cast<Unsigned>(c.bad_copies), static_cast<Unsigned>(c.fetched_copies),
      static_cast<Unsigned>(c.good_copies), totals.bad == 0 ? "all good" : "see above");
  std::printf(
      "%llu seeds, %llu bad; operations: %llu ok, %llu refused, %llu missing, %llu not done, %llu "
      "unknown, %llu of these cut off; %llu power cuts, %llu kills; hash %016llx\n",
      static_cast<Unsigned>(args.seeds), static_cast<Unsigned>(totals.bad),
      static_cast<Unsigned>(c.ok), static_cast<Unsigned>(c.refused),
      static_cast<Unsigned>(c.missing), static_cast<Unsigned>(c.not_done),
      static_cast<Unsigned>(c.unknown), static_cast<Unsigned>(c.cut_off),
      static_cast<Unsigned>(c.power_cuts), static_cast<Unsigned>(c.kills),
      static_cast<Unsigned>(totals.hash));
  return totals.bad == 0 ? 0 : 1;
}

}  // namespace
}  // namespace covey::sim

int main(int argc, char** argv) {
  covey::sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // a crash shows what came before it
  covey::set_log_level("off");
  return covey::sim::run(covey::sim::parse(argc, argv));
}

// What befalls the nodes and links of a run.
#include "tests/sim/register/cluster.h"

namespace covey {

using std::chrono::milliseconds;

Task<void> RegisterCluster::break_things(SimRng rng) {
  size_t rounds = 4 + rng.below(10);
  for (size_t i = 0; i < rounds; ++i) {
    co_await loop_.sleep(milliseconds(20 + rng.below(options_.leases ? 1800 : 700)));
    uint64_t what = rng.below(8);
    RegisterNode& node = *nodes_[rng.below(nodes_.size())];
    if (what == 0 || (what == 1 && !node.up())) {
      note(node.up() ? "crash" : "start");
      if (node.up()) {
        node.crash();
      } else {
        co_await node.start();
      }
      continue;
    }
    if (options_.leases && what == 2) {
      co_await pause(node, milliseconds(500 + rng.below(2300)));
      continue;
    }
    if (options_.leases && what == 3) {
      // Its grants are still running when it is back.
      note("quick restart");
      node.crash();
      co_await node.start();
      continue;
    }
    one_fault(rng);
  }
}

// Its messages wait, too. Its clients still get what needs neither a timer nor a message.
Task<void> RegisterCluster::pause(RegisterNode& node, Duration length) {
  note("paused");
  const TimePoint end = loop_.after(length);
  for (auto& other : nodes_)
    net_.clog(node.id(), other->id(), end), net_.clog(other->id(), node.id(), end);
  node.host.clock.pause();
  co_await loop_.sleep(length);
  node.host.clock.resume();
}

void RegisterCluster::one_fault(SimRng& rng) {
  RegisterNode& node = *nodes_[rng.below(nodes_.size())];
  RegisterNode& other = *nodes_[rng.below(nodes_.size())];
  switch (rng.below(6)) {
    case 0:
      note("one-way cut");
      if (&node != &other) net_.cut(node.id(), other.id());
      break;
    case 1:
      note("isolated");
      for (auto& each : nodes_)
        if (each.get() != &node) net_.cut_both(node.id(), each->id());
      break;
    case 2: note("healed"), net_.heal(); break;
    case 3: note("a wrong rumour"), node.topology.dead.insert(other.id()); break;
    case 4: note("rumours end"), node.topology.dead.clear(); break;
    default:
      // Restarts in the middle of what it writes: syncs under way are lost.
      note("crash amid writes");
      node.host.disk.faults.sync_latency = milliseconds(rng.below(20));
      node.crash();
      break;
  }
}

}  // namespace covey

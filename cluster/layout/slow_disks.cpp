#include "cluster/layout/slow_disks.h"

#include <algorithm>

#include "base/core/codec.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

// A node that stops telling may be cut off. Nobody waits for it longer than this.
constexpr Duration kDiskNewsLasts = 6 * kSlowDiskFrom;
// What a request gets after the last news: its usual time, and that of a few slow steps.
constexpr Duration kAfterDiskNewsMin = std::chrono::seconds(4);
constexpr Duration kAfterDiskNewsMax = std::chrono::seconds(20);

uint32_t wait_in_ms(Duration wait) {
  return static_cast<uint32_t>(ms_of(std::min(wait, kDiskPatience)));
}

}  // namespace

SlowDisks::SlowDisks(Clock& clock, Peers& peers, const Topology& topology, DiskWaits* own)
    : clock_(clock), peers_(peers), topology_(topology), own_(own) {
  peers.serve(PeerService::kSlowDisks, *this);
}

void SlowDisks::wake() {
  if (own_) own_->begun.set();
}

Task<void> SlowDisks::run(Scope& scope) {
  while (own_ && !scope.stop_requested()) {
    own_->tick();
    const DiskWait wait = own_->now();
    if (wait.any > Duration(0)) {
      hear(peers_.self(), wait), tell_others(wait);
    } else if (own_->is_idle()) {
      own_->begun.reset();
      co_await own_->begun.wait();
    }
    (void)co_await scope.sleep(clock_, kSlowDiskFrom);
  }
}

void SlowDisks::tell_others(const DiskWait& wait) {
  const auto layout = topology_.layout();
  if (!layout) return;
  std::string news;
  Writer w(news);
  w.u32(wait_in_ms(wait.any)), w.u32(wait_in_ms(wait.read));
  std::vector<NodeId> nodes = all_members(topology_).others;
  for (const GatewayNode& gateway : layout->gateways) nodes.push_back(gateway.id);
  for (const NodeId& node : nodes)
    if (node != peers_.self() && topology_.alive(node))
      peers_.tell(node, PeerService::kSlowDisks, news);
}

Task<Result<PeerMessage>> SlowDisks::serve(NodeId from, PeerMessage request) {
  Reader r(request.head);
  DiskWait wait;
  wait.any = std::chrono::milliseconds(r.u32());
  wait.read = std::chrono::milliseconds(r.u32());
  if (!r.ok()) co_return fail(ErrorCode::kInvalid, "malformed slow disk report");
  if (topology_.layout()) hear(from, wait);
  co_return PeerMessage();
}

void SlowDisks::hear(const NodeId& node, const DiskWait& wait) {
  const TimePoint now = clock_.now();
  std::erase_if(heard_, [now](const auto& one) { return now - one.second.at > kDiskNewsLasts; });
  heard_[node] = {wait, now};
  if (wait.any >= kDiskPatience || !topology_.layout()) return;
  // Without a majority a client should hear soon that it has to try another node.
  Replicas members = all_members(topology_);
  // Gossip takes longest to declare a node dead when no other node can confirm it.
  std::erase_if(members.all, [this](const NodeId& one) {
    return one != peers_.self() && (!topology_.alive(one) || peers_.connection(one) == 0);
  });
  if (!members.sets.quorum(members.all)) return;
  const Duration more =
      std::min(kAfterDiskNewsMin + kDiskWaitsPerStep * wait.any, kAfterDiskNewsMax);
  patient_until_ = std::max(patient_until_.value_or(now), now + more);
}

DiskWait SlowDisks::of(const NodeId& node) const {
  const auto found = heard_.find(node);
  if (found == heard_.end() || clock_.now() - found->second.at > kDiskNewsLasts) return {};
  return found->second.wait;
}

}  // namespace covey

#include "gossip/ring/balance.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <tuple>

#include "gossip/ring/room.h"
#include "gossip/ring/topology.h"

namespace covey {
namespace {

// Factors of usable capacity.
constexpr double kPlanGainMin = 1.05, kStepGainMin = 1.002;
// The last steps are dropped if they gain less than this together: each may move terabytes.
constexpr double kTailGainMin = 1.02;
// Clients keep writing while data moves, and a receiver frees nothing until the move has ended.
constexpr double kFreeSpaceUsed = 0.9;
// Pairs of members that are examined. It bounds the time in clusters of hundreds of nodes.
constexpr int kPairsMax = 5000;

class Balancer {
 public:
  Balancer(const Layout& current, const BalanceInput& input, Layout& next)
      : current_(current), input_(input), next_(next), loads_(next.members.size()) {
    for (PartitionId p = 0; p < next.partitions(); ++p)
      for (const uint16_t member : next.assignment[p]) count(p, member, 1);
  }

  bool run() {
    const double before = fill(fullest());
    std::vector<std::pair<double, size_t>> steps{{before, 0}};  // highest fill, exchanges so far
    for (bool more = before > 0; more;) {
      visited_.assign(loads_.size(), false);
      more = relieve(fullest(), steps.back().first / kStepGainMin);
      if (more) steps.emplace_back(fill(fullest()), done_.size());
    }
    const auto enough = std::ranges::find_if(
        steps, [&](const auto& step) { return step.first <= steps.back().first * kTailGainMin; });
    const size_t kept = before >= enough->first * kPlanGainMin ? enough->second : 0;
    while (done_.size() > kept) undo();
    return kept > 0;
  }

 private:
  struct Load {
    double bytes = 0, arriving = 0;
  };
  // `heavy` goes from one member to the other, and `light` the opposite way.
  struct Exchange {
    uint16_t from = 0, to = 0;
    PartitionId heavy = 0, light = 0;
    // Lower is better: the receiver needs relief in turn, additional copies, the higher fill.
    std::tuple<bool, int, double> rank;
  };

  double size(PartitionId p) const { return static_cast<double>(input_.sizes[p]); }
  double fill(uint16_t member, double added = 0) const {
    return (loads_[member].bytes + added) /
           static_cast<double>(next_.members[member].capacity_bytes);
  }
  uint16_t fullest() const {
    uint16_t found = 0;
    for (size_t member = 1; member < loads_.size(); ++member)
      if (fill(static_cast<uint16_t>(member)) > fill(found)) found = static_cast<uint16_t>(member);
    return found;
  }
  // 1 if the member would have to fetch the partition, else 0.
  int fetches(PartitionId p, uint16_t member) const {
    const NodeId& id = next_.members[member].id;
    const Member* arbiter = current_.arbiter(p);
    return current_.tenure(p, id) && (arbiter == nullptr || arbiter->id != id) ? 0 : 1;
  }
  void count(PartitionId p, uint16_t member, double sign) {
    if (next_.members[member].arbiter) return;
    loads_[member].bytes += sign * size(p);
    loads_[member].arriving += sign * size(p) * fetches(p, member);
  }

  // The copies must not end up in fewer zones, whether or not the arbiter is counted.
  bool keeps_zones(PartitionId p, uint16_t from, uint16_t to) const {
    int all = 0, data = 0;  // replicas in the new zone, minus those in the old one
    for (const uint16_t other : next_.assignment[p]) {
      if (other == from) continue;
      const Member& member = next_.members[other];
      const int closer = static_cast<int>(member.zone == next_.members[to].zone) -
                         static_cast<int>(member.zone == next_.members[from].zone);
      all += closer, data += member.arbiter ? 0 : closer;
    }
    return all <= 0 && data <= 0;
  }

  bool may_move(PartitionId p, uint16_t from, uint16_t to) const {
    const std::vector<uint16_t>& replicas = next_.assignment[p];
    if (std::ranges::count(replicas, from) == 0 || std::ranges::count(replicas, to) > 0 ||
        p == buckets_partition(next_.partitions()) || !keeps_zones(p, from, to))
      return false;
    const double arrives = size(p) * fetches(p, to);
    return arrives == 0 || input_.free_bytes.empty() ||
           loads_[to].arriving + arrives <=
               static_cast<double>(input_.free_bytes[to]) * kFreeSpaceUsed;
  }

  // The best exchange after which `from` is filled to less than `limit`.
  std::optional<Exchange> find_exchange(uint16_t from, uint16_t to, double limit) const {
    const auto cost_back = [&](PartitionId p) {
      return std::pair(size(p), fetches(p, from) - fetches(p, to));
    };
    std::optional<PartitionId> light;
    for (PartitionId p = 0; p < next_.partitions(); ++p)
      if (may_move(p, to, from) && (!light || cost_back(p) < cost_back(*light))) light = p;
    if (!light) return std::nullopt;
    std::optional<Exchange> best;
    for (PartitionId p = 0; p < next_.partitions(); ++p) {
      const double moved = size(p) - size(*light);
      if (fill(from, -moved) >= limit || !may_move(p, from, to)) continue;
      const std::tuple rank(fill(to, moved) >= limit, fetches(p, to) - fetches(p, from),
                            std::max(fill(from, -moved), fill(to, moved)));
      if (!best || rank < best->rank) best = Exchange{from, to, p, *light, rank};
    }
    return best;
  }

  // Brings the member below `limit`. The member with space may already hold all of its heavy
  // partitions, so a receiver that exceeds the limit passes one of its own on.
  bool relieve(uint16_t from, double limit) {
    visited_[from] = true;
    std::vector<Exchange> options;
    for (size_t to = 0; to < loads_.size() && pairs_ < kPairsMax; ++to) {
      if (visited_[to] || next_.members[to].arbiter) continue;
      ++pairs_;
      if (auto one = find_exchange(from, static_cast<uint16_t>(to), limit)) options.push_back(*one);
    }
    std::ranges::stable_sort(options, {}, &Exchange::rank);
    for (const Exchange& one : options) {
      move(one.heavy, one.from, one.to), move(one.light, one.to, one.from);
      done_.push_back(one);
      if (fill(one.to) < limit || (!visited_[one.to] && relieve(one.to, limit))) return true;
      undo();
    }
    return false;
  }

  void move(PartitionId p, uint16_t from, uint16_t to) {
    std::vector<uint16_t>& replicas = next_.assignment[p];
    const auto place = static_cast<size_t>(std::ranges::find(replicas, from) - replicas.begin());
    replicas[place] = to;
    next_.since[p][place] = current_.tenure(p, next_.members[to].id).value_or(input_.epoch);
    count(p, from, -1), count(p, to, 1);
  }
  void undo() {
    const Exchange& last = done_.back();
    move(last.heavy, last.to, last.from), move(last.light, last.from, last.to);
    done_.pop_back();
  }

  const Layout& current_;
  const BalanceInput& input_;
  Layout& next_;
  std::vector<Load> loads_;
  std::vector<bool> visited_;  // in this step
  std::vector<Exchange> done_;
  int pairs_ = 0;
};

}  // namespace

std::vector<uint64_t> significant_sizes(const Layout& layout, std::vector<uint64_t> sizes,
                                        double from_fill) {
  const auto stored = static_cast<double>(std::reduce(sizes.begin(), sizes.end()));
  const auto capacity = static_cast<double>(room_of(layout).value_or(Room()).bytes);
  if (stored <= capacity * from_fill) sizes.clear();
  return sizes;
}

bool balance_layout(const Layout& current, const BalanceInput& input, Layout& next) {
  return !input.sizes.empty() && Balancer(current, input, next).run();
}

}  // namespace covey

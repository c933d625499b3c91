#include "doctor/bottlenecks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr double kBusyFrom = 0.75;
// Of the processors' time for the cipher, and of a request's time for one round trip.
constexpr double kLargePartFrom = 1.0 / 3;

// For each part, the use that counts most.
class Busiest {
 public:
  // `what` ends with the share: "... was busy" becomes "... was busy 80 % of the time".
  void add(const char* part, const std::string& node, double share, bool is_limit,
           const std::string& what, const std::string& of = "of the time") {
    share = std::clamp(share, 0.0, 1.0);
    api::BenchUse& kept = uses_[part];
    if (!kept.part.empty() && rank(kept) >= std::pair(is_limit, share)) return;
    kept = {part, node, share, is_limit, fmt::format("{} {:.0f}% {}", what, 100 * share, of)};
  }
  // Returns whether it is a limit.
  bool add_busy(const char* part, const std::string& node, double share, const std::string& what) {
    add(part, node, share, share >= kBusyFrom, what + " busy");
    return share >= kBusyFrom;
  }
  std::vector<api::BenchUse> sorted() const {
    std::vector<api::BenchUse> all;
    for (const auto& [part, use] : uses_) all.push_back(use);
    std::ranges::stable_sort(all, std::greater(), rank);
    return all;
  }

 private:
  static std::pair<bool, double> rank(const api::BenchUse& use) {
    return {use.is_limit, use.share};
  }
  std::map<std::string, api::BenchUse> uses_;
};

// Only over lines whose ends have answered both times.
double traffic_of(const std::string& node, const api::Network& before, const api::Network& after) {
  auto is_known = [](const api::NodePair& pair) {
    return pair.a.way != "unknown" && pair.b.way != "unknown";
  };
  double bytes = 0;
  for (const api::NodePair& now : after.pairs)
    for (const api::NodePair& was : before.pairs)
      if (was.a.node == now.a.node && was.b.node == now.b.node && is_known(was) && is_known(now) &&
          (now.a.node == node || now.b.node == node))
        bytes += static_cast<double>(now.month_bytes - std::min(now.month_bytes, was.month_bytes));
  return bytes;
}

// To the farthest member of the nearest majority. 0: there is no other member.
double majority_round_trip_ms(const std::string& node, const LoadSample& sample) {
  std::vector<uint64_t> trips;
  if (sample.members.contains(node)) trips.push_back(0);
  for (const api::NodePair& pair : sample.network.pairs)
    for (const auto& [from, to] : {std::pair(&pair.a, &pair.b), {&pair.b, &pair.a}})
      if (from->node == node && sample.members.contains(to->node) && pair.round_trip_us)
        trips.push_back(*pair.round_trip_us);
  if (trips.empty()) return 0;
  std::ranges::sort(trips);
  return static_cast<double>(trips[std::min(trips.size() - 1, sample.members.size() / 2)]) / 1000;
}

// Returns whether they are a limit.
bool add_processors(const api::BoxLoad& was, const api::BoxLoad& now, Busiest& uses) {
  const double seconds = now.uptime_s - was.uptime_s;
  const double own = (now.cpu_s - was.cpu_s) / seconds / static_cast<double>(now.processors);
  const double box = static_cast<double>(now.box_busy_ticks - was.box_busy_ticks) /
                     std::max(1.0, static_cast<double>(now.box_ticks - was.box_ticks));
  const double main_thread = (now.main_thread_cpu_s - was.main_thread_cpu_s) / seconds;
  const bool all = uses.add_busy(
      "processor", now.node, std::max(own, box),
      fmt::format("the node used {:.0f}% of the CPU capacity; overall, the CPUs were", 100 * own));
  return uses.add_busy("processor", now.node, main_thread, "the main thread was") || all;
}

void add_devices(const api::BoxLoad& was, const api::BoxLoad& now, Busiest& uses) {
  for (const auto& [part, counters] : {std::pair("disk", &api::BoxLoad::disk_busy_s),
                                       {"network", &api::BoxLoad::interface_busy_s}})
    for (const auto& [name, busy_s] : now.*counters)
      if (const auto old = (was.*counters).find(name); old != (was.*counters).end())
        uses.add_busy(part, now.node, (busy_s - old->second) / (now.uptime_s - was.uptime_s),
                      name + " was");
}

}  // namespace

std::vector<api::BenchUse> bottlenecks(const std::string& gateway, const api::BenchResult& result,
                                       const LoadSample& before, const LoadSample& after) {
  Busiest uses;
  for (const api::BoxLoad& now : after.boxes.nodes) {
    const auto was = std::ranges::find(before.boxes.nodes, now.node, &api::BoxLoad::node);
    // The counters of a node that has started again say nothing.
    if (was == before.boxes.nodes.end() || now.uptime_s <= was->uptime_s || now.cpu_s <= was->cpu_s)
      continue;
    const double seconds = now.uptime_s - was->uptime_s;
    const bool lacks_cpu = add_processors(*was, now, uses);
    add_devices(*was, now, uses);
    // Pieces are late on a busy box, too, and then every line looks slow.
    if (!now.slow_line_nodes.empty() && !lacks_cpu)
      uses.add_busy("network", now.node, now.slow_line_busy_s / seconds,
                    fmt::format("the link to {} ran at {} and was", now.slow_line_nodes,
                                bandwidth_text(now.slow_line_bytes_per_second)));
    // TLS between nodes has a cipher of about the same speed.
    double bytes = traffic_of(now.node, before.network, after.network);
    if (now.node == gateway && now.encrypts)
      bytes += static_cast<double>(result.requests * result.object_bytes);
    const double cipher_s = bytes / static_cast<double>(now.cipher_bytes_per_second);
    const double share = cipher_s / seconds / static_cast<double>(now.processors);
    uses.add("cipher", now.node, share, lacks_cpu && share >= kLargePartFrom,
             fmt::format("{} ran at {}/s and used about", now.cipher,
                         human_size(now.cipher_bytes_per_second)),
             "of the CPU time");
  }
  // A request that is faster than the round trip does not wait for it.
  const double round_trip_ms = majority_round_trip_ms(gateway, before);
  if (round_trip_ms > 0 && result.median_ms >= round_trip_ms * kBusyFrom) {
    const double share = round_trip_ms / result.median_ms;
    uses.add("network", gateway, share, share >= kLargePartFrom,
             fmt::format("a round trip to a quorum takes {:.1f} ms, which is", round_trip_ms),
             "of the request latency");
  }
  return uses.sorted();
}

}  // namespace covey

// status --network: the paths between the nodes.
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

std::string path_text(const api::NodePair& pair) {
  if (pair.path == "relayed") return "relayed by " + pair.relay;
  if (pair.path == "direct" && pair.a.way == "reverse") return "direct, opened by " + pair.b.node;
  if (pair.path == "direct" && pair.b.way == "reverse") return "direct, opened by " + pair.a.node;
  return pair.path;
}

std::string speed_text(const api::NodePair& pair) {
  auto mbit = [](uint64_t bytes_per_second) {
    return bytes_per_second == 0
               ? "-"
               : fmt::format("{:.1f}", static_cast<double>(bytes_per_second) * 8e-6);
  };
  if (pair.a.bytes_per_second + pair.b.bytes_per_second == 0) return "-";
  return mbit(pair.a.bytes_per_second) + " / " + mbit(pair.b.bytes_per_second) + " Mbit/s";
}

std::string round_trip_text(const std::optional<uint64_t>& us) {
  if (!us) return "-";
  return fmt::format("{:.{}f} ms", static_cast<double>(*us) / 1000, *us < 10'000 ? 1 : 0);
}

}  // namespace

void print_network(const api::Network& network) {
  if (network.pairs.empty()) return fmt::print("no other nodes have been discovered\n");
  TextTable table({"SITES", "NODES", "PATH", "ROUND TRIP", "SPEED TO / FROM", "LOSS",
                   "TRAFFIC " + network.month});
  for (const api::NodePair& pair : network.pairs)
    table.add({pair.a.zone == pair.b.zone ? pair.a.zone : pair.a.zone + " - " + pair.b.zone,
               pair.a.node + " - " + pair.b.node, path_text(pair),
               round_trip_text(pair.round_trip_us), speed_text(pair),
               pair.loss ? fmt::format("{:.1f}%", *pair.loss * 100) : "-",
               pair.month_bytes == 0 ? "-" : human_size(pair.month_bytes)});
  fmt::print("{}", table.str());
}

}  // namespace covey

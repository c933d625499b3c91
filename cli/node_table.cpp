#include "cli/node_table.h"

#include <algorithm>
#include <set>

#include "base/core/text.h"
#include "cli/print.h"
#include "cli/terminal_text.h"

namespace covey {
namespace {

constexpr size_t kShownIdDigits = 8;

struct NodeColumn {
  const char* heading;
  std::string (*cell)(const api::Node&);  // empty: unknown, or not applicable
};

std::string name_cell(const api::Node& node) { return node.name + (node.self ? " *" : ""); }
std::string zone_cell(const api::Node& node) { return node.zone; }
std::string version_cell(const api::Node& node) { return node.version; }

std::string state_cell(const api::Node& node) {
  std::string state = node.answers           ? "online"
                      : node.state == "left" ? "stopped"
                      : node.disk            ? "offline"
                                             : "unreachable";
  if (!node.answers && node.last_seen_ms >= 1000) state += " for " + human_span(node.last_seen_ms);
  if (node.role == "gateway") return state + ", gateway";
  if (node.arbiter) state += ", arbiter";
  if (node.partitions_to_hand_over > 0) return state + ", handing over data";
  if (node.role == "out") return state + (node.answers ? ", removed, empty" : ", removed");
  if (node.role == "joins") return state + ", joining";
  if (node.role == "leaves") return state + ", leaving";
  if (!node.member) return state + ", not a member";
  const bool is_behind = node.partitions_behind + node.partitions_incomplete > 0;
  return state + (node.answers && is_behind ? ", catching up" : "");
}

bool has_figures(const api::Node& node) { return node.answers && node.role != "gateway"; }

std::string used_cell(const api::Node& node) {
  return has_figures(node) ? human_size(node.used_bytes) : "";
}

// The disks may have more free space than the node's capacity allows it to use.
std::string free_cell(const api::Node& node) {
  if (!has_figures(node)) return {};
  const uint64_t allowed = node.capacity_bytes - std::min(node.capacity_bytes, node.used_bytes);
  return human_size(std::min(node.free_bytes, allowed));
}

// The age of the oldest evidence that one of the node's disks returns its blocks.
std::string last_read_cell(const api::Node& node) {
  if (!node.disk_reads || node.disk_reads->disks.empty()) return {};
  int64_t oldest_ms = 0;
  for (const api::DiskRead& disk : node.disk_reads->disks) {
    if (!disk.read_ago_ms) return "not yet";
    oldest_ms = std::max(oldest_ms, *disk.read_ago_ms);
  }
  return human_ago(oldest_ms);
}

std::string last_scrub_cell(const api::Node& node) {
  if (!node.disk_reads || node.disk_reads->disks.empty()) return {};
  const std::optional<int64_t>& ago_ms = node.disk_reads->scrubbed_ago_ms;
  return ago_ms ? human_ago(*ago_ms) : "not yet";
}

size_t distinct_values(const NodeColumn& column, const std::vector<api::Node>& nodes) {
  std::set<std::string> values;
  for (const api::Node& node : nodes) values.insert(column.cell(node));
  values.erase("");
  return values.size();
}

std::string table_of(const std::vector<NodeColumn>& columns, const std::vector<api::Node>& nodes,
                     const Screen& screen) {
  std::vector<std::string> row(columns.size());
  std::ranges::transform(columns, row.begin(), &NodeColumn::heading);
  TextTable table(row);
  for (const api::Node& node : nodes) {
    std::ranges::transform(columns, row.begin(), [&node](const NodeColumn& column) {
      const std::string cell = column.cell(node);
      return cell.empty() ? "-" : terminal_text(cell);
    });
    table.add(row);
  }
  const std::string plain = table.str();
  std::string_view lines = plain;
  std::string text = std::string(take_item(lines, '\n')) + "\n";
  for (const api::Node& node : nodes) {
    const Colour colour = node.member && !node.answers ? Colour::kRed : Colour::kNone;
    text += screen.painted(colour, take_item(lines, '\n')) + "\n";
  }
  return text;
}

}  // namespace

bool are_disks(const std::vector<api::Node>& nodes) {
  return std::ranges::any_of(nodes, [](const api::Node& node) { return node.disk.has_value(); }) &&
         std::ranges::all_of(nodes,
                             [](const api::Node& node) { return !node.member || node.disk; });
}

std::string node_table(const std::vector<api::Node>& nodes, const Screen& screen) {
  std::vector<NodeColumn> columns;
  const auto add = [&](const NodeColumn& column, size_t distinct_values_min) {
    if (distinct_values(column, nodes) >= distinct_values_min) columns.push_back(column);
  };
  add({are_disks(nodes) ? "DISK" : "NODE", name_cell}, 0);
  add({"PATH", [](const api::Node& node) { return node.disk.value_or(""); }}, 1);
  add({"ZONE", zone_cell}, 2);
  add({"STATE", state_cell}, 0);
  add({"USED", used_cell}, 1);
  add({"FREE", free_cell}, 1);
  add({"LAST READ", last_read_cell}, 1);
  add({"LAST SCRUB", last_scrub_cell}, 1);
  add({"VERSION", version_cell}, 2);
  return table_of(columns, nodes, screen);
}

std::string detailed_node_table(const std::vector<api::Node>& nodes, const Screen& screen) {
  return table_of({{"NODE", name_cell},
                   {"ID", [](const api::Node& node) { return node.id.substr(0, kShownIdDigits); }},
                   {"ZONE", zone_cell},
                   {"ADDRESS", [](const api::Node& node) { return node.address; }},
                   {"STATE", state_cell},
                   {"USED", used_cell},
                   {"FREE", free_cell},
                   {"VERSION", version_cell}},
                  nodes, screen);
}

}  // namespace covey

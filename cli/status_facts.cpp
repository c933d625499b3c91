#include "cli/status_facts.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "base/core/limits.h"
#include "base/core/text.h"
#include "cli/node_table.h"
#include "cli/quota.h"

namespace covey {
namespace {

using StatusFacts = std::vector<StatusFact>;

constexpr int64_t kCountsAgeShownMs = 5000;
constexpr uint64_t kWorthCodingBytes = 64 * kMiB;  // a smaller saving is not worth a line

const char* unit_of(const api::ClusterStatus& status) {
  return are_disks(status.nodes) ? "disk" : "node";
}

// "1,204".
std::string with_separators(uint64_t number) {
  std::string text = std::to_string(number);
  for (size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, ",");
  return text;
}

// Neither 0% nor 100% unless that is exact.
std::string percent_text(uint64_t part, uint64_t whole) {
  if (part == 0 || part >= whole) return part == 0 ? "0%" : "100%";
  const double percent = 100.0 * static_cast<double>(part) / static_cast<double>(whole);
  return fmt::format("{:.0f}%", std::clamp(percent, 1.0, 99.0));
}

std::string objects_text(const std::optional<api::Contents>& contents) {
  if (!contents) return "unknown";
  const char* precision = contents->partial ? "at least " : contents->exact ? "" : "about ";
  std::string text =
      contents->buckets == 0
          ? "none; no buckets"
          : fmt::format("{}{} in {}, {}", precision, with_separators(contents->objects),
                        human_count(contents->buckets, "bucket"),
                        size_text(contents->bytes, contents->compressed_bytes));
  if (contents->age_ms >= kCountsAgeShownMs) text += " (as of " + human_ago(contents->age_ms) + ")";
  return text;
}

void add_capacity(const api::ClusterStatus& status, const api::Room& room, bool verbose,
                  StatusFacts& facts) {
  size_t responding = 0;
  size_t silent = 0;
  for (const api::Node& node : status.nodes)
    if (node.member && !node.arbiter) ++(node.answers ? responding : silent);
  if (responding == 0)
    return facts.push_back({"Capacity", human_size(room.bytes) + "; free space unknown"});
  std::string text = fmt::format("{}{} free of {}", silent > 0 ? "at most " : "",
                                 human_size(room.free_bytes), human_size(room.bytes));
  if (!room.full_first.empty() && silent == 0)
    text += "; " + room.full_first + " will fill up first";
  facts.push_back({"Capacity", text});
  const auto& more = room.one_more_box;
  // Partitions are spread evenly to a few percent only, so a small gain is none.
  if (!more || more->bytes <= room.bytes + room.bytes / 20) return;
  if (!verbose && room.free_bytes >= room.bytes / 3) return;
  facts.push_back({"Capacity", fmt::format("adding a {} with {}{} would increase the total to {}",
                                           unit_of(status), human_size(more->capacity_bytes),
                                           more->zone.empty() ? "" : " in zone " + more->zone,
                                           human_size(more->bytes))});
}

std::string reduced_text(const api::ClusterStatus& status, const api::LayoutSummary& layout,
                         const api::ReducedRedundancy& reduced) {
  const uint64_t total = status.contents ? status.contents->bytes : 0;
  const std::string amount =
      reduced.bytes && total > 0
          ? fmt::format("{} ({} of the data)", human_size(*reduced.bytes),
                        percent_text(*reduced.bytes, total))
          : percent_text(reduced.partitions, layout.partitions) + " of the key space";
  const std::string copies = human_count(layout.object_copies, "copy", "copies");
  // Replicas that have not checked their blocks yet probably have them, so zero would be a guess.
  if (reduced.upper_bound && reduced.fewest_copies == 0)
    return fmt::format("{} configured; up to {} has not been verified yet", copies, amount);
  const bool is_coded_at_risk = status.coding.sums.at_risk_bytes > 0;
  return fmt::format("reduced to {} of {} for {} {}{}", reduced.fewest_copies, copies,
                     reduced.upper_bound ? "up to" : "about", amount,
                     is_coded_at_risk ? "; some erasure-coded objects have no redundancy" : "");
}

std::string zones_text(const std::vector<api::ZoneVerdict>& zones) {
  std::vector<std::string> needed;
  for (const api::ZoneVerdict& zone : zones)
    if (!zone.may_fail) needed.push_back(zone.name);
  if (needed.empty()) return fmt::format("tolerates the loss of any one of {} zones", zones.size());
  if (needed.size() == zones.size()) return "every zone must stay online";
  return fmt::format("{} {} must stay online", needed.size() == 1 ? "zone" : "zones",
                     joined(needed));
}

std::string redundancy_text(const api::ClusterStatus& status, const api::LayoutSummary& layout) {
  if (status.reduced_redundancy) return reduced_text(status, layout, *status.reduced_redundancy);
  std::string copies = copies_text(layout.copies, layout.object_copies);
  // Without this, a node of an earlier release would seem to report full redundancy.
  if (!status.healthy) return copies + " configured";
  if (are_disks(status.nodes)) copies += " in one machine, whose loss would destroy all data";
  const auto few = std::ranges::find(status.problems, "few-nodes", &api::Problem::kind);
  if (few != status.problems.end() && !few->next.empty()) return copies + "; " + few->next.front();
  if (layout.any_two_may_fail)
    copies += fmt::format("; any two of {} {}s may fail",
                          std::ranges::count_if(status.nodes, &api::Node::member), unit_of(status));
  else if (layout.tolerate == 2)
    copies += " configured; not yet verified to tolerate two failures";
  else if (layout.copies > kCopiesDefault)
    copies += " until the erasure-coded objects are converted to 2+1, then 3";
  return status.zones.empty() ? copies : copies + "; " + zones_text(status.zones);
}

void add_layout_change(const api::ClusterStatus& status, const api::LayoutChange& change,
                       StatusFacts& facts) {
  const auto is_joining = [](const api::Node& node) { return node.role == "joins"; };
  const char* label = std::ranges::any_of(status.nodes, is_joining) ? "Refill" : "Rebalance";
  if (!change.progress) return facts.push_back({label, "started; no progress report yet"});
  const api::ChangeProgress& progress = *change.progress;
  std::string text =
      progress.bytes_to_move > 0
          ? fmt::format("{} of {} copied ({})", human_size(progress.bytes_moved),
                        human_size(progress.bytes_to_move),
                        percent_text(progress.bytes_moved, progress.bytes_to_move))
          : percent_text(progress.partition_copies_moved + progress.partitions_settled,
                         progress.partition_copies_to_move + progress.partitions_to_settle) +
                " done";
  if (progress.left_ms > 0)
    text += ", about " + human_span(static_cast<int64_t>(progress.left_ms)) + " remaining";
  facts.push_back({label, text});
  for (const api::NodeProgress& node : progress.nodes)
    if (!node.error.empty()) facts.push_back({label, node.name + ": " + node.error});
}

std::string arbiter_text(const api::Arbiter& arbiter) {
  std::string text = fmt::format("{} can buffer {} of writes while a data node is down",
                                 arbiter.name, human_size(arbiter.room_bytes));
  if (arbiter.lasts_s)
    text += fmt::format(" (about {} at the recent average of {} per hour)",
                        human_span(static_cast<int64_t>(*arbiter.lasts_s) * 1000),
                        human_size(arbiter.written_bytes_per_hour));
  if (arbiter.block_bytes > 0)
    text += "; " + human_size(arbiter.block_bytes) + " currently buffered";
  return text;
}

void add_coding(const api::Coding& coding, bool is_wide, const char* unit, StatusFacts& facts) {
  const api::ErasureFigures& sums = coding.sums;
  const auto add = [&facts](std::string text) { facts.push_back({"Erasure", std::move(text)}); };
  if (sums.coded_bytes > 0) {
    std::string text = fmt::format("{} erasure-coded, saving {}", human_size(sums.coded_bytes),
                                   human_size(sums.freed_bytes));
    if (!is_wide || coding.two_boxes_bytes > 0)
      text += fmt::format("; losing two {}s would destroy up to {}", unit,
                          human_size(coding.two_boxes_bytes));
    add(std::move(text));
  }
  if (sums.to_convert_bytes > 0)
    add(fmt::format("{} is waiting to be converted to {}", human_size(sums.to_convert_bytes),
                    is_wide ? "3+2" : "2+1"));
  if (sums.to_free_bytes > 0)
    add("pending erasure coding will free " + human_size(sums.to_free_bytes));
  if (sums.to_undo_bytes > 0)
    add("pending conversion to full copies will use " + human_size(sums.to_undo_bytes));
  const uint64_t more = sums.codable_bytes - std::min(sums.codable_bytes, sums.to_free_bytes);
  if (more >= kWorthCodingBytes && is_wide)
    add(fmt::format(
        "enabling erasure coding for all storage classes would free {}; see `covey class --help`",
        human_size(more)));
  else if (more >= kWorthCodingBytes)
    add(
        fmt::format("enabling erasure coding for all storage classes would free {}, but losing two "
                    "{}s would then destroy up to {}; see `covey class --help`",
                    human_size(more), unit, human_size(coding.two_boxes_then_bytes)));
}

void add_tiers(const api::ClusterStatus& status, StatusFacts& facts) {
  const auto fast = [](uint64_t all, uint64_t slow) {
    return human_size(all - std::min(all, slow));
  };
  for (const api::Node& node : status.nodes) {
    if (!node.slow) continue;
    const uint64_t used = node.slow->slow_used_bytes;
    const uint64_t free = node.slow->slow_free_bytes;
    facts.push_back(
        {"Tiering", fmt::format("{}: fast disks {} used, {} free; slow disks {} used, {} free",
                                node.name, fast(node.used_bytes, used), fast(node.free_bytes, free),
                                human_size(used), human_size(free))});
  }
  if (const uint64_t bytes = status.coding.sums.to_move_bytes; bytes > 0)
    facts.push_back({"Tiering", human_size(bytes) + " is waiting to move to slow disks"});
}

std::string cache_text(const std::string& gateway, const api::Cache& cache) {
  return fmt::format("{}: {} used of {}; {} served and {} fetched since startup", gateway,
                     human_size(cache.used_bytes), human_size(cache.size_bytes),
                     human_size(cache.hit_bytes), human_size(cache.fetched_bytes));
}

void add_disks(const std::string& prefix, const api::DiskReads& reads, StatusFacts& facts) {
  if (reads.disks.empty()) return;
  const auto add = [&](const std::string& text) { facts.push_back({"Disks", prefix + text}); };
  for (const api::DiskRead& disk : reads.disks)
    add(disk.path + (disk.read_ago_ms ? " last read " + human_ago(*disk.read_ago_ms)
                                      : " not read since startup"));
  add(reads.scrubbed_ago_ms ? "last complete scrub " + human_ago(*reads.scrubbed_ago_ms)
                            : "no complete scrub yet");
}

}  // namespace

std::string copies_text(uint64_t copies, uint64_t object_copies) {
  if (object_copies == 0 || object_copies == copies) return human_count(copies, "copy", "copies");
  return human_count(object_copies, "copy", "copies") + " and an arbiter";
}

std::string local_reads_text(const api::LocalReads& reads) {
  if (reads.on)
    return fmt::format("local reads are on: this node served {} of {} without a quorum",
                       reads.leased_reads,
                       human_count(reads.leased_reads + reads.quorum_reads, "read"));
  if (reads.majority_ms == 0) return {};
  return fmt::format(
      "local reads are off, so each read on {} waits {} ms for a quorum. To avoid the wait: covey "
      "local-reads on",
      reads.farthest, reads.majority_ms);
}

std::vector<StatusFact> status_facts(const api::ClusterStatus& status, bool verbose) {
  if (!status.layout) return {};
  const api::LayoutSummary& layout = *status.layout;
  StatusFacts facts = {{"Objects", objects_text(status.contents)}};
  if (status.room) add_capacity(status, *status.room, verbose, facts);
  facts.push_back({"Redundancy", redundancy_text(status, layout)});
  if (status.healthy && !status.change && layout.could_tolerate_two &&
      layout.copies == kCopiesDefault)
    facts.push_back(
        {"Redundancy", "to survive any two failures, see: covey layout plan --tolerate 2"});
  if (status.change) add_layout_change(status, *status.change, facts);
  for (const api::Arbiter& arbiter : status.arbiters)
    facts.push_back({"Arbiter", arbiter_text(arbiter)});
  add_coding(status.coding, layout.tolerate == 2, unit_of(status), facts);
  add_tiers(status, facts);
  for (const api::Node& node : status.nodes)
    if (node.cache) facts.push_back({"Cache", cache_text(node.name, *node.cache)});
  if (status.local_reads)
    if (std::string text = local_reads_text(*status.local_reads); !text.empty())
      facts.push_back({"Reads", std::move(text)});
  // The table of nodes has a summary of these, but a single node gets no table.
  for (const api::Node& node : status.nodes)
    if (node.disk_reads && (verbose || status.nodes.size() == 1))
      add_disks(status.nodes.size() == 1 ? "" : node.name + ": ", *node.disk_reads, facts);
  if (!verbose) return facts;
  facts.push_back({"Cluster", status.cluster});
  facts.push_back(
      {"Layout", fmt::format("version {}, epoch {}, level {}, {} partitions", layout.version,
                             layout.epoch, layout.level, layout.partitions)});
  return facts;
}

}  // namespace covey

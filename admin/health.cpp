#include "admin/health.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "admin/erasure_figures.h"
#include "admin/headline.h"
#include "admin/paths.h"
#include "admin/roles.h"
#include "admin/room.h"
#include "admin/verdict.h"
#include "admin/zones.h"
#include "base/core/human.h"
#include "gossip/ring/arbiters.h"

namespace covey {
namespace {

constexpr size_t kLossesShown = 10;
constexpr const char* kReadMeanwhile =
    "in the meantime, to read the data on the remaining nodes: covey recover --read-only";

const NodeView* find(const std::vector<NodeView>& nodes, const NodeId& id) {
  auto it = std::find_if(nodes.begin(), nodes.end(), [&](const auto& n) { return n.id == id; });
  return it == nodes.end() ? nullptr : &*it;
}

}  // namespace

const Problem* NodeView::own_problem(std::string_view kind) const {
  auto is_it = [&](const Problem& one) { return one.kind == kind && one.node == name; };
  const auto found = std::find_if(problems.begin(), problems.end(), is_it);
  return found == problems.end() ? nullptr : &*found;
}

bool is_one_machine(const std::vector<NodeView>& nodes) {
  const auto is_disk = [](const NodeView& node) { return !node.disk.empty(); };
  return std::ranges::any_of(nodes, is_disk) && std::ranges::all_of(nodes, [&](const auto& node) {
           return !node.member || is_disk(node);
         });
}

const char* member_noun(const std::vector<NodeView>& nodes) {
  return is_one_machine(nodes) ? "disk" : "node";
}

const char* caution_while_recovering(const std::vector<NodeView>& nodes) {
  return is_one_machine(nodes) ? "do not remove another disk yet" : "do not stop another node yet";
}

LostObjects lost_objects(const std::vector<NodeView>& nodes) {
  std::map<std::pair<std::string, std::string>, int64_t> since;
  LostObjects all;
  for (const NodeView& node : nodes) {
    all.count = std::max(all.count, node.lost.count);
    for (const api::LostObject& one : node.lost.named) {
      auto [at, fresh] = since.try_emplace({one.bucket, one.key}, one.since_ms);
      at->second = std::min(at->second, one.since_ms);
    }
  }
  for (const auto& [name, ms] : since) all.named.push_back({name.first, name.second, ms});
  all.count = std::max<uint64_t>(all.count, all.named.size());
  return all;
}

std::string seeds_advice(const std::vector<NodeView>& nodes) {
  auto self = std::find_if(nodes.begin(), nodes.end(), [](const auto& n) { return n.seed != ""; });
  if (self == nodes.end()) return {};
  return fmt::format(
      "if they are running and this node's address has changed, set seeds = [\"{}\"] in covey.toml "
      "on each of them, then run: systemctl reload covey",
      self->seed);
}

namespace {

// Data that no node has: nobody but people can do something about it.
void tell_losses(const LostObjects& lost, Health& health) {
  if (lost.count == 0) return;
  std::map<std::string, Problem> buckets;
  std::map<std::string, uint64_t> counts;
  for (const api::LostObject& one : lost.named) {
    Problem& problem = buckets[one.bucket];
    const uint64_t n = ++counts[one.bucket];
    if (n <= kLossesShown) problem.what += (n > 1 ? ", " : "") + one.key;
    if (problem.since.ms == 0 || one.since_ms < problem.since.ms) problem.since.ms = one.since_ms;
  }
  uint64_t unnamed = lost.count - std::min<uint64_t>(lost.count, lost.named.size());
  if (unnamed > 0) counts[""] = unnamed;
  for (const auto& [bucket, count] : counts) {
    Problem problem = std::move(buckets[bucket]);
    problem.kind = "data-lost", problem.severity = Severity::kBroken, problem.bucket = bucket;
    problem.what =
        bucket.empty()
            ? fmt::format("{} cannot be read completely; to list them: covey repair status",
                          human_count(count, "more object"))
            : fmt::format("no node has an intact copy of {} in bucket {}: {}{}",
                          human_count(count, "object"), bucket, problem.what,
                          count > kLossesShown ? ", ..." : "");
    problem.means = "reads of these objects fail; all other data is available";
    problem.next = {
        "reconnect a node or disk that stored these objects, restore them from a backup, or delete "
        "them"};
    problem.refuses_reads = true;
    health.problems.push_back(std::move(problem));
  }
}

// Who has an outdated secret runs, though it does not answer.
bool has_outdated_secret(const std::vector<NodeView>& nodes, const std::string& name) {
  auto says = [&name](const Problem& p) { return p.kind == kOutdatedSecret && p.node == name; };
  return std::any_of(nodes.begin(), nodes.end(), [&says](const NodeView& node) {
    return std::any_of(node.problems.begin(), node.problems.end(), says);
  });
}

// A node that says so of itself is listened to by nobody: what it sees of the others means nothing.
std::optional<Health> cut_off(const std::vector<NodeView>& nodes) {
  for (const NodeView& node : nodes)
    if (const Problem* problem = node.own_problem(kOutdatedSecret))
      return Health{.summary = "CUT OFF: " + problem->what, .problems = {*problem}};
  return std::nullopt;
}

// A gateway cannot tell whether the members are down or its own link is.
bool is_seen_by_gateway(const std::vector<NodeView>& nodes) {
  const auto self = std::ranges::find_if(nodes, &NodeView::self);
  return self != nodes.end() && self->role == "gateway";
}

// Whether an empty disk is about to take the place of the member with this name.
bool has_new_disk(const std::vector<NodeView>& nodes, const std::string& name) {
  const auto is_disk = [&name](const NodeView& node) {
    return node.name == name && !node.disk.empty();
  };
  return std::ranges::count_if(nodes, is_disk) > 1 &&
         std::ranges::any_of(nodes, [&](const auto& node) {
           return is_disk(node) && node.answers() && (node.role == "waits" || node.role == "joins");
         });
}

// The supervisor restarts members and initializes new disks, so no command is needed.
void describe_offline_disk(const NodeView& disk, bool is_replaced, const Outage& outage,
                           Problem& problem) {
  problem.what = disk.title() + (disk.disk_error.empty() ? " is not responding"
                                                         : " is offline: " + disk.disk_error);
  problem.over = disk.title() + " is online again";
  if (!outage.any()) problem.means = "the other disks are serving all data";
  if (is_replaced) {
    problem.what =
        disk.title() + " was replaced with an empty disk, which has not been refilled yet";
    problem.next.clear();
    return;
  }
  problem.next = {"check Covey's log and the output of `dmesg`"};
  if (outage.no_quorum.empty())
    problem.next.push_back(fmt::format(
        "if the disk has failed, unmount it and mount an empty one at {}; it is refilled "
        "automatically",
        disk.disk));
}

void tell_down(const LayoutState& layout, const std::vector<NodeView>& nodes,
               const std::set<NodeId>& up, const Outage& outage, WallTime now, Health& health) {
  for (const Member& member : layout.current.members) {
    if (up.contains(member.id) || has_outdated_secret(nodes, member.name)) continue;
    const NodeView* node = find(nodes, member.id);
    const std::string called =
        fmt::format("node {} (zone {}{})", member.name, member.zone,
                    node && !node->address.empty() ? ", " + node->address : "");
    Problem problem;
    problem.kind = "node-down", problem.severity = Severity::kBroken, problem.node = member.name;
    problem.what = called + " is not responding";
    problem.over = called + " is responding again";
    problem.next = {fmt::format("on {}: systemctl restart covey", member.name)};
    if (!outage.any()) problem.means = "the other nodes are serving all data";
    // Without a quorum nobody can take it out, and where blocks are lacking it may have the last.
    if (outage.no_quorum.empty() && outage.no_blocks.empty()) {
      // An arbiter would have to take all objects of its last but one data node, and four nodes
      // cannot tolerate two failures.
      const Layout& current = layout.current;
      const bool needs_heir = (!member.arbiter && block_copies(current) < current.copies &&
                               data_members(current.members).size() == kCopiesBesideArbiter) ||
                              (current.tolerance == 2 && current.members.size() == kCopiesMax);
      problem.next.push_back(
          needs_heir
              ? fmt::format("if {0} is permanently lost, run `covey invite`, then on a new "
                            "machine: covey join TOKEN --name {0}",
                            member.name)
              : fmt::format("if {0} is permanently lost: covey node remove {0}", member.name));
    }
    if (node && !node->disk.empty())
      describe_offline_disk(*node, has_new_disk(nodes, member.name), outage, problem);
    // The problems of its path say what to do then.
    if (const NodeView* relay = lost_relay_of(nodes, member.id))
      problem.means =
          "it was reachable only through " + relay->name + ", so it may still be running",
      problem.next = {};
    if (is_heard_without_path(nodes, member.id))
      problem.means = "the node is still running and sending gossip messages", problem.next = {};
    if (layout.replaced(member.id) && !outage.any()) {
      const auto heir = std::ranges::find(layout.next->members, member.name, &Member::name);
      problem.next.resize(std::min<size_t>(problem.next.size(), 1));
      if (up.contains(heir->id))
        problem.next = {fmt::format(
            "a new {} is replacing it; wait for the layout change to finish", member_noun(nodes))};
    }
    if (!outage.no_quorum.empty() && is_seen_by_gateway(nodes)) problem.next = {};
    if (node && node->since_seen > Duration::zero())
      problem.since.ms = now.ms - ms_of(node->since_seen);
    health.problems.push_back(std::move(problem));
  }
}

// Members that compare their rows with the others, or have not checked their blocks yet.
void tell_behind(const std::vector<NodeView>& nodes, Health& health) {
  for (const NodeView& node : nodes) {
    const bool unchecked = !node.gaps.unchecked.empty() && node.gaps.lacking.empty();
    if (!node.member || (node.partitions_behind == 0 && !unchecked)) continue;
    Problem problem;
    problem.kind = "catching-up", problem.severity = Severity::kBroken, problem.node = node.name;
    problem.what =
        node.partitions_behind == 0
            ? fmt::format("{} is still checking and fetching the blocks of {}", node.title(),
                          human_count(node.gaps.unchecked.size(), "partition"))
            : fmt::format("{} was offline and is synchronizing {} with the other {}s{}",
                          node.title(), human_count(node.partitions_behind, "partition"),
                          member_noun(nodes),
                          node.rows_behind > 0
                              ? " (" + human_count(node.rows_behind, "record") + " remaining)"
                              : "");
    problem.over = node.title() + " has caught up";
    const std::string because = node.why_behind();
    problem.means = because.empty() ? caution_while_recovering(nodes)
                                    : "it is retrying after this error: " + because;
    health.problems.push_back(std::move(problem));
  }
}

void tell_lacking(const std::vector<NodeView>& nodes, Health& health) {
  for (const NodeView& node : nodes) {
    if (!node.member || node.gaps.lacking.empty()) continue;
    Problem problem;
    problem.kind = "blocks-missing", problem.severity = Severity::kBroken, problem.node = node.name;
    problem.what = fmt::format("{} is missing blocks in {}", node.title(),
                               human_count(node.gaps.lacking.size(), "partition"));
    problem.over = node.title() + " is no longer missing blocks";
    problem.means = fmt::format("it is fetching them from the other {}s; {}", member_noun(nodes),
                                caution_while_recovering(nodes));
    if (!node.gaps.error.empty()) problem.means += ". The last attempt failed: " + node.gaps.error;
    problem.next = {
        "check the progress: covey repair status",
        fmt::format("if one of its disks is missing, mount it, then on {}: systemctl restart covey",
                    node.name)};
    if (!node.disk.empty()) problem.next.pop_back();
    health.problems.push_back(std::move(problem));
  }
}

// Copies that are not there yet, and those that went bad.
void tell_copies(const std::vector<NodeView>& nodes, Health& health) {
  uint64_t owed = 0, to_repair = 0;
  for (const NodeView& node : nodes) {
    owed += node.copies_owed, to_repair += node.to_repair;
    if (node.quarantined == 0) continue;
    Problem problem;
    problem.kind = "bad-records", problem.node = node.name;
    problem.what = fmt::format("node {}: {} on its disks failed a checksum or a read since startup",
                               node.name, human_count(node.quarantined, "record"));
    problem.means = "the data is fetched again from other nodes; the disk may be failing";
    problem.next = {fmt::format("on {}: dmesg | grep -i error; smartctl -a /dev/DISK", node.name),
                    "covey repair status"};
    health.problems.push_back(std::move(problem));
  }
  Problem problem;
  problem.severity = Severity::kNote;
  if (owed > 0) {
    problem.kind = "copies-owed";
    problem.what = fmt::format("{} waiting to be written",
                               owed == 1 ? "1 copy is" : fmt::format("{} copies are", owed));
    health.problems.push_back(problem);
  }
  if (to_repair > 0) {
    problem.kind = "blocks-to-repair";
    problem.what = human_count(to_repair, "block") + " waiting for repair";
    health.problems.push_back(problem);
  }
}

// A body is refused when no quorum of a partition's replicas has room for it.
void tell_refused_bodies(const LayoutState& layout, const Outage& outage,
                         const std::vector<BucketRef>* buckets, Health& health) {
  if (outage.no_uploads.empty()) return;
  Problem problem;
  problem.kind = "uploads-refused", problem.severity = Severity::kBroken;
  problem.what = "uploads larger than 4 KiB are rejected for " +
                 unserved_of(layout.current, outage.no_uploads, buckets).keys();
  problem.means =
      "too few nodes are online and able to accept new data; reads and deletes still work";
  problem.next = {"delete objects, add disks to data_dirs, or add a node: covey invite"};
  problem.refuses_writes = true;
  health.problems.push_back(std::move(problem));
}

// A box that will be full long before the others, because its zone has no other. What is left of
// the room says when it is time.
void tell_lone_box(const Layout& layout, const std::vector<NodeView>& nodes, Health& health) {
  auto lone = lone_box(layout);
  if (!lone) return;
  const Member& box = layout.members[lone->member];
  const uint64_t all = room_of(layout)->bytes,
                 left = room_of(layout, free_bytes(layout, nodes))->bytes;
  Problem problem;
  problem.kind = "lone-box", problem.node = box.name;
  problem.severity = left < all / 3 ? Severity::kWarning : Severity::kNote;
  problem.what = fmt::format(
      "node {} is the only node in zone {} and must store a copy of all data, which limits the "
      "capacity to {}; the other nodes could hold {}",
      box.name, box.zone, human_size(all), human_size(lone->without_bytes));
  problem.means = fmt::format("{} of that capacity is still free", human_size(left));
  problem.next = {
      fmt::format("add the next node to that zone: covey join TOKEN --zone {}", box.zone)};
  health.problems.push_back(std::move(problem));
}

// `lost`: the members that do not answer, if they should be lost for good.
void tell_no_quorum(const std::vector<NodeView>& nodes, size_t down, const std::string& lost,
                    Health& health) {
  const Unserved& unserved = health.unserved;
  if (!unserved.any()) return;
  Problem problem;
  problem.kind = "no-quorum", problem.severity = Severity::kBroken;
  problem.what = unserved.what();
  problem.over = "all keys can be read and written again";
  problem.means =
      unserved.no_requests
          ? "too few of the nodes that store the bucket names and settings are available"
      : unserved.touches_buckets()
          ? "buckets with unavailable keys cannot be listed; all other requests are served"
          : "all existing buckets are fully available";
  problem.next = {
      fmt::format("start the {} not responding", down == 1 ? "node that is" : "nodes that are"),
      seeds_advice(nodes), kReadMeanwhile,
      fmt::format("only if the nodes are permanently lost, preview the data loss of a recovery: "
                  "covey recover {}",
                  lost)};
  std::erase(problem.next, "");
  // A recovery beside a member that runs would split the cluster.
  const auto may_run = [&nodes](const NodeView& node) {
    return node.member && !node.answers() &&
           (lost_relay_of(nodes, node.id) || is_heard_without_path(nodes, node.id));
  };
  if (std::ranges::any_of(nodes, may_run))
    problem.next = {"restore the network connections between the nodes: covey status --network",
                    kReadMeanwhile};
  if (down > 1 && std::ranges::count_if(nodes, &NodeView::answers) == 1)
    problem.next.insert(problem.next.begin(),
                        "this node cannot reach any other node; check its network connection");
  if (is_seen_by_gateway(nodes))
    problem.next = {"check the network connection of this gateway: covey status --network",
                    "check the cluster on one of its members: covey status",
                    "if the members have new addresses, add one to `seeds` in covey.toml on this "
                    "gateway, then run: systemctl reload covey"};
  if (is_one_machine(nodes)) {
    if (unserved.no_requests) problem.means = "too few disks are online";
    problem.next = {
        "reconnect and mount the offline disks",
        "in the meantime, to read the data on the remaining disks: covey recover --read-only",
        "only if the disks are permanently lost, preview the data loss of a recovery: covey "
        "recover " +
            lost};
  }
  if (down == 0) problem.next.clear();  // they answer, and say why they do not vote
  problem.refuses_reads = problem.refuses_writes = unserved.touches_buckets();
  health.problems.push_back(std::move(problem));
}

Health not_ready(const std::vector<NodeView>& nodes) {
  Health health;
  health.summary = "not ready: this node has not joined a cluster yet";
  Problem problem;
  problem.kind = "not-joined", problem.severity = Severity::kBroken;
  problem.what = "this node has not joined a cluster yet";
  problem.next = {
      "check that one of the nodes in `seeds` is running and has the same secret; on that node: "
      "covey status"};
  for (const NodeView& node : nodes) {
    const Problem* own = node.own_problem(problem.kind);
    // It has found others, so it knows better than that.
    if (own && !own->elsewhere && nodes.size() > 1) problem.means = own->what, problem.next = {};
  }
  problem.refuses_reads = problem.refuses_writes = true;
  health.problems.push_back(std::move(problem));
  return health;
}

}  // namespace

Health judge_health(const LayoutState* layout, const std::vector<NodeView>& nodes, WallTime now,
                    const std::vector<BucketRef>* buckets, const std::vector<uint64_t>& weights) {
  if (auto health = cut_off(nodes)) return std::move(*health);
  if (!layout || layout->current.members.empty()) return not_ready(nodes);
  Health health;
  std::set<NodeId> up;
  for (const NodeView& node : nodes)
    if (node.answers()) up.insert(node.id);
  const size_t members = layout->current.members.size();
  std::set<std::string> silent;  // in the order of their names
  for (const Member& member : layout->current.members)
    if (!up.contains(member.id)) silent.insert(member.name);
  const size_t down = silent.size();
  std::string lost;
  for (const std::string& name : silent) lost += (lost.empty() ? "" : " ") + name;
  const HealthFacts facts{*layout, nodes, buckets, outage_of(*layout, serving_nodes(nodes)), down};
  health.unserved = unserved_of(layout->current, facts.outage.no_quorum, buckets);
  tell_no_quorum(nodes, down, lost, health);
  tell_refused_bodies(*layout, facts.outage, buckets, health);
  tell_losses(lost_objects(nodes), health);
  tell_down(*layout, nodes, up, facts.outage, now, health);
  std::ranges::move(path_problems(nodes), std::back_inserter(health.problems));
  std::ranges::move(role_problems(*layout, nodes), std::back_inserter(health.problems));
  if (auto zones = zone_problem(*layout)) health.problems.push_back(std::move(*zones));
  if (auto at_risk = coded_at_risk(nodes)) health.problems.push_back(std::move(*at_risk));
  tell_lacking(nodes, health);
  tell_behind(nodes, health);
  tell_copies(nodes, health);
  if (!layout->joint()) tell_lone_box(layout->current, nodes, health);
  if (!layout->joint() && down == 0)
    if (auto uneven = imbalance_problem(layout->current, nodes, weights))
      health.problems.push_back(std::move(*uneven));
  for (const NodeView& node : nodes)
    for (const Problem& problem : node.problems)
      health.problems.push_back(
          node.role == "gateway" && problem.elsewhere ? seen_from_afar(problem) : problem);
  // Its advice to rename the candidate does not apply to a disk.
  std::erase_if(health.problems, [&nodes](const Problem& problem) {
    return problem.kind == "no-member" && has_new_disk(nodes, problem.node);
  });
  conclude(facts, health);
  if (health.healthy && members < 3) {
    Problem problem;
    problem.kind = "few-nodes", problem.severity = Severity::kNote;
    problem.what = members == 1 ? "the cluster stores only one copy of each object"
                                : "both nodes must stay online";
    problem.next = {fmt::format("add {} to survive a failure: covey invite",
                                members == 1 ? "two nodes" : "a third node")};
    if (is_one_machine(nodes)) {
      if (members == 2) problem.what = "both disks must stay online";
      problem.next = {"to keep serving when a disk fails, run the store on three or more disks"};
    }
    health.problems.push_back(std::move(problem));
  }
  return health;
}

}  // namespace covey

#include "admin/own_problems.h"

#include <fmt/format.h>

#include <cstdlib>
#include <cstring>

#include "base/core/human.h"
#include "base/core/node_names.h"
#include "report/version.h"

namespace covey {
namespace {

constexpr Duration kSignedWithin = std::chrono::minutes(15);  // as S3 asks for

constexpr Duration kLineBusyFor = std::chrono::seconds(10);
constexpr Duration kLineWaitMax = std::chrono::seconds(10);

std::string names_of(const std::vector<NodeId>& nodes) {
  std::string names;
  for (const NodeId& node : nodes) names += (names.empty() ? "" : ", ") + node_name(node);
  return names;
}

Problem stuck_line(const std::string& node, const std::vector<NodeId>& others) {
  Problem problem;
  problem.kind = "line-stuck", problem.severity = Severity::kBroken, problem.node = node;
  problem.what =
      fmt::format("node {}: block transfers to or from {} have stalled", node, names_of(others));
  problem.over = "node " + node + ": block transfers resumed";
  problem.means = "uploads must use another node, and replication is delayed";
  problem.next = {
      fmt::format(
          "on {}, check that large packets reach the other node: ping -M do -s 1400 ADDRESS", node),
      "check the disks on the other node: covey doctor"};
  return problem;
}

Problem slow_line(const std::string& node, const LineLoad& load, bool uploads) {
  Problem problem;
  problem.kind = "slow-line", problem.node = node;
  problem.severity = load.longest_wait < kLineWaitMax ? Severity::kNote : Severity::kWarning;
  problem.what =
      fmt::format("node {}: {} {} ({:.1f} Mbit/s)", node,
                  uploads ? "uploads are limited by the network link to"
                          : "downloads are limited by the network link from",
                  names_of(load.nodes), static_cast<double>(load.bytes_per_second) * 8 / 1e6);
  problem.over = "node " + node + ": the network link is no longer saturated";
  if (problem.severity == Severity::kNote) return problem;
  problem.means =
      fmt::format("a block transfer has been queued for {}; clients may time out after 60 s",
                  human_span(ms_of(load.longest_wait)));
  problem.next = {
      "reduce the number of concurrent requests: aws configure set s3.max_concurrent_requests 2"};
  return problem;
}

}  // namespace

std::vector<Problem> line_problems(const std::string& node, const Lines& lines) {
  const LineLoad out = lines.load(LineWay::kOut), in = lines.load(LineWay::kIn);
  std::vector<Problem> problems;
  if (!out.stuck.empty()) problems.push_back(stuck_line(node, out.stuck));
  const bool uploads = out.busy_for >= kLineBusyFor;
  if (uploads || in.busy_for >= kLineBusyFor)
    problems.push_back(slow_line(node, uploads ? out : in, uploads));
  return problems;
}

std::vector<Problem> slow_disk_problems(const std::string& node, const DiskWaits& waits,
                                        TimePoint now) {
  std::vector<Problem> problems;
  for (const auto& [folder, wait] : waits.recent()) {
    if (wait.took < kDiskStallFrom) continue;
    const bool lasts = wait.until >= now;
    Problem& problem = problems.emplace_back();
    problem.kind = "disk-slow", problem.node = node, problem.disk = folder;
    problem.severity = lasts ? Severity::kWarning : Severity::kNote;
    const bool hangs = lasts && wait.took >= kDiskPatience;
    if (hangs) problem.severity = Severity::kBroken;
    problem.what = fmt::format("node {}: the disk containing {} {} {}", node, folder,
                               lasts ? "has not responded for" : "recently stalled for",
                               human_span(ms_of(wait.took)));
    problem.over =
        fmt::format("node {}: the disk containing {} is responding normally again", node, folder);
    problem.means = hangs ? "requests that need this disk are failing"
                          : "requests that need this disk are delayed by up to a minute";
    problem.next = {
        fmt::format("unless the disk was in standby, check for disk errors on {}: dmesg", node)};
  }
  return problems;
}

std::vector<Problem> scrub_problems(const std::string& node,
                                    const std::optional<Scrub::Shortfall>& shortfall) {
  if (!shortfall) return {};
  Problem problem;
  problem.kind = "scrub-hours-too-few", problem.node = node;
  problem.what = fmt::format(
      "node {}: the scrub needs about {} to verify {}, but scrub_hours allows only {} every {}",
      node, human_span(ms_of(shortfall->needed)), human_size(shortfall->bytes),
      human_span(ms_of(shortfall->allowed)), human_span(ms_of(shortfall->interval)));
  problem.over = fmt::format("node {}: scrub_hours is sufficient again", node);
  problem.means = "detecting a damaged block can take longer than scrub_interval";
  problem.next = {
      fmt::format("extend scrub_hours in covey.toml on {}, then reload: covey reload", node),
      "or increase scrub_interval and restart the node"};
  return {problem};
}

std::vector<Problem> vote_problems(const std::string& node, const std::string& waits,
                                   const std::string& recover_on) {
  if (waits.empty()) return {};
  Problem problem;
  problem.kind = "does-not-vote", problem.severity = Severity::kBroken, problem.node = node;
  problem.what = "node " + node + " is not voting: " + waits;
  problem.over = "node " + node + " has rejoined the quorum";
  problem.means = "its copies do not count toward a majority until it rejoins the quorum";
  if (recover_on.empty()) return {problem};
  problem.means = fmt::format(
      "the cluster can be recovered from {}, which has the newest state, but everything written "
      "after the latest backup or snapshot of a data node will be lost",
      recover_on);
  problem.next = {
      fmt::format("recover the cluster on {0}: covey recover --accept-loss (omit the option to "
                  "preview what would be lost)",
                  recover_on)};
  return {problem};
}

std::vector<Problem> rebirth_problems(const std::string& node, const std::optional<Reborn>& last) {
  if (!last || last->aside.empty()) return {};
  Problem problem;
  problem.kind = "new-id", problem.severity = Severity::kNote, problem.node = node;
  problem.what = fmt::format("node {} has a new ID because {}; its old metadata is preserved in {}",
                             node, last->why, last->aside);
  problem.next = {
      fmt::format("once the cluster is healthy and no objects are missing, delete the old metadata "
                  "on {}: rm -r {}",
                  node, last->aside)};
  return {problem};
}

std::vector<Problem> member_problems(const std::string& node, const Cluster& cluster) {
  std::vector<Problem> problems;
  if (std::string why = cluster.standing().waits(); !why.empty()) {
    Problem problem;
    problem.kind = "not-joined", problem.severity = Severity::kBroken, problem.node = node;
    problem.what = "node " + node + ": " + why;
    problem.over = "node " + node + " joined the cluster";
    problems.push_back(std::move(problem));
  }
  if (const std::string& why = cluster.standing().retired(); !why.empty()) {
    Problem problem;
    problem.kind = cluster.standing().outdated() ? "outdated-release" : "given-up";
    problem.severity = Severity::kBroken, problem.node = node;
    problem.what = "node " + node + ": " + why;
    problem.refuses_reads = problem.refuses_writes = true;
    problems.push_back(std::move(problem));
  }
  for (OtherClusters::Returned& other : cluster.others().returned()) {
    Problem problem;
    problem.kind = "given-up-back", problem.node = other.name;
    problem.what = fmt::format(
        "node {} is back online, but the other nodes ignore it because it was declared lost",
        other.name);
    problem.next = {std::move(other.way_back)};
    problems.push_back(std::move(problem));
  }
  return problems;
}

std::vector<Problem> clone_problems(const std::vector<MemberView>& members) {
  std::vector<Problem> problems;
  for (const MemberView& member : members) {
    if (member.clone.empty()) continue;
    Problem& problem = problems.emplace_back();
    problem.kind = "cloned-node", problem.severity = Severity::kBroken;
    problem.node = member.meta.name;
    problem.what = fmt::format("node {} has the same ID as {}, so one is a clone of the other",
                               problem.node, member.clone);
    problem.over = "node " + problem.node + " no longer has a duplicate node ID";
    problem.means =
        "the two nodes do not replicate to each other, so each may have objects that are missing "
        "on the other";
    problem.next = {"choose the node to keep, and copy any missing objects to it with an S3 client",
                    "then stop the other node, move its meta_dir and data_dirs aside, and join it "
                    "again: covey join TOKEN"};
  }
  return problems;
}

// Nodes of several releases work together. Told so that an upgrade is not left half done.
std::vector<Problem> release_problems(const Cluster& cluster) {
  std::string newest = kCoveyVersion, ahead, behind;
  std::vector<std::pair<std::string, std::string>> nodes;  // version, name
  for (const MemberStatus& one : cluster.roster().members()) {
    const bool self = one.member.id == cluster.self();
    if (!self && !one.gossip) continue;
    nodes.emplace_back(self ? kCoveyVersion : one.gossip->meta.version, one.member.name);
    if (::strverscmp(newest.c_str(), nodes.back().first.c_str()) < 0) newest = nodes.back().first;
  }
  for (const MemberView& one : cluster.roster().new_nodes()) {
    if (cluster.layout()->gateway(one.id) == nullptr) continue;
    nodes.emplace_back(one.meta.version, one.meta.name);
    if (::strverscmp(newest.c_str(), one.meta.version.c_str()) < 0) newest = one.meta.version;
  }
  for (const auto& [version, name] : nodes) {
    std::string& names = version == newest ? ahead : behind;
    names += (names.empty() ? "" : ", ") + name;
  }
  if (behind.empty()) return {};
  Problem problem;
  problem.kind = "mixed-releases", problem.severity = Severity::kNote;
  problem.what = fmt::format("Covey {1} is running on {0}, and an older release on {2}", ahead,
                             newest, behind);
  problem.over = "all nodes are running the same release";
  problem.means =
      "the cluster works normally; new features become available once all nodes are upgraded";
  problem.next = {fmt::format("upgrade {}, one node at a time", behind)};
  return {problem};
}

std::vector<Problem> candidate_problems(Cluster& cluster) {
  std::vector<Problem> problems;
  for (const Candidate& candidate : cluster.planner().candidates()) {
    const NodeId& id = candidate.gossip.id;
    // The problem `self-healing` describes such a node.
    if (cluster.layout()->is_evicted(id) && cluster.layout()->has_departed(id)) continue;
    const std::string& name = candidate.gossip.meta.name;
    Problem problem;
    problem.kind = "no-member", problem.severity = Severity::kNote, problem.node = name;
    const bool is_gateway = candidate.gossip.meta.role == NodeRole::kGateway;
    problem.what =
        fmt::format("node {} is not {}: {}", name,
                    is_gateway ? "registered as a gateway" : "a member", candidate.waits);
    problem.means =
        is_gateway
            ? "it serves S3 requests, but will not receive the new cluster secret after a rotation"
            : "it stores no data";
    if (candidate.lacks_space) {
      problem.kind = "no-space-to-join", problem.severity = Severity::kWarning;
      problem.what = fmt::format("node {} cannot join: {}", name, candidate.waits);
      problem.next = {fmt::format(
          "on {}, free up space, add a disk to data_dirs, or correct `capacity`", name)};
    }
    problems.push_back(std::move(problem));
  }
  return problems;
}

std::vector<Problem> clock_problems(const std::string& node, const ClusterClock::State& clock) {
  std::vector<Problem> problems;
  if (clock.behind != Duration::zero() || clock.unset) {
    Problem problem;
    problem.kind = "clock-wrong", problem.node = node;
    problem.what = fmt::format("node {}: the clock is {} {} the other nodes", node,
                               human_span(std::abs(ms_of(clock.behind))),
                               clock.behind > Duration::zero() ? "behind" : "ahead of");
    problem.over = "node " + node + ": the clock is correct again";
    problem.means =
        "the node uses the cluster's time for S3 requests, but its logs and other programs on the "
        "machine have the wrong time";
    problem.next = {"enable time synchronization on " + node + ": timedatectl set-ntp true"};
    // Machines without a battery may resume together from the time of their shutdown.
    if (clock.behind < -kSignedWithin)
      problem.next.push_back(
          "if that clock is correct, enable time synchronization on the other nodes: timedatectl "
          "set-ntp true");
    if (clock.unset) {
      problem.severity = Severity::kBroken, problem.refuses_reads = problem.refuses_writes = true;
      problem.what = fmt::format("node {}: the clock is set to an implausible date", node);
      problem.means =
          "the time cannot be obtained from another node, so signed requests are rejected";
    }
    problems.push_back(std::move(problem));
  }
  if (clock.apart.empty()) return problems;
  std::string names = node;
  Duration most{0};
  for (const ClockSample& other : clock.apart) {
    names += " and " + node_name(other.node);
    most = std::max<Duration>(most, std::chrono::abs(other.ahead));
  }
  Problem problem;  // about no single node: none is known to be wrong
  problem.kind = "clocks-differ";
  problem.what =
      fmt::format("the clocks of {} differ by up to {}, and no majority agrees on the time", names,
                  human_span(ms_of(most)));
  problem.over = "the clocks are synchronized again";
  problem.next = {"enable time synchronization on each of these nodes: timedatectl set-ntp true"};
  if (most > kSignedWithin) {
    problem.severity = Severity::kBroken;
    problem.means = "at least one of these nodes rejects signed requests because of the clock skew";
    problem.refuses_reads = problem.refuses_writes = true;
  }
  problems.push_back(std::move(problem));
  return problems;
}

std::vector<Problem> folder_problems(const std::string& node,
                                     const std::map<std::string, std::string>& dirs) {
  std::vector<Problem> problems;
  for (const auto& [dir, error] : dirs) {
    Problem problem;
    problem.kind = kDiskMissing, problem.severity = Severity::kBroken;
    problem.node = node, problem.disk = dir;
    problem.what = fmt::format("node {}: cannot read data directory {}: {}", node, dir, error);
    problem.over = fmt::format("node {}: data directory {} is readable again", node, dir);
    problem.means =
        "its blocks count as missing until the directory is readable again; no blocks are deleted";
    problem.next = {
        fmt::format("on {}, check that the disk is connected and mounted: dmesg | tail", node),
        fmt::format("if the disk is lost, mount a new one or remove the directory from data_dirs, "
                    "then restart {}: systemctl restart covey",
                    node)};
    problems.push_back(std::move(problem));
  }
  return problems;
}

Problem failed_disk_problem(const std::string& node, const std::string& dir,
                            const std::string& error) {
  Problem problem;
  problem.kind = kDiskFailed, problem.severity = Severity::kBroken;
  problem.node = node, problem.disk = dir;
  problem.what = fmt::format("node {}: a write to data directory {} failed: {}", node, dir, error);
  problem.means =
      "the node is running without this directory and restores the copies on its other disks";
  problem.next = {fmt::format("check the disk on {}: dmesg | tail", node),
                  fmt::format("repair or replace the disk, or remove the directory from data_dirs, "
                              "then restart {}: systemctl restart covey",
                              node)};
  return problem;
}

std::vector<Problem> unreadable_file_problems(const std::string& node,
                                              const std::map<uint64_t, std::string>& errors) {
  if (errors.empty()) return {};
  Problem problem;
  problem.kind = "files-unreadable", problem.node = node;
  problem.what = fmt::format("node {}: cannot read {}: {}", node,
                             human_count(errors.size(), "segment file"), errors.begin()->second);
  problem.over = "node " + node + " can read all segment files again";
  problem.means = "the affected blocks count as missing and are restored from other nodes";
  problem.next = {fmt::format("check the file ownership and the disk on {}: dmesg | tail", node),
                  "then retry the files: covey repair start"};
  return {problem};
}

Problem descriptor_problem(const std::string& node, uint64_t limit) {
  Problem problem;
  // No `refuses_reads`: /health/read would take all nodes out of a load balancer because of one.
  problem.kind = kTooManyOpenFiles, problem.severity = Severity::kBroken, problem.node = node;
  problem.what =
      fmt::format("node {} is running out of file descriptors (the limit is {})", node, limit);
  problem.over = "node " + node + " has enough file descriptors again";
  problem.means = "some connections and requests are rejected; stored data is not affected";
  problem.next = {
      fmt::format("raise the limit on {} and restart the node; use LimitNOFILE=65536 in the "
                  "systemd unit, `--ulimit nofile=65536` for a container, or `ulimit -n 65536`",
                  node)};
  return problem;
}

std::vector<Problem> cache_problems(const std::string& node, const std::string& dir,
                                    const std::optional<CacheUsage>& cache) {
  if (!cache || cache->error.empty()) return {};
  Problem problem;
  problem.kind = "cache-failing", problem.node = node, problem.disk = dir;
  problem.what = fmt::format("node {}: cannot store blocks in the cache directory {}: {}", node,
                             dir, cache->error);
  problem.over = "node " + node + ": caching has resumed";
  problem.means = "reads still work and are served by the data nodes";
  problem.next = {
      fmt::format("on {}, check that the disk is mounted and has free space: df -h {}", node, dir)};
  return {problem};
}

std::vector<Problem> row_problems(const std::string& node, const MergedRows::Progress& available) {
  if (available.hints == 0) return {};
  Problem problem;
  problem.kind = "rows-wait", problem.severity = Severity::kNote, problem.node = node;
  problem.what = fmt::format(
      "node {} has queued {} from `available` buckets for replicas that are unreachable", node,
      human_count(available.hints, "metadata record"));
  return {problem};
}

}  // namespace covey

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
      fmt::format("node {}: blocks do not get through to or from {}", node, names_of(others));
  problem.over = "node " + node + ": blocks get through again";
  problem.means = "uploads need another node, and copies are late";
  problem.next = {
      fmt::format("on {}, see whether large packets pass: ping -M do -s 1400 ADDRESS", node),
      "on the other node, see whether its disk answers: covey doctor"};
  return problem;
}

Problem slow_line(const std::string& node, const LineLoad& load, bool uploads) {
  Problem problem;
  problem.kind = "slow-line", problem.node = node;
  problem.severity = load.longest_wait < kLineWaitMax ? Severity::kNote : Severity::kWarning;
  problem.what =
      fmt::format("node {}: {} {}, which carries {:.1f} Mbit/s", node,
                  uploads ? "uploads wait for the line to" : "downloads wait for the line from",
                  names_of(load.nodes), static_cast<double>(load.bytes_per_second) * 8 / 1e6);
  problem.over = "node " + node + ": no request waits for a slow line";
  if (problem.severity == Severity::kNote) return problem;
  problem.means = fmt::format("a block has waited for {}; clients may give up after 60 s",
                              human_span(ms_of(load.longest_wait)));
  problem.next = {"send fewer requests at once: aws configure set s3.max_concurrent_requests 2"};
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
    problem.what =
        fmt::format("node {}: the disk of {} {} {}", node, folder,
                    lasts ? "has not answered for" : "lately took", human_span(ms_of(wait.took)));
    problem.over = fmt::format("node {}: the disk of {} is quick again", node, folder);
    problem.means = hangs ? "requests that need this disk fail"
                          : "requests that need this disk wait for it, for up to a minute";
    problem.next = {fmt::format("if it was not asleep, look for its errors: on {}: dmesg", node)};
  }
  return problems;
}

std::vector<Problem> scrub_problems(const std::string& node,
                                    const std::optional<Scrub::Shortfall>& shortfall) {
  if (!shortfall) return {};
  Problem problem;
  problem.kind = "scrub-hours-too-few", problem.node = node;
  problem.what =
      fmt::format("node {}: the scrub needs about {} for {}, and scrub_hours give it {} in {}",
                  node, human_span(ms_of(shortfall->needed)), human_size(shortfall->bytes),
                  human_span(ms_of(shortfall->allowed)), human_span(ms_of(shortfall->interval)));
  problem.over = fmt::format("node {}: scrub_hours are enough for its data", node);
  problem.means = "a damaged block is found later than scrub_interval says";
  problem.next = {fmt::format("on {}, widen scrub_hours in covey.toml, then: covey reload", node),
                  "or raise scrub_interval there, and restart the node"};
  return {problem};
}

std::vector<Problem> vote_problems(const std::string& node, const std::string& waits,
                                   const std::string& recover_on) {
  if (waits.empty()) return {};
  Problem problem;
  problem.kind = "does-not-vote", problem.severity = Severity::kBroken, problem.node = node;
  problem.what = "node " + node + " does not vote: " + waits;
  problem.over = "node " + node + " votes again";
  problem.means = "its copies do not count until then";
  if (recover_on.empty()) return {problem};
  problem.means = fmt::format(
      "the cluster can continue from {}, which has the newest state; everything written after the "
      "latest backup or snapshot of a data node is then lost",
      recover_on);
  problem.next = {
      fmt::format("to continue from {0}, run there: covey recover --accept-loss (without the "
                  "option, it only shows what would be lost)",
                  recover_on)};
  return {problem};
}

std::vector<Problem> rebirth_problems(const std::string& node, const std::optional<Reborn>& last) {
  if (!last || last->aside.empty()) return {};
  Problem problem;
  problem.kind = "new-id", problem.severity = Severity::kNote, problem.node = node;
  problem.what = fmt::format("node {} took a new id, since {}; its old metadata is kept in {}",
                             node, last->why, last->aside);
  problem.next = {fmt::format(
      "when the cluster is healthy and no object is missing: on {}: rm -r {}", node, last->aside)};
  return {problem};
}

std::vector<Problem> member_problems(const std::string& node, const Cluster& cluster) {
  std::vector<Problem> problems;
  if (std::string why = cluster.standing().waits(); !why.empty()) {
    Problem problem;
    problem.kind = "not-joined", problem.severity = Severity::kBroken, problem.node = node;
    problem.what = "node " + node + ": " + why;
    problem.over = "node " + node + " has joined its cluster";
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
        "node {} is back, but was given up as lost: the other nodes ignore it", other.name);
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
    problem.what = fmt::format("node {} has the same id as {}: one is a clone of the other",
                               problem.node, member.clone);
    problem.over = "node " + problem.node + " no longer hears its clone";
    problem.means =
        "they do not replicate to each other, and each may hold objects that the other lacks";
    problem.next = {
        "choose the node to keep, and copy what it lacks from the other with an S3 client",
        "then stop the other, move its meta_dir and data_dirs aside, and run there: covey join "
        "TOKEN"};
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
  problem.what = fmt::format("{} run covey {}, and {} older releases", ahead, newest, behind);
  problem.over = "all nodes run the same release";
  problem.means = "everything works; new features begin when all nodes run the new release";
  problem.next = {fmt::format("upgrade one after the other: {}", behind)};
  return {problem};
}

std::vector<Problem> candidate_problems(Cluster& cluster) {
  std::vector<Problem> problems;
  for (const Candidate& candidate : cluster.planner().candidates()) {
    const std::string& name = candidate.gossip.meta.name;
    Problem problem;
    problem.kind = "no-member", problem.severity = Severity::kNote, problem.node = name;
    const bool is_gateway = candidate.gossip.meta.role == NodeRole::kGateway;
    problem.what = fmt::format("node {} is no {}: {}", name,
                               is_gateway ? "gateway of the layout" : "member", candidate.waits);
    problem.means =
        is_gateway ? "it serves S3, but would not get a new secret" : "it keeps no data";
    if (candidate.lacks_space) {
      problem.kind = "no-space-to-join", problem.severity = Severity::kWarning;
      problem.what = fmt::format("node {} cannot join: {}", name, candidate.waits);
      problem.next = {
          fmt::format("on {}, free space, add a disk to data_dirs or correct `capacity`", name)};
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
    problem.what = fmt::format("node {}: its clock is {} {} the others'", node,
                               human_span(std::abs(ms_of(clock.behind))),
                               clock.behind > Duration::zero() ? "behind" : "ahead of");
    problem.over = "node " + node + ": its clock is right";
    problem.means =
        "it answers S3 requests by their time; its logs and all else on that box are wrong";
    problem.next = {"on " + node + ": timedatectl set-ntp true"};
    // Machines without a battery may resume together from the time of their shutdown.
    if (clock.behind < -kSignedWithin)
      problem.next.push_back("if that clock is correct, on the others: timedatectl set-ntp true");
    if (clock.unset) {
      problem.severity = Severity::kBroken, problem.refuses_reads = problem.refuses_writes = true;
      problem.what = fmt::format("node {}: its clock shows an impossible date", node);
      problem.means = "no other node can supply the time, so signed requests are refused";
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
      fmt::format("the clocks of {} are up to {} apart, and no majority says which is right", names,
                  human_span(ms_of(most)));
  problem.over = "the clocks agree";
  problem.next = {"on each of them: timedatectl set-ntp true"};
  if (most > kSignedWithin) {
    problem.severity = Severity::kBroken;
    problem.means = "one of them refuses requests as signed at the wrong time";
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
    problem.what = fmt::format("node {}: the data folder {} cannot be read: {}", node, dir, error);
    problem.over = fmt::format("node {}: the data folder {} is back", node, dir);
    problem.means = "the blocks in it count as missing until it is back; none of them is deleted";
    problem.next = {
        fmt::format("see whether its disk is there, and mount it. On {}: dmesg | tail", node),
        fmt::format("if it is lost, mount a new one or take it out of data_dirs. Then, on {}: "
                    "systemctl restart covey",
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
  problem.what = fmt::format("node {}: a write to the data folder {} failed: {}", node, dir, error);
  problem.means = "the node runs without it, and restores the copies on its other disks";
  problem.next = {
      fmt::format("check the disk. On {}: dmesg | tail", node),
      fmt::format("repair it, replace it or take it out of data_dirs. Then, on {}: systemctl "
                  "restart covey",
                  node)};
  return problem;
}

std::vector<Problem> unreadable_file_problems(const std::string& node,
                                              const std::map<uint64_t, std::string>& errors) {
  if (errors.empty()) return {};
  Problem problem;
  problem.kind = "files-unreadable", problem.node = node;
  problem.what = fmt::format("node {}: {} cannot be read: {}", node,
                             human_count(errors.size(), "segment file"), errors.begin()->second);
  problem.over = "node " + node + " has no unreadable segment files";
  problem.means = "their blocks count as missing, and are restored from other nodes";
  problem.next = {fmt::format("on {}, check the file's owner and the disk: dmesg | tail", node),
                  "then try the files again: covey repair start"};
  return {problem};
}

Problem descriptor_problem(const std::string& node, uint64_t limit) {
  Problem problem;
  // No `refuses_reads`: /health/read would take all nodes out of a load balancer because of one.
  problem.kind = kTooManyOpenFiles, problem.severity = Severity::kBroken, problem.node = node;
  problem.what = fmt::format("node {} is short of file descriptors (its limit is {})", node, limit);
  problem.over = "node " + node + " has enough file descriptors again";
  problem.means = "it refuses some connections and requests; stored data is not affected";
  problem.next = {
      fmt::format("raise the limit on {} and restart the node: LimitNOFILE=65536 in the systemd "
                  "unit, `--ulimit nofile=65536` for a container, or `ulimit -n 65536`",
                  node)};
  return problem;
}

std::vector<Problem> cache_problems(const std::string& node, const std::string& dir,
                                    const std::optional<CacheUsage>& cache) {
  if (!cache || cache->error.empty()) return {};
  Problem problem;
  problem.kind = "cache-failing", problem.node = node, problem.disk = dir;
  problem.what =
      fmt::format("node {}: the cache in {} keeps no blocks: {}", node, dir, cache->error);
  problem.over = "node " + node + ": the cache keeps blocks again";
  problem.means = "reads work, and go to the data nodes";
  problem.next = {
      fmt::format("on {}, see whether that disk is there and has room: df -h {}", node, dir)};
  return {problem};
}

std::vector<Problem> row_problems(const std::string& node, const MergedRows::Progress& available) {
  if (available.hints == 0) return {};
  Problem problem;
  problem.kind = "rows-wait", problem.severity = Severity::kNote, problem.node = node;
  problem.what =
      fmt::format("node {}: {} rows of available buckets wait there for their replicas to return",
                  node, available.hints);
  return {problem};
}

}  // namespace covey

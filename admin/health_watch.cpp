#include "admin/health_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/minio_info.h"
#include "admin/reply.h"
#include "admin/room.h"
#include "admin/zones.h"

namespace covey {
namespace {

constexpr Duration kBucketListTimeout = std::chrono::seconds(2);
constexpr Duration kVerdictLifetime = std::chrono::seconds(60);
constexpr size_t kSpareChecksMax = 8;  // at once: they need no credentials
constexpr const char* kVerdictOutdated =
    "unknown: this node has not checked the cluster in the last minute";

}  // namespace

Task<Status> HealthWatch::look() {
  const TimePoint now = clock_.now();
  // Commands renew the numbers of distant nodes, too, but do not compare the clocks.
  const bool routine = now - compared_clocks_ < kDistantAskedEvery;
  std::vector<NodeView> nodes = co_await view_.collect(routine);
  if (std::ranges::none_of(nodes, &NodeView::recalled))
    view_.compare_clocks(nodes), compared_clocks_ = now;
  Health health = co_await judge(nodes);
  last_ = {health.healthy, health.summary}, looked_ = true, looked_at_ = now;
  if (const auto layout = topology_.layout())
    if (const auto room = room_of(layout->current, free_bytes(layout->current, nodes), weights()))
      room_bytes_ = room->bytes;
  problems_.renew(std::move(health.problems), clock_.wall_now());
  nodes_ = std::move(nodes);
  co_return Status();
}

std::vector<uint64_t> HealthWatch::weights() const {
  if (!sizes_ || !sizes_->latest() || !topology_.layout()) return {};
  return partition_weights(topology_.layout()->current, *sizes_->latest());
}

Task<SizesRef> HealthWatch::sizes(bool renew) {
  if (!sizes_) co_return nullptr;
  if (renew && sizes_->is_cheap_to_renew())
    (void)co_await sizes_->fresh(clock_.after(kBucketListTimeout));  // else the last count stands
  co_return sizes_->latest();
}

HealthWatch::Verdict HealthWatch::last() const {
  const std::string why = retired_();
  if (!why.empty()) return {false, "OUT OF SERVICE: " + why};
  return is_outdated() ? Verdict{false, kVerdictOutdated} : last_;
}

bool HealthWatch::is_outdated() const {
  return looked_ && clock_.now() - looked_at_ > kVerdictLifetime;
}

HealthWatch::BucketList HealthWatch::available_buckets() const {
  return sizes_ ? BucketList(buckets_.available()) : std::nullopt;
}

Task<HealthWatch::BucketList> HealthWatch::relevant_buckets(const std::vector<NodeView>& nodes) {
  const auto layout = topology_.layout();
  if (!layout || !sizes_) co_return std::nullopt;
  const Outage outage = outage_of(*layout, serving_nodes(nodes));
  if (outage.no_quorum.empty() && outage.no_uploads.empty()) co_return available_buckets();
  if (unserved_of(layout->current, outage.no_quorum, nullptr).no_requests) {
    // No listing can succeed. The verdict is "unavailable", and an old list only adds details.
    std::vector<BucketRef> known = buckets_.available();
    if (const SizesRef sizes = sizes_->latest())
      known.insert(known.end(), sizes->buckets.begin(), sizes->buckets.end());
    co_return known;
  }
  Result<std::vector<BucketRef>> all = co_await buckets_.all(clock_.after(kBucketListTimeout));
  if (!all) co_return std::nullopt;
  co_return std::move(*all);
}

Task<Health> HealthWatch::judge(const std::vector<NodeView>& nodes) {
  const BucketList buckets = co_await relevant_buckets(nodes);
  const WallTime now = clock_.wall_now();
  Health health =
      judge_health(topology_.layout().get(), nodes, now, buckets ? &*buckets : nullptr, weights());
  problems_.date(health.problems, now);
  health.problems = merged(std::move(health.problems));
  co_return health;
}

std::vector<api::ZoneVerdict> HealthWatch::zones(const std::vector<NodeView>& nodes) const {
  const BucketList buckets = available_buckets();
  return judge_zones(*topology_.layout(), nodes, buckets ? &*buckets : nullptr);
}

Departure HealthWatch::judge_departure_of(const std::vector<NodeId>& gone,
                                          const std::vector<NodeView>& nodes) const {
  const BucketList buckets = available_buckets();
  return judge_departures(*topology_.layout(), nodes, gone, buckets ? &*buckets : nullptr);
}

Task<Departure> HealthWatch::departure_of(NodeId box, std::optional<NodeId> second) {
  std::vector<NodeId> gone(1, box);
  if (second) gone.push_back(*second);
  // Disks are sampled only for the departure of a member.
  const NodeId member = topology_.layout()->current.find(box) ? box : gone.back();
  const std::vector<NodeView> nodes = co_await view_.collect_sampled(member);
  Departure departure = judge_departure_of(gone, nodes);
  for (const NodeView& node : nodes) {
    if (!node.member || !node.answers() || has_node(gone, node.id)) continue;
    departure.others.push_back({node.name, node.disk_reads && node.sample_error.empty(),
                                node.disk_reads.value_or(api::DiskReads()).scrubbed_ago_ms});
  }
  std::ranges::sort(departure.others, {}, &api::SampledNode::name);
  co_return departure;
}

bool HealthWatch::can_spare_this_node(const std::vector<NodeView>& nodes) const {
  const auto layout = topology_.layout();
  const auto is_unchecked = [this](const NodeView& node) {
    return node.member && node.metadata_unchecked && node.id != topology_.self();
  };
  return layout && std::ranges::none_of(nodes, is_unchecked) &&
         outage_of(*layout, serving_nodes(nodes)).no_quorum.empty() &&
         !judge_departure_of({topology_.self()}, nodes).breaks_something();
}

// The last look is enough for a refusal, which then wakes no disk.
Task<bool> HealthWatch::confirm_spare() {
  if (!looked_ || is_outdated() || !can_spare_this_node(nodes_) || spare_checks_ >= kSpareChecksMax)
    co_return false;
  ++spare_checks_;
  const std::vector<NodeView> nodes = co_await view_.collect_sampled(topology_.self());
  --spare_checks_;
  co_return can_spare_this_node(nodes);
}

bool HealthWatch::is_voting_member() const {
  const ServingNodes voting = serving_nodes(nodes_);
  const Layout& layout = topology_.layout()->current;
  const auto votes = [&voting](const Member& member) { return voting.contains(member.id); };
  return layout.find(topology_.self()) && voting.contains(topology_.self()) &&
         2 * std::ranges::count_if(layout.members, votes) > std::ssize(layout.members);
}

HttpResponse HealthWatch::list_members() const {
  const auto layout = topology_.layout();
  if (!layout || !is_voting_member())
    return text_reply(503, "this node cannot determine the cluster membership\n");
  std::set<std::string> names;
  for (const Member& member : layout->current.members) names.insert(member.name);
  if (layout->next)
    for (const Member& member : layout->next->members) names.insert(member.name);
  for (const NodeView& node : nodes_)
    if (node.member || node.leaving > 0) names.insert(node.name);
  std::string text;
  for (const std::string& name : names) text += name + "\n";
  return text_reply(200, std::move(text));
}

std::string HealthWatch::info_for_mc() const {
  const SizesRef sizes = sizes_ ? sizes_->latest() : nullptr;
  return minio_info(looked_ ? nodes_ : view_.gossip(), sizes.get());
}

Task<HttpResponse> HealthWatch::answer(std::string what, bool in_detail) {
  if (what == "live") co_return text_reply(200, "ok\n");
  if (what == "members" && in_detail) {
    (void)co_await look();  // a node may have handed its data over a moment ago
    co_return list_members();
  }
  if (what != "spare") co_return answer_of_this_node(what, in_detail);
  const bool is_spare = co_await confirm_spare();
  co_return is_spare ? text_reply(200, "ok\n") : text_reply(503, "needed\n");
}

HttpResponse HealthWatch::answer_of_this_node(std::string_view what, bool in_detail) const {
  const bool reads = what == "read", writes = what == "write";
  if (!what.empty() && !reads && !writes && what != "member")
    return text_reply(404, "not found; use /health, /health/read or /health/write\n");
  if (const std::string why = retired_(); !why.empty())
    return text_reply(503, (in_detail ? why : "out of service") + "\n");
  const bool serves = sizes_ && topology_.layout();
  if (!serves) return text_reply(503, "starting\n");
  if (!what.empty() && is_outdated()) return text_reply(503, std::string(kVerdictOutdated) + "\n");
  if (what == "member" && !is_voting_member())
    return text_reply(503, "not a member, or no majority is reachable\n");
  bool refuses = false;
  std::string told;
  for (const Problem& problem : problems_.list()) {
    refuses |= (reads && problem.refuses_reads) || (writes && problem.refuses_writes);
    if (problem.severity == Severity::kNote) continue;
    told += fmt::format("{}: {}\n", severity_name(problem.severity),
                        in_detail ? problem.kind + ": " + problem.what : problem.kind);
  }
  return refuses ? text_reply(503, "refused\n" + told) : text_reply(200, "ok\n" + told);
}

void HealthWatch::tell(MetricText& out) const {
  if (!looked_) return;
  out.add("covey_healthy",
          "1 if the cluster is healthy from this node's point of view, otherwise 0.",
          last().healthy);
  out.family("covey_problem",
             "Problems reported by `covey status` for any node. The value is always 1.");
  for (const Problem& problem : problems_.list())
    out.line({{"kind", problem.kind},
              {"severity", severity_name(problem.severity)},
              {"node", problem.node},
              {"disk", problem.disk},
              {"bucket", problem.bucket},
              {"user", problem.user},
              {"target", problem.target},
              {"link", problem.link}},
             1);
}

}  // namespace covey

#include "cluster/layout/cluster.h"

#include <algorithm>

#include "base/async/beat.h"
#include "base/core/advice.h"
#include "base/core/log.h"
#include "base/core/text.h"
#include "proto/protocol.h"

namespace covey {

Cluster::Cluster(ClusterOptions options, Runtime runtime, Kv& kv, Peers& peers,
                 Membership& membership)
    : GossipTopology({peers.self(), runtime.clock, membership, options.last_known, options.seeds},
                     options.meta.zone),
      options_(std::move(options)),
      runtime_(runtime),
      kv_(kv),
      own_(options_.meta, membership),
      calls_(runtime.clock, peers),
      layouts_(runtime, kv, calls_, peers.self()),
      standing_(layouts_, own_, options_.on_retired),
      roster_(layouts_, gossip_),
      others_(runtime.clock, layouts_, calls_, gossip_, standing_, scope_),
      changes_(layouts_, calls_, roster_, standing_, wake_),
      planner_({options_.auto_layout, options_.closed, options_.balance_from_fill}, runtime.clock,
               layouts_, calls_, gossip_, roster_, standing_, changes_),
      leader_({runtime.clock, kv, layouts_, calls_, gossip_, roster_, changes_, planner_, scope_}),
      levels_(options_.meta.level, options_.level_pause, runtime.clock, layouts_, gossip_,
              changes_),
      recovery_(runtime, layouts_, calls_, gossip_, roster_, standing_, changes_, options_.doubts),
      mover_(runtime, kv, *this, options_.rows_within),
      self_healing_({runtime.clock, layouts_, calls_, gossip_, planner_, mover_}),
      slow_disks_(runtime.clock, peers, *this, options_.disk_waits) {
  layouts_.knows_level(options_.meta.level);
  peers.serve(PeerService::kLayout, layouts_);
  layouts_.on_enter(
      [this](std::vector<PartitionId> partitions) { return mover_.enter(std::move(partitions)); });
  layouts_.may_vote([this] {
    return standing_.retired().empty() && (!options_.may_vote || options_.may_vote());
  });
  layouts_.on_recovery([this](const LayoutState& value) { return recovery_.agree(value); });
  layouts_.on_report(
      [this](LayoutAsk ask, std::string value) { return report(ask, std::move(value)); });
  layouts_.on_adopt([this](const LayoutState& state) {
    Status taken = mover_.adopted(state);
    if (!taken)
      log_error("cannot restore the progress of the layout change: {}", to_string(taken.error()));
  });
}

Task<Status> Cluster::start() {
  CO_TRY_STATUS(layouts_.load());
  gossip_.start();
  if (layouts_.state()) {
    CO_TRY_STATUS(mover_.adopted(*layouts_.state()));
  }
  if (!layouts_.state() && !options_.has_seeds && !is_gateway()) {
    CO_TRY_STATUS(co_await found());
  }
  if (!layouts_.state()) {
    CO_TRY(bool empty, registers_empty(kv_));
    if (!empty)
      co_return fail(
          ErrorCode::kCorrupt,
          std::string("the metadata store is not empty, but the cluster layout is missing. ") +
              kRefillAdvice);
  }
  standing_.announce();
  mover_.start(scope_);
  scope_.spawn(run());
  scope_.spawn(slow_disks_.run(scope_));
  co_return Status();
}

Task<Status> Cluster::found() {
  LayoutState first;
  first.cluster = runtime_.rng.id<ClusterId>();
  first.epoch = 1;
  first.level = options_.meta.level;
  first.compresses = options_.compresses && first.level >= kCompressionLevel;
  const MemberMeta& own = own_.meta();
  std::vector<Member> members(1);
  members[0] = {self(), own.name, own.zone, std::max<uint64_t>(own.capacity_bytes, 1),
                own.role == NodeRole::kArbiter};
  CO_TRY(first.current, assign_layout(nullptr, std::move(members), options_.partitions));
  CO_TRY_STATUS(co_await layouts_.bootstrap(std::move(first)));
  if (options_.on_founded) options_.on_founded();
  log_info("created cluster {}", layouts_.state()->cluster.hex());
  co_return Status();
}

bool Cluster::is_gateway() const {
  return options_.meta.role == NodeRole::kGateway &&
         (!layouts_.state() || layouts_.state()->member(self()) == nullptr);
}

Task<void> Cluster::stop() {
  scope_.request_stop();
  slow_disks_.wake();
  wake_.set();
  ready_.set();
  co_await scope_.join();
}

Task<bool> Cluster::wait_ready(TimePoint deadline) {
  if (!layouts_.state()) (void)co_await ready_.wait_until(runtime_.clock, deadline);
  co_return layouts_.state() != nullptr;
}

// News wakes it at once. Only what follows news is in a hurry: joining, settling, a change.
Task<void> Cluster::run() {
  constexpr Duration kCalmAfter = std::chrono::seconds(10);
  TimePoint calm_from = runtime_.clock.after(kCalmAfter);
  while (!scope_.stop_requested()) {
    co_await step();
    if (layouts_.state() && !ready_.is_set()) ready_.set();
    const TimePoint now = runtime_.clock.now();
    const bool calm = now >= calm_from && layouts_.state() && !layouts_.state()->joint();
    const TimePoint next = on_beat(now, calm ? kBeat : kClusterStep);
    const bool woken = co_await wake_.wait_until(runtime_.clock, next);
    if (woken) calm_from = runtime_.clock.after(kCalmAfter);
    wake_.reset();
  }
}

Task<void> Cluster::step() {
  if (!layouts_.state()) co_return co_await join();
  co_await pull_newer();
  standing_.announce();
  if (!standing_.retired().empty()) co_return;
  mover_.wake();
  self_healing_.measure_outages();
  if (options_.may_vote && !options_.may_vote()) co_return;
  if (changes_.busy() || !roster_.leads()) co_return;
  if (layouts_.state()->joint()) {
    LayoutChanges::Turn turn(changes_);
    co_await leader_.look();
  } else if (options_.auto_layout || layouts_.state()->current.has_surplus_copies()) {
    co_await planner_.begin_when_settled();
  }
  if (!changes_.busy()) co_await self_healing_.act();
  if (!changes_.busy()) co_await levels_.look();
  if (!changes_.busy() && mover_.data().wants_columns()) co_await levels_.add_columns();
}

// A node without a layout adopts that of the one cluster gossip shows.
Task<void> Cluster::join() {
  std::optional<ClusterId> found;
  std::vector<NodeId> ask;
  const Gossip::Members seen = gossip_.nodes();
  for (const MemberView& node : *seen) {
    if (node.id == self() || node.state != MemberState::kAlive || node.meta.layout_epoch == 0)
      continue;
    if (found && *found != node.meta.cluster) {
      others_.found_two(node, *found);
      standing_.wait_because(
          "the seeds belong to two different clusters; list only the seeds of one cluster");
      co_return;
    }
    found = node.meta.cluster;
    ask.push_back(node.id);
  }
  if (ask.empty() && !options_.founding_peers.empty()) co_return co_await found_with_peers(seen);
  for (const NodeId& node : ask) {
    auto state = co_await calls_.fetch(node);
    if (scope_.stop_requested()) co_return;
    if (!state || !*state) {
      standing_.wait_because("found the cluster, but node " + short_name(node) +
                             " is not responding to RPC requests" +
                             (state ? "" : ": " + state.error().message));
      continue;
    }
    // An earlier release would take this node for a data node.
    if (options_.meta.role != NodeRole::kData && (*state)->level < kRolesLevel) {
      standing_.wait_because(kRolesTooNew);
      co_return;
    }
    ClusterId cluster = (*state)->cluster;
    Status adopted = co_await layouts_.adopt(std::move(**state));
    if (adopted) log_info("joined cluster {} through {}", cluster.hex(), short_name(node));
    if (!adopted) standing_.cannot_follow(adopted.error());
    standing_.announce();
    co_return;
  }
}

// Gossip does not prove that a node has no layout: it says so until the node has read its own.
Task<void> Cluster::found_with_peers(Gossip::Members seen) {
  std::vector<std::string> silent = options_.founding_peers;
  for (const MemberView& node : *seen) {
    if (node.id == self() || node.state != MemberState::kAlive) continue;
    const auto state = co_await calls_.fetch(node.id);
    if (scope_.stop_requested() || (state && *state)) co_return;
    if (state) std::erase(silent, node.meta.name);
  }
  if (!silent.empty()) {
    std::string why =
        "waiting for " + joined(silent) + " to confirm whether a cluster already exists";
    if (!options_.founding_peers_file.empty())
      why +=
          ". Make sure that each listed node is running, has the same cluster secret, and can "
          "reach this node. Only if all of them are permanently lost and you want a new, empty "
          "cluster, rename " +
          options_.founding_peers_file + " and restart this node";
    co_return standing_.wait_because(std::move(why));
  }
  const Status founded = co_await found();
  if (!founded) standing_.cannot_follow(founded.error());
  standing_.announce();
}

Task<void> Cluster::pull_newer() {
  std::vector<NodeId> newer;
  std::vector<MemberView> others;
  const Gossip::Members seen = gossip_.nodes();
  for (const MemberView& node : *seen) {
    if (node.id == self() || node.meta.layout_epoch == 0 || node.state > MemberState::kSuspect)
      continue;
    if (node.meta.cluster != layouts_.state()->cluster)
      others.push_back(node);
    else if (node.meta.layout_epoch > layouts_.state()->epoch)
      newer.push_back(node.id);
  }
  for (MemberView& node : others) co_await others_.meet(std::move(node));
  for (const NodeId& node : newer) {
    auto state = co_await calls_.fetch(node);
    if (state.is(ErrorCode::kNotImplemented)) standing_.cannot_follow(state.error());
    if (!state || !*state || (*state)->epoch <= layouts_.state()->epoch) continue;
    Status adopted = co_await layouts_.adopt(std::move(**state));
    if (!adopted) standing_.cannot_follow(adopted.error());
    co_return;
  }
}

Task<Result<std::string>> Cluster::report(LayoutAsk ask, std::string value) {
  if (ask == LayoutAsk::kReport) {
    auto heard = decode_change_view(value);
    if (heard) mover_.hear(*heard);
    co_return encode(mover_.report());
  }
  if (ask == LayoutAsk::kLeaving) co_return std::to_string(mover_.leaving());
  CO_TRY(const PartitionSizes sizes, co_await mover_.data().sizes());
  co_return encode(sizes);
}

}  // namespace covey

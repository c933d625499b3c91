// SwimMembers: what this node believes of every member, itself included, and whom it still has to
// tell. Pure: time comes from the caller.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/async/rng.h"
#include "gossip/swim/config.h"
#include "gossip/swim/distance_meter.h"
#include "gossip/swim/member.h"

namespace covey {

// Lifeguard's local health: a node that may be slow itself gives the others more time.
class LocalHealth {
 public:
  explicit LocalHealth(uint32_t worst) : worst_(worst) {}
  void worsen(uint32_t by) { bad_ = std::min(bad_ + by, worst_); }
  void improve() { bad_ -= bad_ > 0; }
  bool is_good() const { return bad_ == 0; }
  Duration stretched(Duration d) const { return d * (1 + bad_); }

 private:
  uint32_t worst_, bad_ = 0;
};

class SwimMembers {
 public:
  struct Member {
    MemberUpdate latest;
    TimePoint last_seen;
    TimePoint at_home;  // when a datagram last came from it and from the address that it gives
    TimePoint changed_at;
    Duration rtt{0};
    DistanceMeter distance;
    uint32_t slow_probes = 0;                  // in a row, up to kDistantProbes
    TimePoint probed;                          // when it last answered one
    std::optional<TimePoint> by_stream_since;  // UDP does not reach it
    uint64_t datagram_bytes = 0;
    std::set<NodeId> accusers;
    size_t sends_left = 0;  // how often `latest` is still to be passed on
    bool live() const { return latest.state <= MemberState::kSuspect; }
  };
  // `config`, `health` and `rng` outlive it.
  SwimMembers(const SwimConfig& config, LocalHealth& health, Rng& rng, MemberUpdate self);

  Member& me() { return members_.at(self_); }
  const Member& me() const { return members_.at(self_); }
  // nullptr: not known.
  Member* find(const NodeId& id);
  const std::map<NodeId, Member>& all() const { return members_; }
  size_t live_count() const;
  bool is_distant(const Member& member) const {
    return config_.distant_probe_interval > Duration::zero() &&
           member.slow_probes >= kDistantProbes && member.latest.meta.zone != me().latest.meta.zone;
  }
  // As others see them, by id.
  std::vector<MemberView> views() const;
  // True once after views() would show something new in state, metadata or membership.
  bool take_changed() { return std::exchange(changed_, false); }

  // What this node says of itself from now on, with the distances that it has measured.
  void update_meta(MemberMeta meta);
  // The member answered a probe directly.
  void measured(Member& member, Duration round_trip);
  // It goes on purpose.
  void leave(TimePoint now);
  // Whoever hears a new incarnation from this node itself takes over where it comes from.
  void say_where_i_am();

  // Takes in what another node says. `from`: where the datagram came from, when it is about its
  // sender and that is known.
  void merge(TimePoint now, const MemberUpdate& update, const Address* from);
  void suspect(TimePoint now, const NodeId& id);
  // Suspects whose time to defend themselves is over are dead.
  void bury(TimePoint now);
  // A datagram came from the address that the node gives. Returns who had that address before:
  // these are to be probed out of turn.
  std::vector<NodeId> moved_in(TimePoint now, const NodeId& id);
  // Drops a dead or departed member for good.
  void forget(const NodeId& id);

  // Some of the live members, or of the dead ones, by chance.
  std::vector<NodeId> pick(size_t count, const NodeId& except, bool dead = false);
  // This member's latest update is to be passed on.
  void spread(Member& member);
  bool has_news() const;
  // The updates that travelled least, as many as fit; one about `first` (whom it is told to) leads,
  // so that a suspect hears of it at once.
  std::vector<std::string> piggyback(size_t room, const NodeId& first);

 private:
  void announce(MemberMeta meta);
  void refute(const MemberUpdate& update);
  void set_state(TimePoint now, Member& member, MemberState state);
  bool has_heir(const NodeId& id) const;

  const SwimConfig& config_;
  LocalHealth& health_;
  Rng& rng_;
  NodeId self_;
  std::map<NodeId, Member> members_;  // self too
  TimePoint next_move_told_;          // not before
  bool changed_ = false;
};

}  // namespace covey

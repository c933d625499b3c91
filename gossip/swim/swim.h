// Swim: membership by SWIM (Das, Gupta, Motivala, DSN'02) with Lifeguard (Dadgar, Phillips, Currey,
// arXiv 1707.00788): local health, dynamic suspicion, nacks, telling a suspect first.
//
// A pure core: messages and ticks in, effects out. Randomness comes from the Rng handed in, time
// from the caller. Dead members stay visible until forget(): only an operator removes a node.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/rng.h"
#include "gossip/swim/clone_watch.h"
#include "gossip/swim/config.h"
#include "gossip/swim/member.h"
#include "gossip/swim/message.h"
#include "gossip/swim/swim_members.h"

namespace covey {

struct GossipTarget {
  Address to;
  NodeId node = {};        // a member, whom the driver may know a better way to; zero: `to` alone
  bool by_stream = false;  // over TCP alone
};

struct SwimEffects {
  struct Datagram : GossipTarget {
    std::string plain;  // to be sealed; <= kGossipDatagramBytesMax - kSealOverheadBytes
  };
  struct Fallback {  // UDP stays silent: try this node another way, then call fallback_acked()
    NodeId node;
    uint32_t sequence;
  };
  struct Call {  // to everybody on this node's networks, at each of these ports
    std::string plain;
    std::vector<Address> seeds;  // and to these over TCP
    std::vector<uint16_t> ports;
  };
  std::vector<Datagram> send;
  std::optional<Call> call;
  std::vector<Fallback> fallback;
  bool changed = false;  // members() shows something new in state, metadata or membership
};

struct SwimOptions {
  SwimConfig config;
  NodeId self;
  MemberMeta meta;
  uint64_t incarnation = 0;  // above those of earlier starts, see kBootIncarnationBits
  std::vector<Address> seeds;
};

class Swim {
 public:
  Swim(SwimOptions options, Rng& rng);
  Swim(const Swim&) = delete;
  Swim& operator=(const Swim&) = delete;

  // Call about every kTick. Calls before idle_until() may be left out.
  static constexpr Duration kTick = std::chrono::milliseconds(100);
  SwimEffects tick(TimePoint now);
  // Before this time tick() has nothing to do. Any other call may bring that time forward.
  TimePoint idle_until(TimePoint now) const;
  // A message that opened under the cluster's key. Malformed ones are ignored. `from` is empty if
  // it came over the stream of calls.
  SwimEffects receive(TimePoint now, const NodeId& sender, const Address& from,
                      std::string_view plain);
  SwimEffects fallback_acked(TimePoint now, uint32_t sequence);
  // This node has a new connection to `node`. They compare their states, because that one may have
  // restarted, and may be unable to dial anybody that it remembers.
  SwimEffects connected(const NodeId& node);
  // Tells everybody that this node goes on purpose.
  SwimEffects leave(TimePoint now);
  // What this node says of itself from now on.
  void update_meta(MemberMeta meta) { members_.update_meta(std::move(meta)), edited_ = true; }
  // At most kGossipSeedsMax of them count.
  void set_seeds(std::vector<Address> seeds);
  // Who belongs to the cluster, this node included. While it hears no majority of them it calls for
  // the others: they may all have new addresses. Before that it calls while its seeds are silent.
  void set_cluster(std::vector<NodeId> nodes) { cluster_ = std::move(nodes); }
  // Drops a dead or departed member for good.
  void forget(const NodeId& id) { members_.forget(id), edited_ = true; }

  // All known nodes, self included, by id.
  std::vector<MemberView> members() const;

 private:
  struct Probe {
    NodeId target;
    uint32_t sequence = 0;
    TimePoint sent, ask_others_at, ends_at;
    bool asked_others = false, by_stream = false;
    size_t nacks_expected = 0, nacks = 0;
  };
  struct Relay {  // a probe for somebody else
    NodeId origin;
    GossipTarget reply_to;
    uint32_t origin_sequence = 0;
    TimePoint nack_at, ends_at;
    bool nacked = false;
  };

  void send(SwimEffects& out, const GossipTarget& to, GossipMessage head, const NodeId& about = {});
  void send_state(SwimEffects& out, const GossipTarget& to, GossipKind kind);
  bool can_wait(TimePoint now, const SwimMembers::Member& member) const;
  void start_probe(TimePoint now, SwimEffects& out);
  void ask_others(SwimEffects& out);
  void end_probe(TimePoint now, SwimEffects& out);
  void on_ack(TimePoint now, uint32_t sequence, SwimEffects& out);
  void on_ping_req(TimePoint now, const NodeId& sender, const GossipTarget& from,
                   const GossipMessage& message, SwimEffects& out);
  void tick_relays(TimePoint now, SwimEffects& out);
  void rejoin(TimePoint now, SwimEffects& out);
  TimePoint silent_after() const;
  bool hears_too_few(TimePoint now) const;
  std::vector<uint16_t> call_ports() const;
  void call_for_others(TimePoint now, SwimEffects& out);

  SwimConfig config_;
  NodeId self_;
  std::vector<Address> seeds_;
  std::vector<NodeId> cluster_;
  LocalHealth health_;
  SwimMembers members_;
  std::vector<NodeId> round_;  // still to be probed in this round, from the back
  std::optional<Probe> probe_;
  std::map<uint32_t, Relay> relays_;  // by our sequence
  uint32_t sequence_ = 0;
  bool leaving_ = false;
  bool edited_ = false;  // by the owner, since the last tick, which reports the change
  TimePoint next_probe_, next_gossip_, next_push_pull_, next_distant_push_pull_, next_rejoin_;
  TimePoint next_seeds_;
  uint32_t spare_seed_rounds_ = 0;
  TimePoint last_heard_;                // of anybody
  std::optional<TimePoint> next_call_;  // nullopt: it hears enough
  uint32_t calls_ = 0;                  // since it last heard enough
  CloneWatch clones_;
};

}  // namespace covey

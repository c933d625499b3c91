// StartCheck: what becomes of this node's own start. It asks the members of its layout what they
// remember of this node. Until a majority, this node included, found nothing wrong, and every
// member that is there has spoken, this node answers nobody and votes on nothing. A member that
// comes back later is asked then. A rejection is stored, and lasts until the node takes a new ID or
// the cluster is recovered. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "base/async/scope.h"
#include "cluster/amnesia/marks.h"
#include "cluster/amnesia/own_starts.h"
#include "gossip/ring/recovery.h"
#include "gossip/ring/topology.h"

namespace covey {

// How long a start waits for members that are there but do not answer, once a majority has.
inline constexpr Duration kWitnessesWithin = std::chrono::seconds(2);
inline constexpr Duration kWitnessesWithinMax = std::chrono::seconds(10);
inline constexpr Duration kWitnessTimeout = std::chrono::seconds(1);
inline constexpr Duration kWitnessRetry = std::chrono::milliseconds(250);
inline constexpr Duration kWitnessAgain = std::chrono::seconds(5);  // who has answered already
// A rejected node moves its metadata aside only after the others have voted for so long. When many
// nodes are restored, some learn of their rejection late, and a recovery needs that metadata.
inline constexpr Duration kOthersVoteFor = kWitnessAgain + kWitnessTimeout;

class StartCheck {
 public:
  // The messages that it needs.
  class Channel {
   public:
    virtual ~Channel() = default;
    virtual NodeId self() const = 0;
    virtual Task<Result<WitnessReply>> ask_for_verdict(NodeId member) = 0;
  };

  // `scope`: in which the members are asked. `fresh`: the id was made at this start, so it has
  // promised nothing to anybody.
  StartCheck(Runtime runtime, Kv& kv, Marks& marks, Channel& channel, Scope& scope, bool fresh)
      : runtime_(runtime),
        kv_(kv),
        marks_(marks),
        channel_(channel),
        scope_(scope),
        fresh_(fresh) {}

  // Once, first. REQUIRES: count_start() has recorded this start. Errors: kCorrupt, kIo.
  Status load();
  // Begins to ask. `topology` outlives the work.
  void begin(const Topology& topology);
  // Lets wait_cleared() see that stop was requested.
  void wake() { cleared_.set(); }

  const SessionStart& start() const { return history_.back(); }
  const StartHistory& history() const { return history_; }
  bool cleared() const { return state_ == State::kCleared; }
  // This node's disk is known to have forgotten something, or to be an old copy.
  bool rejected() const { return rejection_.has_value(); }
  bool damaged() const { return damaged_; }
  // False if the deadline came first.
  Task<bool> wait_cleared(TimePoint deadline);
  // `peer`, which knows of so many recoveries, remembers more of this node than this node has.
  void reject(const NodeId& peer, uint32_t recoveries, const std::string& why) {
    reject(peer, {recoveries, why}, State::kForgot);
  }
  // This node's own metadata was found damaged: from now on it answers nobody and votes on nothing,
  // and on_forgot is told when the others can take over.
  void give_up(const std::string& why);

  // Why this node does not vote, for people; empty: it does.
  std::string waits() const;
  // If so many members are rejected that the others cannot replace them: the name of the member
  // with the newest state, on which `covey recover` continues. Otherwise empty.
  std::string recover_on() const;
  WitnessReply::Rollbacks rollbacks() const;
  // Asks all members now.
  Task<RollbackSurvey> survey();

  // This node's disk forgot, and enough others are there to take over from it: told once, why. The
  // node is to stop then and to come back under a new id.
  std::function<void(const std::string& why)> on_forgot = [](const std::string&) {};
  // Another process runs under this node's id and was accepted: told once. This one is to stop.
  std::function<void(const std::string& why)> on_superseded = [](const std::string&) {};
  // cleared() has changed.
  std::function<void()> on_change = [] {};

 private:
  enum class State { kAsking, kCleared, kForgot, kSuperseded };
  struct Opinion {  // what a member said of this start
    bool answered = false, cleared = false, asking = false;
    bool admitted = false;   // it has accepted this start before
    bool reachable = false;  // it answered the last question
    WitnessReply::Rollbacks rollbacks;
    TimePoint next, answered_at, cleared_since;
  };
  Task<void> run();
  Task<void> ask(NodeId member);
  void reject(const NodeId& peer, Rejection rejection, State state);
  Task<void> keep_rejection();
  void follow_recoveries();
  void look_at_answers();
  bool majority_answered() const;
  bool others_can_take_over() const;
  bool everybody_spoke() const;
  RollbackSurvey known_rollbacks() const;
  void become(State state);

  Runtime runtime_;
  Kv& kv_;
  Marks& marks_;
  Channel& channel_;
  Scope& scope_;
  const bool fresh_;
  StartHistory history_;
  const Topology* topology_ = nullptr;
  State state_ = State::kAsking;
  std::string why_;  // kForgot, kSuperseded
  std::optional<Rejection> rejection_;
  std::set<NodeId> rejected_by_;
  bool told_forgot_ = false;
  bool damaged_ = false;
  TimePoint began_;  // of the questions, or of the rejection
  std::map<NodeId, Opinion> opinions_;
  Event cleared_;
};

}  // namespace covey

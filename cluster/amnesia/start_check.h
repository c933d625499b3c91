// StartCheck: what becomes of this node's own start. It asks the members of its layout what they
// remember of this node. Until a majority, this node included, found nothing wrong, and every
// member that is there has spoken, this node answers nobody and votes on nothing. A member that
// comes back later is asked then. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "base/async/scope.h"
#include "cluster/amnesia/sessions.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

// How long a start waits for members that are there but do not answer, once a majority has.
inline constexpr Duration kWitnessesWithin = std::chrono::seconds(2);
inline constexpr Duration kWitnessesWithinMax = std::chrono::seconds(10);
inline constexpr Duration kWitnessTimeout = std::chrono::seconds(1);
inline constexpr Duration kWitnessRetry = std::chrono::milliseconds(250);
inline constexpr Duration kWitnessAgain = std::chrono::seconds(5);  // who has answered already

class StartCheck {
 public:
  // `peers`: through which the members are asked. `scope`: in which that goes on. `fresh`: the id
  // was made at this start, so it has promised nothing to anybody.
  StartCheck(Runtime runtime, Peers& peers, Scope& scope, SessionStart start, bool fresh)
      : runtime_(runtime), peers_(peers), scope_(scope), start_(start), fresh_(fresh) {}

  // Begins to ask. `topology` outlives the work.
  void begin(const Topology& topology);
  // Lets wait_cleared() see that stop was requested.
  void wake() { cleared_.set(); }

  const SessionStart& start() const { return start_; }
  bool cleared() const { return state_ == State::kCleared; }
  // This node's disk is known to have forgotten something, or to be an old copy.
  bool unfit() const { return state_ == State::kForgot || state_ == State::kSuperseded; }
  // False if the deadline came first.
  Task<bool> wait_cleared(TimePoint deadline);
  // This node's own metadata was found damaged: from now on it answers nobody and votes on nothing,
  // and on_forgot is told when the others can take over.
  void give_up(const std::string& why);
  // Why this node does not vote, for people; empty: it does.
  std::string waits() const;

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
    TimePoint next;
  };
  Task<void> run();
  Task<void> ask(NodeId member);
  void conclude(const NodeId& member, const WitnessReply& reply);
  void look_at_answers();
  bool majority(bool of_cleared) const;
  bool everybody_spoke() const;
  void become(State state);

  Runtime runtime_;
  Peers& peers_;
  Scope& scope_;
  const SessionStart start_;
  const bool fresh_;
  const Topology* topology_ = nullptr;
  State state_ = State::kAsking;
  std::string why_;  // kForgot, kSuperseded
  bool told_forgot_ = false;
  bool damaged_ = false;
  TimePoint began_;
  std::map<NodeId, Opinion> opinions_;
  Event cleared_;
};

}  // namespace covey

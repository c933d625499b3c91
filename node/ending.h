// Ending: how this node ends by itself, and what is to be done before it starts again. Each way
// leads through the same signal as any other stop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/net.h"
#include "box/join_plan.h"
#include "config/config.h"
#include "report/problems.h"

namespace covey {

class Ending {
 public:
  // Both outlive it.
  Ending(const Config& config, Clock& clock) : config_(config), clock_(clock) {}

  // This node cannot serve.
  void fail();
  // This member of a disk set cannot serve until an operator acts. It stops, because it would take
  // its share of the shared port's connections.
  void stand_aside(const std::string& why);
  // Another process runs under this node's id, and was accepted by the others.
  void make_way(const std::string& why);
  // This node's disk forgot something. `others`, by their gossip addresses, have it: they refill
  // the node under a new id.
  void give_up_identity(const std::string& why, std::vector<Address> others);
  // The node is to go to another cluster, as `covey join` asks. Errors: kInvalid.
  Result<api::Empty> join(const api::JoinRequest& request);

  // kClone: make_way() or stand_aside() was called. A restart would only disturb other processes.
  enum class Why { kAsked, kFailed, kClone };
  Why why() const { return why_; }
  // The node is to be started again, under a new id.
  bool reborn() const { return reborn_; }
  // What is to be carried out before the next start.
  const std::optional<Joining>& joining() const { return joining_; }
  // It should give up its identity, and may not.
  std::vector<Problem> problems() const;

 private:
  const Config& config_;
  Clock& clock_;
  Why why_ = Why::kAsked;
  bool reborn_ = false;
  std::optional<Joining> joining_;
  std::string failing_;  // why it does not give up its identity once more
};

}  // namespace covey

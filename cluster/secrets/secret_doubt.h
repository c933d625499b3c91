// SecretDoubt: notices that a node has an outdated cluster secret, this one or another. The secret
// was rotated while that node was away (`covey secret rotate --force`). Nobody listens to it then,
// and to it all others look dead.
//
// A node that hears nobody asks the addresses it knows whether they have its secret
// (secret_question() in peer/identity/invitation.h). The answers are not sealed, so they are
// believed only where there is nothing better, and no stored data depends on them. They decide
// what people are told, and whether a member of a disk set stops (Ending::stand_aside).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/net.h"
#include "base/core/ids.h"
#include "report/problems.h"

namespace covey {

class SecretDoubt {
 public:
  // This node asks these, and hears from nobody else; empty: somebody was heard, all is well.
  void ask(std::vector<Address> others);
  // One of them answered. Anybody else's word does not count.
  void answered(const Address& by, bool same, TimePoint now);
  // A member asked, with a secret that is not accepted here.
  void asked_by(const NodeId& member, TimePoint now);

  // `self`: this node's name. `was_member`: of a cluster with others.
  std::vector<Problem> problems(const std::string& self, bool was_member, TimePoint now) const;

 private:
  std::vector<Address> asked_;
  std::string refused_by_;  // an address; empty: nobody did
  TimePoint refused_at_;
  std::map<NodeId, TimePoint> outdated_;  // when they asked last
};

}  // namespace covey

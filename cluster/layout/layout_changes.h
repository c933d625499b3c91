// LayoutChanges: has the next layout chosen and tells all nodes. This node changes one thing at a
// time. Loop thread only.
#pragma once

#include "base/async/event.h"
#include "cluster/layout/roster.h"
#include "cluster/layout/standing.h"

namespace covey {

class LayoutChanges {
 public:
  // `wake` is set when there may be something new to do for this node.
  LayoutChanges(LayoutRegister& layouts, LayoutCalls& calls, const Roster& roster,
                Standing& standing, Event& wake)
      : layouts_(layouts), calls_(calls), roster_(roster), standing_(standing), wake_(wake) {}

  // While one of these lives this node begins nothing else.
  class Turn {
   public:
    explicit Turn(LayoutChanges& changes) : changes_(changes) { changes_.busy_ = true; }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn() { changes_.busy_ = false; }

   private:
    LayoutChanges& changes_;
  };
  bool busy() const { return busy_; }

  // Errors: as LayoutRegister::propose.
  Task<Status> propose(LayoutState base, LayoutState next);
  // Another layout was adopted: all nodes are told, and this one looks at what it has to do.
  Task<void> tell();
  // Tells all nodes the adopted layout once more.
  Task<void> push();

 private:
  LayoutRegister& layouts_;
  LayoutCalls& calls_;
  const Roster& roster_;
  Standing& standing_;
  Event& wake_;
  bool busy_ = false;
};

}  // namespace covey

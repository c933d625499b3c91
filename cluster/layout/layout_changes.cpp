#include "cluster/layout/layout_changes.h"

namespace covey {

Task<Status> LayoutChanges::propose(LayoutState base, LayoutState next) {
  CO_TRY_STATUS(co_await layouts_.propose(std::move(base), std::move(next)));
  co_await tell();
  co_return Status();
}

Task<void> LayoutChanges::push() { return calls_.push(roster_.everybody(), layouts_.bytes()); }

Task<void> LayoutChanges::tell() {
  standing_.announce();
  co_await push();
  wake_.set();
}

}  // namespace covey

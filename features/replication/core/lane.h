// Lane: what one link has to send of one event stream, and what goes next. Things come from three
// places.
//
//   - The outbox has the changes in their order. Only the outbox moves the cursor.
//   - While the link is behind, the shortcut has the same changes, the last one first. What it has
//     sent costs the outbox one offer later.
//   - The walk has all versions and graves that exist.
//
// Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/events/core/teller.h"
#include "features/replication/core/settings.h"
#include "features/replication/core/shortcut.h"
#include "features/replication/core/walk.h"

namespace covey {

// While things that were passed over still fail, a walk tries them again so often.
inline constexpr Duration kWalkAgainEvery = std::chrono::hours(24);

// Things of one event stream that are carried together.
struct Load {
  enum class From : uint8_t { kOutbox, kShortcut, kWalk };
  From from = From::kOutbox;
  std::vector<Waiting> things;         // none: Lane::fetch() has to run first
  std::vector<Outbox::Handed> handed;  // by the outbox
  uint64_t walk = 0;
  // Of the stream row.
  std::string bucket;
  uint64_t generation = 0;
};

class Lane {
 public:
  struct Deps {
    Runtime runtime;
    RegisterService& registers;
    Teller& teller;
    const LinkSettings& settings;
  };
  // Everything in `deps` outlives it.
  Lane(const Deps& deps, StreamName stream, const std::string& link)
      : deps_(deps),
        stream_(stream),
        subscriber_(kLinkSubscriber + link),
        shortcut_(deps.runtime, deps.registers.acceptor().positions(), stream),
        walk_again_after_(deps.runtime.clock.after(kWalkAgainEvery)) {}

  // False: this node no longer sends the event stream over the link.
  bool alive() const { return subscription() != nullptr; }
  // nullopt: nothing can go now. Each load has to come back by fetch() or by carried().
  std::optional<Load> next(const rows::LinkRow& link, size_t most);
  Task<void> fetch(Load::From from, LinkRef link);
  // False: the results say that the link is in trouble.
  bool carried(Load load, const std::vector<Carried>& results);
  void retry();
  void forget();

  // Adds its figures. `backlog`: the positions of the event stream on this node.
  void report(rows::LinkReport& report, uint64_t backlog) const;

 private:
  Subscription* subscription() const;
  void follow_outbox(const Subscription& told);
  std::optional<Load> next_of_walk(Subscription& told, const rows::LinkRow& link, size_t most);
  bool walked(Subscription& told, Load& load, const std::vector<Carried>& results);
  bool sent_from_outbox(Load& load, const std::vector<Carried>& results);
  // Whether a thing that has failed is only counted, so that later ones find room.
  bool passes_over(Subscription& told, const Carried& result);
  void walk_for_passed_over(Subscription& told);
  void tell_failure(rows::Event event, const std::string& error);
  OutboxTime now() const { return {deps_.runtime.clock.now(), deps_.runtime.clock.wall_now()}; }

  const Deps& deps_;
  const StreamName stream_;
  const std::string subscriber_;
  Shortcut shortcut_;
  LinkWalk walk_;
  bool walk_busy_ = false, shortcut_busy_ = false;
  TimePoint shortcut_after_, walk_after_;
  uint64_t turns_ = 0;
  uint64_t ahead_ = 0, ahead_bytes_ = 0;  // the shortcut has sent it, the outbox has not met it yet
  uint64_t hopeless_ = 0;                 // that were passed over
  TimePoint walk_again_after_;
};

}  // namespace covey

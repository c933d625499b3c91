// Arrivals: blocks on their way to this node, so that none crosses the network twice. This node
// fetches what it lacks (store/sync/block_repair.h, repair_queue.h), and other nodes send what
// they owe it (block_debts.h). They ask first whether the block is here; the first to hear that
// it is not may send it, and the others are refused until it has come, or for kExpectedWithin.
//
// What a client's write sends is not known before it has come, or its first piece has.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "base/async/turns.h"
#include "base/core/result.h"
#include "store/block/blocks.h"

namespace covey {

inline constexpr Duration kExpectedWithin = std::chrono::seconds(5);

class Arrivals {
 public:
  explicit Arrivals(Clock& clock);

  using Turn = Turns<BlockKey>::Turn;
  // Before this node fetches the block: waits while it is on its way here. Then look whether it is
  // still missing, and keep the turn until it has been stored. nullopt: the deadline came first.
  Task<std::optional<Turn>> take_turn(BlockKey key, TimePoint deadline);

  // `from` is about to hear that the block is not here, and to send it. Errors: kConflict (it is on
  // its way from elsewhere).
  Status expect(const BlockKey& key, const NodeId& from);

  // Whether the block has been announced by expect(), which the write of a client never is.
  bool was_offered(const BlockKey& key) const;

  // That node has sent a piece of the block, or has it queued, so it is still on its way.
  void progress(const BlockKey& key, const NodeId& from);

  // The same for a block that this node fetches in its turn.
  void fetch_goes_on(const BlockKey& key) { fetches_.renew(key); }

  // Waits until a copy that was sent here has been stored or refused, or until the deadline.
  Task<void> await(BlockKey key, TimePoint deadline);

  // While a block that was sent here is being stored.
  class Storing {
   public:
    Storing(Arrivals& arrivals, const BlockKey& key) : arrivals_(arrivals), key_(key) {}
    Storing(const Storing&) = delete;
    Storing& operator=(const Storing&) = delete;
    ~Storing() { arrivals_.stored(key_); }

   private:
    Arrivals& arrivals_;
    const BlockKey key_;
  };

 private:
  struct Expected {
    NodeId from;
    TimePoint until;  // it may be gone
    bool offered = false;
  };
  void stored(const BlockKey& key);

  Clock& clock_;
  Turns<BlockKey> fetches_;
  std::map<BlockKey, Expected> expected_;
  Event came_;  // one of those
  std::map<BlockKey, std::shared_ptr<Event>> awaited_;
};

}  // namespace covey

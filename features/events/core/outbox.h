// Outbox: the events of one subscriber in one event stream, from their page until they are taken.
// It says how far the cursor may move. An event that is not taken in its turn is set aside in a
// waiting row, so that the cursor can pass it. Pure state, in the holder's memory.
#pragma once

#include <list>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "features/events/core/events.h"
#include "features/events/core/page_events.h"

namespace covey {

// With that many events refused, given up or held by readers, later events wait in the event
// stream.
inline constexpr size_t kOutboxEventsMax = 1024;
inline constexpr size_t kOutboxPage = 256;
inline constexpr size_t kAsideShownMax = 20;  // in a report

struct OutboxTime {
  TimePoint now;
  WallTime wall;
};

class Outbox {
 public:
  // `first_id`: random, so that the id of an event means nothing to another outbox.
  // `patient`: no event is ever given up.
  Outbox(Rank cursor, uint64_t first_id, bool patient = false)
      : read_(cursor), next_id_(first_id), patient_(patient) {}

  // ---- filling

  // The next page begins after this rank.
  const Rank& read() const { return read_; }
  // How many positions that page may have; 0: the outbox has enough. It may first drop events
  // that were never handed out, which are then read again.
  size_t room(const OutboxTime& at);
  void add_page(std::vector<PlacedEvent> events, const Rank& reach, TimePoint now);
  // An event that is no change: it has no position, and is set aside at once. False: no room.
  bool inject(std::string change_key, rows::Event event);
  // The stored cursor is here: the limit of the backlog may have moved it, or, with `taken_over`,
  // another holder. load() follows then.
  void skip_to(const Rank& cursor, bool taken_over);
  // These are all waiting rows of the subscriber, by the keys of their change rows.
  void load(std::vector<std::pair<std::string, rows::WaitingRow>> stored);

  // ---- handing out

  struct Handed {
    uint64_t id = 0;
    rows::Event event;
    uint32_t tries = 0;
    int64_t first_ms = 0;
  };
  bool has_due(const OutboxTime& at) const;
  // For a target: at most one event of a key is under way, so they arrive in order. Each has to
  // come back by sent(). It ends with the event whose object brings their sizes to `bytes`.
  std::vector<Handed> to_send(size_t most, const OutboxTime& at, uint64_t bytes = UINT64_MAX);
  // False: the outcome says that the target is in trouble.
  bool sent(uint64_t id, const SendOutcome& outcome, const OutboxTime& at);
  // For a reader of a queue.
  std::vector<Handed> receive(size_t most, Duration hidden, const OutboxTime& at);
  // Deletes the event, or hides it until that time. False: there is no such event.
  bool finish(uint64_t id, std::optional<TimePoint> until = std::nullopt);
  // Of the events that were refused or given up.
  void retry(const OutboxTime& at);
  // `all`: also the others, because the subscriber has gone.
  void forget(const OutboxTime& at, bool all = false);

  // ---- saving: first the removals, then the rows, then the cursor

  struct Row {
    uint64_t id = 0;
    std::string change_key;
    rows::WaitingRow row;
  };
  // Waiting rows that are to go. They stay here until removed().
  const std::vector<Row>& to_remove() const { return to_remove_; }
  void removed(size_t count);
  std::vector<Row> to_store(size_t most, TimePoint now);
  void stored(uint64_t id);
  // Nothing up to here is still to be told, unless a waiting row has it.
  Rank cursor() const;
  // Whether a save has a waiting row to write or to remove, now or soon.
  bool unsaved() const;

  bool empty() const { return items_.empty(); }
  // Calls `look(event, error, tries)` for each event. The error is empty unless it was refused.
  template <class Look>
  void for_each(Look look) const {
    for (const Item& item : items_) look(item.event, item.error, item.tries);
  }
  // Adds its events to the figures.
  void report(rows::TargetReport& report, const OutboxTime& at) const;

 private:
  struct Item {
    uint64_t id = 0;
    std::string change_key;
    rows::Event event;
    Rank position;  // the cursor stays below it; zero: it need not
    TimePoint due, first_tried;
    uint32_t tries = 0;  // that it was refused, or received
    uint32_t faults = 0;
    int64_t first_ms = 0;
    std::string error;
    bool sending = false;
    bool superseded = false;  // a later event of its thing is here, or was
    bool may_be_stored = false, stored = false;

    bool given_up(WallTime now) const;
    bool is_due(const OutboxTime& at) const;
    void count_try(const OutboxTime& at);
    rows::WaitingRow row() const;
  };
  using Items = std::list<Item>;

  void add(Item item, TimePoint now);
  Items::iterator erase(Items::iterator item);
  // The next event from `item` on that may be handed out now.
  Items::iterator next_due(Items::iterator item, const OutboxTime& at);
  // Drops the events that have a position up to `last`. `keep_rows`: another holder may have set
  // them aside, and load() finds those rows.
  void drop_through(const Rank& last, bool keep_rows);

  Rank read_;
  Rank saved_ = read_;  // the stored cursor
  uint64_t next_id_;
  bool patient_;
  // Another holder may have told later changes in the place of the events that are here.
  bool outdated_ = false;
  Items items_;  // those with a position in the order of these
  std::unordered_map<uint64_t, Items::iterator> by_id_;
  std::unordered_map<std::string_view, Items::iterator> newest_;  // by Item::change_key
  // Object keys by id. An event that is dropped while it is sent still holds up the next one.
  std::unordered_map<uint64_t, std::string> under_way_;
  std::vector<Row> to_remove_;
  std::optional<TimePoint> last_taken_;  // when an event last went for good
};

}  // namespace covey

#include "features/events/core/page_events.h"

#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/objects/tables/change_rows.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

struct Standing {
  std::optional<rows::HeadRow> version;  // of the thing; nullopt: there is none
  bool has_versions = false;             // the key's head is of a bucket with versions
  Rank head;
};

Task<Result<Standing>> look_up_thing(RegisterService& registers, PartitionId partition, Thing thing,
                                     Rank sent, TimePoint deadline) {
  auto is_it = [&thing](const rows::HeadRow& row) {
    return row.order() == thing.order && (thing.order == 0 || id_of(row) == thing.version.view());
  };
  RegisterKey key{TableId::kHeads, partition, thing.head};
  CO_TRY(ReadResult newest, co_await registers.read(std::move(key), false, Fence{}, deadline));
  Standing standing;
  standing.head = newest.rank;
  if (!newest.row) co_return standing;
  CO_TRY(rows::HeadRow head, parse_head(*newest.row));
  standing.has_versions = head.order() > 0;
  if (is_it(head)) standing.version = head;
  if (head.order() <= thing.order) co_return standing;
  RegisterKey aside{TableId::kVersions, partition, version_key(thing.head, thing.order)};
  CO_TRY(ReadResult older, co_await registers.read(aside, false, Fence{}, deadline));
  // One replica may still have the change, in doubt. It has to take effect now or never.
  if (older.row && older.rank < sent && !SEEDED_BUG("feed-companion-unsettled")) {
    CO_TRY_STATUS(co_await registers.settle_key(aside, sent, deadline));
    CO_TRY(older, co_await registers.read(std::move(aside), false, Fence{}, deadline));
  }
  if (!older.row) co_return standing;
  CO_TRY(rows::HeadRow past, parse_head(*older.row));
  if (is_it(past) && counts(past, head)) standing.version = std::move(past);
  co_return standing;
}

// Of a key without versions. A write keeps its name if another write has replaced it, for a rule
// may want that name alone. `own_row`: changes of other names have other rows.
void tell_key(rows::ChangeRow& change, bool own_row, const Standing& standing, const Rank& rank) {
  const bool removal =
      change.name() == rows::ChangeRow::DELETE || change.name() == rows::ChangeRow::EXPIRE;
  if (standing.version ? !removal && id_of(*standing.version) == change.version() : removal) return;
  change.clear_origin();
  describe_version(standing.version.value_or(rows::HeadRow()), change);
  if (!standing.version) {
    change.set_name(rows::ChangeRow::DELETE);
  } else if (removal || !own_row || standing.version->deletion()) {
    change.set_name(name_of_making(*standing.version));
  }
  if (standing.version) change.set_time_ms(standing.version->modified_ms());
  // The state is that of the head's rank. Beneath later versions it must not look like the newest.
  if (!standing.has_versions) change.set_sequencer(sortable(std::max(rank, standing.head)));
}

// Corrects the change by what stands. False: nothing is to be told.
bool agree(rows::ChangeRow& change, const Thing& thing, const Standing& standing,
           const Rank& rank) {
  if (thing.aspect == Aspect::kRemoval) return !standing.version;
  if (thing.aspect == Aspect::kObject && thing.order == 0) {
    tell_key(change, thing.version.bytes[0] == change.name(), standing, rank);
    return true;
  }
  if (!standing.version || id_of(*standing.version) != change.version()) return false;
  if (whatever_name(thing).aspect == Aspect::kTags)
    change.set_name(standing.version->tags().empty() ? rows::ChangeRow::TAGS_DELETE
                                                     : rows::ChangeRow::TAGS_PUT);
  change.set_storage_class(standing.version->storage_class());
  return true;
}

}  // namespace

Task<Result<std::vector<PlacedEvent>>> events_of(RegisterService& registers, PartitionId partition,
                                                 ChangePage& page, const Clock& clock,
                                                 TimePoint deadline) {
  std::vector<PlacedEvent> events;
  events.reserve(page.changes.size());
  const TimePoint cut_at = clock.after((deadline - clock.now()) / 2);
  for (ChangePage::Change& one : page.changes) {
    PlacedEvent placed;
    rows::ChangeRow& change = *placed.event.mutable_change();
    const std::optional<Thing> thing = thing_of(one.key);
    if (!thing || !change.ParseFromString(one.row)) {
      log_error("partition {}: cannot decode a change record; no event will be sent for it",
                partition);
      continue;
    }
    if (thing->aspect == Aspect::kLink) continue;
    // A later change in this row is told at its own position. The same change is told at its first
    // position, too, which keeps the order of the key's events.
    const Rank sent = from_sortable(change.sequencer());
    if (one.rank != one.position && sent != one.position) continue;
    if (one.rank != sent && !SEEDED_BUG("feed-stands-above")) {
      if (clock.now() >= cut_at && &one != &page.changes.front()) {
        page.reach = below(one.position), page.more = true;
        break;
      }
      CO_TRY(Standing standing,
             co_await look_up_thing(registers, partition, *thing, sent, deadline));
      if (!agree(change, *thing, standing, one.rank)) continue;
      if (SEEDED_BUG("feed-renamed")) change.set_sequencer(sortable(one.rank));
    }
    placed.position = one.position;
    placed.event.set_key(thing->head.substr(kShardPrefixBytes));
    // In the outbox a later event of the thing replaces one that was refused, whatever its name.
    placed.change_key = change_key(whatever_name(*thing));
    events.push_back(std::move(placed));
  }
  co_return events;
}

std::vector<PlacedEvent> changes_of(ChangePage& page) {
  std::vector<PlacedEvent> changes;
  for (ChangePage::Change& one : page.changes) {
    PlacedEvent placed;
    const std::optional<Thing> thing = thing_of(one.key);
    if (!thing || one.rank != one.position) continue;
    if (!placed.event.mutable_change()->ParseFromString(one.row)) placed.event.clear_change();
    // A waiting row gives way only to a later sequencer.
    placed.event.mutable_change()->set_sequencer(sortable(one.rank));
    placed.event.mutable_change()->set_order(thing->order);
    placed.event.mutable_change()->clear_metadata(), placed.event.mutable_change()->clear_origin();
    placed.position = one.position;
    placed.event.set_key(thing->head.substr(kShardPrefixBytes));
    placed.change_key = std::move(one.key);
    changes.push_back(std::move(placed));
  }
  return changes;
}

}  // namespace covey

// What a change does to a key that has versions: to its head, and to its past versions, in one
// write. docs/adr/0013-versions.md has the rules and what happens without each.
#include "base/core/seeded_bug.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/lock.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

using Write = RegisterTable::Write;
using Rows = std::vector<std::vector<CompanionRow>>;

Result<rows::HeadMutation> parse_change(const Mutation& mutation) {
  rows::HeadMutation want;
  if (!want.ParseFromArray(mutation.body.data() + 1, static_cast<int>(mutation.body.size() - 1)))
    return fail(ErrorCode::kCorrupt, "a change of an object does not decode");
  return want;
}

Result<std::optional<rows::HeadRow>> parse_current(const std::optional<std::string>& current) {
  std::optional<rows::HeadRow> now;
  if (current) {
    TRY(now, parse_head(*current));
  }
  return now;
}

uint64_t highest_order(const rows::HeadRow& head) {
  return std::max(head.order(), head.highest_order());
}

// The remains of a head's tombstone are the key's highest order. Releases below kOrderLevel refuse
// a tombstone with remains, and they know no marked order.
std::string remains_of(uint64_t highest) {
  std::string remains;
  if (is_marked(highest)) Writer(remains).u64(highest);
  return remains;
}

// One write of a key with versions in the making.
struct Change {
  std::string_view key;  // of the head
  Write write;

  void keep(const rows::HeadRow& row) {
    Write::Companion past;
    past.table = TableId::kVersions;
    past.key = version_key(key, row.order());
    past.row = row.SerializeAsString();
    write.companions.push_back(std::move(past));
  }
  void drop(uint64_t order) {
    Write::Companion past;
    past.table = TableId::kVersions;
    past.key = version_key(key, order);
    past.tombstone = true;
    write.companions.push_back(std::move(past));
  }
  // What the head that stands owes goes with every change. (A row that a head has replaced must not
  // go with that head itself: it might be chosen without it.)
  void settle(rows::HeadRow& head) {
    if (head.has_owed()) drop(head.owed().order());
    head.clear_owed();
  }
  void put(const rows::HeadRow& head) {
    write.row = head.SerializeAsString();
    write.hidden = head.deletion();
  }
};

// As it stands once it is the head no more.
rows::HeadRow aside(rows::HeadRow row, int64_t now_ms) {
  row.clear_null();
  row.clear_owed();
  row.clear_highest_order();
  row.set_noncurrent_ms(now_ms);
  return row;
}

std::string told(const rows::HeadRow& row) {
  rows::HeadRow reply;
  reply.set_version(row.version());
  reply.set_order(row.order());
  reply.set_null_version(is_null(row));
  reply.set_deletion(row.deletion());
  return reply.SerializeAsString();
}

tl::unexpected<Error> no_such_version() {
  return fail(ErrorCode::kNoSuchVersion, "no such version");
}

LockPass pass_of(const rows::HeadMutation& want) { return {want.passed_ms(), want.bypass()}; }

Result<Write> put_version(std::string_view key, std::optional<rows::HeadRow> now,
                          std::string_view remains, const rows::HeadMutation& want) {
  TRY(rows::HeadRow fresh, parse_head(want.row()));
  Change change{key, {}};
  fresh.set_conditional(true);
  fresh.set_replaced(now ? now->version() : "");
  fresh.set_null_version(want.suspended());
  fresh.set_order(
      next_order(now ? highest_order(*now) : Reader(remains).u64(), want.first_order()));
  if (now) {
    change.settle(*now);
    // A "null" version replaces the one before it. Where that is the head it takes its place.
    const bool replaces = want.suspended() && is_null(*now);
    if (replaces) {
      TRY_STATUS(may_remove(now->lock(), pass_of(want)));
      fresh.set_order(now->order());
      fresh.set_highest_order(now->highest_order());
    }
    rows::VersionMessage null = now->null();
    bool has_null = now->has_null();
    if (is_null(*now)) null = to_message({false, now->order(), name_of(*now).id}), has_null = true;
    if (!replaces && has_null)
      *(want.suspended() ? fresh.mutable_owed() : fresh.mutable_null()) = null;
    if (!replaces && !SEEDED_BUG("objects-version-not-kept"))
      change.keep(aside(std::move(*now), fresh.modified_ms()));
  }
  change.put(fresh);
  change.write.reply = told(fresh);
  return std::move(change.write);
}

// The version that is asked for: the head itself, or where it stands among the past ones. `order`
// is nullopt where there is none.
struct Place {
  bool head = false;
  std::optional<uint64_t> order;
};

Place place_of(const rows::HeadRow& head, const rows::VersionMessage& target) {
  if (target.null()) {
    if (is_null(head)) return {true, head.order()};
    return {false, head.has_null() ? std::optional(head.null().order()) : std::nullopt};
  }
  if (is(head, target) && !is_null(head)) return {true, head.order()};
  return {false, target.order() < head.order() ? std::optional(target.order()) : std::nullopt};
}

// The past version that is asked for, as it was looked up.
std::optional<rows::HeadRow> found_past(const rows::HeadRow& head,
                                        const rows::VersionMessage& target, const Rows& past) {
  if (past.empty() || past[0].empty()) return std::nullopt;
  auto row = parse_head(past[0][0].row);
  if (!row || !counts(*row, head)) return std::nullopt;
  const bool same = target.null() ? is_null(*row) : is(*row, target) && !is_null(*row);
  return same ? std::optional(std::move(*row)) : std::nullopt;
}

// The next newest comes back. Its row stays where it is, and the removed one gets a tombstone there
// as well. No order is given twice, so the new head or the tombstone keeps the highest one. The
// next version then lies above every past row, and all of them count: none may be left in doubt
// (Holder::look_at).
Result<Write> remove_head(std::string_view key, rows::HeadRow head, const Rows& past) {
  Change change{key, {}};
  change.write.reply = told(head);
  change.settle(head);
  change.drop(head.order());
  for (const CompanionRow& one : past.empty() ? std::vector<CompanionRow>() : past[0]) {
    TRY(rows::HeadRow next, parse_head(one.row));
    if (!counts(next, head)) continue;
    rows::HeadRow below = next;
    below.set_restored(true);
    change.keep(below);
    next.clear_noncurrent_ms();
    next.clear_restored();
    next.set_conditional(true);  // a Complete that is taken up again sees that its object has gone
    next.set_replaced(head.version());
    if (is_marked(highest_order(head))) next.set_highest_order(highest_order(head));
    if (!is_null(next) && !is_null(head) && head.has_null()) *next.mutable_null() = head.null();
    change.put(next);
    return std::move(change.write);
  }
  change.write.tombstone = true;
  change.write.row = remains_of(highest_order(head));
  return std::move(change.write);
}

Result<Write> remove_version(std::string_view key, rows::HeadRow head,
                             const rows::HeadMutation& want, const Rows& past) {
  if (place_of(head, want.target()).head) {
    TRY_STATUS(check_write_conditions(want.conditions(), &head));
    TRY_STATUS(may_remove(head.lock(), pass_of(want)));
    return remove_head(key, std::move(head), past);
  }
  auto row = found_past(head, want.target(), past);
  if (!row) return no_such_version();
  TRY_STATUS(check_write_conditions(want.conditions(), &*row));
  TRY_STATUS(may_remove(row->lock(), pass_of(want)));
  Change change{key, {}};
  change.write.reply = told(*row);
  change.settle(head);
  change.drop(row->order());
  if (is_null(*row)) head.clear_null();
  change.put(head);
  return std::move(change.write);
}

Result<Write> change_version(std::string_view key, rows::HeadRow head,
                             const rows::HeadMutation& want, const Rows& past) {
  const bool current = !want.has_target() || place_of(head, want.target()).head;
  std::optional<rows::HeadRow> row;
  if (current) {
    row = head;
  } else {
    row = found_past(head, want.target(), past);
  }
  if (!row) return no_such_version();
  if (row->deletion() && !want.has_target()) return fail(ErrorCode::kNoSuchKey, "no such object");
  if (row->deletion()) return fail(ErrorCode::kDeleteMarker, "the version is a delete marker");
  TRY_STATUS(check_write_conditions(want.conditions(), &*row));
  switch (want.kind()) {
    case rows::HeadMutation::TAGS:
    case rows::HeadMutation::ACL:
    case rows::HeadMutation::STORAGE_CLASS:
    case rows::HeadMutation::REWRAP: change_row(*row, want); break;
    case rows::HeadMutation::HOLD: row->mutable_lock()->set_hold(want.lock().hold()); break;
    default:
      TRY_STATUS(may_retain(row->lock(), want.lock(), pass_of(want)));
      row->mutable_lock()->set_mode(want.lock().mode());
      row->mutable_lock()->set_until_ms(want.lock().until_ms());
  }
  Change change{key, {}};
  change.write.reply = row->SerializeAsString();
  if (current) head = *row;
  change.settle(head);
  if (!current) change.keep(*row);
  change.put(head);
  return std::move(change.write);
}

bool of_versions(const Mutation& mutation) {
  return !mutation.body.empty() && mutation.body[0] == kVersioned;
}

}  // namespace

std::vector<CompanionRange> HeadTable::looks_at(std::string_view key,
                                                const std::optional<std::string>& current,
                                                const Mutation& mutation) const {
  if (!of_versions(mutation) || !current) return {};
  auto want = parse_change(mutation);
  if (!want || !want->has_target()) return {};
  auto head = parse_head(*current);
  if (!head) return {};
  const Place place = place_of(*head, want->target());
  if (!place.order) return {};
  if (!place.head)
    return {{TableId::kVersions, version_key(key, *place.order),
             version_key(key, *place.order) + '\0', 1}};
  if (want->kind() != rows::HeadMutation::REMOVE || *place.order == 0) return {};
  // The next newest. One row may be there that does not count: what the head owes.
  return {{TableId::kVersions, version_key(key, *place.order - 1), versions_end(key), 2}};
}

Result<Write> HeadTable::apply_with(std::string_view key, const std::optional<std::string>& current,
                                    std::string_view remains,
                                    const std::vector<std::vector<CompanionRow>>& past,
                                    const Mutation& mutation) const {
  if (!of_versions(mutation)) return apply(current, mutation);
  TRY(rows::HeadMutation want, parse_change(mutation));
  TRY(std::optional<rows::HeadRow> now, parse_current(current));
  if (want.kind() == rows::HeadMutation::PUT) {
    TRY_STATUS(check_write_conditions(want.conditions(), now ? &*now : nullptr));
    return put_version(key, std::move(now), remains, want);
  }
  if (!now && want.has_target()) return no_such_version();
  if (!now) return fail(ErrorCode::kNoSuchKey, "no such object");
  switch (want.kind()) {
    case rows::HeadMutation::REMOVE: return remove_version(key, std::move(*now), want, past);
    case rows::HeadMutation::TAGS:
    case rows::HeadMutation::ACL:
    case rows::HeadMutation::STORAGE_CLASS:
    case rows::HeadMutation::REWRAP:
    case rows::HeadMutation::RETENTION:
    case rows::HeadMutation::HOLD: return change_version(key, std::move(*now), want, past);
    case rows::HeadMutation::TIDY: {
      if (!now->has_owed()) return no_such_version();
      Change change{key, {}};
      change.settle(*now);
      change.put(*now);
      return std::move(change.write);
    }
    default: return fail(ErrorCode::kInvalid, "an unknown change of an object: upgrade this node");
  }
}

// ---- the table of past versions

Result<Write> VersionTable::apply(const std::optional<std::string>&, const Mutation&) const {
  return fail(ErrorCode::kInvalid, "a past version is written with its head");
}

std::optional<std::pair<TableId, std::string>> VersionTable::head_of(std::string_view key) const {
  return std::pair(TableId::kHeads, head_key_of(key));
}

// One that is the head again does not count twice.
Usage VersionTable::usage(std::string_view row) const {
  auto version = parse_head(row);
  if (!version || version->restored()) return {};
  return {.bytes = static_cast<int64_t>(version->size())};
}

}  // namespace covey

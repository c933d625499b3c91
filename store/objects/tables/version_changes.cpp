// What a change does to a key that has versions: to its head, and to its past versions, in one
// write. docs/internals/adr/0013-versions.md has the rules and what happens without each.
#include "base/core/seeded_bug.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/version_write.h"
#include "store/objects/versions/merge.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

using Write = RegisterTable::Write;
using Rows = std::vector<std::vector<CompanionRow>>;

Result<rows::HeadMutation> parse_change(const Mutation& mutation) {
  rows::HeadMutation want;
  if (mutation.body.empty() ||
      !want.ParseFromArray(mutation.body.data() + 1, static_cast<int>(mutation.body.size() - 1)))
    return fail(ErrorCode::kCorrupt, "cannot decode an object update");
  return want;
}

Result<std::optional<rows::HeadRow>> parse_current(const std::optional<std::string>& current) {
  std::optional<rows::HeadRow> now;
  if (current) {
    TRY(now, parse_head(*current));
  }
  return now;
}

std::unexpected<Error> no_such_version() {
  return fail(ErrorCode::kNoSuchVersion, "no such version");
}

LockPass pass_of(const rows::HeadMutation& want) { return {want.passed_ms(), want.bypass()}; }

Result<Write> put_version(std::string_view key, std::optional<rows::HeadRow> now,
                          std::string_view remains, const rows::HeadMutation& want) {
  TRY(rows::HeadRow fresh, parse_head(want.row()));
  VersionWrite change{key, {}};
  fresh.set_conditional(true);
  fresh.set_replaced(now ? now->version() : "");
  fresh.set_null_version(want.suspended());
  fresh.set_order(next_order(highest_order(now, remains), want.first_order()));
  fresh.set_by_lifecycle(fresh.deletion() && static_cast<Cause>(want.cause()) == Cause::kLifecycle);
  if (now) {
    change.settle(*now);
    // A "null" version replaces the one before it. Where that is the head it takes its place.
    const bool replaces = want.suspended() && is_null(*now);
    if (replaces) {
      TRY_STATUS(may_remove(*now, pass_of(want)));
      fresh.set_order(now->order());
      fresh.set_highest_order(now->highest_order());
    }
    rows::VersionMessage null = now->null();
    bool has_null = now->has_null();
    if (is_null(*now)) null = message_of(*now), has_null = true;
    if (!replaces && has_null)
      *(want.suspended() ? fresh.mutable_owed() : fresh.mutable_null()) = null;
    if (!replaces && !SEEDED_BUG("objects-version-not-kept"))
      change.keep(moved_aside(std::move(*now), fresh.modified_ms()));
  }
  change.put(fresh);
  change.write.reply = reply_naming(fresh);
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

Result<Write> remove_version(std::string_view key, rows::HeadRow head,
                             const rows::HeadMutation& want, const Rows& past) {
  const bool current = place_of(head, want.target()).head;
  const auto row = current ? std::optional(head) : found_past(head, want.target(), past);
  if (!row) return no_such_version();
  TRY_STATUS(check_write_conditions(want.conditions(), &*row));
  TRY_STATUS(may_remove(*row, pass_of(want)));
  if (want.linked() && want.now_ms() == 0)
    return fail(ErrorCode::kPreconditionFailed,
                "replication was enabled for the bucket during the request");
  VersionWrite change{key, {}};
  if (want.linked()) change.keep_grave(grave_of(*row, want.now_ms()));
  TRY_STATUS(
      change.remove(std::move(head), *row, past.empty() ? std::vector<CompanionRow>() : past[0]));
  return std::move(change.write);
}

// The change is stamped in every bucket: the bucket may be linked later.
Status change_details(rows::HeadRow& row, const rows::HeadMutation& want) {
  const uint64_t mark = want.first_order();
  if (want.kind() == rows::HeadMutation::TAGS)
    row.set_tags_stamp(next_stamp(row.tags_stamp(), mark));
  if (want.kind() == rows::HeadMutation::ACL) row.set_acl_stamp(next_stamp(row.acl_stamp(), mark));
  const bool hold = want.kind() == rows::HeadMutation::HOLD;
  if (!hold && want.kind() != rows::HeadMutation::RETENTION) {
    change_row(row, want);
    return {};
  }
  if (!hold) {
    TRY_STATUS(may_retain(row, want.lock(), pass_of(want)));
  }
  // As any lock that its removal has not seen, this one brings the version back to its source.
  const ObjectLock said = from_message(want.lock());
  if (!want.keep() && (said.mode != Retention::kNone || said.legal_hold.value_or(false)))
    row.clear_removed_ms();
  // An older release would change `lock` and leave the statements, so they wait for their level.
  if (want.stamped() || row.has_holds() || row.has_retentions()) {
    say_lock(row, hold ? Aspect::kLegalHold : Aspect::kRetention, want.lock(), mark);
  } else if (hold) {
    row.mutable_lock()->set_hold(want.lock().hold());
  } else {
    row.mutable_lock()->set_mode(want.lock().mode());
    row.mutable_lock()->set_until_ms(want.lock().until_ms());
  }
  return {};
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
  TRY_STATUS(change_details(*row, want));
  VersionWrite change{key, {}};
  change.replace(std::move(head), *row);
  return std::move(change.write);
}

bool of_versions(const Mutation& mutation) {
  return !mutation.body.empty() && mutation.body[0] == kVersioned;
}

}  // namespace

// The companions of a new version follow from the head before it: that head moves aside, and pays
// what it owes. Other changes may be to a past row itself.
bool HeadTable::can_repeat(const Mutation& mutation) const {
  if (blind(mutation)) return true;
  const auto want = parse_change(mutation);
  return want &&
         (want->kind() == rows::HeadMutation::PUT || want->kind() == rows::HeadMutation::DELETE);
}

// Heads::change finds the version that such a reply names.
bool HeadTable::has_reply(const Mutation& mutation) const { return of_versions(mutation); }

std::vector<CompanionRange> HeadTable::looks_at(std::string_view key,
                                                const std::optional<std::string>& current,
                                                const Mutation& mutation) const {
  if (!of_versions(mutation)) return {};
  auto want = parse_change(mutation);
  if (!want || (!want->has_target() && !is_of_links(*want) && !is_of_import(*want))) return {};
  auto head = parse_current(current);
  if (head && is_of_import(*want)) return import_looks_at(key, *head, *want);
  if (head && is_of_links(*want)) return link_looks_at(key, *head, *want);
  if (!head || !*head) return {};
  const Place place = place_of(**head, want->target());
  if (!place.order) return {};
  if (!place.head) return {range_at(TableId::kVersions, key, *place.order)};
  if (want->kind() != rows::HeadMutation::REMOVE || *place.order == 0) return {};
  return {range_below(key, *place.order)};
}

Result<Write> HeadTable::apply_with(std::string_view key, const std::optional<std::string>& current,
                                    std::string_view remains,
                                    const std::vector<std::vector<CompanionRow>>& past,
                                    const Mutation& mutation) const {
  if (!of_versions(mutation)) return apply(current, mutation);
  TRY(rows::HeadMutation want, parse_change(mutation));
  TRY(std::optional<rows::HeadRow> now, parse_current(current));
  if (is_of_links(want)) return apply_of_link(key, std::move(now), remains, past, want);
  if (is_of_import(want)) return apply_of_import(key, std::move(now), remains, past, want);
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
    case rows::HeadMutation::FETCHED:
    case rows::HeadMutation::RETENTION:
    case rows::HeadMutation::HOLD: return change_version(key, std::move(*now), want, past);
    case rows::HeadMutation::TIDY: {
      if (!now->has_owed()) return no_such_version();
      VersionWrite change{key, {}};
      change.settle(*now);
      change.put(*now);
      return std::move(change.write);
    }
    default: return fail(ErrorCode::kInvalid, "unknown type of object update; upgrade this node");
  }
}

// ---- the table of past versions

Result<Write> VersionTable::apply(const std::optional<std::string>&, const Mutation&) const {
  return fail(
      ErrorCode::kInvalid,
      "internal error: a noncurrent version must be written together with the object's metadata");
}

std::optional<std::pair<TableId, std::string>> VersionTable::head_of(std::string_view key) const {
  return std::pair(TableId::kHeads, head_key_of(key));
}

// One that is the head again does not count twice.
Usage VersionTable::usage(std::string_view row) const {
  auto version = parse_head(row);
  if (!version || version->restored()) return {};
  return {.bytes = static_cast<int64_t>(version->size()),
          .saved_bytes = static_cast<int64_t>(version->saved_bytes())};
}

}  // namespace covey

// What a link does to a key: a version of another cluster arrives, is merged or is buried. Each
// write only adds to what the key knows, so requests may come twice, late and in any order
// (docs/internals/adr/0018-replication.md).
//
// Refusals that say "nothing to do": kAlreadyExists (the key knows it all), kNoSuchVersion (the
// version is not here, or was removed).
#include "base/core/seeded_bug.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/version_write.h"
#include "store/objects/versions/merge.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/rule_matches.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

// What a key has at the order of the other cluster's version.
struct LinkedKey {
  std::optional<rows::HeadRow> head;
  uint64_t highest = 0;
  std::optional<rows::HeadRow> version, grave;  // of that very version
  bool taken = false;                           // by another version
  std::vector<CompanionRow> below;              // the head, if that is to be removed
};

std::unexpected<Error> known_already() {
  return fail(ErrorCode::kAlreadyExists, "the change has already been applied");
}
std::unexpected<Error> not_here() { return fail(ErrorCode::kNoSuchVersion, "no such version"); }

Status check_merged(rows::HeadRow merged, const rows::HeadRow& theirs) {
  merge_locks(merged, theirs);
  if (has_few_statements(merged)) return {};
  return fail(
      ErrorCode::kInvalid,
      "the object version's lock settings have been modified in too many replicated buckets");
}

Result<LinkedKey> linked_key(std::optional<rows::HeadRow> head, std::string_view remains,
                             const std::vector<std::vector<CompanionRow>>& looked,
                             const rows::HeadRow& theirs) {
  LinkedKey at;
  at.highest = highest_order(head, remains);
  if (!looked[0].empty()) {
    TRY(at.grave, parse_head(looked[0][0].row));
    if (id_of(*at.grave) != id_of(theirs)) at.grave.reset();
  }
  if (head && head->order() == theirs.order()) {
    at.version = head;
    if (looked.size() > 1) at.below = looked[1];
  } else if (looked.size() > 1 && !looked[1].empty()) {
    TRY(at.version, parse_head(looked[1][0].row));
    if (!counts(*at.version, *head)) at.version.reset();
  }
  at.taken = at.version && id_of(*at.version) != id_of(theirs);
  if (at.taken) at.version.reset();
  at.head = std::move(head);
  return at;
}

// Only companions change. The reply names no version: clients see no difference.
void keep_head(VersionWrite& change, const LinkedKey& at, uint64_t order) {
  if (at.head) change.put(*at.head);
  if (!at.head) change.put_none(at.highest);
  rows::HeadRow reply;
  reply.set_order(order);
  change.write.reply = reply.SerializeAsString();
}

Status arrive(VersionWrite& change, LinkedKey at, rows::HeadRow fresh, int64_t now_ms) {
  if (at.version) return known_already();
  if (at.grave && !SEEDED_BUG("link-graveless")) {
    if (!outweighs(fresh, *at.grave)) return not_here();
    inherit(fresh, *at.grave);
    change.drop_grave(fresh.order());
  }
  if (at.taken || (has_null_version(at.head) && is_null(fresh)))
    return fail(ErrorCode::kInvalid,
                "this key was written on both sides before versioning or replication was enabled, "
                "and the ETags differ; delete one of the two versions");
  fresh.set_arrived_ms(now_ms);
  change.insert(std::move(at.head), at.highest, std::move(fresh), now_ms);
  return {};
}

// Of a version that is kept after its removal. A version that comes back to the source of a backup
// arrives there anew, and an offer of the removed copy is only late. Elsewhere the grave decides.
bool is_wanted_again(const LinkedKey& at, const rows::HeadRow& theirs, bool backup) {
  if (at.version->removed_ms() == 0) return false;
  if (!at.grave) return true;
  return backup ? at.grave->arrived_ms() != theirs.arrived_ms() : outweighs(theirs, *at.grave);
}

// Aspect::kObject says that the source has the version again. Aspect::kLink says that it lacks a
// change from here: it may have got its copy from a third cluster after that change was offered.
// Only a change row is written then, so that the links of this bucket offer the change again.
Status merge_version(VersionWrite& change, LinkedKey at, const rows::HeadRow& theirs,
                     const rows::HeadMutation& want) {
  if (!at.version) return not_here();
  const auto aspect = static_cast<Aspect>(want.aspect());
  if (aspect == Aspect::kLink) {
    if (!knows_more(*at.version, theirs)) return known_already();
    change.replace(std::move(*at.head), *at.version);
    return {};
  }
  const bool wanted_again = aspect == Aspect::kObject && is_wanted_again(at, theirs, want.keep());
  auto old_tags = at.version->tags();
  if (wanted_again && at.grave) change.drop_grave(theirs.order());
  if (wanted_again) at.version->clear_removed_ms();
  if (!wanted_again && !merge_aspect(*at.version, theirs, aspect)) return known_already();
  if (aspect == Aspect::kTags) note_retagging(*at.version, std::move(old_tags), want.tag_rules());
  change.replace(std::move(*at.head), *at.version);
  return {};
}

// The version may still be on its way, or in doubt on one replica. The grave refuses the first, and
// a tombstone in the version's own row hides the second.
Status bury_unknown(VersionWrite& change, LinkedKey at, rows::HeadRow grave) {
  if (SEEDED_BUG("link-silent")) return known_already();
  if (at.grave) {
    if (!merge_locks(*at.grave, grave)) return known_already();
    inherit(grave, *at.grave);
  }
  change.keep_grave(grave);
  if (!at.taken) change.drop(grave.order());
  keep_head(change, at, grave.order());
  return {};
}

Status bury(VersionWrite& change, LinkedKey at, const rows::HeadRow& theirs,
            const rows::HeadMutation& want) {
  if (!at.version) return bury_unknown(change, std::move(at), grave_of(theirs, want.now_ms()));
  rows::HeadRow& version = *at.version;
  if (outweighs(version, theirs) && !SEEDED_BUG("link-weak")) {
    if (SEEDED_BUG("link-untold")) return known_already();
    keep_head(change, at, version.order());  // its change row brings the version back there
    return {};
  }
  const bool released = merge_locks(version, theirs);  // a hold may have ended before the removal
  // The other cluster has never seen the default retention. The tidier removes what it holds back.
  const bool retained = version.default_retention().until_ms() > want.passed_ms();
  if ((want.keep() || retained) && !version.deletion()) {
    if (version.removed_ms() != 0 && !released) return known_already();
    if (version.removed_ms() == 0) version.set_removed_ms(want.now_ms());
    change.replace(std::move(*at.head), version);
    rows::HeadRow reply;
    reply.set_order(version.order());
    change.write.reply = reply.SerializeAsString();
    change.keep_grave(grave_of(theirs, want.now_ms()));  // for merge_version()
    return {};
  }
  // Whoever removed it there has seen every lock, and had the right to bypass governance.
  TRY_STATUS(may_remove(version, {want.passed_ms(), true}));
  change.keep_grave(grave_of(version, want.now_ms()));
  return change.remove(std::move(*at.head), version, at.below);
}

// A grave that has changed since the sender has seen it may not be told yet.
Status forget_grave(VersionWrite& change, const LinkedKey& at, rows::HeadRow seen) {
  if (!at.grave || at.grave->removed_ms() != seen.removed_ms() || merge_locks(seen, *at.grave))
    return not_here();
  change.drop_grave(seen.order());
  keep_head(change, at, seen.order());
  return {};
}

Status change_key_for_link(VersionWrite& change, LinkedKey at, rows::HeadRow theirs,
                           const rows::HeadMutation& want) {
  switch (want.kind()) {
    case rows::HeadMutation::ARRIVE:
      return arrive(change, std::move(at), std::move(theirs), want.now_ms());
    case rows::HeadMutation::MERGE: return merge_version(change, std::move(at), theirs, want);
    case rows::HeadMutation::BURY: return bury(change, std::move(at), theirs, want);
    default: return forget_grave(change, at, std::move(theirs));
  }
}

}  // namespace

bool is_of_links(const rows::HeadMutation& want) {
  return want.kind() >= rows::HeadMutation::ARRIVE && want.kind() <= rows::HeadMutation::FORGET;
}

std::vector<CompanionRange> link_looks_at(std::string_view key,
                                          const std::optional<rows::HeadRow>& head,
                                          const rows::HeadMutation& want) {
  const uint64_t order = parse_head(want.row()).value_or(rows::HeadRow()).order();
  std::vector<CompanionRange> ranges{range_at(TableId::kGraves, key, order)};
  if (!head || order > head->order() || want.kind() == rows::HeadMutation::FORGET) return ranges;
  if (order < head->order()) {
    ranges.push_back(range_at(TableId::kVersions, key, order));
  } else if (want.kind() == rows::HeadMutation::BURY && order > 0) {
    ranges.push_back(range_below(key, order));
  }
  return ranges;
}

Result<RegisterTable::Write> apply_of_link(std::string_view key, std::optional<rows::HeadRow> head,
                                           std::string_view remains,
                                           const std::vector<std::vector<CompanionRow>>& looked,
                                           const rows::HeadMutation& want) {
  TRY(rows::HeadRow theirs, parse_head(want.row()));
  TRY(LinkedKey at, linked_key(std::move(head), remains, looked, theirs));
  if (at.version || at.grave) {
    TRY_STATUS(check_merged(at.version ? *at.version : *at.grave, theirs));
  }
  VersionWrite change{key, {}};
  TRY_STATUS(change_key_for_link(change, std::move(at), std::move(theirs), want));
  return std::move(change.write);
}

// ---- the table of graves

std::optional<std::pair<TableId, std::string>> GraveTable::head_of(std::string_view key) const {
  return std::pair(TableId::kHeads, head_key_of(key));
}

}  // namespace covey

// What an import does to a key. It is the only writer of a closed bucket, so its writes say what
// stands at an order, whatever stood there before (docs/internals/adr/0019-migration.md).
#include "store/objects/tables/keys.h"
#include "store/objects/tables/version_write.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

// The old store has changed the tags or the locks of a version that stands here.
rows::HeadRow with_new_details(rows::HeadRow stands, const rows::HeadRow& fresh) {
  *stands.mutable_headers() = fresh.headers();
  *stands.mutable_user_metadata() = fresh.user_metadata();
  *stands.mutable_tags() = fresh.tags();
  stands.clear_lock();
  if (fresh.has_lock()) *stands.mutable_lock() = fresh.lock();
  stands.set_storage_class(fresh.storage_class()), stands.set_imported(fresh.imported());
  // Its attachment comes with this write, so a row has to name it.
  if (fresh.inline_body()) take_body(stands, fresh);
  return stands;
}

Result<std::optional<rows::HeadRow>> version_at(
    const std::optional<rows::HeadRow>& head, uint64_t order,
    const std::vector<std::vector<CompanionRow>>& looked) {
  std::optional<rows::HeadRow> found;
  if (head && head->order() == order) return head;
  if (looked.empty() || looked[0].empty()) return found;
  TRY(found, parse_head(looked[0][0].row));
  if (!counts(*found, *head)) found.reset();
  return found;
}

}  // namespace

bool is_of_import(const rows::HeadMutation& want) {
  return want.kind() == rows::HeadMutation::IMPORT || want.kind() == rows::HeadMutation::DISCARD;
}

std::vector<CompanionRange> import_looks_at(std::string_view key,
                                            const std::optional<rows::HeadRow>& head,
                                            const rows::HeadMutation& want) {
  const uint64_t order = parse_head(want.row()).value_or(rows::HeadRow()).order();
  if (!head || order > head->order()) return {};
  if (order < head->order()) return {range_at(TableId::kVersions, key, order)};
  if (want.kind() == rows::HeadMutation::IMPORT || order == 0) return {};
  return {range_below(key, order)};
}

Result<RegisterTable::Write> apply_of_import(std::string_view key,
                                             std::optional<rows::HeadRow> head,
                                             std::string_view remains,
                                             const std::vector<std::vector<CompanionRow>>& looked,
                                             const rows::HeadMutation& want) {
  TRY(rows::HeadRow fresh, parse_head(want.row()));
  TRY(const std::optional<rows::HeadRow> stands, version_at(head, fresh.order(), looked));
  TRY_STATUS(check_write_conditions(want.conditions(), stands ? &*stands : nullptr));
  const uint64_t highest = highest_order(head, remains);
  VersionWrite change{key, {}};
  if (want.kind() == rows::HeadMutation::DISCARD && stands) {
    // A version that a client removes keeps its alias: a listing may still go on behind it.
    if (!stands->old_id().empty())
      change.write.companions.push_back(
          {TableId::kAliases, alias_key(key, stands->old_id()), {}, true});
    TRY_STATUS(change.remove(std::move(*head), *stands,
                             looked.empty() ? std::vector<CompanionRow>() : looked[0]));
  } else if (want.kind() == rows::HeadMutation::DISCARD) {
    // A write of this version may be in doubt on one replica. Both rows outrank it now.
    change.drop(fresh.order());
    if (head) change.put(*head);
    if (!head) change.put_none(highest);
  } else if (stands && id_of(*stands) == id_of(fresh)) {
    change.replace(std::move(*head), with_new_details(*stands, fresh));
  } else if (stands || (is_null(fresh) && has_null_version(head))) {
    return fail(ErrorCode::kPreconditionFailed, "the version conflicts with an existing version");
  } else {
    const bool below = head && fresh.order() < head->order();
    const int64_t noncurrent_ms = below ? fresh.noncurrent_ms() : fresh.modified_ms();
    fresh.clear_noncurrent_ms();
    change.insert(std::move(head), highest, std::move(fresh), noncurrent_ms);
  }
  return std::move(change.write);
}

Result<RegisterTable::Write> import_without_versions(std::optional<rows::HeadRow> head,
                                                     const rows::HeadMutation& want) {
  TRY_STATUS(check_write_conditions(want.conditions(), head ? &*head : nullptr));
  RegisterTable::Write write;
  write.tombstone = want.kind() == rows::HeadMutation::DISCARD;
  if (write.tombstone) return write;
  TRY(rows::HeadRow fresh, parse_head(want.row()));
  fresh.set_conditional(true);
  if (head && id_of(*head) == id_of(fresh)) fresh = with_new_details(std::move(*head), fresh);
  write.row = fresh.SerializeAsString();
  return write;
}

// ---- the table of aliases

std::optional<std::pair<TableId, std::string>> AliasTable::head_of(std::string_view key) const {
  return std::pair(TableId::kHeads, head_key_of_alias(key));
}

}  // namespace covey

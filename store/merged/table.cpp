#include "store/merged/table.h"

#include <algorithm>

namespace covey {

Result<RegisterTable::Write> MergedTable::apply(const std::optional<std::string>&,
                                                const Mutation&) const {
  return fail(ErrorCode::kInvalid,
              "internal error: consensus writes are not supported with 'available' consistency");
}

std::optional<std::pair<VersionId, std::string>> MergedTable::inline_attachment(
    std::string_view row) const {
  auto known = decode_merged(row);
  if (!known || !known->current()) return std::nullopt;
  return inner_.inline_attachment(*known->current());
}

std::vector<std::pair<VersionId, std::string>> MergedTable::attachments(
    std::string_view row) const {
  std::vector<std::pair<VersionId, std::string>> names;
  auto known = decode_merged(row);
  if (!known) return names;
  for (const Sibling& one : known->siblings) {
    if (one.tombstone) continue;
    for (auto& name : inner_.attachments(one.row)) names.push_back(std::move(name));
  }
  return names;
}

std::vector<VersionId> MergedTable::brings(std::string_view row) const {
  std::vector<VersionId> versions;
  auto known = decode_merged(row);
  if (!known) return versions;
  for (const Sibling& one : known->siblings) {
    if (one.tombstone) continue;
    for (const VersionId& version : inner_.brings(one.row)) versions.push_back(version);
  }
  return versions;
}

void MergedTable::on_replace(const RegisterKey& key, ReplacedRow old,
                             const std::optional<std::string>& fresh, WriteBatch& batch) const {
  auto before = decode_merged(old.row);
  auto after = decode_merged(fresh ? std::string_view(*fresh) : std::string_view());
  if (!before || !after) return;
  for (const Sibling& one : before->siblings) {
    bool stays = std::any_of(after->siblings.begin(), after->siblings.end(), [&](const auto& now) {
      return now.dot == one.dot || (versions() && now.version == one.version);
    });
    if (!stays && !one.tombstone) inner_.on_replace(key, {one.row}, std::nullopt, batch);
  }
  auto live = [](const MergedRow& row) {
    return std::ranges::count(row.siblings, false, &Sibling::tombstone);
  };
  if (live(*after) < live(*before)) batch.use_reserve();  // a deletion
  if (!log_ || !versions()) return;
  const Sibling* winner = after->winner();
  for (size_t i = 1; i < after->siblings.size(); ++i) {
    const Sibling& loser = after->siblings[i];
    if (loser.tombstone || loser.version == winner->version) continue;
    bool lost_before = false;
    for (size_t k = 1; k < before->siblings.size(); ++k)
      lost_before = lost_before || before->siblings[k].version == loser.version;
    if (lost_before) continue;
    ConflictEvent event;
    event.kind = ConflictEvent::Kind::kLost;
    event.key = key.key;
    event.winner = winner->version;
    event.winner_deleted = winner->tombstone;
    event.loser = loser.version;
    log_->add(event, batch);
  }
}

Usage MergedTable::usage(std::string_view row) const {
  auto known = decode_merged(row);
  if (!known || !known->current()) return {};
  return inner_.usage(*known->current());
}

Result<RegisterTable::Joined> MergedTable::join(std::string_view mine,
                                                std::string_view theirs) const {
  TRY(MergedRow row, decode_merged(mine));
  TRY(MergedRow other, decode_merged(theirs));
  row.join(other);
  return Joined{encode_merged(row), row.rank()};
}

}  // namespace covey

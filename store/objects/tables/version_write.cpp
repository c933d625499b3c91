#include "store/objects/tables/version_write.h"

#include "store/objects/tables/keys.h"
#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"

namespace covey {

void VersionWrite::keep(const rows::HeadRow& row) {
  write.companions.push_back(
      {TableId::kVersions, version_key(key, row.order()), row.SerializeAsString()});
}

void VersionWrite::drop(uint64_t order) {
  write.companions.push_back({TableId::kVersions, version_key(key, order), {}, true});
}

void VersionWrite::keep_grave(const rows::HeadRow& grave) {
  write.companions.push_back(
      {TableId::kGraves, version_key(key, grave.order()), grave.SerializeAsString()});
}

void VersionWrite::drop_grave(uint64_t order) {
  write.companions.push_back({TableId::kGraves, version_key(key, order), {}, true});
}

void VersionWrite::settle(rows::HeadRow& head) {
  if (head.has_owed()) drop(head.owed().order());
  head.clear_owed();
}

void VersionWrite::put(const rows::HeadRow& head) {
  write.row = head.SerializeAsString();
  write.hidden = head.deletion();
}

// The remains of a head's tombstone are the key's highest order. Releases below kOrderLevel refuse
// a tombstone with remains, and they know no marked order.
void VersionWrite::put_none(uint64_t highest) {
  write.tombstone = true;
  if (is_marked(highest)) Writer(write.row).u64(highest);
}

void VersionWrite::replace(rows::HeadRow head, const rows::HeadRow& version) {
  const bool current = version.order() == head.order();
  write.reply = version.SerializeAsString();
  if (current) head = version;
  settle(head);
  if (!current) keep(version);
  put(head);
}

void VersionWrite::insert(std::optional<rows::HeadRow> head, uint64_t highest, rows::HeadRow fresh,
                          int64_t noncurrent_ms) {
  write.reply = fresh.SerializeAsString();
  if (!fresh.old_id().empty())
    write.companions.push_back(
        {TableId::kAliases, alias_key(key, fresh.old_id()), message_of(fresh).SerializeAsString()});
  if (head) settle(*head);
  if (head && fresh.order() < head->order()) {
    if (is_null(fresh)) *head->mutable_null() = message_of(fresh);
    keep(moved_aside(std::move(fresh), noncurrent_ms));
    return put(*head);
  }
  fresh.set_conditional(true);
  if (highest > fresh.order()) fresh.set_highest_order(highest);
  if (head) {
    fresh.set_replaced(head->version());
    if (has_null_version(head))
      *fresh.mutable_null() = is_null(*head) ? message_of(*head) : head->null();
    keep(moved_aside(std::move(*head), noncurrent_ms));
  }
  put(fresh);
}

// In the place of a head the next newest comes back. Its row stays where it is, and the removed one
// gets a tombstone there as well. No order is given twice, so the new head or the tombstone keeps
// the highest one. The next version then lies above every past row, and all of them count: none may
// be left in doubt (Holder::look_at).
Status VersionWrite::remove(rows::HeadRow head, const rows::HeadRow& version,
                            const std::vector<CompanionRow>& below) {
  write.reply = reply_naming(version);
  settle(head);
  drop(version.order());
  if (version.order() != head.order()) {
    if (is_null(version)) head.clear_null();
    put(head);
    return {};
  }
  for (const CompanionRow& one : below) {
    TRY(rows::HeadRow next, parse_head(one.row));
    if (!counts(next, head)) continue;
    rows::HeadRow stays = next;
    stays.set_restored(true);
    keep(stays);
    next.clear_noncurrent_ms();
    next.clear_restored();
    next.set_conditional(true);  // a Complete that is taken up again sees that its object has gone
    next.set_replaced(head.version());
    if (is_marked(highest_order(head))) next.set_highest_order(highest_order(head));
    if (!is_null(next) && !is_null(head) && head.has_null()) *next.mutable_null() = head.null();
    put(next);
    return {};
  }
  put_none(highest_order(head));
  return {};
}

uint64_t highest_order(const rows::HeadRow& head) {
  return std::max(head.order(), head.highest_order());
}

uint64_t highest_order(const std::optional<rows::HeadRow>& head, std::string_view remains) {
  return head ? highest_order(*head) : Reader(remains).u64();
}

rows::HeadRow moved_aside(rows::HeadRow row, int64_t now_ms) {
  row.clear_null();
  row.clear_owed();
  row.clear_highest_order();
  row.set_noncurrent_ms(now_ms);
  return row;
}

bool has_null_version(const std::optional<rows::HeadRow>& head) {
  return head && (is_null(*head) || head->has_null());
}

void take_extents(rows::HeadRow& row, const rows::HeadRow& from) {
  if (from.has_cipher()) *row.mutable_cipher() = from.cipher();
  *row.mutable_extents() = from.extents();
  *row.mutable_chunk_offset() = from.chunk_offset();
  *row.mutable_chunk_part() = from.chunk_part();
  row.set_first_chunk(from.first_chunk());
}

void take_body(rows::HeadRow& row, const rows::HeadRow& from) {
  row.clear_cipher(), row.clear_encryption();
  take_extents(row, from);
  if (from.has_encryption()) *row.mutable_encryption() = from.encryption();
  row.set_version(from.version()), row.set_parts(from.parts());
  row.set_inline_body(from.inline_body()), row.set_inline_tail(from.inline_tail());
  row.set_saved_bytes(from.saved_bytes());
  row.set_far(from.far()), row.set_far_encrypted(from.far_encrypted());
}

std::string reply_naming(const rows::HeadRow& row) {
  rows::HeadRow reply;
  reply.set_version(row.version());
  reply.set_id(row.id());
  reply.set_old_id(row.old_id());
  reply.set_order(row.order());
  reply.set_null_version(is_null(row));
  reply.set_deletion(row.deletion());
  return reply.SerializeAsString();
}

CompanionRange range_at(TableId table, std::string_view key, uint64_t order) {
  return {table, version_key(key, order), version_key(key, order) + '\0', 1};
}

// One row may be there that does not count: what the head owes.
CompanionRange range_below(std::string_view key, uint64_t order) {
  return {TableId::kVersions, version_key(key, order - 1), versions_end(key), 2};
}

}  // namespace covey

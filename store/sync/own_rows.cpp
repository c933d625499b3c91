#include "store/sync/own_rows.h"

#include <algorithm>

#include "proto/protocol.h"
#include "store/meta/body_rows.h"
#include "store/objects/tables/named_data.h"

namespace covey {

Result<OwnRows::Page> OwnRows::page(PartitionId partition, const std::string& behind,
                                    bool attachments) const {
  Page page;
  RangeCutter cutter;
  bool committed = true;
  Status looked_up;
  const uint64_t limit = body_limit(partition, topology_.self());
  PartitionWalk walk(kv_, registers_.tables(), partition, behind);
  for (; walk.valid() && cutter.rows() < sizes.page_rows; walk.next()) {
    if (cutter.rows() % kRangeRowsMax == 0) page.committed.push_back(true);
    page.committed.back() = page.committed.back() && walk.committed();
    cutter.add(walk.place(), walk.hash());
    if (!attachments || walk.tombstone() || is_fence(walk.place())) continue;
    // It goes on after an error, so that Kv::read hears of all cold rows at once.
    const Result<bool> lacks = lacks_attachments(partition, walk.place(), walk.value(), limit);
    if (!lacks && looked_up) looked_up = std::unexpected(lacks.error());
    if (lacks.value_or(false)) page.incomplete.emplace_back(walk.place());
  }
  TRY_STATUS(std::move(looked_up));
  TRY_STATUS(walk.status());
  page.whole = !walk.valid();
  page.ranges = cutter.finish(page.whole);
  page.committed.resize(page.ranges.size(), committed);
  return page;
}

Result<OwnRows::Marks> OwnRows::marks(PartitionId partition, const std::string& behind,
                                      const std::string& to, size_t limit) const {
  Marks marks;
  PartitionWalk walk(kv_, registers_.tables(), partition, behind);
  for (; walk.valid() && (to.empty() || walk.place() <= to); walk.next()) {
    if (marks.rows.size() == limit) {
      marks.cut = true;
      break;
    }
    marks.rows.push_back(walk.mark());
  }
  TRY_STATUS(walk.status());
  return marks;
}

Result<SyncReply> OwnRows::list(const SyncRequest& request) const {
  const size_t limit = std::min(kSyncMarksMax, sizes.page_rows);
  TRY(Marks found, marks(request.partition, request.behind, request.to, limit));
  SyncReply reply;
  reply.marks = std::move(found.rows);
  reply.cut = found.cut;
  KvVersion after = 0;
  TRY(PartitionState state, registers_.acceptor().partition(request.partition, after));
  reply.floor = state.floor;
  return reply;
}

Result<OwnRows::Marks> OwnRows::marks_at(PartitionId partition, const std::set<std::string>& places,
                                         bool attachments) const {
  Marks marks;
  const uint64_t limit = body_limit(partition, topology_.self());
  const auto add = [&](const std::string& place) -> Status {
    TRY(const RegisterKey key, key_of(partition, place));
    const PartitionWalk row(kv_, registers_.tables(), key);
    if (!row.valid()) return row.status();
    marks.rows.push_back(row.mark());
    if (!attachments || row.tombstone() || is_fence(place)) return {};
    TRY(const bool lacks, lacks_attachments(partition, place, row.value(), limit));
    if (lacks) marks.incomplete.push_back(place);
    return {};
  };
  Status all;  // as in page()
  for (const std::string& place : places)
    if (Status added = add(place); all) all = std::move(added);
  TRY_STATUS(std::move(all));
  return marks;
}

Result<SyncReply> OwnRows::changes(const SyncRequest& request) const {
  constexpr size_t kRowsMax = 128;  // each may cost a seek
  const LogPosition to = LogPosition::decode(request.to);
  TRY(const ChangeLog::Page page,
      change_log_of(kv_).read(request.partition, LogPosition::decode(request.behind), to,
                              std::min(kRowsMax, sizes.page_rows)));
  TRY(Marks found, marks_at(request.partition, page.places, false));
  SyncReply reply;
  reply.marks = std::move(found.rows);
  reply.set_position(page.next);
  reply.cut = page.next != to;
  return reply;
}

uint64_t OwnRows::body_limit(PartitionId partition, const NodeId& node) const {
  const auto layout = topology_.layout();
  if (layout->level < kMovedBodiesLevel) return UINT64_MAX;
  return replica_sets(*layout, partition).keeps_blocks(node) ? kRowBodyBytesMax : kInlineBytesMax;
}

std::vector<AttachmentName> OwnRows::needed(const RegisterKey& key, const Entry& entry,
                                            uint64_t body_bytes_max) const {
  std::vector<AttachmentName> names = entry.names;
  const RegisterTable* table = registers_.tables().find(key.table);
  if (entry.tombstone || !table) return names;
  for (auto& [owner, suffix] : table->attachments(entry.row)) {
    AttachmentName name{owner, std::move(suffix)};
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  }
  const auto is_body = [](const AttachmentName& name) { return name.suffix == kInlineSuffix; };
  if (body_bytes_max == UINT64_MAX || std::ranges::none_of(names, is_body)) return names;
  NamedData data;
  add_named(key.table, entry.row, data);
  if (data.unclear || data.objects.empty()) return names;
  // The body of another version is needed by that version's own row.
  std::erase_if(names, [&](const AttachmentName& name) {
    const auto object = std::ranges::find(data.objects, name.owner, &NamedData::Object::version);
    return is_body(name) && (object == data.objects.end() || object->inline_bytes > body_bytes_max);
  });
  return names;
}

Result<bool> OwnRows::lacks_attachments(PartitionId partition, std::string_view place,
                                        std::string_view value, uint64_t body_bytes_max) const {
  TRY(Entry entry, decode_entry(value));
  TRY(RegisterKey key, key_of(partition, place));
  for (const AttachmentName& name : needed(key, entry, body_bytes_max)) {
    TRY(auto stored, kv_.get(attachment_store_key(partition, name.owner, name.suffix)));
    if (!stored) return true;
  }
  return false;
}

}  // namespace covey

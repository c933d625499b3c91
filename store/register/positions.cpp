#include "store/register/positions.h"

#include "base/core/seeded_bug.h"
#include "store/register/walk.h"

namespace covey {
namespace {

constexpr size_t kPositionKeyBytes = kStorePrefixBytes + BucketId::kSize + kSortableRankBytes;
constexpr size_t kEntryBytesAbout = 32;  // of a change row's entry, beside the row
constexpr size_t kEndsMax = 32768;

std::string positions_prefix(const StreamName& stream) {
  return register_store_prefix(TableId::kPositions, stream.partition).append(stream.bucket.view());
}

size_t position_bytes(std::string_view key) { return kPositionKeyBytes + key.size(); }
size_t change_bytes(std::string_view key, const Entry& row) {
  return kEntryBytesAbout + key.size() + row.row.size();
}

}  // namespace

std::string position_store_key(const StreamName& stream, const Rank& position) {
  return positions_prefix(stream).append(sortable(position));
}

void Positions::replaced(const RegisterKey& key, const EntryView* old, const Entry& fresh,
                         WriteBatch& batch) {
  const StreamName stream = stream_of(key.partition, key.key);
  News& news = news_[stream];
  if (key.table != TableId::kChanges) return;
  ends_.erase(stream);
  ++news.positions;
  news.replaced += old ? 1 : 0;
  news.bytes += position_bytes(key.key) + (old ? 0 : change_bytes(key.key, fresh));
  if (old && SEEDED_BUG("feed-moved")) batch.erase(position_store_key(stream, old->rank));
  if (old && old->row == fresh.row && SEEDED_BUG("feed-kept")) return;
  batch.put(position_store_key(stream, fresh.rank), key.key.substr(BucketId::kSize));
}

Result<bool> Positions::passed(const RegisterKey& key, const Rank& rank) const {
  if (key.table != TableId::kChanges || SEEDED_BUG("feed-revived")) return false;
  TRY(Rank floor, committed_floor(kv_, stream_of(key.partition, key.key)));
  return rank <= floor;
}

Result<Positions::Page> Positions::read(const StreamName& stream, const Rank& after,
                                        const Rank& last, size_t limit) const {
  Page page;
  if (last <= after || none_follows(stream, after)) return page;
  const std::string changes = register_store_prefix(TableId::kChanges, stream.partition);
  size_t bytes = 0;
  auto it =
      kv_.scan(position_store_key(stream, after) + '\0', position_store_key(stream, last) + '\0');
  for (; it->valid(); it->next()) {
    page.cut = page.all.size() == limit || bytes > kPositionsBytesMax;
    if (page.cut) break;
    At& at = page.all.emplace_back();
    at.position = from_sortable(it->key().substr(kStorePrefixBytes + BucketId::kSize));
    at.key.append(stream.bucket.view()).append(it->value());
    at.bytes = position_bytes(at.key);
    page.after = std::max(page.after, it->version());
    TRY(std::optional<KvValue> stored, kv_.get(changes + at.key));
    bytes += at.bytes;
    if (!stored) continue;
    TRY(at.row, decode_entry(stored->bytes));
    if (at.row->rank == at.position) at.bytes += change_bytes(at.key, *at.row);
    page.after = std::max(page.after, stored->version);
    bytes += stored->bytes.size();
  }
  TRY_STATUS(it->status());
  return page;
}

size_t Positions::count(const StreamName& stream, const Rank& after, size_t most) const {
  if (none_follows(stream, after)) return 0;
  size_t found = 0;
  auto it =
      kv_.scan(position_store_key(stream, after) + '\0', prefix_end(positions_prefix(stream)));
  for (; found < most && it->valid(); it->next()) ++found;
  if (found > 0 || it->valid() || !it->status()) return found;
  if (ends_.size() == kEndsMax) ends_.clear();
  ends_[stream] = after;
  return 0;
}

bool Positions::none_follows(const StreamName& stream, const Rank& after) const {
  const auto end = ends_.find(stream);
  return end != ends_.end() && end->second <= after;
}

}  // namespace covey

#include "store/sync/orphan_search.h"

#include "store/block/block_loads.h"
#include "store/meta/range_scan.h"
#include "store/register/entry.h"
#include "store/sync/named_versions.h"

namespace covey {
namespace {

constexpr size_t kSearchPageRows = 1024;
// Per partition and search. Those with attachments stay in memory until the next search.
constexpr size_t kFoundWithBlocksMax = 65536, kFoundWithAttachmentsMax = 2048;

}  // namespace

Task<Result<std::set<VersionId>>> OrphanSearch::find(PartitionId home) {
  // The only copy of an orphan may have been damaged. Its repair ends when the version is refused.
  CO_TRY(const std::vector<BlockKey> lacking, co_await blocks_.repairs().read_waiting(home));
  const std::string prefix = register_store_prefix(TableId::kAttachments, home);
  const bool has_attachments =
      co_await kv_.read([&] { return kv_.scan(prefix, prefix_end(prefix))->valid(); });
  if (lacking.empty() && !has_attachments && blocks_.segments().index().bytes_of(home) == 0) {
    unnamed_.erase(home);
    co_return std::set<VersionId>();
  }
  const TimePoint written_before = runtime_.clock.now() - min_age_;
  VersionFilter named(runtime_.rng.below(UINT64_MAX));
  const std::function<void(const VersionId&)> add = std::bind_front(&VersionFilter::add, &named);
  CO_TRY_STATUS(
      co_await visit_named_versions(runtime_.loop, &scope_, blocks_.segments(), home, add));
  CO_TRY(std::set<VersionId> old, co_await with_old_blocks(home, named, written_before));
  CO_TRY(std::set<VersionId> objects, co_await with_attachments(home, named));
  if (scope_.stop_requested()) co_return fail(ErrorCode::kCancelled, "this node is stopping");
  for (const BlockKey& block : lacking)
    if (!named.may_contain(block.id.version)) objects.insert(block.id.version);
  keep_unnamed(home, objects, old);
  co_return old;
}

Task<Result<std::set<VersionId>>> OrphanSearch::with_old_blocks(PartitionId home,
                                                                const VersionFilter& named,
                                                                TimePoint written_before) {
  std::set<VersionId> old;
  std::optional<BlockId> after;
  for (bool more = true; more && old.size() < kFoundWithBlocksMax && !scope_.stop_requested();) {
    CO_TRY(const std::vector<BlockIndex::Listed> found,
           co_await read_places(blocks_.segments().index(), home, after, kSearchPageRows));
    more = found.size() == kSearchPageRows;
    for (const BlockIndex::Listed& one : found) {
      const bool is_first = !after || after->version != one.id.version;
      if (is_first && !named.may_contain(one.id.version)) old.insert(one.id.version);
      if (one.written > written_before) old.erase(one.id.version);
      after = one.id;
    }
    co_await runtime_.loop.yield();
  }
  co_return old;
}

Task<Result<std::set<VersionId>>> OrphanSearch::with_attachments(PartitionId home,
                                                                 const VersionFilter& named) {
  std::set<VersionId> objects;
  const std::string prefix = register_store_prefix(TableId::kAttachments, home);
  for (RangeScan scan(kv_, prefix);
       !scan.done() && objects.size() < kFoundWithAttachmentsMax && !scope_.stop_requested();) {
    CO_TRY(const RangeScan::Page page, co_await scan.next(kSearchPageRows));
    for (const RangeScan::Row& row : page) {
      auto object = VersionId::from_bytes(row.key.substr(prefix.size(), VersionId::kSize));
      if (object && !named.may_contain(*object)) objects.insert(*object);
    }
    co_await runtime_.loop.yield();
  }
  co_return objects;
}

// An attachment does not say how old it is, and comes before the row that names it. So it is
// suspect only when it was here without one for as long as a block has to be old.
void OrphanSearch::keep_unnamed(PartitionId home, const std::set<VersionId>& objects,
                                std::set<VersionId>& old) {
  const TimePoint now = runtime_.clock.now();
  const std::map<VersionId, TimePoint> before = std::exchange(unnamed_[home], {});
  for (const VersionId& object : objects) {
    auto seen = before.find(object);
    const TimePoint since = seen == before.end() ? now : seen->second;
    unnamed_[home][object] = since;
    if (now - since >= min_age_) old.insert(object);
  }
  if (objects.empty()) unnamed_.erase(home);
}

}  // namespace covey

#include "store/block/damaged_blocks.h"

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_rows.h"
#include "store/meta/range_scan.h"

namespace covey {
namespace {

constexpr size_t kKeptMax = 64;  // bad records, of each data directory and of each process
constexpr size_t kRowsAtOnce = 4096;

}  // namespace

DamagedBlocks::DamagedBlocks(Runtime runtime, Scope& scope, Kv& kv, SegmentFiles& files,
                             BlockIndex& index)
    : runtime_(runtime), scope_(scope), kv_(kv), files_(files), index_(index) {}

Status DamagedBlocks::set_aside(const BlockKey& key, const BlockPlace& place, const Error& error) {
  ++quarantined_;
  log_error("block {} {} in {} is corrupt ({}); it will be fetched from another node",
            key.id.version.hex(), key.id.index, SegmentFiles::name(place.segment), error.message);
  TRY_STATUS(index_.lose(key, place));
  if (files_.contains(place.segment)) files_.at(place.segment).searched = false;
  report(key);
  if (kept_ < kKeptMax && !scope_.stop_requested() && files_.contains(place.segment)) {
    ++kept_;
    scope_.spawn(keep_for_inspection(key, place));
  }
  return {};
}

// A copy of the bad record for people to look at; that there is none is no harm.
Task<void> DamagedBlocks::keep_for_inspection(BlockKey key, BlockPlace place) {
  std::string folder = files_.dirs()[files_.at(place.segment).dir] + "/quarantine";
  auto file = co_await files_.file(place.segment);
  if (!file) co_return;
  auto bytes = co_await (*file)->read(place.start, static_cast<size_t>(place.record_bytes()));
  Status made = co_await runtime_.disk.make_dir(folder);
  if (!bytes || !made) co_return;
  auto names = co_await runtime_.disk.list(folder);
  if (!names || names->size() >= kKeptMax) co_return;
  std::string name = folder + "/" + key.id.version.hex() + "-" + std::to_string(key.id.index);
  auto kept = co_await runtime_.disk.open(std::move(name), Disk::Open::kCreate);
  if (!kept) co_return;
  std::vector<Blob> pieces;
  pieces.push_back(std::move(*bytes));
  (void)co_await (*kept)->write(0, std::move(pieces));
}

void DamagedBlocks::report(const BlockKey& key) {
  ++reports_[key.home];
  if (damaged_) damaged_(key);
}

uint64_t DamagedBlocks::reports(PartitionId home) const {
  const auto found = reports_.find(home);
  return files_.failed_dirs().size() + (found == reports_.end() ? 0 : found->second);
}

Task<void> DamagedBlocks::report_all(std::vector<BlockKey> keys) {
  // The repair queue looks its rows up when it hears of a block.
  co_await kv_.load([&] {
    for (const BlockKey& key : keys) (void)kv_.get(block_row_key(TableId::kBlockRepairs, key));
  });
  for (const BlockKey& key : keys) report(key);
  co_await runtime_.loop.yield();
}

Task<Result<std::vector<BlockKey>>> DamagedBlocks::blocks_in(uint64_t segment) {
  std::vector<BlockKey> keys;
  for (RangeScan scan(kv_, table_begin(TableId::kBlockIndex)); !scan.done();) {
    CO_TRY(const RangeScan::Page page, co_await scan.next(kRowsAtOnce));
    for (const RangeScan::Row& row : page) {
      auto key = decode_block_row_key(row.key);
      auto place = decode_block_place(row.value);
      if (!key || !place) continue;  // BlockIndex::recount() says what is wrong
      if (place->segment == segment && files_.holds(*place)) keys.push_back(*key);
    }
    co_await runtime_.loop.yield();
  }
  co_return keys;
}

Task<Result<uint64_t>> DamagedBlocks::report_missing() {
  uint64_t missing = 0;
  for (bool more = true; more;) {
    CO_TRY(BlockIndex::Recounted page, co_await index_.recount(kRowsAtOnce));
    missing += page.missing.size(), more = page.more;
    co_await report_all(std::move(page.missing));
  }
  if (missing > 0)
    log_warn(
        "segment files containing {} are missing from this node's data directories; required "
        "blocks will be fetched from other nodes unless the files reappear",
        human_count(missing, "block"));
  co_return missing;
}

}  // namespace covey

#include "store/block/place_order.h"

#include <utility>

#include "base/core/codec.h"
#include "store/block/block_rows.h"

namespace covey {
namespace {

constexpr size_t kPlacesReadBytes = 48 * kKiB;
constexpr uint64_t kPlacesFreeBytesMin = 2 * kGiB;  // the file must not displace clients' data
constexpr size_t kSortedPlaceBytes = 8 + 4;

void append_sortable(std::string& key, uint64_t number, int bytes) {
  while (bytes-- > 0) key += static_cast<char>(number >> (8 * bytes));
}

uint64_t sortable_number(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

std::optional<PlacedBlock> decode_placed(const std::optional<SnapshotRow>& row) {
  if (!row || row->key.size() < kSortedPlaceBytes) return std::nullopt;
  const std::optional<BlockKey> key = decode_block_row_key(row->key.substr(kSortedPlaceBytes));
  Reader r(row->value);
  const BlockPlace place{sortable_number(row->key.substr(0, 8)),
                         static_cast<uint32_t>(sortable_number(row->key.substr(8, 4))),
                         static_cast<uint32_t>(r.varint()), static_cast<uint32_t>(r.varint())};
  if (!key || !r.done()) return std::nullopt;
  return PlacedBlock{*key, place};
}

}  // namespace

// `segments` does not exist while the disk is not mounted, and a start removes its ".new" files.
PlaceOrder::PlaceOrder(Runtime runtime, const std::string& data_dir, const std::string& name,
                       Limits limits)
    : runtime_(runtime),
      folder_(data_dir + "/segments"),
      sorter_(runtime.disk, folder_ + "/" + name + ".new", limits.memory_bytes),
      blocks_max_(limits.blocks) {}

void PlaceOrder::add(const PlacedBlock& block) {
  std::string key, sizes;
  append_sortable(key, block.place.segment, 8), append_sortable(key, block.place.start, 4);
  key += block_row_key(TableId::kBlockIndex, block.key);
  Writer w(sizes);
  w.varint(block.place.head_bytes), w.varint(block.place.payload_bytes);
  sorter_.add(key, sizes);
  ++blocks_;
}

Task<void> PlaceOrder::sort() {
  auto work = [this] {
    sorter_.sort();
    return true;
  };
  (void)co_await runtime_.cpu.run(std::move(work));
}

Task<Result<bool>> PlaceOrder::make_room() {
  if (!sorter_.is_full()) co_return true;
  if (blocks_ >= blocks_max_) co_return false;
  const Result<DiskSpace> space = co_await runtime_.disk.space(folder_);
  if (!space || space->free_bytes < kPlacesFreeBytesMin) co_return false;
  co_await sort();
  CO_TRY_STATUS(co_await sorter_.spill());
  co_return true;
}

Task<Result<std::span<const PlacedBlock>>> PlaceOrder::next() {
  if (!std::exchange(sorted_, true) && blocks_ > 0) {
    co_await sort();
    CO_TRY_STATUS(co_await sorter_.begin_merge());
  }
  if (dropped_ == next_.size()) {
    CO_TRY(const RowSorter::Rows rows, co_await sorter_.next(kPlacesReadBytes));
    next_.clear(), dropped_ = 0;
    for (std::string_view payload = rows.payload; !payload.empty();) {
      const std::optional<PlacedBlock> block = decode_placed(take_row(payload));
      if (!block) co_return fail(ErrorCode::kCorrupt, "cannot decode a sorted block location");
      next_.push_back(*block);
    }
  }
  co_return std::span<const PlacedBlock>(next_).subspan(dropped_);
}

}  // namespace covey

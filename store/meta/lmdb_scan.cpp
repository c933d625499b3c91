// Lmdb::scan: all rows of one state, in the order of the file.
#include <utility>

#include "store/meta/lmdb_check.h"
#include "store/meta/lmdb_compaction.h"
#include "store/meta/lmdb_target.h"

namespace covey {
namespace {

// The check finds the rows, so each is verified and reachable from the cursor's transaction. Only
// the cursor can put long keys together again, and it reads those in key order.
class LmdbScan final : public FoldCheck {
 public:
  LmdbScan(std::unique_ptr<FoldCursor> cursor, std::unique_ptr<LmdbCheck> check, RowSink each)
      : cursor_(std::move(cursor)), check_(std::move(check)), each_(std::move(each)) {
    check_->on_row = [this](std::string_view key, std::string_view value) {
      if (key.size() < kRootChunkBytes) return each_(key, value);
      prefixes_.emplace_back(key);
    };
  }

  Result<bool> step(uint64_t bytes) override {
    if (!prefixes_.empty()) {
      TRY_STATUS(read_long_keys(bytes));
      return false;
    }
    TRY(const bool done, check_->step(bytes));
    return done && prefixes_.empty();
  }

 private:
  Status read_long_keys(uint64_t bytes) {
    for (uint64_t read = 0; read < bytes && !prefixes_.empty();) {
      within_prefix_ ? cursor_->next() : cursor_->seek(prefixes_.back());
      TRY_STATUS(cursor_->status());
      within_prefix_ = cursor_->valid() && cursor_->key().starts_with(prefixes_.back());
      if (within_prefix_) {
        each_(cursor_->key(), cursor_->value());
        read += cursor_->key().size() + cursor_->value().size();
      } else {
        prefixes_.pop_back();
      }
    }
    return {};
  }

  std::unique_ptr<FoldCursor> cursor_;
  std::unique_ptr<LmdbCheck> check_;
  RowSink each_;
  std::vector<std::string> prefixes_;  // of long keys, from the check's last step
  bool within_prefix_ = false;         // the cursor is on a row of the last one
};

}  // namespace

Result<std::unique_ptr<FoldCheck>> Lmdb::scan(RowSink each) {
  // No fold is under way, so the check and the cursor see the same transaction.
  TRY(LmdbReader reader, readers_->acquire());
  const uint64_t transaction = mdb_txn_id(reader.txn);
  readers_->release(std::move(reader));
  if (compaction_ && compaction_->is_replacing())
    return fail(ErrorCode::kOverloaded, "the metadata file is being replaced");
  TRY(std::unique_ptr<LmdbCheck> check, LmdbCheck::open(file_, transaction));
  std::unique_ptr<FoldCursor> cursor = long_cursor();
  TRY_STATUS(cursor->status());
  return std::make_unique<LmdbScan>(std::move(cursor), std::move(check), std::move(each));
}

}  // namespace covey

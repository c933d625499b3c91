// LmdbCursor: rows of an Lmdb in the order of the full keys, long ones put together again.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/meta/lmdb_target.h"

namespace covey {

class LmdbCursor final : public FoldCursor {
 public:
  // `gone` is called when it is destroyed.
  LmdbCursor(Lmdb& lmdb, LmdbReader reader, std::function<void()> gone = {})
      : lmdb_(lmdb),
        reader_(std::move(reader)),
        gone_(std::move(gone)),
        avoids_disk_(reader_.shared && lmdb.residency_.is_noting()) {}
  LmdbCursor(Lmdb& lmdb, Error error) : lmdb_(lmdb), error_(std::move(error)) {}
  ~LmdbCursor() override {
    if (reader_.txn) lmdb_.readers_->release(std::move(reader_));
    if (gone_) gone_();
  }

  void seek(std::string_view key) override;
  void next() override;
  bool valid() const override { return valid_; }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return value_; }
  Status status() const override {
    return error_ ? Status(fail(error_->code, error_->message)) : Status();
  }
  void expect_end(std::string_view end) override { end_ = end; }

 private:
  // From where the cursor of `level` was moved to (rc: the answer), goes on to the first leaf;
  // `rest` is what the key must reach within this level's namespace.
  void settle(size_t level, int rc, std::string_view rest);
  int find(size_t level, std::string_view rest);
  int step(size_t level);
  bool check_path(size_t level, std::string_view lmdb_key, bool walking);
  bool is_in_memory(size_t level, std::string_view lmdb_key, bool walking);
  bool in_namespace(size_t level) const;
  void corrupt(const char* how);
  void stop_at(Error error);

  Lmdb& lmdb_;
  LmdbReader reader_;
  std::function<void()> gone_;
  const bool avoids_disk_ = false;
  bool walks_ = false;  // the last move was a step
  std::optional<Error> error_;
  size_t level_ = 0;
  MDB_val at_{}, data_{};               // of the cursor of level_
  std::string name_space_[kKeyLevels];  // [0] is empty
  size_t prefix_bytes_[kKeyLevels] = {};
  std::string prefix_;  // the chunks above level_
  std::string long_key_;
  std::string probe_;
  std::string checked_to_[kKeyLevels];    // what LmdbPaths::check has returned last
  const char* keys_[kKeyLevels] = {};     // where the key of each cursor stands
  const char* warm_to_[kKeyLevels] = {};  // what LmdbResidency::check_path has returned last
  std::string_view last_;                 // the LMDB key before, at level 0: rows must ascend
  bool valid_ = false;
  std::string_view key_, value_, end_;
};

}  // namespace covey

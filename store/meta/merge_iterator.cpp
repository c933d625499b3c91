#include "store/meta/merge_iterator.h"

#include <utility>

namespace covey {

MergeIterator::MergeIterator(std::shared_ptr<const MemTable> active,
                             std::shared_ptr<const MemTable> folding,
                             std::unique_ptr<FoldCursor> folded, std::string begin, std::string end,
                             const RowTemplates& templates, uint64_t& erased_passed)
    : active_(std::move(active)),
      folding_(std::move(folding)),
      folded_(std::move(folded)),
      end_(std::move(end)),
      templates_(templates),
      erased_passed_(erased_passed),
      layers_{{active_.get(), {}}, {folding_.get(), {}}} {
  folded_->expect_end(end_);
  seek(begin);
}

void MergeIterator::seek(std::string_view key) {
  for (Layer& layer : layers_)
    if (layer.table) layer.at = layer.table->rows().lower_bound(key);
  folded_->seek(key);
  settle();
}

void MergeIterator::next() {
  step_past();
  settle();
}

void MergeIterator::step_past() {
  for (Layer& layer : layers_)
    if (layer.has_key) ++layer.at;
  if (folded_has_key_) folded_->next();
}

void MergeIterator::settle() {
  valid_ = false;
  while (true) {
    const bool has_folded = folded_->valid();
    auto& [newer, older] = layers_;
    newer.has_key = older.has_key = folded_has_key_ = false;
    if (!has_folded && !folded_->status()) return;  // an error hides what follows
    const int tables = !older.here()   ? -1
                       : !newer.here() ? 1
                                       : newer.at->first.compare(older.at->first);
    const Layer* best = tables > 0 ? &older : newer.here() ? &newer : nullptr;
    const int order = !has_folded ? 1 : !best ? -1 : folded_->key().compare(best->at->first);
    folded_has_key_ = order <= 0;
    if (order < 0) {
      key_ = folded_->key();
      value_ = folded_->value();
      version_ = 0;
    } else if (best) {
      newer.has_key = tables <= 0, older.has_key = tables >= 0;
      const auto& [key, row] = *best->at;
      if (!row.value) {
        if (key >= end_) return;
        ++erased_passed_;
        step_past();
        continue;
      }
      key_ = key;
      value_ = *row.value;
      version_ = row.version;
    } else {
      return;
    }
    valid_ = key_ < end_;
    if (valid_) value_ = templates_.unpack(key_, value_, unpacked_);
    return;
  }
}

}  // namespace covey

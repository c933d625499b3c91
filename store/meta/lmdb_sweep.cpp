#include "store/meta/lmdb_sweep.h"

#include <algorithm>

#include "base/core/limits.h"

namespace covey {
namespace {

// A hard disk reads through a gap of this size in a quarter of the time of a seek.
constexpr uint64_t kSweepGapBytesMax = 256 * kKiB;
constexpr uint64_t kSweepAheadBytes = kMiB;

}  // namespace

void LmdbSweep::add_key(std::string_view key) {
  last_key_at_ = keys_.size();
  keys_.push_back(static_cast<char>(key.size() & 0xff));
  keys_.push_back(static_cast<char>(key.size() >> 8));
  keys_.insert(keys_.end(), key.begin(), key.end());
}

std::string_view LmdbSweep::key_at(size_t at) const {
  return {keys_.data() + at + sizeof(uint16_t), load_native<uint16_t>(keys_.data() + at)};
}

void LmdbSweep::add(const Stop& stop) {
  // Neighbours in a tree share a limit, which halves the memory.
  if (keys_.empty() || key_at(last_key_at_) != stop.low) add_key(stop.low);
  entries_.push_back({stop.page, stop.value_bytes, static_cast<uint32_t>(last_key_at_)});
  add_key(stop.high);
}

// One range of the file, which also covers the small gaps between the pages.
void LmdbSweep::read_ahead(const LmdbFile& file) {
  const uint64_t page_bytes = file.state().page_bytes;
  const auto begin_of = [&](size_t i) {
    return std::min(entries_[i].page, file.pages()) * page_bytes;
  };
  const auto end_of = [&](size_t i) {
    return begin_of(i) + std::max(page_bytes, kLmdbPageHeaderBytes + entries_[i].value_bytes);
  };
  const bool continues = asked_ > 0 && begin_of(asked_) <= end_of(asked_ - 1) + kSweepGapBytesMax;
  const uint64_t begin = continues ? end_of(asked_ - 1) : begin_of(asked_);
  uint64_t end = end_of(asked_++);
  while (asked_ < entries_.size() && end < begin + kSweepAheadBytes &&
         begin_of(asked_) <= end + kSweepGapBytesMax)
    end = end_of(asked_++);
  file.prefetch(begin, std::min(end, begin + 2 * kSweepAheadBytes));
}

LmdbSweep::Stop LmdbSweep::next(const LmdbFile& file) {
  if (asked_ == 0) std::ranges::sort(entries_, {}, &Entry::page);
  if (asked_ == next_) read_ahead(file);
  const Entry& entry = entries_[next_];
  const std::string_view low = key_at(entry.keys_at);
  return {entry.page, entry.value_bytes, low,
          key_at(entry.keys_at + sizeof(uint16_t) + low.size())};
}

void LmdbSweep::pop() {
  if (++next_ == entries_.size()) *this = {};
}

}  // namespace covey

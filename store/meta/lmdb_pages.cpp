#include "store/meta/lmdb_pages.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>

#include "base/core/limits.h"

namespace covey {
namespace {

// How long a result of mincore() is reused. A page that is evicted within this time blocks the loop
// until the disk answers, but a system call for every page would slow down all lookups.
constexpr Duration kResidencyPeriod = std::chrono::milliseconds(5);
constexpr uint64_t kResidencyChunkPages = 64;
constexpr size_t kLeafValueBytesMax = 1024;  // a value up to this size never has pages of its own
// What a cursor that has come to a cold page gets at once.
constexpr size_t kLeavesAhead = 16;
constexpr uint64_t kValueBytesAhead = 512 * kKiB;

int memory_page_bits() {
  static const int bits = std::countr_zero(static_cast<uint64_t>(::sysconf(_SC_PAGESIZE)));
  return bits;
}

// The pages from the root of a tree to a leaf. `may_read(offset, bytes)` is asked before each.
template <class MayRead>
class TreePath {
 public:
  TreePath(const LmdbMap& map, RowKind kind, MayRead may_read)
      : map_(map), tree_(kind == RowKind::kRoot ? map.rows : map.longs), may_read_(may_read) {}

  // To the first row of the key's leaf that is not below the key, or behind the leaf's last row.
  // False: there is no leaf that may be read.
  bool seek(std::string_view key) {
    if (tree_.depth == 0 || tree_.depth > kLmdbTreeLevelsMax) return false;
    while (!is_leaf()) {
      if (!enter(depth_ == 0 ? tree_.root : node(last().at).size)) return false;
      size_t low = is_leaf() ? 0 : 1, high = last().nodes;  // a branch's first node has no key
      while (low < high) {
        const size_t middle = (low + high) / 2;
        const int order = node(middle).key.compare(key);
        if (order < 0 || (order == 0 && !is_leaf())) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      last().at = is_leaf() ? low : low - 1;
    }
    return true;
  }

  // To the nearest row of the leaf on the right or the left. False: as seek().
  bool step(bool right) {
    size_t level = depth_ - 1;
    do {
      if (level-- == 0) return false;
    } while (turns_[level].at == (right ? turns_[level].nodes - 1 : 0));
    depth_ = level + 1;
    right ? ++last().at : --last().at;
    while (!is_leaf()) {
      if (!enter(node(last().at).size)) return false;
      last().at = right ? 0 : last().nodes - 1;
    }
    return true;
  }

  // The leaves that follow under the same branch, and begin below `end` unless that is empty.
  std::vector<uint64_t> leaves_ahead(size_t count, std::string_view end) const {
    std::vector<uint64_t> numbers;
    if (depth_ < 2) return numbers;
    const Turn& branch = turns_[depth_ - 2];
    for (size_t i = branch.at + 1; i < branch.nodes && numbers.size() < count; ++i) {
      const LmdbNode leaf = node_of(branch, i, false);
      if (!end.empty() && leaf.key >= end) break;
      numbers.push_back(leaf.size);
    }
    return numbers;
  }

  size_t at() const { return turns_[depth_ - 1].at; }
  size_t nodes() const { return turns_[depth_ - 1].nodes; }
  LmdbNode node(size_t i) const { return node_of(turns_[depth_ - 1], i, is_leaf()); }

 private:
  struct Turn {
    const char* page;
    size_t nodes, at;
  };

  bool is_leaf() const { return depth_ == tree_.depth; }
  Turn& last() { return turns_[depth_ - 1]; }

  bool enter(uint64_t number) {
    if (number >= map_.pages || !may_read_(number * map_.page_bytes, map_.page_bytes)) return false;
    const char* page = map_.base + number * map_.page_bytes;
    const size_t nodes = lmdb_node_count(page);
    if (nodes == 0 || kLmdbPageHeaderBytes + 2 * nodes > map_.page_bytes) return false;
    turns_[depth_++] = {page, nodes, 0};
    return true;
  }

  // A node that leaves its page has no key, and names no page.
  LmdbNode node_of(const Turn& turn, size_t i, bool leaf) const {
    const size_t offset = lmdb_node_offset(turn.page, i);
    if (offset + kLmdbNodeHeaderBytes <= map_.page_bytes) {
      const LmdbNode node = LmdbNode::parse(turn.page + offset, leaf);
      if (offset + kLmdbNodeHeaderBytes + node.key.size() + node.value.size() <= map_.page_bytes)
        return node;
    }
    return {0, LmdbTree::kNoPage, {}, {}};
  }

  const LmdbMap& map_;
  const LmdbTree& tree_;
  MayRead may_read_;
  Turn turns_[kLmdbTreeLevelsMax];
  size_t depth_ = 0;
};

// Walks over what LMDB may touch for the key. False: it has not come to the key's row.
template <class MayRead>
bool walk_around(TreePath<MayRead>& path, std::string_view key) {
  if (!path.seek(key)) return false;
  if (path.at() == 0) (void)TreePath<MayRead>(path).step(false);
  return path.at() < path.nodes() || path.step(true);
}

struct MapRange {
  uint64_t offset = 0, bytes = 0;
};

void ask_for(const LmdbMap& map, MapRange range) {
  const uint64_t begin = range.offset >> memory_page_bits() << memory_page_bits();
  (void)::madvise(const_cast<char*>(map.base) + begin, range.offset + range.bytes - begin,
                  MADV_WILLNEED);
}

bool touch(const LmdbMap& map, MapRange range) {
  const volatile char* bytes = map.base + range.offset;
  for (uint64_t at = 0; at < range.bytes; at += uint64_t{1} << memory_page_bits()) (void)bytes[at];
  (void)bytes[range.bytes - 1];
  return true;
}

// Empty: the value is in the leaf.
MapRange long_value_of(const LmdbMap& map, const LmdbNode& node) {
  if (!(node.flags & LmdbNode::kLongValue)) return {};
  const auto first = load_native<uint64_t>(node.value.data());
  const uint64_t bytes = kLmdbPageHeaderBytes + node.size;
  if (first >= map.pages || bytes > (map.pages - first) * map.page_bytes) return {};
  return {first * map.page_bytes, bytes};
}

}  // namespace

void load_lmdb_pages(const LmdbMap& map, const ColdRow& row) {
  auto read = [&map](uint64_t offset, uint64_t bytes) { return touch(map, {offset, bytes}); };
  TreePath path(map, static_cast<RowKind>(row.database), read);
  if (!walk_around(path, row.key)) return;
  // The disk gets all requests before anything waits for one.
  for (const uint64_t leaf : path.leaves_ahead(row.reads_on ? kLeavesAhead : 0, row.end))
    if (leaf < map.pages) ask_for(map, {leaf * map.page_bytes, map.page_bytes});
  std::vector<MapRange> values;
  uint64_t value_bytes = 0;
  for (size_t leaves = 0, i = path.at(); value_bytes < kValueBytesAhead; ++i) {
    if (i == path.nodes()) {
      if (leaves++ == kLeavesAhead || !path.step(true)) break;
      i = 0;
    }
    if (const MapRange value = long_value_of(map, path.node(i)); value.bytes > 0) {
      ask_for(map, value);
      values.push_back(value), value_bytes += value.bytes;
    }
    if (!row.reads_on || (!row.end.empty() && path.node(i).key >= row.end)) break;
  }
  for (const MapRange& value : values) touch(map, value);
}

void LmdbResidency::note_in(std::vector<ColdRow>* cold, TimePoint now) {
  cold_ = cold;
  if (cold && now >= period_ends_) ++period_, period_ends_ = now + kResidencyPeriod;
}

bool LmdbResidency::has(const LmdbMap& map, uint64_t offset, uint64_t bytes) {
  const int bits = memory_page_bits();
  const uint64_t end = std::min(offset + bytes, map.pages * map.page_bytes);
  for (uint64_t page = offset >> bits; page << bits < end; ++page) {
    const uint64_t number = page / kResidencyChunkPages;
    const uint64_t bit = uint64_t{1} << page % kResidencyChunkPages;
    if (number >= chunks_.size()) chunks_.resize(number + 1);
    Chunk& chunk = chunks_[number];
    if (chunk.period == period_ && (chunk.in_memory & bit)) continue;
    unsigned char said[kResidencyChunkPages];
    char* first = const_cast<char*>(map.base) + (number * kResidencyChunkPages << bits);
    const bool knows = ::mincore(first, kResidencyChunkPages << bits, said) == 0;
    chunk = {0, period_};
    for (uint64_t i = 0; i < kResidencyChunkPages; ++i)
      chunk.in_memory |= uint64_t{!knows || (said[i] & 1)} << i;
    if (!(chunk.in_memory & bit)) return false;
  }
  return true;
}

std::unexpected<Error> LmdbResidency::note(RowKind kind, std::string_view key, bool reads_on) {
  cold_->push_back({std::string(key), static_cast<char>(kind), reads_on});
  return row_is_cold();
}

void LmdbResidency::end_last_note(std::string_view end) {
  if (cold_ && !cold_->empty() && cold_->back().database == static_cast<char>(RowKind::kRoot))
    cold_->back().end = end;
}

Result<const char*> LmdbResidency::check_path(const LmdbMap& map, RowKind kind,
                                              std::string_view key, bool reads_on) {
  bool cold = false;
  auto may_read = [&](uint64_t offset, uint64_t bytes) {
    cold = cold || !has(map, offset, bytes);
    return !cold;
  };
  TreePath path(map, kind, may_read);
  const bool found = walk_around(path, key);
  if (cold) return note(kind, key, reads_on);
  return found ? path.node(path.nodes() - 1).key.data() : nullptr;
}

Status LmdbResidency::check_value(const LmdbMap& map, RowKind kind, std::string_view key,
                                  std::string_view value, bool reads_on) {
  if (value.size() <= kLeafValueBytesMax) return {};
  if (has(map, static_cast<uint64_t>(value.data() - map.base), value.size())) return {};
  return note(kind, key, reads_on);
}

}  // namespace covey

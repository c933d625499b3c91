#include "store/meta/lmdb_paths.h"

#include <utility>

#include "base/core/limits.h"
#include "store/meta/fold_target.h"

namespace covey {
namespace {

constexpr uint64_t kKeptPagesBytesMax = 2 * kMiB;
// At every so many leaves, a walk asks for so many of those that follow.
constexpr size_t kPrefetchEvery = 8, kPrefetchLeaves = 48;

// The first node of a branch has no key.
size_t first_key(const LmdbPage& page) { return page.leaf ? 0 : 1; }

// In a leaf: the first row that is not below the key. In a branch: the node that leads to the key.
size_t place_of(const LmdbPage& page, std::string_view key) {
  size_t low = first_key(page), high = page.nodes;
  while (low < high) {
    const size_t middle = (low + high) / 2;
    const std::string_view there = page.node(middle).key;
    if (page.leaf ? there < key : there <= key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low - first_key(page);
}

}  // namespace

LmdbPaths::LmdbPaths(std::shared_ptr<const LmdbFile> file, LmdbCheck::Outline outline)
    : file_(std::move(file)), outline_(std::move(outline)) {}

Result<std::unique_ptr<LmdbPaths>> LmdbPaths::open(std::string file) {
  TRY(const std::shared_ptr<const LmdbFile> opened, LmdbFile::open(std::move(file), std::nullopt));
  TRY(LmdbCheck::Outline outline, LmdbCheck(opened).outline());
  opened->read_at_random();  // or the read of a warm page could begin those of cold ones
  std::unique_ptr<LmdbPaths> paths(new LmdbPaths(opened, std::move(outline)));
  // LMDB would make a missing database anew, and empty.
  for (const RowKind kind : {RowKind::kRoot, RowKind::kLong, RowKind::kMeta})
    if (!paths->outline_.trees.contains(kind))
      return opened->damaged(opened->state().main.root, "a database is missing");
  // The few rows of that database are on one page.
  TRY(const std::string last, paths->check(RowKind::kMeta, kPositionKey));
  return paths;
}

void LmdbPaths::end() {
  const std::lock_guard alone(in_use_);
  needed_ = false;
  kept_.clear(), outline_ = {};
}

Status LmdbPaths::damage() {
  const std::lock_guard lock(mutex_);
  return damage_;
}

Result<std::string> LmdbPaths::check(RowKind kind, std::string_view lmdb_key, Reason reason,
                                     const IsInMemory& is_in_memory) {
  const std::shared_lock shared(in_use_);
  if (!needed_) return std::string();
  TRY_STATUS(damage());
  Result<std::string> last =
      check_around({kind, outline_.trees.at(kind), is_in_memory, {}}, lmdb_key, reason);
  if (last || last.is(ErrorCode::kOverloaded)) return last;
  const std::lock_guard lock(mutex_);
  damage_ = std::unexpected(last.error());
  return last;
}

Result<std::string> LmdbPaths::check_around(Path path, std::string_view key, Reason reason) {
  if (path.tree.root == LmdbTree::kNoPage && path.tree.entries == 0) return std::string();
  if (path.tree.depth == 0 || path.tree.depth > kLmdbTreeLevelsMax)
    return file_->damaged(path.tree.root, "invalid tree depth");
  while (path.turns.size() < path.tree.depth) {
    TRY_STATUS(descend(path));
    path.turns.back().at = place_of(*path.turns.back().page, key);
  }
  if (reason == Reason::kWalk && !path.is_in_memory && path.turns.size() > 1) {
    const Turn& above = path.turns[path.turns.size() - 2];
    if (above.at % kPrefetchEvery == 0) file_->prefetch(*above.page, above.at + 1, kPrefetchLeaves);
  }
  const LmdbPage& leaf = *path.turns.back().page;
  const size_t at = path.turns.back().at;
  // A row whose key is damaged stands next to where its key belongs, or its page is out of order.
  TRY_STATUS(at > 0 ? check_long_value(path, at - 1) : check_beside(path, false));
  if (at < leaf.nodes) {
    TRY_STATUS(check_long_value(path, at));
  }
  if (at + 1 >= leaf.nodes) {
    TRY_STATUS(check_beside(path, true));
  }
  return std::string(leaf.node(leaf.nodes - 1).key);
}

// The leaf to the right or the left of the path's.
Status LmdbPaths::check_beside(Path path, bool right) {
  auto at_edge = [right](const Turn& turn) {
    return turn.at == (right ? turn.page->nodes - 1 : 0);
  };
  path.turns.pop_back();
  while (!path.turns.empty() && at_edge(path.turns.back())) path.turns.pop_back();
  if (path.turns.empty()) return {};
  right ? ++path.turns.back().at : --path.turns.back().at;
  while (path.turns.size() < path.tree.depth) {
    TRY_STATUS(descend(path));
    path.turns.back().at = right ? 0 : path.turns.back().page->nodes - 1;
  }
  return check_long_value(path, path.turns.back().at);
}

// Adds the page that the last turn leads to.
Status LmdbPaths::descend(Path& path) {
  const bool leaf = path.turns.size() + 1 == path.tree.depth;
  const uint64_t number =
      path.turns.empty() ? path.tree.root : path.turns.back().page->node(path.turns.back().at).size;
  TRY(std::shared_ptr<const LmdbPage> page, sound_page(path, number, leaf));
  TRY_STATUS(check_bounds(path, *page));
  path.turns.push_back({std::move(page)});
  return {};
}

Result<std::shared_ptr<const LmdbPage>> LmdbPaths::sound_page(const Path& path, uint64_t number,
                                                              bool leaf) {
  std::unique_lock lock(mutex_);
  if (auto kept = kept_.find(number); kept != kept_.end() && kept->second->leaf == leaf)
    return kept->second;
  lock.unlock();
  if (number < outline_.other_pages.size() && outline_.other_pages[number])
    return file_->damaged(number, "referenced twice, the second time as a tree page");
  TRY_STATUS(may_read(path, number, file_->state().page_bytes));
  TRY(LmdbPage page, file_->page(number, leaf));
  TRY_STATUS(check_rows(path.kind, page));
  lock.lock();
  if (kept_.size() * page.bytes.size() >= kKeptPagesBytesMax) kept_.clear();
  return kept_[number] = std::make_shared<LmdbPage>(std::move(page));
}

// Without the long values: each would be a read of its own.
Status LmdbPaths::check_rows(RowKind kind, const LmdbPage& page) const {
  std::string_view last;
  for (size_t i = first_key(page); i < page.nodes; ++i) {
    const LmdbNode node = page.node(i);
    if (node.key <= std::exchange(last, node.key))
      return file_->damaged(page.number, "keys are out of order");
    if (!page.leaf) continue;
    if (node.flags == LmdbNode::kLongValue) {
      TRY(const uint64_t first, file_->long_value_at(page, node));
      if (outline_.other_pages[first])
        return file_->damaged(first, "referenced twice, the second time as an overflow page");
    } else if (node.flags != 0 || !row_intact(kind, node.key, node.value)) {
      return file_->damaged(page.number, "row checksum mismatch");
    }
  }
  return {};
}

// The page's keys lie between those of the branches above it.
Status LmdbPaths::check_bounds(const Path& path, const LmdbPage& page) const {
  if (page.nodes <= first_key(page)) return {};
  const std::string_view lowest = page.node(first_key(page)).key;
  const std::string_view highest = page.node(page.nodes - 1).key;
  for (const auto& [above, at] : path.turns)
    if ((at > 0 && lowest < above->node(at).key) ||
        (at + 1 < above->nodes && highest >= above->node(at + 1).key))
      return file_->damaged(page.number, "keys are out of order");
  return {};
}

Status LmdbPaths::may_read(const Path& path, uint64_t first_page, uint64_t bytes) const {
  if (!path.is_in_memory || first_page >= file_->pages()) return {};
  return path.is_in_memory(first_page * file_->state().page_bytes, bytes) ? Status()
                                                                          : row_is_cold();
}

// Of a row in the path's leaf.
Status LmdbPaths::check_long_value(const Path& path, size_t i) const {
  const LmdbPage& leaf = *path.turns.back().page;
  const LmdbNode node = leaf.node(i);
  if (node.flags != LmdbNode::kLongValue) return {};
  std::string value;
  TRY(const uint64_t first, file_->long_value_at(leaf, node));
  TRY_STATUS(may_read(path, first, kLmdbPageHeaderBytes + node.size));
  if (const auto read = file_->read_long_value(first, node.size, value); !read)
    return std::unexpected(read.error());
  if (row_intact(path.kind, node.key, value)) return {};
  return file_->damaged(leaf.number, "row checksum mismatch");
}

}  // namespace covey

#include "store/meta/lmdb_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/human.h"
#include "base/core/limits.h"
#include "base/os/resources.h"

namespace covey {
namespace {

uint64_t default_sweep_bytes() {
  return std::clamp<uint64_t>(own_resources().memory_bytes / 32, 4 * kMiB, 128 * kMiB);
}

}  // namespace

Result<std::unique_ptr<LmdbCheck>> LmdbCheck::open(std::string file,
                                                   std::optional<uint64_t> transaction) {
  TRY(std::unique_ptr<LmdbFile> opened, LmdbFile::open(std::move(file), transaction));
  return std::make_unique<LmdbCheck>(std::move(opened));
}

LmdbCheck::LmdbCheck(std::shared_ptr<const LmdbFile> file, uint64_t sweep_bytes)
    : file_(std::move(file)),
      used_(file_->pages(), false),
      trees_{{Kind::kFree, file_->state().free}, {Kind::kMain, file_->state().main}},
      sweep_bytes_(sweep_bytes > 0 ? sweep_bytes : default_sweep_bytes()) {}

// Pages that are in the tree twice, or in it and free, would be overwritten while they are used.
Status LmdbCheck::take(uint64_t page, uint64_t count, const char* as) {
  if (page < 2 || page > file_->state().last_page || count == 0 ||
      count > file_->state().last_page - page + 1)
    return damaged(page, fmt::format("referenced as {}, but does not exist", as));
  for (uint64_t n = page; n < page + count && n < used_.size(); ++n) {
    if (used_[n]) return damaged(n, fmt::format("referenced twice, the second time as {}", as));
    used_[n] = true;
  }
  return {};
}

bool LmdbCheck::before(std::string_view a, std::string_view b) const {
  if (trees_.front().kind != Kind::kFree) return a < b;
  return load_native<uint64_t>(a.data()) < load_native<uint64_t>(b.data());
}

Status LmdbCheck::begin_tree() {
  const LmdbTree& said = trees_.front().said;
  if (said.root == LmdbTree::kNoPage) return end_tree();
  if (said.depth == 0 || said.depth > kLmdbTreeLevelsMax)
    return damaged(said.root, "invalid tree depth");
  levels_.resize(said.depth + size_t{1});
  levels_[0].add({said.root, 0, {}, {}});
  return {};
}

Status LmdbCheck::end_tree() {
  Tree& tree = trees_.front();
  tree.found.depth = tree.said.root == LmdbTree::kNoPage ? uint16_t{0} : tree.said.depth;
  const LmdbTree &said = tree.said, &found = tree.found;
  if (said.entries != found.entries || said.branches != found.branches ||
      said.leaves != found.leaves || said.overflows != found.overflows || said.depth != found.depth)
    return fail(ErrorCode::kCorrupt,
                fmt::format("{} has {} in {}, but its header specifies {} and {}", file_->name(),
                            human_count(found.entries, "row"),
                            human_count(found.branches + found.leaves + found.overflows, "page"),
                            human_count(said.entries, "row"),
                            human_count(said.branches + said.leaves + said.overflows, "page")));
  if (tree.kind == Kind::kRows) found_.rows += found.entries;
  trees_.erase(trees_.begin());
  levels_.clear();
  return {};
}

Status LmdbCheck::check_keys(const LmdbPage& page, const LmdbSweep::Stop& stop) const {
  std::string_view last;
  for (size_t i = page.leaf ? 0 : 1; i < page.nodes; ++i) {  // a branch's first node has no key
    const std::string_view key = page.node(i).key;
    if (trees_.front().kind == Kind::kFree && key.size() != sizeof(uint64_t))
      return damaged(page.number, "invalid key length in the free list");
    const bool too_low =
        last.empty() ? !stop.low.empty() && before(key, stop.low) : !before(last, key);
    if (key.empty() || too_low) return damaged(page.number, "keys are out of order");
    last = key;
  }
  if (!last.empty() && !stop.high.empty() && !before(last, stop.high))
    return damaged(page.number, "keys are out of order");
  return {};
}

Status LmdbCheck::check_page(const LmdbSweep::Stop& stop) {
  Tree& tree = trees_.front();
  TRY_STATUS(take(stop.page, 1, "a tree page"));
  TRY(const LmdbPage page, file_->page(stop.page, level_ + 1 == tree.said.depth));
  ++found_.pages;
  found_.bytes += page.bytes.size();
  ++(page.leaf ? tree.found.leaves : tree.found.branches);
  TRY_STATUS(check_keys(page, stop));
  for (size_t i = 0; i < page.nodes; ++i) {
    const LmdbNode node = page.node(i);
    if (page.leaf) {
      TRY_STATUS(check_entry(page, node));
    } else {
      levels_[level_ + 1].add({node.size, 0, i == 0 ? stop.low : node.key,
                               i + 1 == page.nodes ? stop.high : page.node(i + 1).key});
    }
  }
  return {};
}

Status LmdbCheck::check_entry(const LmdbPage& page, const LmdbNode& node) {
  ++trees_.front().found.entries;
  if (trees_.front().kind == Kind::kMain) return add_database(page.number, node);
  if (node.flags == 0) return check_value(page.number, node.key, node.value);
  if (node.flags != LmdbNode::kLongValue) return damaged(page.number, "unexpected row type");
  TRY(const uint64_t first_page, file_->long_value_at(page, node));
  levels_.back().add({first_page, static_cast<uint32_t>(node.size), node.key, {}});
  return {};
}

Status LmdbCheck::check_long_value(const LmdbSweep::Stop& stop) {
  TRY(const uint32_t pages, file_->read_long_value(stop.page, stop.value_bytes, overflow_));
  TRY_STATUS(take(stop.page, pages, "an overflow page"));
  trees_.front().found.overflows += pages;
  found_.pages += pages;
  found_.bytes += pages * file_->state().page_bytes;
  return check_value(stop.page, stop.low, overflow_);
}

Status LmdbCheck::check_value(uint64_t page, std::string_view key, std::string_view value) {
  const Tree& tree = trees_.front();
  if (tree.kind == Kind::kFree) return check_free(page, value);
  if (!row_intact(tree.rows, key, value)) return damaged(page, "row checksum mismatch");
  if (on_row && tree.rows == RowKind::kRoot) on_row(key, value.substr(kRowCrcBytes));
  return {};
}

Status LmdbCheck::check_free(uint64_t page, std::string_view list) {
  uint64_t count = list.size() < 8 ? LmdbTree::kNoPage : load_native<uint64_t>(list.data());
  if (count > list.size() / 8 - 1) return damaged(page, "the free page list is truncated");
  uint64_t above = LmdbTree::kNoPage;
  for (uint64_t i = 1; i <= count; ++i) {
    const auto listed = load_native<uint64_t>(list.data() + 8 * i);
    if (listed >= above) return damaged(page, "the free page list is out of order");
    above = listed;
    TRY_STATUS(take(listed, 1, "a free page"));
  }
  return {};
}

Status LmdbCheck::add_database(uint64_t page, const LmdbNode& node) {
  if (node.flags != LmdbNode::kDatabase || node.value.size() != LmdbTree::kBytes)
    return damaged(page, "invalid database record");
  const LmdbTree db = LmdbTree::parse(node.value.data());
  if (db.flags != 0) return damaged(page, "unexpected database flags");
  RowKind kind;
  if (node.key == "rows")
    kind = RowKind::kRoot;
  else if (node.key == "long")
    kind = RowKind::kLong;
  else if (node.key == "meta")
    kind = RowKind::kMeta;
  else
    return damaged(page, "reference to an unknown database");
  trees_.push_back({Kind::kRows, db, kind});
  return {};
}

// Reads a page or a long value, or changes the level. REQUIRES: a tree is left.
Status LmdbCheck::advance() {
  if (levels_.empty()) return begin_tree();
  LmdbSweep& here = levels_[level_];
  const bool at_values = level_ + 1 == levels_.size();
  if (!at_values && !levels_[level_ + 1].empty() &&
      (here.empty() || levels_[level_ + 1].memory_bytes() >= sweep_bytes_)) {
    ++level_;
    return {};
  }
  if (here.empty()) {
    if (level_ == 0) return end_tree();
    --level_;
    return {};
  }
  const LmdbSweep::Stop stop = here.next(*file_);
  TRY_STATUS(at_values ? check_long_value(stop) : check_page(stop));
  here.pop();
  return {};
}

Result<bool> LmdbCheck::step(uint64_t bytes) {
  const uint64_t until = found_.bytes + std::max<uint64_t>(bytes, 1);
  while (!trees_.empty() && found_.bytes < until) {
    TRY_STATUS(advance());
  }
  return trees_.empty();
}

Result<LmdbCheck::Outline> LmdbCheck::outline() {
  while (!trees_.empty() && trees_.front().kind != Kind::kRows) {
    TRY_STATUS(advance());
  }
  Outline outline{{}, used_};
  for (const Tree& tree : trees_) outline.trees[tree.rows] = tree.said;
  return outline;
}

Result<LmdbCheck::Found> check_lmdb_file(const std::string& file) {
  TRY(std::unique_ptr<LmdbCheck> check, LmdbCheck::open(file, std::nullopt));
  for (bool done = false; !done;) {
    TRY(done, check->step(kGiB));
  }
  return check->found();
}

}  // namespace covey

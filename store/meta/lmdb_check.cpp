#include "store/meta/lmdb_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/human.h"
#include "base/core/limits.h"

namespace covey {

Result<std::unique_ptr<LmdbCheck>> LmdbCheck::open(std::string file,
                                                   std::optional<uint64_t> transaction) {
  TRY(std::unique_ptr<LmdbFile> opened, LmdbFile::open(std::move(file), transaction));
  return std::make_unique<LmdbCheck>(std::move(opened));
}

LmdbCheck::LmdbCheck(std::shared_ptr<const LmdbFile> file)
    : file_(std::move(file)),
      used_(file_->pages(), false),
      trees_{{Kind::kFree, file_->state().free}, {Kind::kMain, file_->state().main}} {
  stack_.reserve(kLmdbTreeLevelsMax);  // frames do not move
}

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
  begun_ = true;
  last_.clear();
  floor_.clear();
  if (said.root == LmdbTree::kNoPage) return {};
  if (said.depth == 0 || said.depth > kLmdbTreeLevelsMax)
    return damaged(said.root, "invalid tree depth");
  return enter(said.root);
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
  begun_ = false;
  return {};
}

Status LmdbCheck::enter(uint64_t page) {
  Tree& tree = trees_.front();
  TRY_STATUS(take(page, 1, "a tree page"));
  TRY(LmdbPage read, file_->page(page, stack_.size() + 1 == tree.said.depth));
  ++found_.pages;
  found_.bytes += read.bytes.size();
  for (size_t i = read.leaf ? 0 : 1; tree.kind == Kind::kFree && i < read.nodes; ++i)
    if (read.node(i).key.size() != sizeof(uint64_t))
      return damaged(page, "invalid key length in the free list");
  ++(read.leaf ? tree.found.leaves : tree.found.branches);
  if (!read.leaf) file_->prefetch(read, 0, read.nodes);
  stack_.push_back({std::move(read)});
  return {};
}

// To the next page below a branch: all keys so far are below its first key, all that follow are
// not.
Status LmdbCheck::descend(Frame& frame) {
  const size_t i = frame.at++;
  const LmdbNode to = frame.node(i);
  if (i > 0) {
    bool low =
        (!last_.empty() && !before(last_, to.key)) || (!floor_.empty() && before(to.key, floor_));
    if (low) return damaged(frame.number, "keys are out of order");
    floor_ = to.key;
  }
  return enter(to.size);
}

Status LmdbCheck::check_leaf(const Frame& frame) {
  for (size_t i = 0; i < frame.nodes; ++i) {
    const LmdbNode here = frame.node(i);
    if ((!last_.empty() && !before(last_, here.key)) ||
        (!floor_.empty() && before(here.key, floor_)) || here.key.empty())
      return damaged(frame.number, "keys are out of order");
    last_ = here.key;
    ++trees_.front().found.entries;
    TRY_STATUS(check_entry(frame, here));
  }
  return {};
}

Result<std::string_view> LmdbCheck::value_of(const Frame& frame, const LmdbNode& node) {
  if (!(node.flags & LmdbNode::kLongValue)) return node.value;
  TRY(const uint64_t page, file_->long_value_at(frame, node));
  TRY(const uint32_t pages, file_->read_long_value(page, node.size, overflow_));
  TRY_STATUS(take(page, pages, "an overflow page"));
  trees_.front().found.overflows += pages;
  found_.pages += pages;
  found_.bytes += pages * file_->state().page_bytes;
  return std::string_view(overflow_);
}

Status LmdbCheck::check_entry(const Frame& frame, const LmdbNode& node) {
  const Kind kind = trees_.front().kind;
  if (kind == Kind::kMain) return add_database(frame, node);
  if ((node.flags & ~LmdbNode::kLongValue) != 0)
    return damaged(frame.number, "unexpected row type");
  TRY(std::string_view value, value_of(frame, node));
  if (kind == Kind::kFree) return check_free(frame, value);
  if (!row_intact(trees_.front().rows, node.key, value))
    return damaged(frame.number, "row checksum mismatch");
  return {};
}

Status LmdbCheck::check_free(const Frame& frame, std::string_view list) {
  uint64_t count = list.size() < 8 ? LmdbTree::kNoPage : load_native<uint64_t>(list.data());
  if (count > list.size() / 8 - 1) return damaged(frame.number, "the free page list is truncated");
  uint64_t above = LmdbTree::kNoPage;
  for (uint64_t i = 1; i <= count; ++i) {
    uint64_t page = load_native<uint64_t>(list.data() + 8 * i);
    if (page >= above) return damaged(frame.number, "the free page list is out of order");
    above = page;
    TRY_STATUS(take(page, 1, "a free page"));
  }
  return {};
}

Status LmdbCheck::add_database(const Frame& frame, const LmdbNode& node) {
  if (node.flags != LmdbNode::kDatabase || node.value.size() != LmdbTree::kBytes)
    return damaged(frame.number, "invalid database record");
  const LmdbTree db = LmdbTree::parse(node.value.data());
  if (db.flags != 0) return damaged(frame.number, "unexpected database flags");
  RowKind kind;
  if (node.key == "rows")
    kind = RowKind::kRoot;
  else if (node.key == "long")
    kind = RowKind::kLong;
  else if (node.key == "meta")
    kind = RowKind::kMeta;
  else
    return damaged(frame.number, "reference to an unknown database");
  trees_.push_back({Kind::kRows, db, kind});
  return {};
}

// Reads a page, or leaves one. REQUIRES: a tree is left.
Status LmdbCheck::advance() {
  if (!begun_) return begin_tree();
  if (stack_.empty()) return end_tree();
  Frame& top = stack_.back();
  if (!top.leaf && top.at < top.nodes) return descend(top);
  const Frame done = std::move(top);
  stack_.pop_back();
  return done.leaf ? check_leaf(done) : Status();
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
  check->read_ahead();
  for (bool done = false; !done;) {
    TRY(done, check->step(kGiB));
  }
  return check->found();
}

}  // namespace covey

#include "features/replication/core/shortcut.h"

#include <algorithm>

#include "store/objects/tables/keys.h"

namespace covey {
namespace {

constexpr size_t kShortcutPage = 128;

bool goes_first(const rows::LinkRow& link, std::string_view key) {
  return link.first().empty() ||
         std::any_of(link.first().begin(), link.first().end(),
                     [key](const std::string& prefix) { return key.starts_with(prefix); });
}

}  // namespace

void Shortcut::begin(const Rank& cursor) { on_ = true, top_ = cursor; }

void Shortcut::end() {
  on_ = false;
  ranges_ = {}, page_ = {};
}

bool Shortcut::stale() const {
  return on_ && ((page_.empty() && !ranges_.empty()) || positions_.count(stream_, top_, 1) > 0);
}

void Shortcut::put_back(const std::vector<Waiting>& things) {
  if (!on_ || things.empty()) return;
  if (!page_.empty()) ranges_.push_back({below(page_.front().position), page_.back().position});
  page_.clear();
  ranges_.push_back({below(things.back().position), things.front().position});
}

// Positions can only be read forwards. So one pass notes where each page begins.
Task<Status> Shortcut::fetch(LinkRef link, Rank cursor) {
  if (!page_.empty()) ranges_.push_back({below(page_.front().position), page_.back().position});
  page_.clear();
  for (bool more = true; more && on_;) {
    CO_TRY(Positions::Page found, positions_.read(stream_, top_, kLastRank, kShortcutPage));
    if (found.all.empty()) break;
    ranges_.push_back({top_, found.all.back().position});
    top_ = ranges_.back().last, more = found.cut;
    if (more) co_await runtime_.loop.yield();
  }
  while (page_.empty() && !ranges_.empty()) {
    Range range = ranges_.back();
    ranges_.pop_back();
    range.after = std::max(range.after, cursor);
    if (range.after < range.last) {
      CO_TRY_STATUS(read(range, *link));
    }
    if (page_.empty()) co_await runtime_.loop.yield();
  }
  co_return Status();
}

Status Shortcut::read(const Range& range, const rows::LinkRow& link) {
  TRY(Positions::Page found, positions_.read(stream_, range.after, range.last, kShortcutPage));
  for (const Positions::At& at : found.all) {
    const std::optional<Thing> thing = thing_of(at.key);
    rows::ChangeRow change;
    if (!thing || !at.row || at.row->rank != at.position || !change.ParseFromString(at.row->row))
      continue;
    std::string key = thing->head.substr(kShardPrefixBytes);
    if (!goes_first(link, key)) continue;
    page_.push_back(waiting_of(std::move(key), change));
    page_.back().position = at.position;
  }
  return {};
}

}  // namespace covey

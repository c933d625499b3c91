#include "store/register/ranges.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "base/core/seeded_bug.h"
#include "store/register/full_quorum.h"
#include "store/register/walk.h"

namespace covey {

namespace {

constexpr Duration kRangeRetryPause = std::chrono::milliseconds(5);
constexpr Duration kRangeStep = std::chrono::milliseconds(1500);
constexpr Duration kRangeHedgeAfter = std::chrono::milliseconds(100);
constexpr size_t kReadsAtOnce = 32;

// Adds live rows in key order, folding them; knows where to go on.
class PageMaker {
 public:
  explicit PageMaker(const RangeQuery& query) : query_(query) {
    page.items.reserve(std::min(query.limit, kListKeysMax));
  }

  // False: the page is full, and goes on at this key.
  bool add(std::string&& key, std::string&& row) {
    size_t fold = folded_prefix(key, query_.delimiter, query_.delimiter_from);
    if (fold > 0 && !page.items.empty() && page.items.back().is_prefix &&
        std::string_view(key).substr(0, fold) == page.items.back().key)
      return true;
    if (page.items.size() == query_.limit) {
      page.truncated = true;
      page.next = fold > 0 ? std::max(query_.begin, key.substr(0, fold)) : key;
      return false;
    }
    if (fold > 0) key.resize(fold), row.clear();
    page.items.push_back({std::move(key), std::move(row), fold > 0});
    return true;
  }
  void cut_after(const std::string& last) {
    if (page.truncated) return;
    page.truncated = true;
    size_t fold = 0;
    if (!page.items.empty() && page.items.back().is_prefix &&
        last.starts_with(page.items.back().key))
      fold = page.items.back().key.size();
    page.next = fold > 0 ? prefix_end(last.substr(0, fold)) : last + '\0';
    if (page.next.empty() || (!query_.end.empty() && page.next >= query_.end)) {
      page.truncated = false;
      page.next.clear();
    }
  }

  RangePage page;

 private:
  const RangeQuery& query_;
};

RangePage page_of(const RangeQuery& query, Reply walk) {
  PageMaker maker(query);
  for (Visit& visit : walk.visits)
    if (visit.live && !maker.add(std::move(visit.key), std::move(visit.row))) break;
  if (walk.cut) maker.cut_after(walk.last);
  return std::move(maker.page);
}

// A row is chosen if a full quorum has it, committed or not.
void clear_doubts(Reply& walk) {
  for (Visit& visit : walk.visits) visit.in_doubt = false;
}

// What the lists of two say of a key.
struct Both {
  const Visit* mine = nullptr;
  const Visit* theirs = nullptr;
  bool differ() const { return !mine || !theirs || mine->rank != theirs->rank || mine->in_doubt; }
};
using BothLists = std::map<std::string_view, Both>;

// The keys from `begin` on that differ. Of those that fold into one prefix the first will do.
std::vector<std::string> differing(const BothLists& keys, std::string_view begin,
                                   const RangeQuery& query) {
  std::vector<std::string> found;
  std::string_view prefix;
  for (auto at = keys.find(begin); at != keys.end() && found.size() < kReadsAtOnce; ++at) {
    const auto& [key, both] = *at;
    const size_t fold = folded_prefix(key, query.delimiter, query.delimiter_from);
    if (!both.differ() || (fold > 0 && key.substr(0, fold) == prefix)) continue;
    prefix = key.substr(0, fold);
    found.emplace_back(key);
  }
  return found;
}

}  // namespace

RangeRequest RangeReader::request_of(const RangeQuery& query) {
  RangeRequest q;
  q.key.table = query.table;
  q.key.partition = query.partition;
  q.key.key = query.begin;
  q.end = query.end;
  q.limit = query.limit + 1;  // one more tells whether the page is the last
  q.delimiter = query.delimiter;
  q.delimiter_from = static_cast<uint32_t>(query.delimiter_from);
  q.with_hidden = query.with_hidden;
  q.fence = query.fence;
  return q;
}

Task<Result<RangePage>> RangeReader::settle_doubts(RangeQuery query, Reply walk,
                                                   TimePoint deadline) {
  if (std::ranges::none_of(walk.visits, &Visit::in_doubt))
    co_return page_of(query, std::move(walk));
  Reply same = walk;
  co_return co_await settle_range(std::move(query), std::move(walk), std::move(same),
                                  &KeyReader::read, deadline);
}

Task<Attempt<Reply>> RangeReader::walk_of(NodeId node, RangeRequest query, TimePoint deadline) {
  Reply reply = co_await calls_.ask(node, query, deadline);
  if (reply.answer == Answer::kStale) co_return bucket_changed();
  if (reply.answer != Answer::kYes)
    co_return try_again({ErrorCode::kUnavailable, std::move(reply.message), {}});
  co_return std::move(reply);
}

void RangeReader::ask(Replies& replies, const NodeId& node, const RangeRequest& query,
                      TimePoint deadline) {
  if (node == calls_.self()) return calls_.ask_self(replies, query);
  calls_.ask(replies, node, encode_request(query), deadline);
}

Task<Attempt<Replies>> RangeReader::walk_elsewhere(ReplicasRef at, std::vector<NodeId> order,
                                                   RangeRequest query, TimePoint deadline) {
  Replies replies;
  const TimePoint late = calls_.within(kRangeHedgeAfter, deadline);
  size_t asked = 1;
  while (true) {
    const size_t heard = replies.answers().size();
    if (!replies.who(is_stale).empty()) co_return bucket_changed();
    std::vector<NodeId> hoped = replies.who(said_yes);
    hoped.push_back(order[0]);
    if (at->sets.quorum(hoped)) break;
    hoped.insert(hoped.end(), replies.silent().begin(), replies.silent().end());
    const TimePoint now = calls_.clock().now();
    for (; asked < order.size() && (now >= late || !at->sets.quorum(hoped)); ++asked) {
      ask(replies, order[asked], query, deadline);
      hoped.push_back(order[asked]);
    }
    if (replies.answers().size() > heard) continue;  // this node answers at once
    if (replies.complete() || now >= deadline) break;
    co_await calls_.more(replies, asked == order.size() ? deadline : late);
  }
  co_return replies;
}

Task<Result<RangePage>> RangeReader::range(RangeQuery query, TimePoint deadline) {
  if (query.limit == 0) co_return RangePage{};
  for (int tries = 0; calls_.in_time(deadline); ++tries) {
    if (tries > 0) co_await calls_.pause(kRangeRetryPause);
    CO_TRY(ReplicasRef at, calls_.replicas(query.partition));
    auto page = co_await range_once(query, at, deadline);
    if (page) co_return std::move(*page);
    if (!page.error().again) co_return std::unexpected<Error>(std::move(page.error().error));
  }
  co_return std::unexpected<Error>(no_quorum());
}

Task<Attempt<RangePage>> RangeReader::range_once(RangeQuery query, ReplicasRef at,
                                                 TimePoint deadline) {
  const TimePoint until = calls_.within(*at, kRangeStep, deadline);
  std::vector<NodeId> order = calls_.nearest(*at);
  RangeRequest request = request_of(query);
  request.epoch = at->epoch;
  request.range_want = RangeWant::kRows;
  Attempt<Reply> mine = try_again();
  auto first = order.begin();
  for (; first != order.end(); ++first) {
    mine = co_await walk_of(*first, request, until);
    if (mine || !mine.error().again) break;
  }
  if (!mine) co_return std::unexpected<Setback>(std::move(mine.error()));
  std::rotate(order.begin(), first, first + 1);

  // The same walk elsewhere, as far as this one went.
  request.stop = mine->cut ? mine->last : std::string();
  request.limit = UINT64_MAX;
  request.range_want = RangeWant::kDigest;
  auto walks = co_await walk_elsewhere(at, order, request, until);
  if (!walks) co_return std::unexpected<Setback>(std::move(walks.error()));
  std::vector<NodeId> agree{order[0]}, differ, answered{order[0]};
  for (const auto& [node, theirs] : walks->answers()) {
    if (!said_yes(theirs)) continue;
    // A walk that was cut among tombstones has not seen what follows them, whatever its digest is.
    (theirs.digest == mine->digest && !theirs.cut ? agree : differ).push_back(node);
    answered.push_back(node);
  }
  const NodeMask named =
      SEEDED_BUG("lease-plain-listing") ? 0 : mine->named | named_in(walks->answers());
  if (at->sets.quorum(agree) || SEEDED_BUG("register-listing-unsettled")) {
    if (at->covers(named, agree)) co_return page_of(query, std::move(*mine));
    co_return co_await settle_doubts(std::move(query), std::move(*mine), deadline);
  }
  // Too few answered: a key that none of these has may still be there (while joint, one replica of
  // the new set that differs is no quorum of the old one).
  const bool enough = at->sets.quorum(answered) || SEEDED_BUG("register-listing-below-quorum");
  if (!enough || differ.empty()) co_return try_again();

  // Whatever is not the same in all lists is settled. Keys that are equal in the lists of a quorum
  // are agreed.
  auto theirs = co_await merged_walk(std::move(differ), std::move(request), until);
  if (!theirs) co_return std::unexpected<Setback>(std::move(theirs.error()));
  if (at->covers(named | theirs->named, answered)) clear_doubts(*mine);
  co_return co_await settle_range(std::move(query), std::move(*mine), std::move(*theirs),
                                  &KeyReader::read, deadline);
}

Task<Result<RangePage>> RangeReader::range_left(RangeQuery query, TimePoint deadline) {
  const TimePoint until = calls_.within(kRangeStep, deadline);
  if (query.limit == 0) co_return RangePage{};
  CO_TRY(ReplicasRef at, calls_.replicas_for_looking(query.partition));
  RangeRequest request = request_of(query);
  request.epoch = at->epoch;
  request.range_want = RangeWant::kRows;
  std::optional<Reply> mine;
  std::vector<NodeId> others;
  for (const NodeId& node : calls_.nearest(*at)) {
    if (!calls_.healthy(node)) continue;
    if (mine) {
      others.push_back(node);
      continue;
    }
    auto walk = co_await walk_of(node, request, until);
    if (!walk && !walk.error().again) co_return bucket_changed();
    if (walk) mine = std::move(*walk);
  }
  if (!mine)
    co_return fail(ErrorCode::kUnavailable,
                   "none of the nodes that store this data are responding");
  if (others.empty()) co_return page_of(query, std::move(*mine));
  request.stop = mine->cut ? mine->last : std::string();
  request.limit = UINT64_MAX;
  auto theirs = co_await merged_walk(std::move(others), std::move(request), until);
  if (!theirs) co_return page_of(query, std::move(*mine));
  clear_doubts(*mine);
  co_return co_await settle_range(std::move(query), std::move(*mine), std::move(*theirs),
                                  &KeyReader::read_left, deadline);
}

Task<Attempt<Reply>> RangeReader::merged_walk(std::vector<NodeId> nodes, RangeRequest query,
                                              TimePoint deadline) {
  query.range_want = RangeWant::kRanks;
  Replies replies;
  for (const NodeId& node : nodes) ask(replies, node, query, deadline);
  bool more = true;
  while (more) more = co_await calls_.more(replies, deadline);
  Reply all;
  std::map<std::string, Visit> merged;
  for (const NodeId& node : nodes) {
    const Reply* walk = replies.from(node);
    if (!walk || !said_yes(*walk)) co_return try_again();
    all.named |= walk->named;
    if (walk->cut && (!all.cut || walk->last < all.last)) {
      all.cut = true;
      all.last = walk->last;
    }
    const bool first = node == nodes.front();
    std::set<std::string_view> met;
    for (const Visit& visit : walk->visits) {
      met.insert(visit.key);
      auto [it, fresh] = merged.try_emplace(visit.key, visit);
      if (!first && (fresh || it->second.rank != visit.rank)) it->second.rank = Rank{};
      it->second.skipped = it->second.skipped || visit.skipped;
    }
    for (auto& [key, visit] : merged)
      if (!met.contains(key)) visit.rank = Rank{};
  }
  for (auto& [key, visit] : merged) all.visits.push_back(std::move(visit));
  co_return std::move(all);
}

Task<Result<RangePage>> RangeReader::settle_range(RangeQuery query, Reply mine, Reply theirs,
                                                  ReadKey read, TimePoint deadline) {
  // Only up to the smallest last key of the lists that ended at a limit.
  std::string end;
  bool cut = mine.cut || theirs.cut;
  if (mine.cut) end = mine.last;
  if (theirs.cut && (!mine.cut || theirs.last < end)) end = theirs.last;
  BothLists keys;
  for (const Visit& visit : mine.visits) keys[visit.key].mine = &visit;
  for (const Visit& visit : theirs.visits) keys[visit.key].theirs = &visit;
  if (cut) keys.erase(keys.upper_bound(end), keys.end());
  std::map<std::string, ReadResult> read_now;  // of keys that differ
  PageMaker maker(query);
  for (const auto& [view, both] : keys) {
    std::string key(view);
    size_t fold = folded_prefix(key, query.delimiter, query.delimiter_from);
    bool have_prefix = fold > 0 && !maker.page.items.empty() && maker.page.items.back().is_prefix &&
                       maker.page.items.back().key == view.substr(0, fold);
    if (have_prefix) continue;
    if (!both.differ()) {
      if (both.mine->live && !maker.add(std::move(key), std::string(both.mine->row))) break;
      continue;
    }
    if (!read_now.contains(key)) {
      std::vector<std::string> unread = differing(keys, view, query);
      CO_TRY(std::vector<ReadResult> rows, co_await read_all(query, unread, read, deadline));
      for (size_t i = 0; i < unread.size(); ++i)
        read_now.emplace(std::move(unread[i]), std::move(rows[i]));
    }
    ReadResult& now = read_now.find(key)->second;
    if (now.row && (!now.hidden || query.with_hidden)) {
      if (!maker.add(std::move(key), std::move(*now.row))) break;
      continue;
    }
    bool skipped = (both.mine && both.mine->skipped) || (both.theirs && both.theirs->skipped);
    if (skipped && !SEEDED_BUG("register-prefix-lost")) {
      // This key hid the rest of its prefix from a walk, and it is gone: look again behind it.
      maker.page.truncated = true;
      maker.page.next = key + '\0';
      break;
    }
  }
  if (cut) maker.cut_after(end);
  co_return std::move(maker.page);
}

Task<Result<std::vector<ReadResult>>> RangeReader::read_all(RangeQuery query,
                                                            std::vector<std::string> keys,
                                                            ReadKey read, TimePoint deadline) {
  std::vector<Task<Result<ReadResult>>> asked;
  for (std::string& key : keys) {
    RegisterKey at{query.table, query.partition, std::move(key)};
    asked.push_back((reader_.*read)(std::move(at), false, query.fence, deadline));
  }
  return together(std::move(asked));
}

}  // namespace covey

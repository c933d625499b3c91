#include "store/register/confirmation.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr size_t kAnswerBytesMax = 64 * kKiB;  // renewals wait behind it on a slow line

// Unlike a listing, this has the tombstones: a replica that lacks one would take an older row.
Result<Reply> ranks_of(Kv& kv, const std::string& begin, const std::string& end, size_t limit) {
  Reply ranks;
  auto it = kv.scan(begin, end);
  for (; it->valid() && ranks.visits.size() < limit; it->next()) {
    TRY(const EntryView row, view_entry(it->value()));
    if (row.tombstone && SEEDED_BUG("lease-tombstone-is-missing")) continue;
    ranks.digest = XXH3_64bits_withSeed(it->key().data(), it->key().size(), ranks.digest);
    ranks.digest = XXH3_64bits_withSeed(row.rank_bytes.data(), row.rank_bytes.size(), ranks.digest);
    ranks.visits.push_back({std::string(it->key()), row.rank, !(row.tombstone && row.committed)});
  }
  TRY_STATUS(it->status());
  ranks.cut = it->valid();
  return ranks;
}

}  // namespace

void KeyRanges::add(std::string begin, std::string end) {
  if (begin >= end) return;
  if (bytes_ > kConfirmedBytesMax) *this = KeyRanges();
  auto it = ranges_.upper_bound(begin);
  if (it != ranges_.begin() && std::prev(it)->second >= begin) --it;
  for (; it != ranges_.end() && it->first <= end; it = ranges_.erase(it)) {
    bytes_ -= it->first.size() + it->second.size();
    begin = std::min(begin, it->first), end = std::max(end, it->second);
  }
  bytes_ += begin.size() + end.size();
  ranges_.emplace(std::move(begin), std::move(end));
}

std::string KeyRanges::reach(const std::string& key) const {
  const auto after = ranges_.upper_bound(key);
  return after == ranges_.begin() ? key : std::max(key, std::prev(after)->second);
}

std::string KeyRanges::next(const std::string& key, const std::string& end) const {
  const auto after = ranges_.upper_bound(key);
  return after == ranges_.end() ? end : std::min(end, after->first);
}

Result<ConfirmRequest> confirmation_of(Kv& kv, PartitionId partition, std::string begin,
                                       const std::string& end) {
  TRY(const Reply own, ranks_of(kv, begin, end, kConfirmRows));
  ConfirmRequest question;
  question.key.partition = partition;
  question.key.key = std::move(begin);
  question.end = own.cut ? own.visits.back().key + '\0' : end;
  question.digest = own.digest;
  return question;
}

Reply answer_confirmation(Kv& kv, Acceptor& acceptor, const ConfirmRequest& question) {
  if (auto refused = acceptor.fenced(question.key.partition, question.fence))
    if (!SEEDED_BUG("lease-fence-unconfirmed")) return std::move(refused->reply);
  auto ranks = ranks_of(kv, question.key.key, question.end, 2 * kConfirmRows);
  if (!ranks) return refusal(ranks.error()).reply;
  if (!ranks->cut && ranks->digest == question.digest) return {};
  size_t rows = 0;
  for (size_t bytes = 0; rows < ranks->visits.size() && bytes < kAnswerBytesMax; ++rows)
    bytes += ranks->visits[rows].key.size() + kSortableRankBytes;
  ranks->cut = ranks->cut || rows < ranks->visits.size();
  ranks->visits.resize(rows);
  if (ranks->cut) ranks->last = ranks->visits.back().key;
  return std::move(*ranks);
}

std::vector<std::string> keys_behind(Acceptor& acceptor, PartitionId partition,
                                     const Reply& answer) {
  std::vector<std::string> behind;
  for (const Visit& theirs : answer.visits) {
    if (theirs.key.size() < kStorePrefixBytes) continue;
    const RegisterKey key{static_cast<TableId>(theirs.key[0]), partition,
                          theirs.key.substr(kStorePrefixBytes)};
    const Reply own = acceptor.read(key, Want::kRank, Fence{}).reply;
    // The floor keeps older rows out. It stands for a committed tombstone, and for no other row.
    const Rank& has = own.present ? own.entry.rank : theirs.live ? Rank{} : own.floor;
    if (own.answer != Answer::kYes || has < theirs.rank) behind.push_back(theirs.key);
  }
  return behind;
}

}  // namespace covey

#include "store/register/leases.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/meta/keyspace.h"

namespace covey {
namespace {

// The grantor's clock may run a quarter faster than this one.
constexpr Duration kHeldFor = kLeaseTime * 4 / 5;
constexpr Duration kRequestDelay = std::chrono::milliseconds(2);  // a listing begins many leases
constexpr Duration kGiveBackWithin = std::chrono::milliseconds(300);
constexpr Duration kConfirmStep = std::chrono::seconds(2);
// So at most 72 writes in a row wait for a lease that nobody uses.
constexpr int kCreditMax = 64, kCreditMin = -8;
constexpr Duration kWritesEndAfter = std::chrono::seconds(1);
constexpr size_t kWantedMax = 32, kGenerationsMax = 1024;  // of one partition
constexpr int kPagesForListing = 16;

Reply not_leased() {
  return refusal({ErrorCode::kUnavailable, "this node does not hold a read lease", {}}).reply;
}

}  // namespace

// ---- which leases this node wants

void ReadLeases::set_enabled(bool enabled) {
  enabled_ = enabled;
  if (!enabled) drop_all();
}

void ReadLeases::drop_all() {
  leases_.clear();
  changed_.set();
}

Task<void> ReadLeases::give_back() {
  set_enabled(false);
  const TimePoint until = calls_.within(kGiveBackWithin);
  while ((renewing_ || renewals_under_way_ > 0) && calls_.in_time(until))
    co_await calls_.pause(kRequestDelay);
}

size_t ReadLeases::held() const {
  return static_cast<size_t>(
      std::ranges::count_if(leases_, [this](const auto& one) { return is_valid(one.second); }));
}

void ReadLeases::count_write(PartitionId partition) {
  if (!enabled_) return;
  Use& use = uses_[partition];
  use.last_write = calls_.clock().now();
  use.credit = std::max(use.credit - 1, kCreditMin);
  if (use.credit == kCreditMin && leases_.erase(partition) > 0) changed_.set();
}

ReadLeases::Lease* ReadLeases::lease_for_read(PartitionId partition) {
  const auto at = calls_.replicas(partition);
  if (!enabled_ || !at || !(*at)->self_in || (*at)->alone() || !(*at)->sets.next.empty())
    return nullptr;
  Use& use = uses_[partition];
  use.last_read = calls_.clock().now();
  if (use.last_read - use.last_write > kWritesEndAfter) use.credit = std::max(use.credit, 0);
  use.credit = std::min(use.credit + 1, kCreditMax);
  auto found = leases_.find(partition);
  if (found != leases_.end() && found->second.epoch == (*at)->epoch) return &found->second;
  if (use.credit <= 0) return nullptr;
  begin(partition, **at);
  changed_.set();
  if (!std::exchange(renewing_, true)) scope_.spawn(renew_all());
  return &leases_[partition];
}

void ReadLeases::begin(PartitionId partition, const Replicas& at) {
  Lease& lease = leases_[partition];
  lease.epoch = at.epoch;
  lease.first_request = requests_ + 1;
  forget(lease);
  lease.grants.clear();
  const std::vector<NodeId> order = calls_.nearest(at);  // this node comes first
  for (size_t i = 1; i <= order.size() / 2; ++i) lease.grants[order[i]] = TimePoint{};
}

// ---- renewals

Task<void> ReadLeases::renew_all() {
  while (!leases_.empty() || !grantors_.empty()) {
    const bool slept = co_await scope_.sleep(calls_.clock(), kRequestDelay);
    if (!slept) break;
    changed_.reset();
    ask_grantors();
    if (!leases_.empty())
      co_await changed_.wait_until(calls_.clock(), calls_.clock().after(kRenewEvery));
  }
  renewing_ = false;
}

void ReadLeases::ask_grantors() {
  const TimePoint now = calls_.clock().now();
  std::erase_if(leases_, [&](const auto& one) {
    return one.second.epoch != calls_.epoch() || now - uses_[one.first].last_read > kLeaseIdle;
  });
  std::map<NodeId, std::vector<PartitionId>> lists;
  for (const NodeId& node : std::exchange(grantors_, {})) lists[node];
  for (auto& [partition, lease] : leases_) {
    const bool lost_grantor =
        !is_valid(lease) && std::ranges::any_of(lease.grants, [this](const auto& grant) {
          return !calls_.healthy(grant.first);
        });
    if (const auto at = calls_.replicas(partition); at && lost_grantor) begin(partition, **at);
    for (const auto& [node, until] : lease.grants) lists[node].push_back(partition);
  }
  ++requests_;
  for (auto& [node, partitions] : lists) {
    if (!partitions.empty()) grantors_.insert(node);
    LeaseRequest request;
    request.epoch = calls_.epoch();
    request.from_boot = boot_, request.number = requests_;
    request.partitions = std::move(partitions);
    scope_.spawn(renew(node, std::move(request)));
  }
}

Task<void> ReadLeases::renew(NodeId grantor, LeaseRequest request) {
  Clock& clock = calls_.clock();
  TimePoint until = clock.since_boot() + kHeldFor;
  ++renewals_under_way_;
  const Reply reply = co_await calls_.call(grantor, encode_request(request), clock.after(kHeldFor));
  --renewals_under_way_;
  if (!said_yes(reply)) co_return;
  const TimePoint now = clock.since_boot();
  if (SEEDED_BUG("lease-counts-from-arrival")) until = now + kLeaseTime;
  for (const PartitionId partition : request.partitions) {
    const auto found = leases_.find(partition);
    if (found == leases_.end()) continue;
    if (request.number < found->second.first_request && !SEEDED_BUG("lease-grant-after-drop"))
      continue;
    TimePoint& held_until = found->second.grants.at(grantor);
    // In a gap the grantor may have answered a write without naming this node.
    if (held_until <= now && !SEEDED_BUG("lease-keeps-confirmed") &&
        !SEEDED_BUG("lease-asked-before"))
      forget(found->second);
    held_until = std::max(held_until, until);
    start_confirming(partition);
  }
}

bool ReadLeases::is_valid(const Lease& lease) const {
  const TimePoint now = calls_.clock().since_boot();
  return std::ranges::all_of(lease.grants, [now](const auto& grant) { return now < grant.second; });
}

// ---- confirmations

void ReadLeases::forget(PartitionId partition) {
  if (const auto found = leases_.find(partition); found != leases_.end()) forget(found->second);
}

void ReadLeases::forget(Lease& lease) {
  if (lease.round == 0 || !SEEDED_BUG("lease-keeps-question")) lease.round = ++rounds_;
  lease.confirmed = KeyRanges();
  lease.generations.clear();
}

ReadLeases::Lease* ReadLeases::find(PartitionId partition, uint64_t round) {
  const auto found = leases_.find(partition);
  return found != leases_.end() && found->second.round == round ? &found->second : nullptr;
}

void ReadLeases::want(PartitionId partition, Lease& lease, std::string begin, Wanted wanted) {
  lease.wanted.insert_or_assign(std::move(begin), std::move(wanted));
  // A page reaches over the keys that follow its first one.
  if (lease.wanted.size() > kWantedMax) lease.wanted.erase(std::prev(lease.wanted.end()));
  start_confirming(partition);
}

void ReadLeases::start_confirming(PartitionId partition) {
  if (!leases_.at(partition).wanted.empty() && confirming_.insert(partition).second)
    scope_.spawn(confirm_wanted(partition));
}

Task<void> ReadLeases::confirm_wanted(PartitionId partition) {
  while (!scope_.stop_requested()) {
    const auto found = leases_.find(partition);
    if (found == leases_.end() || found->second.wanted.empty()) break;
    Lease& lease = found->second;
    if (!is_valid(lease) && !SEEDED_BUG("lease-asked-before")) break;
    auto first = lease.wanted.extract(lease.wanted.begin());
    std::string begin = std::move(first.key());
    Wanted wanted = std::move(first.mapped());
    const std::optional<std::string> next =
        co_await confirm_page(partition, lease.round, std::move(begin), wanted);
    const auto still = leases_.find(partition);
    if (next && *next < wanted.end && --wanted.pages > 0 && still != leases_.end())
      want(partition, still->second, *next, std::move(wanted));
  }
  confirming_.erase(partition);
}

Task<std::optional<std::string>> ReadLeases::confirm_page(PartitionId partition, uint64_t round,
                                                          std::string begin, Wanted wanted) {
  Lease* lease = find(partition, round);
  // An earlier page may have reached over the key that was missed.
  const std::string& needed_until = wanted.pages == 1 ? begin + '\0' : wanted.end;
  if (reach(*lease, begin, wanted.fence) >= needed_until) co_return std::nullopt;
  begin = std::min(lease->confirmed.reach(begin), wanted.end);
  const std::string until = lease->confirmed.next(begin, wanted.end);
  auto question = co_await kv_.read([&] { return confirmation_of(kv_, partition, begin, until); });
  lease = find(partition, round);
  if (!question || !lease) co_return std::nullopt;
  question->epoch = lease->epoch, question->fence = wanted.fence;

  const std::string head = encode_request(*question);
  const TimePoint deadline = calls_.within(kConfirmStep);
  std::vector<NodeId> asked;
  for (const auto& grant : lease->grants) asked.push_back(grant.first);
  if (SEEDED_BUG("lease-any-majority"))
    asked = {calls_.nearest(**calls_.replicas(partition)).back()};
  Replies replies;
  for (const NodeId& node : asked) calls_.ask(replies, node, head, deadline);
  co_await replies.rest();
  auto look_ups = [&] {
    for (const auto& [node, reply] : replies.answers())
      (void)keys_behind(replica_.acceptor(), partition, reply);
  };
  co_await kv_.load(look_ups);
  lease = find(partition, round);
  if (!lease || replies.who(said_yes).size() < replies.asked()) co_return std::nullopt;

  std::string end = std::move(question->end);
  std::set<std::string> behind;
  for (const auto& [node, reply] : replies.answers()) {
    if (reply.cut) end = std::min(end, reply.last + '\0');
    for (std::string& key : keys_behind(replica_.acceptor(), partition, reply))
      behind.insert(std::move(key));
  }
  for (const std::string& key : behind) {
    if (key >= end) break;
    lease->confirmed.add(std::exchange(begin, key + '\0'), key);
  }
  lease->confirmed.add(std::move(begin), end);
  if (lease->generations.size() >= kGenerationsMax) lease->generations.clear();
  const Fence& fence = wanted.fence;
  uint64_t& lowest = lease->generations.try_emplace(fence.bucket, fence.generation).first->second;
  lowest = std::min(lowest, fence.generation);
  co_return end;
}

// ---- reads

std::string ReadLeases::reach(const Lease& lease, const std::string& begin,
                              const Fence& fence) const {
  if (!is_valid(lease)) return begin;
  if (SEEDED_BUG("lease-unconfirmed")) return "\xff";
  const auto lowest = lease.generations.find(fence.bucket);
  if (lowest == lease.generations.end()) return begin;
  if (fence.generation < lowest->second && !SEEDED_BUG("lease-any-generation")) return begin;
  return lease.confirmed.reach(begin);
}

Reply ReadLeases::read(const RegisterKey& key, Want want_row, const Fence& fence) {
  Lease* const lease = lease_for_read(key.partition);
  if (!lease) return not_leased();
  std::string store_key = register_store_key(key);
  if (reach(*lease, store_key, fence) == store_key) {
    // A bucket's first keys are confirmed, too: in a small one, that is all of them.
    std::string first = register_store_prefix(key.table, key.partition);
    if (key.key.starts_with(fence.bucket.view())) first += fence.bucket.view();
    const Wanted rest{prefix_end(first), fence};
    want(key.partition, *lease, std::move(first), rest);
    want(key.partition, *lease, std::move(store_key), rest);
    return not_leased();
  }
  Reply own = replica_.acceptor().read(key, want_row, fence).reply;
  if (own.present && !own.entry.committed && !SEEDED_BUG("lease-in-doubt")) return not_leased();
  return own;
}

// The lease is needed when the walk begins. Rows only get newer after that.
Task<Reply> ReadLeases::range(RangeRequest query) {
  const PartitionId partition = query.key.partition;
  Lease* const lease = lease_for_read(partition);
  if (!lease) co_return not_leased();
  const std::string base = register_store_prefix(query.key.table, partition);
  const std::string begin = base + query.key.key;
  Wanted rest{query.end.empty() ? prefix_end(base) : base + query.end, query.fence,
              kPagesForListing};
  const std::string confirmed_until = reach(*lease, begin, query.fence);
  if (confirmed_until > begin) {
    Reply walk = co_await replica_.answer(query);
    if (confirmed_until >= (walk.cut ? base + walk.last + '\0' : rest.end)) co_return walk;
  }
  if (const auto still = leases_.find(partition); still != leases_.end())
    want(partition, still->second, confirmed_until, std::move(rest));
  co_return not_leased();
}

}  // namespace covey

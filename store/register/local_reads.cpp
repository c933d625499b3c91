#include "store/register/local_reads.h"

#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/register/full_quorum.h"

namespace covey {
namespace {

// Then a quorum is asked, which may have quicker disks.
constexpr Duration kColdLeasedRead = std::chrono::milliseconds(20);
constexpr Duration kQuorumPatience = std::chrono::seconds(1);  // of a read that may be stale

}  // namespace

std::optional<NodeId> LocalReads::lease_holder(PartitionId partition) const {
  if (!leases_.enabled()) return std::nullopt;
  const auto at = calls_.replicas(partition);
  return at && !(*at)->alone() ? near_.find(**at) : std::nullopt;
}

bool LocalReads::has_reachable_quorum(const Replicas& at) const {
  std::vector<NodeId> reachable = at.all;
  std::erase_if(reachable, [this](const NodeId& node) { return !calls_.is_reachable(node); });
  return at.sets.quorum(reachable);
}

Task<bool> LocalReads::hears_quorum(ReplicasRef at, TimePoint deadline) {
  const TimePoint until = calls_.within(kFailOverAfter, deadline);
  const std::string ping = encode_request(PingRequest());
  Replies replies;
  for (const NodeId& node : at->all) calls_.ask(replies, node, ping, until);
  for (bool more = true; more;) {
    if (at->sets.quorum(replies.who(said_yes))) co_return true;
    more = co_await calls_.more(replies, until);
  }
  for (const NodeId& node : at->others)
    if (!has_node(replies.who(said_yes), node)) calls_.note_missed_ping(node);
  co_return false;
}

template <class T, class Ask>
Task<Result<T>> LocalReads::stale_if_cut_off(PartitionId partition, Ask ask, TimePoint deadline) {
  CO_TRY(const ReplicasRef at, calls_.replicas_for_looking(partition));
  if (has_reachable_quorum(*at)) {
    Result<T> exact = co_await ask(false, calls_.within(kQuorumPatience, deadline));
    if (!exact.is(ErrorCode::kUnavailable)) co_return exact;
    const bool only_slow = co_await hears_quorum(at, deadline);
    if (only_slow) co_return co_await ask(false, deadline);
  }
  Result<T> left = co_await ask(true, deadline);
  // With no copy at this site, the line may still come back in time.
  if (left.is(ErrorCode::kUnavailable)) co_return co_await ask(false, deadline);
  if (left) left->stale = true;
  co_return left;
}

Task<Result<ReadResult>> LocalReads::read(ReadMode mode, RegisterKey key, bool with_inline,
                                          Fence fence, TimePoint deadline) {
  if (const std::optional<NodeId> holder = lease_holder(key.partition)) {
    const Want want = with_inline ? Want::kRowInline : Want::kRow;
    std::optional<Reply> reply;
    ReadLeasedRequest request;
    request.epoch = calls_.epoch();
    request.key = key, request.want = want, request.fence = fence;
    if (*holder == calls_.self()) {
      const bool loaded = co_await leases_.load(request, calls_.within(kColdLeasedRead));
      if (loaded) reply = leases_.read(key, want, fence);
    } else {
      reply = co_await near_.ask(*holder, request);
    }
    if (reply && said_yes(*reply)) {
      ++counts_.leased;
      KeyReader::Wanted wanted{std::move(key), with_inline, fence, deadline};
      co_return co_await reader_.result_of(std::move(wanted), std::move(*reply));
    }
  }
  counts_.missed += leases_.enabled() ? 1 : 0;
  auto ask = [this, &key, with_inline, fence](bool cut_off, TimePoint until) {
    return cut_off ? reader_.read_left(key, with_inline, fence, until)
                   : reader_.read(key, with_inline, fence, until);
  };
  if (mode != ReadMode::kStale) co_return co_await ask(false, deadline);
  co_return co_await stale_if_cut_off<ReadResult>(key.partition, ask, deadline);
}

Task<Result<RangePage>> LocalReads::range(RangeQuery query, TimePoint deadline) {
  const std::optional<NodeId> holder = lease_holder(query.partition);
  if (holder && query.limit > 0) {
    RangeRequest request = RangeReader::request_of(query);
    request.epoch = calls_.epoch();
    request.range_want = RangeWant::kRows;
    Reply walk;
    if (*holder == calls_.self()) {
      walk = co_await leases_.range(std::move(request));
    } else {
      const auto leased = convert_request<RangeLeasedRequest>(request);
      walk = co_await calls_.ask(*holder, leased, calls_.within(kFailOverAfter, deadline));
    }
    if (said_yes(walk)) {
      const TimePoint until = calls_.within(kQuorumPatience, deadline);
      auto page = co_await ranges_.settle_doubts(query, std::move(walk), until);
      counts_.leased += page ? 1 : 0;
      if (page) co_return page;
    }
  }
  counts_.missed += leases_.enabled() ? 1 : 0;
  auto ask = [this, &query](bool cut_off, TimePoint until) {
    return cut_off ? ranges_.range_left(query, until) : ranges_.range(query, until);
  };
  if (query.mode != ReadMode::kStale) co_return co_await ask(false, deadline);
  co_return co_await stale_if_cut_off<RangePage>(query.partition, ask, deadline);
}

Task<Status> LocalReads::outlast_leases(PartitionId partition, TimePoint deadline) {
  const bool had_none = calls_.topology().layout()->level < kLocalReadsLevel;
  if (had_none || SEEDED_BUG("lease-outlives-layout")) co_return Status();
  co_return co_await covey::outlast_leases(calls_, partition, deadline);
}

}  // namespace covey

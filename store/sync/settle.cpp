// Settling a partition while the layout is joint, so that the new layout may begin.
//
// Ranges on which a quorum of both sets agrees, and whose rows are all known to be committed, need
// nothing more. Of the others every replica lists its rows; a key whose highest row is not
// committed and held by a quorum of the new set is written again by the partition's holder.
#include <algorithm>
#include <set>

#include "base/core/seeded_bug.h"
#include "store/sync/settler.h"

namespace covey {

namespace {

constexpr Duration kSettleAskStep = std::chrono::seconds(3);

bool joined(const TableSet& tables, TableId id) {
  const RegisterTable* table = tables.find(id);
  return table && table->joins();
}

}  // namespace

Settler::Settler(Clock& clock, Kv& kv, RegisterService& registers, SyncPeers& peers,
                 const OwnRows& own)
    : clock_(clock), kv_(kv), registers_(registers), peers_(peers), own_(own) {}

Task<Result<SettleReport>> Settler::settle(PartitionId partition, TimePoint deadline) {
  Session session{partition, {}, deadline};
  CO_TRY(session.at, peers_.place(partition));
  // The new replicas would not name the holders of read leases.
  if (!session.at.sets.next.empty()) {
    const TimePoint until = std::max(deadline, clock_.after(kSyncStep));
    CO_TRY_STATUS(co_await registers_.local_reads().outlast_leases(partition, until));
  }
  SettleReport report;
  report.partition = partition;
  report.epoch = session.at.epoch;
  const Cursor& cursor = cursors_[partition];
  std::string behind = cursor.epoch == session.at.epoch ? cursor.behind : "";
  bool whole = false;
  while (!whole) {
    CO_TRY(OwnRows::Page page,
           co_await kv_.read([&] { return own_.page(partition, behind, false); }));
    whole = page.whole;
    SyncRequest request;
    request.verb = SyncVerb::kCompare;
    request.epoch = session.at.epoch;
    request.partition = partition;
    request.behind = behind;
    request.ranges = page.ranges;
    TimePoint asked = clock_.now();
    TimePoint until = clock_.after(kSyncStep);
    std::vector<SyncPeers::Answer> verdicts =
        co_await peers_.ask_others(session.at, request, until);
    // What this replica tells itself must be as durable as what others tell.
    CO_TRY_STATUS(co_await kv_.durable(kv_.visible_version()));
    if (!peers_.current(session.at))
      co_return fail(ErrorCode::kStale,
                     "the layout has changed; pending writes must be resolved again");
    for (size_t i = 0; i < page.ranges.size(); ++i) {
      std::vector<NodeId> same{peers_.self()};
      for (const SyncPeers::Answer& one : verdicts)
        if (i < one.reply.same.size() && one.reply.same[i]) same.push_back(one.node);
      const bool agreed = session.at.sets.quorum(same) || SEEDED_BUG("sync-settle-unasked");
      if (!page.committed[i] || !agreed) {
        CO_TRY_STATUS(co_await settle_range(session, report, behind, page.ranges[i].end));
      }
      behind = page.ranges[i].end;
    }
    co_await peers_.rest_since(asked);
    CO_TRY_STATUS(advance(session, report, behind));
  }
  report.done = report.left == 0 && peers_.current(session.at);
  co_return report;
}

// The rows up to `place` (empty: all) have been examined. Fails if the call has to pause here.
Status Settler::advance(const Session& session, const SettleReport& report,
                        const std::string& place) {
  if (report.left == 0) cursors_[session.partition] = {session.at.epoch, place};
  if (place.empty() || !peers_.over(session.deadline)) return {};
  if (report.left > 0)
    return fail(ErrorCode::kUnavailable, "some pending writes have not been resolved yet");
  return fail(ErrorCode::kTimeout, "pending writes are still being resolved");
}

Task<Status> Settler::settle_range(Session& session, SettleReport& report, std::string behind,
                                   std::string to) {
  const ReplicaSets& sets = session.at.sets;
  const std::vector<NodeId>& fresh = sets.next.empty() ? sets.current : sets.next;
  bool more = true;
  while (more) {
    SyncRequest request;
    request.verb = SyncVerb::kList;
    request.epoch = session.at.epoch;
    request.partition = session.partition;
    request.behind = behind;
    request.to = to;
    auto own = co_await kv_.read([&] { return own_.list(request); });
    TimePoint until = clock_.after(kSyncStep);
    std::vector<SyncPeers::Answer> lists = co_await peers_.ask_others(session.at, request, until);
    CO_TRY_STATUS(co_await kv_.durable(kv_.visible_version()));
    if (!peers_.current(session.at))
      co_return fail(ErrorCode::kStale,
                     "the layout has changed; pending writes must be resolved again");
    if (!own) co_return std::unexpected<Error>(own.error());
    lists.push_back({peers_.self(), std::move(*own)});
    std::vector<NodeId> answered;
    for (const SyncPeers::Answer& one : lists) answered.push_back(one.node);
    if (!sets.quorum(answered) && !SEEDED_BUG("sync-settle-below-quorum"))
      co_return fail(
          ErrorCode::kUnavailable,
          "cannot reach a quorum of the partition's replicas in both the old and the new layout");
    // Only up to the smallest last place of the lists that were cut.
    more = false;
    std::string end = to;
    for (const SyncPeers::Answer& one : lists) {
      if (!one.reply.cut || one.reply.marks.empty()) continue;
      if (!more || one.reply.marks.back().place < end) end = one.reply.marks.back().place;
      more = true;
    }
    std::map<std::string, RowMark> highest;
    for (const SyncPeers::Answer& one : lists) {
      for (const RowMark& mark : one.reply.marks) {
        if (more && mark.place > end) break;
        auto [at, first] = highest.try_emplace(mark.place, mark);
        if (first) continue;
        if (at->second.rank < mark.rank) at->second = mark;
        if (at->second.rank == mark.rank && mark.committed) at->second.committed = true;
      }
    }
    // Who holds the highest row: a collected tombstone counts where the floor is not below it.
    std::map<std::string, std::vector<NodeId>> holders;
    for (const SyncPeers::Answer& one : lists) {
      std::set<std::string_view> there;
      for (const RowMark& mark : one.reply.marks) {
        if (more && mark.place > end) break;
        there.insert(mark.place);
        if (mark.rank == highest[mark.place].rank) holders[mark.place].push_back(one.node);
      }
      for (const auto& [place, mark] : highest)
        if (mark.tombstone && mark.committed && one.reply.floor >= mark.rank &&
            !there.contains(place))
          holders[place].push_back(one.node);
    }
    std::vector<RowMark> open;
    for (const auto& [place, mark] : highest) {
      bool settled = mark.committed && is_majority(fresh, holders[place]);
      // A row of another rank may know what the highest does not: all that answer are joined.
      if (joined(registers_.tables(), static_cast<TableId>(place[0])))
        settled = settled && holders[place].size() == lists.size();
      if (!settled) open.push_back(mark);
    }
    report.rows += highest.size();
    uint64_t done = 0;
    for (size_t i = 0; i < open.size(); i += kSettlesAtOnce) {
      Scope settles;
      for (size_t k = i; k < std::min(open.size(), i + kSettlesAtOnce); ++k)
        settles.spawn(settle_place(session, open[k].place, open[k], done));
      co_await settles.join();
      const bool has_failed = done < i + kSettlesAtOnce;
      if (peers_.stopped() || (has_failed && peers_.over(session.deadline))) break;
    }
    report.settled += done, settled_ += done;
    report.left += open.size() - done;
    behind = end;
    CO_TRY_STATUS(advance(session, report, behind));
  }
  co_return Status();
}

// `session` and `done` outlive the task: its spawner joins it.
Task<void> Settler::settle_place(Session& session, std::string place, RowMark highest,
                                 uint64_t& done) {
  TimePoint until = clock_.after(kSettleAskStep);
  auto key = key_of(session.partition, place);
  if (!key) co_return;
  Status settled;
  if (is_fence(place)) {
    Fence fence{BucketId::from_bytes(key->key).value_or(BucketId{}), highest.rank.seq};
    settled = co_await registers_.fence(session.partition, fence, until);
  } else if (joined(registers_.tables(), key->table)) {
    settled = fail(ErrorCode::kUnavailable,
                   "cannot replicate the metadata of buckets with 'available' consistency yet");
    if (spread) settled = co_await spread(std::move(*key), until);
  } else {
    settled = co_await registers_.settle_key(std::move(*key), below(highest.rank), until);
  }
  if (settled) ++done;
}

}  // namespace covey

#include "store/register/event_stream_holder.h"

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr Duration kLookAtWritesEvery = std::chrono::milliseconds(2);

std::unexpected<Error> stream_lost() {
  return fail(ErrorCode::kStale, "the leadership of the partition has changed");
}

void add_change(ChangePage& page, const Rank& position, std::string key, std::optional<Entry> row) {
  ++page.positions;
  if (!row || row->tombstone) return;
  page.changes.push_back({position, std::move(key), row->rank, std::move(row->row)});
}

}  // namespace

std::optional<Ballot> EventStreamHolder::held(PartitionId partition) const {
  const std::optional<Ballot> ballot = holdings_.held(partition);
  if (!ballot || ballot->epoch != calls_.epoch() || !calls_.replicas(partition))
    return std::nullopt;
  return ballot;
}

bool EventStreamHolder::replica(PartitionId partition) const {
  auto at = calls_.replicas_for_looking(partition);
  return at && (*at)->self_in;
}

bool EventStreamHolder::first(PartitionId partition) const {
  auto at = calls_.replicas(partition);
  return at && (*at)->self_in && calls_.first(**at) == calls_.self();
}

std::optional<NodeId> EventStreamHolder::first_node(PartitionId partition) const {
  auto at = calls_.replicas(partition);
  return at ? std::optional(calls_.first(**at)) : std::nullopt;
}

std::string_view EventStreamHolder::row(const StreamName& stream) const {
  const HeldEventStreams::Stream* known = holdings_.streams.find(stream);
  return known ? std::string_view(known->row) : std::string_view();
}

bool EventStreamHolder::unlinked(const StreamName& stream) const {
  const HeldEventStreams::Stream* known = holdings_.streams.find(stream);
  return known && !known->linked && held(stream.partition);
}

Task<Result<ChangePage>> EventStreamHolder::page(StreamName stream, Ballot ballot, Rank after,
                                                 size_t limit, TimePoint deadline) {
  if (after < Rank{ballot, 0} && !SEEDED_BUG("feed-lonely"))
    return inherited_page(stream, ballot, after, limit, deadline);
  return own_page(stream, ballot, after, limit, deadline);
}

Task<Status> EventStreamHolder::await_writes(PartitionId partition, Rank last,
                                             HeldEventStreams::Writes which, TimePoint deadline) {
  while (holdings_.streams.under_way(partition, last, which) && !SEEDED_BUG("feed-open")) {
    if (!calls_.in_time(deadline)) co_return std::unexpected<Error>(no_quorum());
    co_await calls_.pause(kLookAtWritesEvery);
  }
  if (held(partition) != last.ballot) co_return stream_lost();
  co_return Status();
}

// A holder writes each row to its own replica first, or a guarded one before its write ends. A lost
// write ends its ballot. So this replica has every position of the ballot, and each is chosen once
// its write has ended.
Task<Result<ChangePage>> EventStreamHolder::own_page(StreamName stream, Ballot ballot, Rank after,
                                                     size_t limit, TimePoint deadline) {
  if (held(stream.partition) != ballot) co_return stream_lost();
  Rank last = holdings_.last_rank(stream.partition);
  using Writes = HeldEventStreams::Writes;
  if (!SEEDED_BUG("feed-passes-guarded")) {
    CO_TRY_STATUS(co_await await_writes(stream.partition, last, Writes::kGuarded, deadline));
  }
  CO_TRY(Positions::Page read,
         co_await replica_.acceptor().positions().read_loaded(stream, after, last, limit));
  const Rank newest = holdings_.last_rank(stream.partition);  // that a row of the page may have
  CO_TRY_STATUS(co_await await_writes(stream.partition, newest, Writes::kAll, deadline));
  if (SEEDED_BUG("feed-late")) last = holdings_.last_rank(stream.partition);
  ChangePage page;
  page.more = read.cut;
  page.reach = read.cut ? read.all.back().position : std::max(after, last);
  for (Positions::At& at : read.all)
    add_change(page, at.position, std::move(at.key), std::move(at.row));
  co_return page;
}

// The positions of earlier ballots are on a quorum, and their rows may be in doubt.
Task<Result<ChangePage>> EventStreamHolder::inherited_page(StreamName stream, Ballot ballot,
                                                           Rank after, size_t limit,
                                                           TimePoint deadline) {
  CO_TRY(Learner::Changes learnt,
         co_await holder_.learner().learn_changes(stream, ballot, after, limit, deadline));
  ChangePage page;
  page.more = true;  // the positions of this ballot follow
  page.reach = learnt.reach;
  std::map<std::string, std::optional<Entry>> settled;
  for (Learner::Changes::At& at : learnt.all) {
    if (at.chosen || SEEDED_BUG("feed-hasty")) {
      add_change(page, at.position, std::move(at.key), std::move(at.row));
      continue;
    }
    if (!settled.contains(at.key)) {
      RegisterKey key{TableId::kChanges, stream.partition, at.key};
      auto row = co_await holder_.settle_change(std::move(key), ballot, deadline);
      if (!row && page.positions == 0) co_return std::unexpected<Error>(std::move(row).error());
      if (!row) {  // many rows in doubt take more than one page's time
        page.reach = below(at.position);
        break;
      }
      settled[at.key] = std::move(*row);
    }
    add_change(page, at.position, at.key, settled[at.key]);
  }
  if (held(stream.partition) != ballot) co_return stream_lost();
  co_return page;
}

// A row in doubt is written over, or written again with a change row.
Task<Result<std::vector<CompanionRow>>> EventStreamHolder::rows(PartitionId partition,
                                                                Ballot ballot, CompanionRange range,
                                                                TimePoint deadline) {
  while (true) {
    CO_TRY(Learner::Rows learnt,
           co_await holder_.learner().learn_rows(partition, ballot, range, deadline));
    for (const Companion& one : learnt.in_doubt) {
      RegisterKey key{range.table, partition, one.name.key};
      CO_TRY_STATUS(co_await holder_.settle(std::move(key), one.entry.rank, deadline));
    }
    if (held(partition) != ballot) co_return stream_lost();
    if (learnt.in_doubt.size() < kCompanionsMax) co_return std::move(learnt.exist);
  }
}

Task<Status> EventStreamHolder::confirm(StreamName stream, Ballot ballot, TimePoint deadline) {
  const Rank nothing_follows{ballot, 0};
  CO_TRY(Learner::Changes none,
         co_await holder_.learner().learn_changes(stream, ballot, nothing_follows, 1, deadline));
  if (held(stream.partition) != ballot) co_return stream_lost();
  co_return Status();
}

}  // namespace covey

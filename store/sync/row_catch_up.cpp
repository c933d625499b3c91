#include "store/sync/row_catch_up.h"

#include <algorithm>

#include "base/core/log.h"
#include "base/core/node_names.h"
#include "base/core/seeded_bug.h"

namespace covey {

namespace {

// A row in flight is committed by the time it is looked at again.
constexpr Duration kSettleAfter = std::chrono::milliseconds(100);
constexpr Duration kSettleStep = std::chrono::seconds(3);
constexpr size_t kTakeBytes = 1024 * 1024;  // of one batch, about
// A walk with more steps than this is too costly to abandon for one lost message.
constexpr uint64_t kShortWalkSteps = 16;
constexpr int kWalkFailuresMax = 5;
constexpr Duration kWalkRetryAfter = std::chrono::seconds(1);

// A replica that is being filled differs everywhere, and has no chosen row that a quorum lacks.
void skip_joining_replicas(RowComparison& session, const NodeId& self) {
  const ReplicaSets& sets = session.at.sets;
  if (!sets.changes() || !has_node(sets.current, self)) return;
  std::vector<NodeId> staying{self};
  for (const RowComparison::Walk& walk : session.walks)
    if (!walk.abandoned && has_node(sets.current, walk.node)) staying.push_back(walk.node);
  for (RowComparison::Walk& walk : session.walks)
    walk.skipped = !has_node(sets.current, walk.node) && sets.quorum(staying);
}

}  // namespace

RowCatchUp::RowCatchUp(Clock& clock, Kv& kv, RegisterService& registers, SyncPeers& peers,
                       const OwnRows& own, LogCursors& cursors)
    : clock_(clock),
      kv_(kv),
      registers_(registers),
      peers_(peers),
      own_(own),
      cursors_(cursors),
      turns_(clock) {}

Task<Result<RowSyncReport>> RowCatchUp::catch_up(PartitionId partition, TimePoint deadline,
                                                 std::optional<RowComparison>* paused,
                                                 Compare what) {
  const std::optional<Turns<PartitionId>::Turn> turn = co_await turns_.take(partition, deadline);
  if (!turn)
    co_return fail(ErrorCode::kTimeout,
                   "another task is already comparing the partition's metadata");
  CO_TRY(Replicas at, peers_.place(partition));
  std::optional<Session> unkept;
  std::optional<Session>& session = paused ? *paused : unkept;
  // The deadline cuts no message short, so that every call completes a step.
  if (!session || !peers_.current(session->at))
    begin(session.emplace(partition, std::move(at), kNoDeadline), what);
  for (bool first = true; next_walk(*session); first = false) {
    if (peers_.stopped()) co_return fail(ErrorCode::kCancelled, "this node is stopping");
    if (!first && peers_.over(deadline))
      co_return fail(ErrorCode::kTimeout, "the comparison has not finished yet");
    Walk& walk = *next_walk(*session);
    const Status done = co_await step(*session, walk);
    walk.left += std::exchange(session->report.left, 0);
    if (!peers_.current(session->at))
      co_return fail(ErrorCode::kStale, "the layout has changed; the comparison must be repeated");
    if (done.is(ErrorCode::kNoSpace) || done.is(ErrorCode::kCorrupt) || done.is(ErrorCode::kIo)) {
      session.reset();
      co_return std::unexpected<Error>(done.error());
    }
    if (done) {
      ++walk.steps, walk.failures = 0;
    } else if (walk.steps > kShortWalkSteps && ++walk.failures < kWalkFailuresMax) {
      co_await clock_.sleep(kWalkRetryAfter);
    } else {
      walk.abandoned = true;
      skip_joining_replicas(*session, peers_.self());
      session->report.why =
          "cannot compare metadata with " + node_name(walk.node) + ": " + to_string(done.error());
      log_debug("partition {}: {}", partition, session->report.why);
    }
  }
  RowSyncReport report = finish(*session);
  session.reset();
  co_return report;
}

void RowCatchUp::begin(Session& session, Compare what) {
  session.report.partition = session.partition;
  session.report.epoch = session.at.epoch;
  session.report.peers = session.at.others.size();
  for (const NodeId& node : session.at.others) session.walks.emplace_back().node = node;
  for (Walk& walk : session.walks) walk.opens_log = what == Compare::kChanges;
  skip_joining_replicas(session, peers_.self());
  session.changes = registers_.replica().changes(session.partition);
  const auto checked = attachments_checked_.find(session.partition);
  session.check_attachments =
      checked == attachments_checked_.end() || checked->second != session.changes;
  ++totals_.catch_ups;
}

// Rows in doubt come last, because another replica may know that they are committed.
RowCatchUp::Walk* RowCatchUp::next_walk(Session& session) const {
  for (Walk& walk : session.walks)
    if (!walk.abandoned && !walk.skipped &&
        !(walk.whole && walk.differing.empty() && walk.incomplete.empty()))
      return &walk;
  for (Walk& walk : session.walks)
    if (!walk.abandoned && !walk.in_doubt.empty()) return &walk;
  return nullptr;
}

// A step that fails leaves the walk's position unchanged.
Task<Status> RowCatchUp::step(Session& session, Walk& walk) {
  session.unsettled.clear();
  if (walk.opens_log) co_return co_await open_log(session, walk);
  if (walk.rows_in_doubt < own_.sizes.unsettled_rows) {
    if (!walk.differing.empty() && walk.incomplete.size() <= own_.sizes.page_rows)
      co_return co_await bring_range(session, walk);
    if (!walk.incomplete.empty()) {
      CO_TRY_STATUS(co_await repair_attachments(session, walk.incomplete));
      walk.incomplete.clear();
      co_return Status();
    }
    if (!walk.whole) co_return co_await compare_page(session, walk);
  }
  for (Range& range : walk.in_doubt) {
    session.unsettled.insert(range.unsettled.begin(), range.unsettled.end());
    walk.differing.push_front(std::move(range));
  }
  walk.in_doubt.clear(), walk.rows_in_doubt = 0;
  co_await settle_rows(session);
  co_return Status();
}

RowSyncReport RowCatchUp::finish(Session& session) {
  RowSyncReport& report = session.report;
  std::vector<NodeId> done{peers_.self()};
  for (const Walk& walk : session.walks) {
    report.left = std::max(report.left, walk.left);  // most replicas report the same rows
    if (walk.abandoned || walk.skipped) continue;
    done.push_back(walk.node);
    if (!walk.log_end) continue;
    ++report.peers_with_log, report.peers_by_log += walk.by_log;
    if (walk.left == 0 || SEEDED_BUG("changelog-passes-doubts"))
      cursors_.set(session.partition, walk.node, session.at.epoch, *walk.log_end);
  }
  report.peers_done = done.size() - 1;
  report.quorum = session.at.sets.quorum(done);
  if (report.complete()) report.why.clear();
  if (report.left > 0 && report.why.empty())
    report.why = "some writes with an unknown outcome have not been resolved yet";
  // As of the start: what came since may have come behind the walk.
  if (session.check_attachments && report.complete() && report.peers_by_log == 0)
    attachments_checked_[session.partition] = session.changes;
  totals_.rows_pulled += report.rows_pulled;
  totals_.attachments_pulled += report.attachments_pulled;
  totals_.bytes_pulled += report.bytes_pulled;
  totals_.settled += report.settled;
  return report;
}

Task<Result<size_t>> RowCatchUp::bring(PartitionId partition, std::vector<CommitNotice> rows,
                                       TimePoint deadline) {
  CO_TRY(Replicas at, peers_.place(partition));
  Session session(partition, std::move(at), deadline);
  std::vector<std::string> places;
  for (const NodeId& node : session.at.others) {
    places.clear();
    for (const CommitNotice& row : rows) {
      CO_TRY(bool lacking, co_await kv_.read([&] { return registers_.acceptor().lacks(row); }));
      if (lacking) places.push_back(place_of(row.key));
    }
    if (places.empty()) break;
    Status pulled = co_await pull(session, node, places);
    if (!peers_.current(session.at))
      co_return fail(ErrorCode::kStale, "the layout has changed; the comparison must be repeated");
    if (pulled.is(ErrorCode::kNoSpace) || pulled.is(ErrorCode::kCorrupt))
      co_return std::unexpected<Error>(pulled.error());
  }
  if (!session.unsettled.empty()) co_await settle_rows(session);
  size_t left = 0;
  for (const CommitNotice& row : rows) {
    CO_TRY(bool lacking, co_await kv_.read([&] { return registers_.acceptor().lacks(row); }));
    left += lacking ? 1 : 0;
  }
  totals_.rows_pulled += session.report.rows_pulled;
  totals_.attachments_pulled += session.report.attachments_pulled;
  totals_.bytes_pulled += session.report.bytes_pulled;
  co_return left;
}

Task<Status> RowCatchUp::open_log(Session& session, Walk& walk) {
  const LogPosition cursor = cursors_.get(session.partition, walk.node);
  SyncRequest request;
  request.verb = SyncVerb::kOpenLog;
  request.epoch = session.at.epoch;
  request.partition = session.partition;
  request.behind = cursor.encode();
  auto answer = co_await peers_.ask(walk.node, std::move(request), peers_.step(session.deadline));
  walk.opens_log = false;
  if (answer.is(ErrorCode::kInvalid)) co_return Status();
  CO_TRY(const SyncReply reply, std::move(answer));
  walk.log_end = reply.position();
  walk.whole = walk.by_log = reply.same.size() == 1 && reply.same.front();
  if (walk.by_log && cursor != reply.position())
    walk.differing.push_back({cursor.encode(), reply.position().encode()});
  co_return Status();
}

Task<Status> RowCatchUp::compare_page(Session& session, Walk& walk) {
  const TimePoint began = clock_.now();
  const bool attachments =
      session.check_attachments && std::ranges::none_of(session.walks, [](const Walk& other) {
        return other.whole && !other.abandoned && !other.by_log;
      });
  auto own_page = [&] { return own_.page(session.partition, walk.behind, attachments); };
  CO_TRY(OwnRows::Page page, co_await kv_.read(own_page));
  SyncRequest request;
  request.verb = SyncVerb::kCompare;
  request.epoch = session.at.epoch;
  request.partition = session.partition;
  request.behind = walk.behind;
  request.ranges = page.ranges;
  CO_TRY(SyncReply reply,
         co_await peers_.ask(walk.node, std::move(request), peers_.step(session.deadline)));
  if (reply.same.size() != page.ranges.size())
    co_return fail(ErrorCode::kInvalid, "the reply does not match the requested ranges");
  for (size_t i = 0; i < page.ranges.size(); ++i) {
    if (!reply.same[i]) walk.differing.push_back({walk.behind, page.ranges[i].end});
    walk.behind = page.ranges[i].end;
  }
  walk.whole = page.whole;
  walk.incomplete = std::move(page.incomplete);
  co_await peers_.rest_since(began);
  co_return Status();
}

// Takes over the newer rows of the first differing range, as far as one list reaches.
Task<Status> RowCatchUp::bring_range(Session& session, Walk& walk) {
  Range& range = walk.differing.front();
  SyncRequest request;
  request.verb = walk.by_log ? SyncVerb::kReadLog : SyncVerb::kList;
  request.epoch = session.at.epoch;
  request.partition = session.partition;
  request.behind = range.behind;
  request.to = range.to;
  const TimePoint asked = clock_.now();
  CO_TRY(SyncReply theirs,
         co_await peers_.ask(walk.node, std::move(request), peers_.step(session.deadline)));
  std::string end = walk.by_log ? theirs.position().encode() : range.to;
  if (theirs.cut && !walk.by_log) end = theirs.marks.empty() ? "" : theirs.marks.back().place;
  if (theirs.cut && end <= range.behind)
    co_return fail(ErrorCode::kInvalid,
                   "invalid message from another node: key list ends before the requested range");
  auto own_marks = [&] {
    if (!walk.by_log)
      return own_.marks(session.partition, range.behind, end, 2 * own_.sizes.page_rows);
    std::set<std::string> listed;
    for (const RowMark& mark : theirs.marks) listed.insert(mark.place);
    return own_.marks_at(session.partition, listed, true);
  };
  CO_TRY(OwnRows::Marks mine, co_await kv_.read(own_marks));
  walk.incomplete.insert(walk.incomplete.end(), mine.incomplete.begin(), mine.incomplete.end());
  if (mine.cut) {
    end = mine.rows.back().place;
    std::erase_if(theirs.marks, [&end](const RowMark& mark) { return mark.place > end; });
  }
  RowDifferences differ = compare_rows(mine.rows, theirs.marks);
  std::vector<CommitNotice> notices;
  for (const RowMark& mark : differ.committed) {
    CO_TRY(RegisterKey key, key_of(session.partition, mark.place));
    notices.push_back({std::move(key), mark.rank});
  }
  session.report.flagged += notices.size();
  if (peers_.current(session.at)) registers_.replica().mark_committed(notices);
  for (const RowMark& mark : differ.unsettled) session.unsettled[mark.place] = {mark.rank, false};
  std::vector<std::string> places;
  for (const RowMark& mark : differ.lacking) places.push_back(mark.place);
  if (theirs.cut || mine.cut) co_await peers_.rest_since(asked);
  CO_TRY_STATUS(co_await pull(session, walk.node, std::move(places)));
  for (RowMark& mark : compare_rows(theirs.marks, mine.rows).lacking)
    if (is_fence(mark.place)) co_await tell_fence(session, std::move(mark));
  keep_doubts(session, walk, range, end);
  range.behind = std::move(end);
  if (!theirs.cut && !mine.cut) walk.differing.pop_front();
  co_return Status();
}

// Rows are pulled by who lacks them. A fence is told: who missed it need not have been away, and
// does not compare.
Task<void> RowCatchUp::tell_fence(Session& session, RowMark mark) {
  auto key = key_of(session.partition, mark.place);
  if (!key) co_return;
  Fence fence{BucketId::from_bytes(key->key).value_or(BucketId{}), mark.rank.seq};
  const TimePoint until = peers_.step(session.deadline);
  Status told = co_await registers_.fence(session.partition, fence, until);
  if (!told)
    log_debug("cannot send the bucket generation to the other replicas: {}", told.error().message);
}

Task<Status> RowCatchUp::pull(Session& session, NodeId node, std::vector<std::string> places) {
  size_t at = 0;
  while (at < places.size()) {
    SyncRequest request;
    request.verb = SyncVerb::kPull;
    request.epoch = session.at.epoch;
    request.partition = session.partition;
    size_t count = std::min(places.size() - at, peers_.rows_to_pull(node));
    for (size_t i = at; i < at + count; ++i) request.places.push_back(places[i]);
    TimePoint asked = clock_.now();
    auto answer = co_await peers_.ask(node, std::move(request), peers_.step(session.deadline));
    Duration took = clock_.now() - asked;
    if (answer || answer.is(ErrorCode::kTimeout)) peers_.pull_took(node, count, took);
    CO_TRY(SyncReply reply, std::move(answer));
    if (reply.looked_at == 0 || reply.looked_at > count)
      co_return fail(ErrorCode::kInvalid, "the reply does not match the requested rows");
    at += reply.looked_at;
    CO_TRY_STATUS(co_await take(session, std::move(reply.rows)));
    co_await peers_.rest_since(asked);
  }
  co_return Status();
}

// Joins pulled rows, in batches.
Task<Status> RowCatchUp::take(Session& session, std::vector<PulledRow> rows) {
  std::vector<Fence> fences;
  std::vector<Replica::MergeRow> batch;
  size_t bytes = 0, attachments = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    PulledRow& row = rows[i];
    CO_TRY(RegisterKey key, key_of(session.partition, row.place));
    bytes += row.place.size() + row.entry.row.size();
    if (is_fence(row.place)) {
      fences.push_back({BucketId::from_bytes(key.key).value_or(BucketId{}), row.entry.rank.seq});
    } else {
      Status complete = co_await complete_attachments(session, row);
      if (complete) {
        for (const Attachment& one : row.attachments) bytes += one.value.size();
        attachments += row.attachments.size();
        batch.push_back({std::move(key), std::move(row.entry), std::move(row.attachments)});
      } else {
        ++session.report.left;
        session.report.why =
            "cannot fetch an object's manifest or inline data: " + to_string(complete.error());
      }
    }
    if (bytes < kTakeBytes && i + 1 < rows.size()) continue;
    std::vector<std::pair<RegisterKey, Rank>> sent;
    for (const auto& one : batch) sent.emplace_back(one.key, one.entry.rank);
    CO_TRY(std::vector<Merged> merged, co_await registers_.replica().merge(
                                           session.partition, session.at.epoch, std::move(batch)));
    for (size_t k = 0; k < merged.size(); ++k) {
      session.report.rows_pulled += merged[k] == Merged::kTaken ? 1 : 0;
      if (merged[k] != Merged::kFloor) continue;
      session.unsettled[place_of(sent[k].first)] = {sent[k].second, true};
    }
    if (!fences.empty()) {
      session.report.rows_pulled += fences.size();
      CO_TRY_STATUS(co_await registers_.replica().merge_fences(session.partition, session.at.epoch,
                                                               std::move(fences)));
    }
    session.report.bytes_pulled += bytes;
    session.report.attachments_pulled += attachments;
    batch.clear(), fences.clear();
    bytes = 0, attachments = 0;
  }
  co_return Status();
}

// The attachments that did not fit into the answer, one by one, from whoever has them. One that no
// replica has any more was reclaimed.
Task<Status> RowCatchUp::complete_attachments(Session& session, PulledRow& row) {
  CO_TRY(RegisterKey key, key_of(session.partition, row.place));
  const uint64_t limit = own_.body_limit(session.partition, peers_.self());
  for (const AttachmentName& name : own_.needed(key, row.entry, limit)) {
    bool here = std::any_of(row.attachments.begin(), row.attachments.end(), [&](const auto& one) {
      return one.owner == name.owner && one.suffix == name.suffix;
    });
    if (here) continue;
    std::string store_key = attachment_store_key(session.partition, name.owner, name.suffix);
    CO_TRY(auto stored, co_await kv_.read([&] { return kv_.get(store_key); }));
    if (stored) continue;
    auto value = co_await registers_.read_attachment(session.partition, name.owner, name.suffix,
                                                     peers_.step(session.deadline));
    if (value.is(ErrorCode::kNotFound)) continue;
    if (!value) co_return std::unexpected<Error>(value.error());
    row.attachments.push_back({name.owner, name.suffix, Blob::own(std::move(*value))});
  }
  co_return Status();
}

// Own rows whose attachments went to other replicas only.
Task<Status> RowCatchUp::repair_attachments(Session& session, std::vector<std::string> places) {
  for (std::string& place : places) {
    const std::string store_key = store_key_of(session.partition, place);
    CO_TRY(auto stored, co_await kv_.read([&] { return kv_.get(store_key); }));
    if (!stored) continue;
    PulledRow row;
    row.place = std::move(place);
    CO_TRY(row.entry, decode_entry(stored->bytes));
    Status complete = co_await complete_attachments(session, row);
    if (!complete) {
      ++session.report.left;
      session.report.why =
          "cannot fetch an object's manifest or inline data: " + to_string(complete.error());
      continue;
    }
    if (row.attachments.empty()) continue;
    if (!row.entry.committed) {  // a past version may have come without what its head had brought
      WriteBatch batch;
      for (Attachment& one : row.attachments)
        batch.put(attachment_store_key(session.partition, one.owner, one.suffix),
                  std::string(one.value.view()));
      batch.use_repair_share();
      CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
      continue;
    }
    std::vector<PulledRow> rows;
    rows.push_back(std::move(row));
    CO_TRY_STATUS(co_await take(session, std::move(rows)));
  }
  co_return Status();
}

// ---- rows that nobody knows to be committed

// Schedules the part of `range` up to `end` for another round if this step found rows in doubt.
void RowCatchUp::keep_doubts(Session& session, Walk& walk, const Range& range, std::string end) {
  Session::UnsettledRows rows = std::exchange(session.unsettled, {});
  // Under load some row is always in flight. One that the previous round did not see was written
  // after it, and need not be waited for.
  if (range.round > 0)
    std::erase_if(rows, [&](const auto& row) { return !range.unsettled.contains(row.first); });
  if (range.round + 1 == kSyncRoundsMax) {
    for (const auto& [place, row] : rows) walk.left += range.unsettled.at(place).seen == row.seen;
  } else if (!rows.empty()) {
    walk.rows_in_doubt += rows.size();
    walk.in_doubt.push_back({range.behind, std::move(end), range.round + 1, std::move(rows)});
  }
}

// `report` outlives the task: its spawner joins it.
Task<void> RowCatchUp::settle_row(RegisterKey key, Rank above, TimePoint deadline,
                                  RowSyncReport& report) {
  Status settled = co_await registers_.settle_key(std::move(key), above, deadline);
  if (settled) {
    ++report.settled;
  } else {
    report.why = "cannot resolve a write with an unknown outcome: " + to_string(settled.error());
  }
}

bool RowCatchUp::settled_here(PartitionId partition, const std::string& place,
                              const Unsettled& row) const {
  auto stored = kv_.get(store_key_of(partition, place));
  if (!stored || !*stored) return false;
  auto view = view_entry((*stored)->bytes);
  return view && view->committed && view->rank >= row.seen;
}

Task<void> RowCatchUp::settle_rows(Session& session) {
  co_await clock_.sleep(kSettleAfter);
  auto next = session.unsettled.begin();
  while (next != session.unsettled.end()) {
    if (peers_.over(session.deadline) || !peers_.current(session.at)) break;
    TimePoint until = std::min(session.deadline, clock_.after(kSettleStep));
    const uint64_t settled_before = session.report.settled;
    Scope scope;
    for (size_t n = 0; n < kSettlesAtOnce && next != session.unsettled.end(); ++next) {
      auto key = key_of(session.partition, next->first);
      if (!key || is_fence(next->first)) continue;
      const bool settled = co_await kv_.read(
          [&] { return settled_here(session.partition, next->first, next->second); });
      if (settled) continue;
      // In doubt: that row or a later one. Kept out by a floor: a later one.
      Rank above = next->second.floored ? next->second.seen : below(next->second.seen);
      scope.spawn(settle_row(std::move(*key), above, until, session.report));
      ++n;
    }
    co_await scope.join();
    // Without a quorum, every further group would wait just as long.
    if (session.report.settled == settled_before && clock_.now() >= until) break;
  }
  // Until all have heard that these rows are committed.
  co_await clock_.sleep(kSettleAfter);
}

}  // namespace covey

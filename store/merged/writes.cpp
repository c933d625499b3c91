#include "store/merged/writes.h"

#include <algorithm>

#include "store/merged/table.h"

namespace covey {
namespace {

// No key keeps more losers than kSiblingsMax: the oldest go, and the log says so.
void trim_losers(const MergedTable& table, const RegisterKey& key, MergedRow& row,
                 WriteBatch& batch) {
  while (row.siblings.size() > kSiblingsMax) {
    const Sibling& oldest = row.siblings.back();
    if (table.log()) {
      ConflictEvent event;
      event.kind = ConflictEvent::Kind::kDropped;
      event.key = key.key;
      event.winner = row.siblings.front().version;
      event.loser = oldest.version;
      table.log()->add(std::move(event), batch);
    }
    row.siblings.pop_back();
  }
}

}  // namespace

MergedWrites::MergedWrites(Runtime runtime, Kv& kv, const Topology& topology, MergedClock& clock,
                           LocalRows& local, MergedCalls& calls, RowDelivery& delivery)
    : runtime_(runtime),
      kv_(kv),
      topology_(topology),
      clock_(clock),
      local_(local),
      calls_(calls),
      delivery_(delivery) {}

Task<Result<std::string>> MergedWrites::mutate(RegisterKey key, Mutation mutation,
                                               TimePoint deadline) {
  Replicas at = replicas_of(topology_, key.partition);
  if (at.self_in) co_return co_await coordinate(std::move(key), std::move(mutation), deadline);
  const std::vector<NodeId> order = nearest_first(topology_, at.others);
  for (const NodeId& node : order) {
    if (!calls_.healthy(node)) continue;
    MergedRequest request;
    request.verb = MergedVerb::kMutate;
    request.key = key;
    request.body = mutation.body;
    request.operation = mutation.operation;
    request.attachments = mutation.attachments;
    request.budget_ms = static_cast<uint32_t>(kMergedWait.count() / 1'000'000);
    TimePoint until = std::min(deadline, runtime_.clock.after(2 * kMergedWait));
    auto reply = co_await calls_.call(node, std::move(request), until);
    if (reply) co_return reply->text.value_or(std::string());
    // It may do it yet, any time later. Acknowledged by somebody else meanwhile, and replaced by a
    // write that saw it, it would then replace that one: so the client has to ask again.
    if (reply.is(ErrorCode::kTimeout))
      co_return fail(ErrorCode::kUnavailable,
                     "the replica handling the write is not responding; try again");
    bool next = reply.is(ErrorCode::kUnavailable) || reply.is(ErrorCode::kNoSpace) ||
                reply.is(ErrorCode::kOverloaded);
    if (!next) co_return std::unexpected<Error>(std::move(reply).error());
  }
  if (topology_.is_gateway())
    co_return fail(ErrorCode::kUnavailable, "the gateway cannot reach any replica for this key");
  co_return co_await coordinate(std::move(key), std::move(mutation), deadline);
}

// Changes `row` as the mutation says, by an event of `actor`. What the table refuses is returned.
Result<std::string> MergedWrites::change(const MergedTable& table, const RegisterKey& key,
                                         const Mutation& mutation, MergedRow& row, uint64_t actor,
                                         WriteBatch& batch) {
  int64_t wall = runtime_.clock.wall_now().ms;
  if (!mutation.body.empty() && mutation.body[0] == kRemoveVersion) {
    auto version = VersionId::from_bytes(std::string_view(mutation.body).substr(1));
    if (!version) return fail(ErrorCode::kInvalid, "the delete request does not specify a version");
    (void)row.next_dot(actor, wall);
    row.remove([&version](const Sibling& one) { return one.version == *version; });
    return std::string();
  }
  std::optional<std::string> current;
  if (const std::string* now = row.current()) current = *now;
  TRY(RegisterTable::Write write, table.inner().apply(current, mutation));
  if (write.tombstone && !current) return std::move(write.reply);  // nothing to delete
  Sibling fresh;
  fresh.stamp = clock_.stamp_above(row);
  fresh.dot = row.next_dot(actor, wall);
  fresh.tombstone = write.tombstone;
  if (!write.tombstone) fresh.version = table.version_of(write.row);
  if (write.tombstone) fresh.version = runtime_.rng.id<VersionId>();
  fresh.row = write.tombstone ? std::string() : std::move(write.row);
  const Dot top = row.winner() ? row.winner()->dot : Dot{};
  const VersionId version = row.winner() ? row.winner()->version : VersionId{};
  bool keep = table.versions();
  row.write(std::move(fresh), [&](const Sibling& one) {
    return !keep || one.tombstone || one.dot == top || one.version == version;
  });
  trim_losers(table, key, row, batch);
  return std::move(write.reply);
}

Task<Result<std::string>> MergedWrites::coordinate(RegisterKey key, Mutation mutation,
                                                   TimePoint deadline) {
  const MergedTable* of = local_.table(key.table);
  if (!of)
    co_return fail(ErrorCode::kInvalid,
                   "internal error: table does not support 'available' consistency");
  MergedRequest question;
  question.key = key;
  CO_TRY(MergedCalls::Gathered seen, co_await calls_.gather(std::move(question), deadline));
  co_await local_.load(key);
  // From here to the write nothing suspends: no other write of this node comes in between.
  Replicas at = replicas_of(topology_, key.partition);
  auto bucket = BucketId::from_bytes(std::string_view(key.key).substr(0, BucketId::kSize));
  if (bucket && key.table != TableId::kAvailableParts) {
    CO_TRY(bool closed, local_.is_closed(*bucket));
    if (closed) co_return fail(ErrorCode::kStale, "the bucket is being deleted");
  }
  CO_TRY(LocalRows::Known here, local_.known(key, at));
  MergedRow row = std::move(here.row);
  for (const MergedReply& reply : seen.replies) {
    for (const MergedItem& item : reply.items) {
      CO_TRY(MergedRow other, decode_merged(item.row));
      row.join(other);
    }
  }
  clock_.witness(row);
  WriteBatch batch;
  uint64_t actor = here.actor;
  if (actor == 0 && at.self_in) {
    CO_TRY(actor, local_.new_actor(key.partition, batch));
  }
  if (actor == 0) actor = runtime_.rng.next() | 1;
  const std::map<uint64_t, uint64_t> before = row.context;
  CO_TRY(std::string reply, change(*of, key, mutation, row, actor, batch));
  if (row.context == before) co_return reply;
  CO_TRY_STATUS(local_.store(key, at, row, actor, mutation.attachments, batch));
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  CO_TRY_STATUS(co_await deliver(std::move(key), encode_merged(row),
                                 std::move(mutation.attachments), deadline));
  co_return reply;
}

// Sends a row that is durable here to its replicas. Complete when a majority has it, or when nobody
// else answers: then one copy has to do, which a replica owes to the others, or a hint is.
Task<Status> MergedWrites::deliver(RegisterKey key, std::string row,
                                   std::vector<Attachment> attachments, TimePoint deadline) {
  Replicas at = replicas_of(topology_, key.partition);
  if (at.others.empty()) co_return Status();
  MergedRequest request;
  request.verb = MergedVerb::kMerge;
  request.key = key;
  request.row = std::move(row);
  request.attachments = std::move(attachments);
  TimePoint until = std::min(deadline, runtime_.clock.after(kMergedCall));
  MergedAnswers answers = calls_.ask_all(at.others, request, until);
  co_await calls_.wait(answers, at, deadline);
  const std::vector<NodeId> have = calls_.heard(at, answers);
  if (at.self_in)
    for (const NodeId& node : at.others)
      if (!has_node(have, node)) delivery_.owe(node, key);
  if (at.sets.quorum(have)) co_return Status();
  // Not that nobody else is there: this node no longer asks.
  if (calls_.stopping())
    co_return fail(ErrorCode::kUnavailable, "this node is stopping; try another node");
  ++fewer_copies_;
  if (have.size() + (at.self_in ? 0 : 1) >= 2) co_return Status();
  // A second copy wherever there is room for one.
  for (const Member& member : topology_.layout()->current.members) {
    if (at.has(member.id) || member.id == topology_.self() || !calls_.healthy(member.id)) continue;
    MergedRequest hint = request;
    TimePoint soon = std::min(deadline, runtime_.clock.after(kMergedWait));
    auto kept = co_await calls_.call(member.id, std::move(hint), soon);
    if (kept) break;
  }
  co_return Status();
}

// A message that comes twice is one write: the second one, done after others had seen the first,
// would replace what they wrote.
Task<Result<std::string>> MergedWrites::serve(MergedRequest request) {
  const TimePoint now = runtime_.clock.now();
  while (!served_order_.empty()) {
    auto oldest = served_.find(served_order_.front());
    bool keep = oldest->second->began + kServedFor > now && served_.size() < kServedMax;
    if (keep) break;
    served_.erase(oldest);
    served_order_.pop_front();
  }
  const TimePoint until = now + std::chrono::milliseconds(request.budget_ms);
  auto [at, fresh] = served_.try_emplace(request.operation);
  if (fresh) at->second = std::make_shared<Served>();
  ServedRef served = at->second;
  if (!fresh) {
    (void)co_await served->done.wait_until(runtime_.clock, until);
    if (!served->reply) co_return fail(ErrorCode::kTimeout, "the write is still in progress");
    co_return *served->reply;
  }
  served->began = now;
  served_order_.push_back(request.operation);
  Mutation mutation;
  mutation.operation = request.operation;
  mutation.body = std::move(request.body);
  mutation.attachments = std::move(request.attachments);
  served->reply = co_await coordinate(std::move(request.key), std::move(mutation), until);
  served->done.set();
  co_return *served->reply;
}

}  // namespace covey

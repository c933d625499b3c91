#include "store/sync/sync_server.h"

#include <algorithm>

#include "base/async/together.h"
#include "proto/protocol.h"
#include "store/meta/body_rows.h"

namespace covey {
namespace {

constexpr size_t kBodyReadsAtOnce = 8;

Task<Status> add_moved_body(Replica& replica, PartitionId partition, VersionId version,
                            PulledRow& row, size_t& reply_bytes) {
  if (reply_bytes >= 2 * kSyncRowsBytes) co_return Status();
  Result<Blob> body = co_await replica.read_moved_body(partition, version);
  if (!body) co_return Status();
  reply_bytes += body->size();
  row.attachments.push_back({version, std::string(kInlineSuffix), std::move(*body)});
  co_return Status();
}

}  // namespace

Task<Result<PeerMessage>> SyncServer::serve(NodeId from, PeerMessage message) {
  CO_TRY(SyncRequest request, decode_sync_request(message.head));
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  if (!layout || peers_.stopped())
    co_return fail(ErrorCode::kUnavailable,
                   "this node is not accepting sync requests at the moment");
  PeerMessage out;
  if (request.verb == SyncVerb::kReconnected) {
    reconnected_.insert(from);
    co_return out;
  }
  SyncReply reply;
  const uint32_t epoch = layout->epoch;
  const bool placed = request.verb == SyncVerb::kRoots || request.verb == SyncVerb::kLogEnds ||
                      peers_.place(request.partition).has_value();
  if (request.epoch == epoch && !placed)
    co_return fail(ErrorCode::kInvalid, "this node is not a replica of the partition");
  if (request.epoch == epoch) {
    CO_TRY(reply, co_await answer(from, std::move(request)));
    // What is told must not be forgotten.
    CO_TRY_STATUS(co_await kv_.durable(kv_.visible_version()));
  }
  // Adopted another epoch meanwhile: the answer says nothing about either.
  if (request.epoch != epoch || topology_.layout()->epoch != epoch) {
    reply = SyncReply{};
    reply.epoch_differs = true;
  }
  reply.epoch = topology_.layout()->epoch;
  out.head = encode_sync(reply);
  co_return out;
}

Task<Result<SyncReply>> SyncServer::answer(NodeId from, SyncRequest request) {
  switch (request.verb) {
    case SyncVerb::kRoots: co_return co_await answer_roots(std::move(request));
    case SyncVerb::kCompare: co_return co_await kv_.read([&] { return answer_compare(request); });
    case SyncVerb::kList: co_return co_await kv_.read([&] { return own_.list(request); });
    case SyncVerb::kPull: {
      CO_TRY(SyncReply reply, co_await kv_.read([&] { return answer_pull(request); }));
      co_await add_moved_bodies(from, request.partition, reply);
      rows_served_ += reply.rows.size();
      co_return reply;
    }
    case SyncVerb::kProve: co_return co_await kv_.read([&] { return answer_prove(request); });
    case SyncVerb::kOpenLog:
    case SyncVerb::kLogEnds: co_return answer_log(from, request);
    case SyncVerb::kReadLog: co_return co_await kv_.read([&] { return own_.changes(request); });
    case SyncVerb::kReconnected: break;
  }
  co_return fail(ErrorCode::kInvalid, "unknown sync message type; upgrade this node");
}

Task<Result<SyncReply>> SyncServer::answer_roots(SyncRequest request) {
  SyncReply reply;
  for (PartitionId partition : request.partitions) {
    CO_TRY(uint64_t digest, co_await roots_.of(partition));
    reply.roots.push_back(digest);
  }
  co_return reply;
}

Result<SyncReply> SyncServer::answer_log(const NodeId& from, const SyncRequest& request) {
  ChangeLog& log = change_log_of(kv_);
  SyncReply reply;
  for (const PartitionId partition : request.partitions)
    reply.roots.push_back(log.end(partition).hash());
  if (request.verb == SyncVerb::kLogEnds) return reply;
  reply.same.push_back(log.subscribe(request.partition, from, LogPosition::decode(request.behind)));
  reply.set_position(log.end(request.partition));
  return reply;
}

Result<SyncReply> SyncServer::answer_compare(const SyncRequest& request) const {
  RangeComparer comparer(request.ranges);
  PartitionWalk walk = own_.walk(request.partition, request.behind);
  while (walk.valid() && !comparer.done()) {
    const std::string* behind = comparer.add(walk.place(), walk.hash());
    if (!behind) {
      walk.next();
    } else if (behind->empty()) {
      break;
    } else {
      walk.skip_behind(*behind);
    }
  }
  TRY_STATUS(walk.status());
  SyncReply reply;
  reply.same = comparer.finish();
  return reply;
}

// Committed rows only. The attachments of one row may not fit: the other side asks for those apart.
Result<SyncReply> SyncServer::answer_pull(const SyncRequest& request) {
  SyncReply reply;
  size_t bytes = 0;
  for (const std::string& place : request.places) {
    if (bytes >= kSyncRowsBytes) {
      reply.cut = true;
      break;
    }
    ++reply.looked_at;
    TRY(std::optional<KvValue> stored, kv_.get(store_key_of(request.partition, place)));
    if (!stored) continue;
    PulledRow row;
    row.place = place;
    bytes += place.size() + stored->bytes.size();
    if (is_fence(place)) {
      TRY(uint64_t generation, fence_generation(stored->bytes));
      row.entry.rank = fence_rank(generation);
      row.entry.committed = true;
      reply.rows.push_back(std::move(row));
      continue;
    }
    TRY(row.entry, decode_entry(stored->bytes));
    if (!row.entry.committed) continue;
    TRY(RegisterKey key, key_of(request.partition, place));
    for (const AttachmentName& name : own_.needed(key, row.entry, UINT64_MAX)) {
      TRY(std::optional<KvValue> value,
          kv_.get(attachment_store_key(request.partition, name.owner, name.suffix)));
      if (!value || bytes >= 2 * kSyncRowsBytes) continue;
      bytes += value->bytes.size();
      row.attachments.push_back({name.owner, name.suffix, Blob::own(std::move(value->bytes))});
    }
    reply.rows.push_back(std::move(row));
  }
  return reply;
}

// A data node that is being filled gets them later as blocks, in the order of this node's disk.
// Whatever cannot be read or does not fit is left out, and fetched separately.
Task<void> SyncServer::add_moved_bodies(NodeId to, PartitionId partition, SyncReply& reply) {
  const auto layout = topology_.layout();
  const ReplicaSets sets = replica_sets(*layout, partition);
  const bool keeps_blocks = sets.keeps_blocks(to);
  if (layout->level < kMovedBodiesLevel || (keeps_blocks && !sets.keeps_blocks_now(to))) co_return;
  const uint64_t limit = keeps_blocks ? UINT64_MAX : own_.body_limit(partition, to);
  std::vector<std::pair<PulledRow*, VersionId>> moved;
  size_t bytes = 0;
  for (PulledRow& row : reply.rows) {
    for (const Attachment& one : row.attachments) bytes += one.value.size();
    const Result<RegisterKey> key = key_of(partition, row.place);
    if (!key || is_fence(row.place)) continue;
    for (const AttachmentName& name : own_.needed(*key, row.entry, limit))
      if (name.suffix == kInlineSuffix &&
          std::ranges::count(row.attachments, name.owner, &Attachment::owner) == 0)
        moved.emplace_back(&row, name.owner);
  }
  auto add = [&](size_t i) {
    return add_moved_body(registers_.replica(), partition, moved[i].second, *moved[i].first, bytes);
  };
  (void)co_await for_each_at_once(loop_, moved.size(), kBodyReadsAtOnce, add);
}

Result<SyncReply> SyncServer::answer_prove(const SyncRequest& request) const {
  SyncReply reply;
  for (const std::string& place : request.places) {
    TRY(std::optional<KvValue> stored, kv_.get(store_key_of(request.partition, place)));
    if (!stored) continue;
    TRY(EntryView view, view_entry(stored->bytes));
    reply.marks.push_back({place, view.rank, view.committed, view.tombstone});
  }
  KvVersion after = 0;
  TRY(PartitionState state, registers_.acceptor().partition(request.partition, after));
  reply.floor = state.floor;
  return reply;
}

}  // namespace covey

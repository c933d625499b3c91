#include "store/merged/local_rows.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/limits.h"
#include "store/merged/hint_rows.h"
#include "store/meta/body_rows.h"
#include "store/meta/refused.h"
#include "store/register/walk.h"

namespace covey {
namespace {

constexpr size_t kPageBytes = 1 * kMiB;  // of rows in one answer, about
constexpr uint8_t kLocalRowFormat = 1;

std::string actor_key(PartitionId partition) {
  return register_store_prefix(TableId::kActors, partition);
}

std::string closed_key(const BucketId& bucket) {
  std::string key = table_begin(TableId::kSeals);
  return key.append(bucket.view());
}

}  // namespace

LocalRows::LocalRows(Runtime runtime, Kv& kv, RegisterService& registers, const Topology& topology,
                     MergedClock& clock, NodeId self)
    : runtime_(runtime),
      kv_(kv),
      registers_(registers),
      topology_(topology),
      clock_(clock),
      self_(self) {}

const MergedTable* LocalRows::table(TableId id) const {
  const RegisterTable* found = registers_.tables().find(id);
  return found && found->joins() ? static_cast<const MergedTable*>(found) : nullptr;
}

Result<LocalRows::Known> LocalRows::known(const RegisterKey& key, const Replicas& at) {
  Known known;
  if (at.self_in) {
    TRY(auto stored, kv_.get(register_store_key(key)));
    if (stored) {
      TRY(EntryView entry, view_entry(stored->bytes));
      TRY(known.row, decode_merged(entry.row));
      known.stored = true;
    }
    TRY(auto actor, kv_.get(actor_key(key.partition)));
    if (actor) {
      Reader r(actor->bytes);
      r.u8();
      uint64_t number = r.u64();
      auto node = NodeId::from_bytes(r.raw(NodeId::kSize));
      if (!r.done()) return fail(ErrorCode::kCorrupt, "cannot decode a writer ID");
      // A store that was rebuilt may lack events of its actor; its node has another id then.
      if (node == self_) known.actor = number;
    }
  }
  TRY(auto kept, kv_.get(hint_key(key)));
  if (!kept) return known;
  TRY(Hint hint, decode_hint(kept->bytes));
  known.row.join(hint.row);
  if (!at.self_in) known.actor = hint.actor, known.stored = true;
  return known;
}

Task<bool> LocalRows::load(RegisterKey key, std::string row) {
  return kv_.load([this, key = std::move(key), row = std::move(row)] {
    const auto bucket = BucketId::from_bytes(std::string_view(key.key).substr(0, BucketId::kSize));
    if (bucket) (void)is_closed(*bucket);
    const Result<Known> here = known(key, replicas_of(topology_, key.partition));
    if (!here) return;
    Entry entry;
    for (const std::string& one : {encode_merged(here->row), row}) {
      entry.row = one;
      if (!one.empty()) registers_.replica().look_up_replaced(key, entry);
    }
  });
}

Result<uint64_t> LocalRows::new_actor(PartitionId partition, WriteBatch& batch) {
  uint64_t actor = runtime_.rng.next() | 1;
  std::string value;
  Writer w(value);
  w.u8(kLocalRowFormat);
  w.u64(actor);
  w.raw(self_.view());
  batch.put(actor_key(partition), std::move(value));
  return actor;
}

Status LocalRows::store(const RegisterKey& key, const Replicas& at, const MergedRow& row,
                        uint64_t actor, const std::vector<Attachment>& attachments,
                        WriteBatch& batch) {
  if (at.self_in) {
    Entry entry;
    entry.committed = true;
    entry.rank = row.rank();
    entry.row = encode_merged(row);
    TRY(Merged merged, registers_.acceptor().merge(key, entry, attachments, batch));
    (void)merged;
    return {};
  }
  TRY(auto kept, kv_.get(hint_key(key)));
  if (!kept && hints_ >= kHintsMax)
    return fail(ErrorCode::kOverloaded,
                "this node has reached its limit of hints (writes saved for unreachable nodes)");
  if (!kept) ++hints_;
  for (const Attachment& one : attachments)
    batch.put(attachment_store_key(key.partition, one.owner, one.suffix),
              std::string(one.value.view()));
  if (kept) {
    TRY(Hint before, decode_hint(kept->bytes));
    drop_unnamed(key, before.row, row, batch);
    drop_overtaken(key, attachments, row, batch);
  }
  batch.put(hint_key(key), encode_hint({actor, row}));
  return {};
}

// Of a hint whose versions were replaced here: a replica's garbage rows see to that, here nobody
// would. Not of uploads: the object that one is completed to has the same attachments.
void LocalRows::drop_unnamed(const RegisterKey& key, const MergedRow& before, const MergedRow& now,
                             WriteBatch& batch) const {
  const MergedTable* of = table(key.table);
  if (!of || !of->versions()) return;
  auto named = of->attachments(encode_merged(now));
  for (auto& one : of->attachments(encode_merged(before))) {
    bool stays = std::find(named.begin(), named.end(), one) != named.end();
    if (!stays) batch.erase(attachment_store_key(key.partition, one.first, one.second));
  }
}

// What comes with a row that a newer one here has replaced already.
void LocalRows::drop_overtaken(const RegisterKey& key, const std::vector<Attachment>& brought,
                               const MergedRow& now, WriteBatch& batch) const {
  const MergedTable* of = table(key.table);
  if (!of || !of->versions() || brought.empty()) return;
  auto named = of->attachments(encode_merged(now));
  for (const Attachment& one : brought) {
    const std::pair<VersionId, std::string> name(one.owner, one.suffix);
    bool stays = std::find(named.begin(), named.end(), name) != named.end();
    if (!stays) batch.erase(attachment_store_key(key.partition, one.owner, one.suffix));
  }
}

Task<Result<std::optional<std::string>>> LocalRows::attachment(PartitionId partition,
                                                               AttachmentName name) {
  const std::string key = attachment_store_key(partition, name.owner, name.suffix);
  CO_TRY(auto stored, co_await kv_.read([&] { return kv_.get(key); }));
  if (stored) co_return std::optional(std::move(stored->bytes));
  if (name.suffix != kInlineSuffix) co_return std::nullopt;
  const Result<Blob> body = co_await registers_.replica().read_moved_body(partition, name.owner);
  if (body) co_return std::optional(std::string(body->view()));
  if (body.is(ErrorCode::kNotFound)) co_return std::nullopt;
  co_return fail(ErrorCode::kUnavailable, "cannot read inline data: " + body.error().message);
}

Task<Result<std::vector<Attachment>>> LocalRows::attachments(RegisterKey key, std::string row) {
  std::vector<Attachment> found;
  const MergedTable* of = table(key.table);
  if (!of) co_return found;
  for (auto& [owner, suffix] : of->attachments(row)) {
    AttachmentName name{owner, suffix};
    CO_TRY(auto stored, co_await attachment(key.partition, std::move(name)));
    if (stored) found.push_back({owner, std::move(suffix), Blob::own(std::move(*stored))});
  }
  co_return found;
}

Status LocalRows::count_hints() {
  auto rows = kv_.scan(table_begin(TableId::kHints), table_end(TableId::kHints));
  uint64_t count = 0;
  for (; rows->valid(); rows->next()) ++count;
  TRY_STATUS(rows->status());
  hints_ = count;
  return {};
}

void LocalRows::hint_erased() {
  if (hints_ > 0) --hints_;
}

Status LocalRows::merge_here(const MergedRequest& request, WriteBatch& batch) {
  Replicas at = replicas_of(topology_, request.key.partition);
  TRY(MergedRow row, decode_merged(request.row));
  clock_.witness(row);
  uint64_t actor = 0;
  if (!at.self_in) {
    TRY(Known here, known(request.key, at));
    row.join(here.row);
    actor = here.actor;
  }
  return store(request.key, at, row, actor, request.attachments, batch);
}

// What is stored here of a range: rows and hints.
Result<std::vector<MergedItem>> LocalRows::rows_here(const RegisterKey& begin,
                                                     const std::string& end, size_t limit,
                                                     bool& cut) {
  std::map<std::string, MergedRow> found;
  std::optional<std::string> last;  // of a source that was cut
  auto collect = [&](const std::string& prefix, bool hints) -> Status {
    auto it = kv_.scan(prefix + begin.key, end.empty() ? prefix_end(prefix) : prefix + end);
    size_t bytes = 0, count = 0;
    std::string key;
    for (; it->valid() && count < limit && bytes < kPageBytes; it->next(), ++count) {
      key = it->key().substr(prefix.size());
      bytes += it->value().size();
      MergedRow row;
      if (hints) {
        TRY(Hint hint, decode_hint(it->value()));
        row = std::move(hint.row);
      } else {
        TRY(EntryView entry, view_entry(it->value()));
        TRY(row, decode_merged(entry.row));
      }
      found[key].join(row);
    }
    TRY_STATUS(it->status());
    if (it->valid() && (!last || key < *last)) last = key;
    return {};
  };
  TRY_STATUS(collect(register_store_prefix(begin.table, begin.partition), false));
  TRY_STATUS(collect(hint_prefix(begin.table, begin.partition), true));
  cut = last.has_value();
  std::vector<MergedItem> items;
  for (auto& [key, row] : found) {
    if (cut && key > *last) break;
    MergedItem item;
    item.key = key;
    item.row = encode_merged(row);
    items.push_back(std::move(item));
  }
  return items;
}

// ---- buckets that are being deleted

Result<bool> LocalRows::is_closed(const BucketId& bucket) {
  TRY(auto row, kv_.get(closed_key(bucket)));
  return row.has_value();
}

Task<Result<bool>> LocalRows::live_here(BucketId bucket) {
  uint32_t partitions = topology_.layout()->current.partitions();
  for (PartitionId partition = 0; partition < partitions; ++partition) {
    RegisterKey begin{TableId::kAvailableHeads, partition, std::string(bucket.view())};
    std::string end = prefix_end(begin.key);
    bool cut = true;
    while (cut) {
      CO_TRY(std::vector<MergedItem> items,
             co_await kv_.read([&] { return rows_here(begin, end, kListKeysMax, cut); }));
      for (const MergedItem& item : items) {
        CO_TRY(MergedRow row, decode_merged(item.row));
        for (const Sibling& one : row.siblings)
          if (!one.tombstone) co_return true;
      }
      if (!items.empty()) begin.key = items.back().key + '\0';
      if (cut) co_await runtime_.loop.yield();
    }
  }
  co_return false;
}

// ---- answers

void LocalRows::look_up(const MergedRequest& q) {
  bool cut = false;
  if (q.verb == MergedVerb::kRead) (void)known(q.key, replicas_of(topology_, q.key.partition));
  if (q.verb == MergedVerb::kRange) (void)rows_here(q.key, q.end, q.limit, cut);
}

Task<Result<MergedReply>> LocalRows::answer(MergedRequest q) {
  if (q.verb == MergedVerb::kMerge) {
    co_await load(q.key, q.row);
  } else {
    co_await kv_.load([&] { look_up(q); });
  }
  MergedReply reply;
  Replicas at = replicas_of(topology_, q.key.partition);
  reply.replica = at.self_in;
  WriteBatch batch;
  switch (q.verb) {
    case MergedVerb::kRead: {
      CO_TRY(Known here, known(q.key, at));
      MergedItem item;
      item.key = q.key.key;
      item.row = encode_merged(here.row);
      if (!here.row.context.empty()) reply.items.push_back(std::move(item));
      break;
    }
    case MergedVerb::kRange: {
      CO_TRY(reply.items, rows_here(q.key, q.end, q.limit, reply.cut));
      break;
    }
    case MergedVerb::kMerge: {
      CO_TRY_STATUS(merge_here(q, batch));
      break;
    }
    case MergedVerb::kPutAttachments:
      for (const Attachment& one : q.attachments) {
        batch.put(attachment_store_key(q.key.partition, one.owner, one.suffix),
                  std::string(one.value.view()));
        // An upload becomes the same version whoever completes it, and whenever: what an earlier
        // attempt left may be given up at this moment (store/sync/orphans.h).
        batch.erase(refused_store_key(one.owner));
      }
      break;
    case MergedVerb::kReadAttachment: {
      if (q.attachments.empty())
        co_return fail(ErrorCode::kInvalid,
                       "invalid message from another node: missing attachment name");
      const Attachment& one = q.attachments[0];
      AttachmentName name{one.owner, one.suffix};
      CO_TRY(reply.text, co_await attachment(q.key.partition, std::move(name)));
      break;
    }
    case MergedVerb::kClose: {
      batch.put(closed_key(q.bucket), std::string(1, static_cast<char>(kLocalRowFormat)));
      batch.use_reserve();
      CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
      CO_TRY(reply.live, co_await live_here(q.bucket));
      co_return reply;
    }
    case MergedVerb::kReopen: batch.erase(closed_key(q.bucket)); break;
    case MergedVerb::kMutate:
    default: co_return fail(ErrorCode::kInvalid, "unknown request type; upgrade this node");
  }
  // What another node is told is durable here.
  if (batch.empty()) {
    CO_TRY_STATUS(co_await kv_.durable(kv_.awaited_version()));
  } else {
    CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  }
  co_return reply;
}

}  // namespace covey

#include "store/objects/reclaim/reclaim.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/find_version.h"
#include "store/objects/tables/garbage_keys.h"
#include "store/objects/tables/keys.h"

namespace covey {
namespace {

// With the usual pause, clients could make garbage faster than it is settled.
constexpr Duration kPauseBehind = std::chrono::seconds(1);

constexpr size_t kHeadsAtOnce = 32;  // they share round trips and syncs

// Parts share one cached manifest, and the manifests of many heads would take too much memory.
bool needs_manifest(const rows::GarbageRow& garbage) {
  rows::HeadRow head;
  return !is_heads(static_cast<TableId>(garbage.table())) || !head.ParseFromString(garbage.row()) ||
         head.chunk_offset_size() > 0;
}

// A plain PUT is never proposed again once it was committed. Other requests may write the head of a
// multipart, imported or replicated version, and a head that was not committed may be retried.
RefusalTerm refusal_term(const rows::GarbageRow& garbage, const rows::HeadRow& head) {
  const bool has_own_body = head.inline_body() || (head.extents_size() == 1 &&
                                                   head.extents(0).version() == head.version());
  const bool is_plain = head.parts() == 0 && head.id().empty() && has_own_body;
  const bool is_committed = garbage.committed() || SEEDED_BUG("refusal-of-uncommitted");
  return is_plain && is_committed ? RefusalTerm::kExpiring : RefusalTerm::kPermanent;
}

std::string attachment_rows(PartitionId partition, std::string_view version) {
  std::string prefix = table_begin(TableId::kAttachments);
  Writer writer(prefix);
  writer.u16_be(static_cast<uint16_t>(partition));
  writer.raw(version);
  return prefix;
}

}  // namespace

Reclaimer::Reclaimer(Runtime runtime, Kv& kv, Registers& registers, Registers& available,
                     Blocks& blocks, const Topology& topology, const GarbageClock& clock,
                     ReclaimSettings settings)
    : runtime_(runtime),
      kv_(kv),
      registers_(registers),
      available_(available),
      blocks_(blocks),
      topology_(topology),
      clock_(clock),
      settings_(settings) {}

Job Reclaimer::job() {
  Job job;
  job.name = "reclaim";
  job.pass = [this](Scope&) { return whole_pass(); };
  job.first_after = settings_.pause;
  job.pause = [this] {
    return is_behind_ ? std::min(settings_.pause, kPauseBehind) : settings_.pause;
  };
  job.progress = [this] {
    JobProgress progress;
    progress.doing = human_count(progress_.reclaimed, "version") + " reclaimed";
    if (progress_.waiting > 0)
      progress.doing += ", " + std::to_string(progress_.waiting) + " postponed";
    return progress;
  };
  return job;
}

Task<Status> Reclaimer::whole_pass() {
  Status done = co_await outcome_of(pass());
  Status swept = co_await sweep_uploads();
  if (swept) swept = co_await sweep_parts();
  manifest_ = {};
  co_return done ? std::move(swept) : std::move(done);
}

Task<Result<size_t>> Reclaimer::pass() {
  is_behind_ = false;
  const uint64_t before = progress_.reclaimed;
  progress_.waiting = 0;
  manifest_ = {};
  std::string begin = table_begin(TableId::kGarbage);
  std::string end = garbage_prefix(clock_.stamp_before(settings_.grace));
  auto next_page = [&] { return due_garbage(kv_, begin, end); };
  CO_TRY(GarbagePage page, co_await kv_.read(next_page));
  is_behind_ = co_await settle_all(std::move(page.due));
  if (next_parked_.empty()) {
    if (runtime_.clock.now() < next_parked_sweep_) co_return progress_.reclaimed - before;
    next_parked_sweep_ = runtime_.clock.after(settings_.grace);
  }
  begin = std::max(parked_garbage_begin(), next_parked_), end = table_end(TableId::kGarbage);
  CO_TRY(page, co_await kv_.read(next_page));
  next_parked_ = std::move(page.next);
  const bool more_parked = co_await settle_all(std::move(page.due));
  is_behind_ = is_behind_ || more_parked;
  co_return progress_.reclaimed - before;
}

// A row that cannot be judged now is met again in a later pass. Errors: kUnavailable.
Task<Status> Reclaimer::try_settle(Garbage garbage) {
  Status settled = co_await settle(std::move(garbage));
  if (settled) co_return settled;
  ++progress_.waiting;
  log_debug("postponing garbage collection of an object version: {}", to_string(settled.error()));
  co_return settled.is(ErrorCode::kUnavailable) ? std::move(settled) : Status();
}

Task<bool> Reclaimer::settle_all(std::vector<Garbage> found) {
  const uint64_t waiting_before = progress_.waiting;
  std::vector<Task<Status>> group;
  for (Garbage& garbage : found) {
    const bool is_last = needs_manifest(garbage.row) || &garbage == &found.back();
    group.push_back(try_settle(std::move(garbage)));
    if (!is_last && group.size() < kHeadsAtOnce) continue;
    const Status settled = co_await together(std::move(group));
    if (!settled) co_return false;
    group.clear();
  }
  co_return found.size() - (progress_.waiting - waiting_before) > kGarbagePerPass / 2;
}

Task<Status> Reclaimer::settle(Garbage garbage) {
  Result<Verdict> verdict = Verdict::kForget;
  std::vector<rows::Extent> extents;
  std::string version;
  RefusalTerm term = RefusalTerm::kPermanent;
  TableId table = static_cast<TableId>(garbage.row.table());
  if (is_heads(table)) {
    rows::HeadRow head;
    if (head.ParseFromString(garbage.row.row())) {
      version = head.version(), term = refusal_term(garbage.row, head);
      verdict = co_await judge_head(garbage.row, head);
      if (verdict && *verdict == Verdict::kReclaim) {
        auto parts = co_await read_parts(rows_of(table), garbage.row.partition(), head,
                                         runtime_.clock.after(kStep));
        // Chunks that are gone everywhere: another pass did this already.
        if (!parts && !parts.is(ErrorCode::kNotFound))
          co_return std::unexpected<Error>(std::move(parts).error());
        if (parts) {
          for (const auto& part : *parts) {
            for (const auto& extent : part.extents()) extents.push_back(extent);
          }
        }
        if (head.inline_body() && stored_size(head) > kRowBodyBytesMax &&
            topology_.layout()->level >= kMovedBodiesLevel) {
          rows::Extent& moved = extents.emplace_back();
          moved.set_version(version), moved.set_home(garbage.row.partition());
        }
      }
    }
  } else {
    rows::PartRow part;
    if (part.ParseFromString(garbage.row.row())) {
      version = part.version();
      verdict = co_await judge_part(garbage.row, part);
      extents = extents_of(part);
    }
  }
  CO_TRY(Verdict what, std::move(verdict));
  const bool stays = what == Verdict::kWait || what == Verdict::kPark;
  if (stays && is_parked_garbage(garbage.kv_key)) {
    ++progress_.waiting;
    co_return Status();
  }
  WriteBatch batch;
  batch.erase(garbage.kv_key);
  if (what == Verdict::kWait) {  // to the end of the queue
    ++progress_.waiting;
    batch.put(garbage_prefix(clock_.stamp()) + version, garbage.row.SerializeAsString());
  } else if (what == Verdict::kPark) {
    batch.put(parked_garbage_prefix(garbage.row.partition()) + version + garbage.kv_key,
              garbage.row.SerializeAsString());
  } else if (what == Verdict::kReclaim) {
    CO_TRY_STATUS(co_await release(std::move(extents), term));
    std::string prefix = attachment_rows(garbage.row.partition(), version);
    co_await kv_.load_rows(prefix, prefix_end(prefix));
    auto rows = kv_.scan(prefix, prefix_end(prefix));
    for (; rows->valid(); rows->next()) batch.erase(std::string(rows->key()));
    rows.reset();
    ++progress_.reclaimed;
  }
  batch.use_reserve();
  // After a crash the row is settled again, which costs less than a flush for each.
  co_return kv_.write_deferred(std::move(batch));
}

Task<Result<Reclaimer::Verdict>> Reclaimer::judge_head(rows::GarbageRow garbage,
                                                       rows::HeadRow head) {
  RegisterKey key{static_cast<TableId>(garbage.table()), garbage.partition(), garbage.key()};
  if (garbage.owed()) co_return co_await tidy(std::move(key));
  bool joined = is_available(key.table);
  bool versions = key.table == TableId::kVersions || head.order() > 0;
  if (key.table == TableId::kVersions) key = {TableId::kHeads, key.partition, head_key_of(key.key)};
  CO_TRY(Registers::LocalState now,
         co_await kv_.read([&] { return rows_of(key.table).local(key); }));
  if (now.row && joined) {
    CO_TRY(MergedRow row, decode_merged(*now.row));
    for (const Sibling& one : row.siblings)
      if (one.version.view() == head.version()) co_return Verdict::kForget;  // another site kept it
  } else if (now.row) {
    rows::HeadRow current;
    if (!current.ParseFromString(*now.row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
    if (current.version() == head.version()) co_return Verdict::kForget;  // it came back
    versions = versions || current.order() > 0;
  }
  if (!now.committed && !SEEDED_BUG("objects-reclaim-uncommitted")) {
    // Nobody may have asked for this key since: a read settles what was left uncommitted.
    CO_TRY_STATUS(co_await registers_.read(key, false, Fence{}, runtime_.clock.after(kStep)));
    co_return Verdict::kWait;
  }
  // What this replica saw go proves nothing: it may have missed that the version moved aside.
  if (versions && !joined) {
    CO_TRY(bool there, co_await stands(key, name_of(head), head.version()));
    if (!there && static_cast<TableId>(garbage.table()) == TableId::kHeads) {
      CO_TRY(there, co_await stands_elsewhere(std::move(key), head));
    }
    if (there) co_return Verdict::kForget;
  }
  CO_TRY(bool in_use,
         co_await referenced(garbage.partition(),
                             VersionId::from_bytes(head.version()).value_or(VersionId{})));
  co_return in_use ? Verdict::kPark : Verdict::kReclaim;
}

Task<Result<bool>> Reclaimer::stands(RegisterKey head, VersionName name, std::string version) {
  const ReadRow read = [this](RegisterKey key, bool with_inline) {
    return registers_.read(std::move(key), with_inline, Fence{}, runtime_.clock.after(kStep));
  };
  auto found = co_await find_version(read, std::move(head), to_message(name), false);
  if (found.is(ErrorCode::kNoSuchVersion)) co_return false;
  if (!found) co_return std::unexpected<Error>(std::move(found).error());
  co_return found->row.version() == version;
}

// A head that was lost on its way is written again with the same data. If another write came in
// between, it then has a higher order, or has replaced the "null" version.
Task<Result<bool>> Reclaimer::stands_elsewhere(RegisterKey head, rows::HeadRow lost) {
  const VersionName null{.null = true, .id = {}};
  CO_TRY(const bool is_null, co_await stands(head, null, lost.version()));
  if (is_null) co_return true;
  auto is_it = [&lost](std::string_view row) {
    const auto version = parse_head(row);
    return !version || version->version() == lost.version();
  };
  // The head comes first: a version that leaves it is among the past ones from then on.
  CO_TRY(const ReadResult newest,
         co_await registers_.read(head, false, Fence{}, runtime_.clock.after(kStep)));
  if (newest.row && is_it(*newest.row)) co_return true;
  RangeQuery query;
  query.table = TableId::kVersions;
  query.partition = head.partition;
  query.begin = version_key(head.key, UINT64_MAX);
  query.end = version_key(head.key, lost.order());
  query.limit = 256;
  while (true) {
    CO_TRY(RangePage page, co_await registers_.range(query, runtime_.clock.after(kStep)));
    for (const RangeItem& item : page.items)
      if (is_it(item.row)) co_return true;
    if (!page.truncated) co_return false;
    query.begin = std::move(page.next);
  }
}

// A "null" version that another one has replaced: its own row goes after the head that says so is
// chosen. The next change of the key would take it along.
Task<Result<Reclaimer::Verdict>> Reclaimer::tidy(RegisterKey version) {
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::TIDY);
  Mutation mutation;
  mutation.operation = runtime_.rng.id<OperationId>();
  mutation.body = encode_mutation(kVersioned, want);
  RegisterKey head{TableId::kHeads, version.partition, head_key_of(version.key)};
  auto done =
      co_await registers_.mutate(std::move(head), std::move(mutation), runtime_.clock.after(kStep));
  const bool nothing = done.is(ErrorCode::kNoSuchKey) || done.is(ErrorCode::kNoSuchVersion);
  if (!done && !nothing) co_return std::unexpected<Error>(std::move(done).error());
  co_return Verdict::kForget;
}

Task<Result<Reclaimer::Verdict>> Reclaimer::judge_part(rows::GarbageRow garbage,
                                                       rows::PartRow part) {
  bool joined = is_available(static_cast<TableId>(garbage.table()));
  // Sites that are cut off may complete what another one aborted: parts wait for the upload's end
  // and are kept until then (docs/internals/adr/0005-available-buckets.md).
  RegisterKey key{static_cast<TableId>(garbage.table()), garbage.partition(), garbage.key()};
  Registers& rows = rows_of(key.table);
  CO_TRY(Registers::LocalState now, co_await kv_.read([&] { return rows.local(key); }));
  if (now.row && joined) {
    CO_TRY(MergedRow row, decode_merged(*now.row));
    for (const Sibling& one : row.siblings) {
      rows::PartRow current;
      if (current.ParseFromString(one.row) && current.version() == part.version())
        co_return Verdict::kForget;
    }
  } else if (now.row) {
    rows::PartRow current;
    if (!current.ParseFromString(*now.row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode part metadata");
    if (current.version() == part.version()) co_return Verdict::kForget;
  }
  RegisterKey upload_key{joined ? TableId::kAvailableUploads : TableId::kUploads,
                         garbage.partition(), part.upload()};
  CO_TRY(ReadResult read,
         co_await rows.read(upload_key, false, Fence{}, runtime_.clock.after(kStep)));
  rows::UploadRow upload;
  // An upload that is no more cannot say whether its object uses the part, and rows here may be
  // old: if none anywhere names the blocks they are orphans (docs/internals/adr/0003-orphans.md).
  if (!read.row) co_return joined ? Verdict::kWait : Verdict::kForget;
  if (!upload.ParseFromString(*read.row))
    co_return fail(ErrorCode::kCorrupt, "cannot decode multipart upload metadata");
  if (joined && upload.state() != rows::UploadRow::COMPLETED) co_return Verdict::kWait;
  co_return co_await judge_ended(std::move(upload_key), std::move(upload), part.version());
}

Task<Result<bool>> Reclaimer::referenced(PartitionId partition, VersionId owner) {
  RangeQuery query;
  query.table = TableId::kBlockRefs;
  query.partition = partition;
  query.begin = std::string(owner.view());
  query.end = prefix_end(query.begin);
  query.limit = 1;
  while (true) {
    CO_TRY(RangePage page, co_await registers_.range(query, runtime_.clock.after(kStep)));
    if (!page.items.empty()) co_return true;
    if (!page.truncated) co_return false;
    query.begin = std::move(page.next);
  }
}

Task<Status> Reclaimer::release(std::vector<rows::Extent> extents, RefusalTerm term) {
  std::set<std::pair<PartitionId, std::string>> owned;
  std::set<std::tuple<uint32_t, std::string, std::string>> refs;
  for (const auto& extent : extents) {
    if (!extent.inline_body().empty()) continue;
    if (extent.owner().empty()) {
      owned.emplace(extent.home(), extent.version());
    } else {
      refs.emplace(extent.owner_partition(), extent.owner(), extent.holder());
    }
  }
  for (const auto& [partition, owner, holder] : refs) {
    RegisterKey key = block_ref_key(partition, VersionId::from_bytes(owner).value_or(VersionId{}),
                                    VersionId::from_bytes(holder).value_or(VersionId{}));
    Mutation mutation;
    mutation.operation = runtime_.rng.id<OperationId>();
    mutation.body = "bd";
    CO_TRY_STATUS(co_await registers_.mutate(std::move(key), std::move(mutation),
                                             runtime_.clock.after(kStep)));
  }
  for (const auto& [home, version] : owned) {
    CO_TRY_STATUS(co_await blocks_.drop_local(
        home, VersionId::from_bytes(version).value_or(VersionId{}), term));
  }
  co_return Status();
}

}  // namespace covey

#include "store/sync/refusal_expiry.h"

#include <algorithm>

#include "base/core/human.h"
#include "base/core/seeded_bug.h"
#include "store/meta/refused.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kRefusalsAtOnce = 64;  // in a page, and in a message
constexpr Duration kRefusalsAnsweredWithin = std::chrono::seconds(10);

}  // namespace

Job RefusalExpiry::job(Duration pause) {
  Job job;
  job.name = "refusals";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.first_after = pause;
  job.pause = every(pause);
  job.due = [this] { return all_alive(topology_, all_members(topology_).others); };
  job.progress = [this] {
    return JobProgress{human_count(expired_, "deletion record") + " expired"};
  };
  return job;
}

// Until then, compaction needs the refusal as its proof that the record is garbage.
bool RefusalExpiry::is_removed(uint64_t segment) const {
  return blocks_.segments().compaction().is_removed(segment) ||
         SEEDED_BUG("refusal-before-compaction");
}

Task<Status> RefusalExpiry::pass(Scope& scope) {
  std::map<PartitionId, Rows> groups;
  std::string begin = table_begin(TableId::kExpiringRefusals);
  while (!begin.empty() && !scope.stop_requested()) {
    CO_TRY(Page page, co_await kv_.read([&] { return read_page(begin); }));
    begin = std::move(page.next);
    for (ExpiringRefusal& row : page.rows) groups[row.home].push_back(std::move(row));
    for (auto& group : groups) {
      if (scope.stop_requested() || group.second.size() < (begin.empty() ? 1 : kRefusalsAtOnce))
        continue;
      Rows rows = std::exchange(group.second, {});
      CO_TRY_STATUS(co_await expire(std::move(rows)));
    }
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

Result<RefusalExpiry::Page> RefusalExpiry::read_page(const std::string& begin) const {
  Page page;
  const auto stored = kv_.scan(begin, table_end(TableId::kExpiringRefusals));
  for (size_t seen = 0; stored->valid() && seen < kRefusalsAtOnce; ++seen) {
    TRY(ExpiringRefusal row, ExpiringRefusal::decode(stored->key(), stored->value()));
    if (!row.segments.empty() && !is_removed(*row.segments.begin())) {
      stored->seek(prefix_end(ExpiringRefusal::prefix(*row.segments.begin())));
      continue;
    }
    if (std::ranges::all_of(row.segments, std::bind_front(&RefusalExpiry::is_removed, this)))
      page.rows.push_back(std::move(row));
    stored->next();
  }
  TRY_STATUS(stored->status());
  if (stored->valid()) page.next = stored->key();
  return page;
}

// REQUIRES: at least one row, and all of one partition.
Task<Status> RefusalExpiry::expire(Rows rows) {
  const Replicas replicas = replicas_of(topology_, rows.front().home);
  for (const NodeId& node : replicas.others) {
    if (rows.empty() || SEEDED_BUG("refusal-peers-unasked")) break;
    CO_TRY(rows, co_await absent_at(node, std::move(rows)));
  }
  const BlockIndex& index = blocks_.segments().index();
  co_await kv_.load([&] {
    for (const ExpiringRefusal& row : rows) (void)index.refused(row.version);
  });
  WriteBatch batch;
  for (const ExpiringRefusal& row : rows) {
    // A pending refusal belongs to its judge.
    CO_TRY(const bool is_final, index.refused_for_good(row.version));
    if (is_final) batch.erase(refused_store_key(row.version));
    batch.erase(row.key());
  }
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  expired_ += rows.size();
  co_return Status();
}

// The rows whose versions the node has dropped or never had. Its lists would bring the others back.
Task<Result<RefusalExpiry::Rows>> RefusalExpiry::absent_at(NodeId node, Rows rows) {
  const PartitionId home = rows.front().home;
  std::vector<BlockId> ids;
  for (const ExpiringRefusal& row : rows) ids.push_back({row.version, 0});
  BlockTransfer& transfer = blocks_.transfer();
  CO_TRY(
      const std::vector<Holding> refused,
      co_await transfer.refused_at(node, home, ids, runtime_.clock.after(kRefusalsAnsweredWithin)));
  if (std::ranges::all_of(refused, is_there)) co_return rows;
  CO_TRY(const std::vector<Holding> held,
         co_await transfer.held_at(node, home, ids, runtime_.clock.after(kRefusalsAnsweredWithin)));
  Rows absent;
  for (size_t i = 0; i < rows.size(); ++i)
    if (is_there(refused[i]) || held[i] == Holding::kLacks) absent.push_back(std::move(rows[i]));
  co_return absent;
}

}  // namespace covey

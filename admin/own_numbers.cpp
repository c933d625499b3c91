#include "admin/own_numbers.h"

#include <numeric>

#include "admin/erasure_figures.h"
#include "admin/problem_messages.h"
#include "report/version.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kLossesTold = 100;  // by name, of each node

template <class To, class From>
To copy_gaps(const From& gaps) {
  return {{gaps.unchecked.begin(), gaps.unchecked.end()},
          {gaps.lacking.begin(), gaps.lacking.end()},
          gaps.error,
          {gaps.narrow.begin(), gaps.narrow.end()}};
}

}  // namespace

OwnNumbers::OwnNumbers(AdminRegistry& admin, const ClusterClock& clock, HealthWatch& health,
                       Sources sources)
    : admin_(admin), clock_(clock), health_(health), sources_(std::move(sources)) {
  // Also the answer to a question that this release does not know.
  admin.questions[""] = [this](auto) { return peer_answer(api::write_json(numbers())); };
  admin.questions[kSampleAsked] = [this](auto) { return answer_after_sample(); };
  admin.metrics.emplace_back([this](MetricText& out) { tell(out); });
}

Task<Result<PeerMessage>> OwnNumbers::answer_after_sample() {
  const Status sampled = co_await sources_.probe.confirm(clock_.now(), clock_.after(kSampleWithin));
  api::NodeNumbers own = numbers();
  if (!sampled) own.sample_error = sampled.error().message;
  co_return co_await peer_answer(api::write_json(own));
}

api::NodeNumbers OwnNumbers::numbers() {
  const Blocks::Usage usage = sources_.blocks.usage();
  const BoxSpace space = sources_.space();
  const Behind behind = sources_.behind();
  api::NodeNumbers own{
      .version = kCoveyVersion,
      .clock_ms = clock_.own_wall().ms,
      .copies_owed = usage.copies_owed,
      .quarantined = usage.quarantined,
      .to_repair = usage.to_repair,
      .used_bytes = space.used_bytes(),
      .free_bytes = std::accumulate(space.free_bytes.begin(), space.free_bytes.end(), 0ull),
      .room_bytes = room_on(space),
      .forms = to_api(sources_.erasure()),
      .partitions_behind = behind.partitions,
      .rows_behind = behind.rows,
      .behind_because = behind.why,
      .gaps = copy_gaps<api::BlockGaps>(behind.gaps),
      .leaving = sources_.leaving(),
      .no_room = sources_.no_room(),
      .tells_detours = true,
      .detours = sources_.detours(),
      .block_bytes = usage.used_bytes,
      .written_bytes_per_hour = usage.written_bytes_per_hour};
  own.metadata_unchecked = behind.metadata_unchecked;
  own.disk_reads = sources_.disk_reads();
  own.layout_epoch = behind.layout_epoch;
  if (const auto& cache = usage.cache)
    own.cache = {cache->size_bytes, cache->used_bytes, cache->hit_bytes, cache->fetched_bytes};
  if (space.slow) own.slow = {space.slow->used_bytes, space.slow->free_bytes};
  std::vector<Problem> problems;
  for (const auto& find : admin_.problems) std::ranges::move(find(), std::back_inserter(problems));
  health_.date(problems);
  own.problems = to_api(problems);
  if (!losses_) return own;
  for (const Losses::Lost& one : losses_->list(kLossesTold)) {
    std::string key;  // keys may hold any bytes
    append_url_encoded(key, one.object.key);
    if (!one.object.version.empty()) key += " (version " + one.object.version + ")";
    own.lost.push_back({one.object.bucket, std::move(key), one.since.ms});
  }
  own.lost_objects = losses_->count();
  return own;
}

void take_numbers(const api::NodeNumbers& said, NodeView& node) {
  node.version = said.version.value_or(node.version);
  node.used_bytes = said.used_bytes, node.free_bytes = said.free_bytes.value_or(node.free_bytes);
  node.room_bytes = said.room_bytes, node.no_room = said.no_room;
  node.block_bytes = said.block_bytes, node.cache = said.cache;
  node.written_bytes_per_hour = said.written_bytes_per_hour;
  node.slow = said.slow, node.erasure = said.forms;
  node.copies_owed = said.copies_owed, node.leaving = said.leaving;
  node.partitions_behind = said.partitions_behind, node.rows_behind = said.rows_behind;
  node.behind_because = said.behind_because, node.metadata_unchecked = said.metadata_unchecked;
  node.quarantined = said.quarantined, node.to_repair = said.to_repair;
  if (said.gaps) node.gaps = copy_gaps<BlockGaps>(*said.gaps);
  node.tells_gaps = said.gaps.has_value();
  node.layout_epoch = said.layout_epoch;
  node.disk_reads = said.disk_reads, node.sample_error = said.sample_error;
  node.lost = {said.lost, said.lost_objects};
  if (said.tells_detours) node.detours = said.detours;
  node.problems = problems_from(said.problems);
}

void OwnNumbers::tell(MetricText& out) const {
  const Blocks::Usage usage = sources_.blocks.usage();
  out.add("covey_block_used_bytes", "Size of the object blocks on this node.", usage.used_bytes);
  out.add("covey_block_slow_bytes", "Size of the object blocks on this node's slow disks.",
          usage.slow_bytes);
  tell_erasure(out, sources_.erasure());
  out.add("covey_block_reclaimable_bytes",
          "Size of the deleted blocks whose space has not been reclaimed yet.",
          usage.reclaimable_bytes);
  out.add("covey_copies_owed", "Block copies that are waiting to be written to a replica.",
          usage.copies_owed);
  out.add("covey_bad_records_total",
          "Records on this node's disks that failed checksum verification.", usage.quarantined);
  out.add("covey_blocks_to_repair", "Blocks whose copy on this node is corrupt or missing.",
          usage.to_repair);
  out.add("covey_blocks_repaired_total",
          "Corrupt or missing blocks that were fetched from other nodes.", usage.repaired);
  const CacheUsage cache = usage.cache.value_or(CacheUsage());
  out.add("covey_cache_used_bytes", "Size of the blocks in this gateway's cache.",
          cache.used_bytes);
  out.add("covey_cache_hit_bytes_total", "Bytes read from the cache.", cache.hit_bytes);
  out.add("covey_cache_fetched_bytes_total", "Bytes fetched into the cache from other nodes.",
          cache.fetched_bytes);
  if (losses_)
    out.add("covey_lost_objects", "Objects with at least one block that has no intact copy.",
            losses_->count());
  const Behind behind = sources_.behind();
  out.add("covey_partitions_behind",
          "Partitions that this node is still synchronizing with the other nodes.",
          behind.partitions);
  out.add("covey_partitions_incomplete",
          "Partitions in which this node is missing blocks, or has not checked them since startup.",
          behind.gaps.unchecked.size() + behind.gaps.lacking.size());
  out.add("covey_rows_behind", "Metadata records that this node has not received yet.",
          behind.rows);
}

}  // namespace covey

#include "admin/own_numbers.h"

#include <numeric>

#include "admin/erasure_figures.h"
#include "report/version.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kLossesTold = 100;  // by name, of each node

LostObjects lost_from(const Json& json) {
  LostObjects lost;
  lost.count = number_of(json, "lost_objects");
  auto named = json.find("lost");
  if (named == json.end() || !named->is_array()) return lost;
  for (const Json& one : *named)
    lost.named.push_back({text_of(one, "bucket"), text_of(one, "key"),
                          static_cast<int64_t>(number_of(one, "since_ms"))});
  return lost;
}

std::set<PartitionId> partitions_from(const Json& list) {
  std::set<PartitionId> partitions;
  if (!list.is_array()) return partitions;
  for (const Json& one : list)
    if (one.is_number_unsigned()) partitions.insert(one.get<PartitionId>());
  return partitions;
}

}  // namespace

Json to_json(const LostObjects& lost) {
  Json json = Json::array();
  for (const LostObjects::One& one : lost.named)
    json.push_back({{"bucket", one.bucket}, {"key", one.key}, {"since_ms", one.since_ms}});
  return json;
}

std::string OwnNumbers::text() {
  Json json;
  json["version"] = kCoveyVersion;
  json["clock_ms"] = clock_.own_wall().ms;
  const Blocks::Usage usage = sources_.blocks.usage();
  json["copies_owed"] = usage.copies_owed;
  json["quarantined"] = usage.quarantined;
  json["to_repair"] = usage.to_repair;
  const BoxSpace space = sources_.space();
  json["used_bytes"] = space.used_bytes();
  json["free_bytes"] = std::accumulate(space.free_bytes.begin(), space.free_bytes.end(), 0ull);
  json["room_bytes"] = room_on(space);
  if (space.slow)
    json["slow_used_bytes"] = space.slow->used_bytes,
    json["slow_free_bytes"] = space.slow->free_bytes;
  json["forms"] = to_json(sources_.forms());
  const Behind behind = sources_.behind();
  json["partitions_behind"] = behind.partitions;
  json["rows_behind"] = behind.rows;
  json["behind_because"] = behind.why;
  json["gaps"] = {{"unchecked", behind.gaps.unchecked},
                  {"lacking", behind.gaps.lacking},
                  {"error", behind.gaps.error}};
  json["leaving"] = sources_.leaving();
  json["no_room"] = sources_.no_room();
  std::vector<Problem> problems = sources_.problems();
  if (store_problems_)
    for (Problem& problem : store_problems_()) problems.push_back(std::move(problem));
  health_.date(problems);
  json["problems"] = to_json(problems);
  if (losses_) {
    LostObjects lost;
    for (const Losses::Lost& one : losses_->list(kLossesTold)) {
      std::string key;  // keys may hold any bytes
      append_url_encoded(key, one.object.key);
      if (!one.object.version.empty()) key += " (version " + one.object.version + ")";
      lost.named.push_back({one.object.bucket, std::move(key), one.since.ms});
    }
    json["lost_objects"] = losses_->count();
    json["lost"] = to_json(lost);
  }
  return dump(json);
}

void take_numbers(const Json& said, NodeView& node) {
  node.version = text_of(said, "version", node.version);
  node.used_bytes = number_of(said, "used_bytes");
  node.free_bytes = number_of(said, "free_bytes", node.free_bytes);
  if (said.contains("room_bytes")) node.room_bytes = number_of(said, "room_bytes");
  node.copies_owed = number_of(said, "copies_owed");
  node.partitions_behind = number_of(said, "partitions_behind");
  node.rows_behind = number_of(said, "rows_behind");
  node.behind_because = text_of(said, "behind_because");
  node.quarantined = number_of(said, "quarantined");
  node.to_repair = number_of(said, "to_repair");
  node.leaving = number_of(said, "leaving");
  if (!said.is_object()) return;
  if (said.contains("slow_free_bytes"))
    node.slow = {number_of(said, "slow_used_bytes"), number_of(said, "slow_free_bytes")};
  node.forms = erasure_figures_from(part_of(said, "forms"));
  const Json gaps = part_of(said, "gaps");
  node.gaps = {partitions_from(part_of(gaps, "unchecked")),
               partitions_from(part_of(gaps, "lacking")), text_of(gaps, "error")};
  node.tells_gaps = said.contains("gaps");
  node.lost = lost_from(said);
  node.no_room = flag_of(said, "no_room");
  node.problems = problems_from(part_of(said, "problems"));
}

void OwnNumbers::tell(MetricText& out) const {
  const Blocks::Usage usage = sources_.blocks.usage();
  out.add("covey_block_used_bytes", "Blocks of objects on this node.", usage.used_bytes);
  out.add("covey_block_slow_bytes", "Of those, the blocks on slow disks.", usage.slow_bytes);
  tell_erasure(out, sources_.forms());
  out.add("covey_block_reclaimable_bytes", "Deleted blocks whose space is not free yet.",
          usage.reclaimable_bytes);
  out.add("covey_copies_owed", "Copies of blocks that some replica still has to get.",
          usage.copies_owed);
  out.add("covey_bad_records_total", "Records on this node's disks that failed their checksums.",
          usage.quarantined);
  out.add("covey_blocks_to_repair", "Blocks whose copy here is bad or missing.", usage.to_repair);
  out.add("covey_blocks_repaired_total",
          "Bad or missing blocks that were fetched from other nodes.", usage.repaired);
  if (losses_)
    out.add("covey_lost_objects", "Objects of which some data has no good copy.", losses_->count());
  const Behind behind = sources_.behind();
  out.add("covey_partitions_behind", "Partitions that this node still compares with the others.",
          behind.partitions);
  out.add("covey_partitions_incomplete",
          "Partitions in which this node lacks blocks, or has not checked them since its start.",
          behind.gaps.unchecked.size() + behind.gaps.lacking.size());
  out.add("covey_rows_behind", "Rows that this node still lacks.", behind.rows);
}

}  // namespace covey

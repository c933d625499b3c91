#include "admin/upkeep_api.h"

#include <algorithm>

#include "admin/own_numbers.h"
#include "admin/reply.h"

namespace covey {
namespace {

Json metadata_check_json(const Verifier::Progress& check) {
  using std::chrono::milliseconds;
  Json json;
  json["running"] = check.running;
  json["passes"] = check.passes;
  json["verified_ms"] = check.verified.ms;
  json["took_ms"] = std::chrono::duration_cast<milliseconds>(check.took).count();
  json["trouble"] = check.trouble;
  return json;
}

}  // namespace

Task<HttpResponse> UpkeepApi::snapshots(std::string method) {
  if (method == "POST") sources_.snapshots.ask();
  Snapshots::Progress progress = sources_.snapshots.progress();
  Json json;
  json["covered"] = progress.covered, json["running"] = progress.running;
  json["journal_bytes"] = progress.journal_bytes;
  json["attempts"] = progress.attempts;
  json["trouble"] = progress.trouble;
  json["snapshots"] = Json::array();
  const int64_t now = clock_.wall_now().ms;
  for (const SnapshotFile& file : progress.kept)
    json["snapshots"].push_back({{"name", file.name},
                                 {"made_ms", file.covers.made_ms},
                                 {"age_ms", std::max<int64_t>(0, now - file.covers.made_ms)},
                                 {"bytes", file.covers.bytes},
                                 {"sequence", file.covers.sequence}});
  co_return reply(200, json);
}

Task<HttpResponse> UpkeepApi::repair(std::string method, std::string action) {
  if (method == "POST") {
    if (action == "start") {
      sources_.scrub.start();
      sources_.verifier.ask();
    } else if (action == "pause" || action == "resume") {
      sources_.scrub.pause(action == "pause");
    } else {
      co_return error_reply(ErrorCode::kInvalid, "repair takes start, pause and resume");
    }
  }
  Scrub::Progress scrub = sources_.scrub.progress();
  BlockRepair::Progress catch_up = sources_.block_repair.progress();
  Blocks::Usage usage = sources_.blocks.usage();
  Json json;
  json["running"] = scrub.running, json["paused"] = scrub.paused;
  json["passes"] = scrub.passes;
  json["checked_blocks"] = scrub.checked_blocks, json["checked_bytes"] = scrub.checked_bytes;
  json["total_bytes"] = scrub.total_bytes;
  json["bad_blocks"] = scrub.bad_blocks;
  json["started_ms"] = scrub.started.ms, json["finished_ms"] = scrub.finished.ms;
  json["quarantined"] = usage.quarantined;
  json["to_repair"] = usage.to_repair, json["repaired"] = usage.repaired;
  json["copies_owed"] = usage.copies_owed;
  json["metadata"] = metadata_check_json(sources_.verifier.progress());
  json["catching_up"] = {
      {"partitions", catch_up.partitions},       {"blocks_missing", catch_up.blocks_missing},
      {"bytes_missing", catch_up.bytes_missing}, {"blocks_fetched", catch_up.blocks_fetched},
      {"bytes_fetched", catch_up.bytes_fetched}, {"blocks_lost", catch_up.blocks_lost}};
  const LostObjects lost = lost_objects(co_await view_.collect());
  json["lost_objects"] = lost.count;
  json["lost"] = to_json(lost);
  co_return reply(200, json);
}

void UpkeepApi::tell_metadata(MetricText& out) const {
  const int64_t now = clock_.wall_now().ms;
  auto add_time = [&out, now](std::string_view name, std::string_view help, int64_t ms,
                              std::string_view old_age) {
    if (ms <= 0) return;
    out.add(name, help, static_cast<double>(ms) / 1000);
    out.old(old_age, name, static_cast<double>(now - ms) / 1000);
  };
  add_time("covey_metadata_verified_timestamp_seconds",
           "When the last complete check of this node's metadata began.",
           sources_.verifier.progress().verified.ms, "covey_metadata_verified_age_seconds");
  const Snapshots::Progress kept = sources_.snapshots.progress();
  out.add("covey_metadata_rebuildable",
          "1: this node's metadata can be rebuilt from its snapshots and journals.", kept.covered);
  out.add("covey_metadata_snapshots", "Snapshots of the metadata that are kept.", kept.kept.size());
  out.add("covey_metadata_archived_journal_bytes", "Closed journals that are kept for a rebuild.",
          kept.journal_bytes);
  if (!kept.kept.empty())
    add_time("covey_metadata_snapshot_timestamp_seconds", "When the last snapshot was made.",
             kept.kept.back().covers.made_ms, "covey_metadata_snapshot_age_seconds");
}

}  // namespace covey

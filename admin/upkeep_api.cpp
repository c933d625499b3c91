#include "admin/upkeep_api.h"

#include <algorithm>

namespace covey {

UpkeepApi::UpkeepApi(AdminRegistry& admin, const Clock& clock, ClusterView& view, Sources sources)
    : clock_(clock), view_(view), sources_(sources) {
  admin.on(api::kListJobs, &UpkeepApi::jobs, this);
  admin.on(api::kGetSnapshots, &UpkeepApi::snapshots, this);
  admin.on(api::kTakeSnapshot, [this] {
    sources_.snapshots.ask();
    return snapshots();
  });
  admin.on(api::kGetRepair, &UpkeepApi::repair, this);
  admin.on(api::kStartScrub, [this] {
    sources_.scrub.start();
    sources_.verifier.ask();
    return repair();
  });
  auto pause = [this](bool paused) {
    sources_.scrub.pause(paused);
    return repair();
  };
  admin.on(api::kPauseScrub, pause, true);
  admin.on(api::kResumeScrub, pause, false);
  admin.metrics.emplace_back([this](MetricText& out) { tell_metadata(out); });
  admin.metrics.emplace_back([this](MetricText& out) { tell_jobs(out); });
}

api::SnapshotList UpkeepApi::snapshots() const {
  const Snapshots::Progress now = sources_.snapshots.progress();
  api::SnapshotList all{now.covered, now.running, now.journal_bytes, now.attempts, now.trouble};
  for (const SnapshotFile& file : now.kept) {
    const int64_t age_ms = std::max<int64_t>(0, clock_.wall_now().ms - file.covers.made_ms);
    all.snapshots.push_back(
        {file.name, file.covers.made_ms, age_ms, file.covers.bytes, file.covers.sequence});
  }
  return all;
}

Task<Result<api::Repair>> UpkeepApi::repair() {
  const Scrub::Progress scrub = sources_.scrub.progress();
  const Verifier::Progress check = sources_.verifier.progress();
  const BlockRepair::Progress catch_up = sources_.block_repair.progress();
  const Blocks::Usage usage = sources_.blocks.usage();
  const LostObjects lost = lost_objects(co_await view_.collect());
  co_return api::Repair{
      .running = scrub.running,
      .paused = scrub.paused,
      .passes = scrub.passes,
      .checked_blocks = scrub.checked_blocks,
      .checked_bytes = scrub.checked_bytes,
      .total_bytes = scrub.total_bytes,
      .bad_blocks = scrub.bad_blocks,
      .started_ms = scrub.started.ms,
      .finished_ms = scrub.finished.ms,
      .quarantined = usage.quarantined,
      .to_repair = usage.to_repair,
      .repaired = usage.repaired,
      .copies_owed = usage.copies_owed,
      .metadata = {check.running, check.passes, check.verified.ms, ms_of(check.took),
                   check.trouble},
      .catching_up = {catch_up.partitions, catch_up.blocks_missing, catch_up.bytes_missing,
                      catch_up.blocks_fetched, catch_up.bytes_fetched, catch_up.blocks_lost},
      .lost_objects = lost.count,
      .lost = lost.named,
      .interval_ms = ms_of(scrub.interval)};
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
           "Start time of the last complete check of this node's metadata.",
           sources_.verifier.progress().verified.ms, "covey_metadata_verified_age_seconds");
  const Snapshots::Progress kept = sources_.snapshots.progress();
  out.add("covey_metadata_rebuildable",
          "1 if this node's metadata can be rebuilt from its snapshots and journals.",
          kept.covered);
  out.add("covey_metadata_snapshots", "Number of retained metadata snapshots.", kept.kept.size());
  out.add("covey_metadata_archived_journal_bytes",
          "Size of the closed journal files retained for metadata recovery.", kept.journal_bytes);
  add_time("covey_metadata_snapshot_timestamp_seconds",
           "Time when the last snapshot was created or confirmed to be current.", kept.current_ms,
           "covey_metadata_snapshot_age_seconds");
}

}  // namespace covey

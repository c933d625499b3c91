#include "admin/disk_reads.h"

#include <fmt/format.h>

#include <algorithm>

#include "box/metadata_place.h"

namespace covey {
namespace {

Task<Result<Blob>> read_first_page(Disk& disk, std::string path) {
  CO_TRY(const std::unique_ptr<File> file, co_await disk.open(std::move(path), Disk::Open::kRead));
  co_return co_await file->read_once(0, kDirectAlign);
}

}  // namespace

api::DiskReads disk_reads(const Clock& clock, const SegmentStore& segments, const DiskProbe& probe,
                          const Scrub& scrub) {
  api::DiskReads reads;
  const std::vector<uint64_t> bytes = segments.bytes_by_dir();
  for (size_t dir = 0; dir < bytes.size(); ++dir) {
    if (bytes[dir] == 0) continue;
    api::DiskRead& disk = reads.disks.emplace_back();
    disk.path = segments.dirs()[dir];
    if (const auto read = probe.last_read(dir)) disk.read_ago_ms = ms_of(clock.now() - *read);
  }
  if (const int64_t finished = scrub.progress().finished.ms; finished > 0)
    reads.scrubbed_ago_ms = std::max<int64_t>(0, clock.wall_now().ms - finished);
  return reads;
}

std::vector<Problem> probe_problems(const std::string& node, const DiskProbe& probe,
                                    const Scrub& scrub) {
  const std::string doubt = probe.doubt();
  if (doubt.empty()) return {};
  Problem problem;
  problem.kind = "disk-unverified", problem.severity = Severity::kBroken, problem.node = node;
  problem.what = fmt::format("node {}: {}", node, doubt);
  problem.over = "node " + node + ": the disks passed verification";
  problem.means =
      "the copies on this node do not count toward redundancy until they are verified; do not stop "
      "another node";
  problem.next = {fmt::format("check the disks on {}: dmesg | tail", node)};
  if (scrub.follows_damage())
    problem.next.push_back(
        scrub.progress().paused
            ? fmt::format("resume the paused scrub on {}: covey repair resume", node)
            : fmt::format("monitor the scrub on {}: covey repair status", node));
  return {problem};
}

// Rows have their own checksums and their own check, so this only has to find a ruined disk.
Task<Status> sample_metadata(Disk& disk, const Config& config) {
  const std::string rows = config.meta_dir + "/meta.mdb";
  Result<Blob> page = co_await read_first_page(disk, rows);
  if (page.is(ErrorCode::kNotFound)) co_return fail(ErrorCode::kIo, page.error().message);
  if (!page) co_return std::unexpected(std::move(page).error());
  if (page->view().find_first_not_of('\0') == std::string_view::npos)
    co_return fail(ErrorCode::kCorrupt, rows + " has no valid header");
  const std::string journals = kv_options(config).journal_dir;
  const Result<std::vector<std::string>> names = co_await disk.list(journals);
  if (names.is(ErrorCode::kNotFound)) co_return fail(ErrorCode::kIo, names.error().message);
  if (!names) co_return std::unexpected(names.error());
  for (const std::string& name : *names) {
    page = co_await read_first_page(disk, journals + "/" + name);
    if (!page.is(ErrorCode::kNotFound)) break;  // else it was archived a moment ago
  }
  if (!page && !page.is(ErrorCode::kNotFound)) co_return std::unexpected(std::move(page).error());
  co_return Status();
}

}  // namespace covey

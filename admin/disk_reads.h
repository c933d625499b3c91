// What a node reports about the samples of its disks (store/sync/disk_probe.h).
#pragma once

#include <string>
#include <vector>

#include "config/config.h"
#include "proto/admin.api.h"
#include "report/problems.h"
#include "store/sync/disk_probe.h"

namespace covey {

api::DiskReads disk_reads(const Clock& clock, const SegmentStore& segments, const DiskProbe& probe,
                          const Scrub& scrub);
std::vector<Problem> probe_problems(const std::string& node, const DiskProbe& probe,
                                    const Scrub& scrub);
// For DiskProbe::sample_metadata.
Task<Status> sample_metadata(Disk& disk, const Config& config);

}  // namespace covey

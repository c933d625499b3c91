// What one node knows to be wrong of itself, or sees alone, and no class of its own tells
// (report/problems.h). Pure. `node` is this node's name.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "box/rebirth.h"
#include "cluster/layout/cluster.h"
#include "cluster/layout/cluster_clock.h"
#include "report/problems.h"
#include "store/block/blocks.h"
#include "store/line/lines.h"
#include "store/merged/service.h"
#include "store/sync/scrub.h"

namespace covey {

// `waits`: why this node does not vote; empty: it does.
std::vector<Problem> vote_problems(const std::string& node, const std::string& waits,
                                   const std::string& recover_on);
std::vector<Problem> rebirth_problems(const std::string& node, const std::optional<Reborn>& last);
// Whether this node is a member, and which members it has to ignore.
std::vector<Problem> member_problems(const std::string& node, const Cluster& cluster);
std::vector<Problem> clone_problems(const std::vector<MemberView>& members);
// What every node sees alike is about no node, so that it is shown once.
std::vector<Problem> release_problems(const Cluster& cluster);
std::vector<Problem> candidate_problems(Cluster& cluster);
std::vector<Problem> clock_problems(const std::string& node, const ClusterClock::State& clock);
// `dirs`: the data folders that cannot be read, each with its error.
std::vector<Problem> folder_problems(const std::string& node,
                                     const std::map<std::string, std::string>& dirs);
Problem failed_disk_problem(const std::string& node, const std::string& dir,
                            const std::string& error);
// `errors`: of the segment files that cannot be opened.
std::vector<Problem> unreadable_file_problems(const std::string& node,
                                              const std::map<uint64_t, std::string>& errors);
std::vector<Problem> slow_disk_problems(const std::string& node, const DiskWaits& waits,
                                        TimePoint now);
Problem descriptor_problem(const std::string& node, uint64_t limit);
std::vector<Problem> cache_problems(const std::string& node, const std::string& dir,
                                    const std::optional<CacheUsage>& cache);
std::vector<Problem> scrub_problems(const std::string& node,
                                    const std::optional<Scrub::Shortfall>& shortfall);
std::vector<Problem> row_problems(const std::string& node, const MergedRows::Progress& available);
std::vector<Problem> line_problems(const std::string& node, const Lines& lines);

}  // namespace covey

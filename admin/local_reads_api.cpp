#include "admin/local_reads_api.h"

#include <algorithm>

#include "proto/protocol.h"
#include "store/table/local_reads_setting.h"

namespace covey {
namespace {

// How long this member waits for a majority of the members. 0: a majority is in its room.
Duration majority_distance(const Topology& topology, const Layout& layout, const NodeId& from) {
  std::vector<Duration> distances;
  distances.reserve(layout.members.size());
  for (const Member& to : layout.members) distances.push_back(topology.distance(from, to.id));
  std::ranges::sort(distances);
  return distances[distances.size() / 2];
}

}  // namespace

LocalReadsApi::LocalReadsApi(AdminRegistry& admin, const AdminCore& core, LocalReads& reads)
    : core_(core), reads_(reads) {
  admin.on(api::kGetLocalReads, &LocalReadsApi::show, this);
  admin.on(api::kEnableLocalReads, &LocalReadsApi::set, this, true);
  admin.on(api::kDisableLocalReads, &LocalReadsApi::set, this, false);
  admin.status.emplace_back([this](api::ClusterStatus& status) { status.local_reads = show(); });
  admin.metrics.emplace_back([this](MetricText& out) { tell(out); });
}

api::LocalReads LocalReadsApi::show() const {
  const LocalReadCounts& counts = reads_.counts();
  api::LocalReads shown{.on = are_local_reads_on(core_.accounts.tables()),
                        .leases = reads_.leases().held(),
                        .leased_reads = counts.leased,
                        .quorum_reads = counts.missed};
  const auto layout = core_.topology.layout();
  if (!layout) return shown;
  for (const Member& member : layout->current.members) {
    const int64_t ms = ms_of(majority_distance(core_.topology, layout->current, member.id));
    if (!member.arbiter && ms > shown.majority_ms)
      shown.majority_ms = ms, shown.farthest = member.name;
  }
  return shown;
}

Task<Result<api::LocalReads>> LocalReadsApi::set(bool on) {
  CO_TRY_STATUS(check_level(core_.topology, kLocalReadsLevel, "local reads"));
  CO_TRY_STATUS(co_await switch_local_reads(core_.accounts.tables(), on, core_.soon()));
  co_return show();
}

void LocalReadsApi::tell(MetricText& out) const {
  const LocalReadCounts& counts = reads_.counts();
  out.family("covey_local_reads_total",
             "Metadata reads and listings while local reads are enabled, by whether a lease or a "
             "quorum served them.");
  out.line({{"answered_by", "lease"}}, counts.leased);
  out.line({{"answered_by", "quorum"}}, counts.missed);
  out.add("covey_read_leases", "Partitions on which this node holds a read lease.",
          reads_.leases().held());
}

}  // namespace covey

#include "admin/metrics.h"

#include <algorithm>

#include "admin/process_metrics.h"
#include "admin/reply.h"
#include "admin/request_metrics.h"
#include "admin/sizes.h"
#include "report/version.h"

namespace covey {

HttpResponse Metrics::answer(WallTime now) const {
  MetricText out;
  out.family("covey_build_info", "The release that runs.");
  out.line({{"version", kCoveyVersion}}, 1);
  tell_process(out);
  health_.tell(out);
  tell_cluster(out);
  numbers_.tell(out);
  if (levels_) tell_levels(out);
  upkeep_.tell_metadata(out);
  if (sizes_ && sizes_->latest()) tell_sizes(out, *sizes_->latest());
  upkeep_.tell_jobs(out);
  if (requests_) tell_requests(out, *requests_);
  server_(out);
  for (const auto& feature : features_) feature->tell(out, now);
  return text_reply(200, out.take());
}

void Metrics::tell_cluster(MetricText& out) const {
  auto layout = topology_.layout();
  if (!layout) return;
  const std::vector<Member>& members = layout->current.members;
  const auto alive = std::count_if(members.begin(), members.end(), [this](const Member& member) {
    return topology_.alive(member.id);
  });
  out.add("covey_layout_version", "The version of the layout: rises with each change of it.",
          layout->current.version);
  out.add("covey_members", "Nodes that hold data.", members.size());
  out.add("covey_members_alive", "Members that answer gossip.", alive);
}

void Metrics::tell_levels(MetricText& out) const {
  const Levels levels = levels_();
  out.family("covey_level", "Memory and queues whose size grows with the load: what is in use.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.used);
  out.family("covey_level_limit", "The limit of each covey_level.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.limit);
}

}  // namespace covey

// HealthWatch: knows how the cluster is. It asks all nodes every few seconds, and keeps the answer
// for /health, /metrics and the log.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/cluster_view.h"
#include "admin/verdict.h"
#include "report/metric_text.h"
#include "s3gw/http/http.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

class HealthWatch {
 public:
  // Everything outlives it. `retired`: why this node serves nothing any more; empty: it does.
  HealthWatch(const Clock& clock, const Topology& topology, ClusterView& view,
              std::function<std::string()> retired)
      : clock_(clock), topology_(topology), view_(view), retired_(std::move(retired)) {}

  struct BucketSources {
    std::function<Task<Result<std::vector<BucketRef>>>(TimePoint deadline)> all;  // from a quorum
    std::function<std::vector<BucketRef>()> available;  // every node has these
  };
  // This node serves S3 now.
  void serve(SizeBook& sizes, BucketSources buckets) {
    sizes_ = &sizes, buckets_ = std::move(buckets);
  }

  // Asks all nodes how they are. Call it every few seconds.
  Task<Status> look();
  struct Verdict {
    bool healthy = false;
    std::string summary;
  };
  // What the last look() found.
  Verdict last() const;
  // How much more of objects the cluster could take then. nullopt: it had no layout.
  std::optional<uint64_t> room_bytes() const { return room_bytes_; }
  // As partition_weights(); empty while they are not known.
  std::vector<uint64_t> weights() const;
  // The sizes of all buckets; null while unknown. `renew`: counted again, if that is cheap.
  Task<SizesRef> sizes(bool renew);
  // The problems have their times, and are merged.
  Task<Health> judge(const std::vector<NodeView>& nodes);
  // REQUIRES: there is a layout.
  std::vector<api::ZoneVerdict> zones(const std::vector<NodeView>& nodes) const;
  // Asks all nodes now, and has the other members sample their disks. REQUIRES: there is a layout.
  Task<Departure> departure_of(NodeId box, std::optional<NodeId> second = {});
  // Fills in since when the problems are there.
  void date(std::vector<Problem>& problems) { problems_.date(problems, clock_.wall_now()); }
  std::string retired() const { return retired_(); }

  // `what`: "" is 200 once this node serves S3, 503 before; "read" and "write" are 200 only where
  // all such requests to S3 would be served. The text names the problems; with names of nodes and
  // disks only if `in_detail`.
  // "spare" is 200 where all keys would still be served without this node, as a new sample of
  // the other members' disks shows. "live" always is.
  // "member" is 200 where this node serves S3, holds data, and votes with a majority. "members"
  // lists the nodes that hold data or still hand some over, only `in_detail`.
  Task<HttpResponse> answer(std::string what, bool in_detail);
  void tell(MetricText& out) const;
  // For `mc admin info`, as the last look() found it.
  std::string info_for_mc() const;

 private:
  using BucketList = std::optional<std::vector<BucketRef>>;  // nullopt: unknown
  BucketList available_buckets() const;
  // The buckets on which the verdict about `nodes` depends.
  Task<BucketList> relevant_buckets(const std::vector<NodeView>& nodes);
  // The last look() is too old to support a claim, for example because a disk blocks its job.
  bool is_outdated() const;
  HttpResponse answer_of_this_node(std::string_view what, bool in_detail) const;
  Departure judge_departure_of(const std::vector<NodeId>& gone,
                               const std::vector<NodeView>& nodes) const;
  bool can_spare_this_node(const std::vector<NodeView>& nodes) const;
  Task<bool> confirm_spare();
  bool is_voting_member() const;
  HttpResponse list_members() const;

  const Clock& clock_;
  const Topology& topology_;
  ClusterView& view_;
  std::function<std::string()> retired_;
  SizeBook* sizes_ = nullptr;  // null until this node serves S3
  Problems problems_;          // of all nodes, as this one knows them
  BucketSources buckets_;
  Verdict last_;
  std::vector<NodeView> nodes_;  // of the last look()
  std::optional<uint64_t> room_bytes_;
  bool looked_ = false;
  TimePoint looked_at_, compared_clocks_;
  size_t spare_checks_ = 0;  // under way
};

}  // namespace covey

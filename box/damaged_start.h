// DamagedStart: what a node does whose own metadata is damaged. It does not vote with that
// metadata. The others have everything, so the node gives up its identity (box/rebirth.h),
// and they refill it.
//
// It waits until a majority of the members, itself not counted, is there and votes, and touches
// nothing before. Otherwise two nodes of three could give up what they hold at the same time, and
// data would be lost.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "cluster/members/member_file.h"
#include "config/config.h"
#include "peer/grpc/grpc_peers.h"

namespace covey {

// A disk that damages more than this is not to be trusted with the next copy.
inline constexpr size_t kDamagesPerDayMax = 3;
// How long the others are waited for.
inline constexpr Duration kOthersWithin = std::chrono::seconds(60);

class DamagedStart {
 public:
  // Everything outlives it. `why`: what is damaged, for people.
  DamagedStart(const Config& config, Runtime runtime, std::string why);
  // REQUIRES: run() was not called, or has ended.
  ~DamagedStart();

  // True once the rebirth is planned: the node is to start again. Errors: what the operator has to
  // do; false: stopped.
  Task<Result<bool>> run();
  void request_stop() { scope_.request_stop(); }

 private:
  Status may_give_up() const;
  Task<bool> majority_votes();
  Task<void> ask(NodeId member);

  const Config& config_;
  Runtime runtime_;
  std::string why_;
  NodeId self_;
  uint64_t session_ = 0;
  std::vector<KnownMember> members_;
  std::vector<NodeId> vote_;  // said that they do
  std::unique_ptr<GrpcPeers> peers_;
  Scope scope_;
};

// A node whose metadata is damaged again and again is not to be refilled once more. Errors: kIo,
// with what the operator has to do.
Status may_give_up_damaged(const Config& config, WallTime now, const std::string& why);

}  // namespace covey

// LayoutCalls: what a node asks others about layouts. Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "cluster/layout/layout_messages.h"
#include "cluster/layout/partition_sizes.h"
#include "proto/peers.h"
#include "store/quorum/gather.h"

namespace covey {

inline constexpr Duration kLayoutCallTimeout = std::chrono::seconds(2);

// `own` is always the state that this node has adopted, encoded. A receiver that is behind adopts
// it before it answers.
class LayoutCalls {
 public:
  LayoutCalls(Clock& clock, Peers& peers) : clock_(clock), peers_(peers) {}

  using Answers = std::vector<Gather<Result<LayoutReply>>::Answer>;
  // Waits for all of them or their time-outs.
  Task<Answers> ask_all(std::vector<NodeId> nodes, LayoutRequest request);

  // Which of these nodes answer, be it with a refusal.
  Task<std::vector<NodeId>> who_answers(std::vector<NodeId> nodes);
  // Asks a node for its state; an empty optional if it has none.
  Task<Result<std::optional<LayoutState>>> fetch(NodeId from);
  // Tells nodes the adopted state; waits for all of them or their time-outs.
  Task<void> push(std::vector<NodeId> to, std::string own);
  // Whether each node held any data when it adopted the state.
  struct Emptiness {
    std::vector<NodeId> empty;
    std::vector<NodeId> filled;
    std::vector<NodeId> silent;
  };
  Task<Emptiness> ask_empty(std::vector<NodeId> nodes, std::string own);
  // kReport, kSizes or kLeaving: what each node that has adopted the state answers.
  struct Detail {
    NodeId from;
    std::string detail;
  };
  Task<std::vector<Detail>> ask_details(std::vector<NodeId> nodes, LayoutAsk ask, std::string value,
                                        std::string own);
  // The sizes of so many partitions, from the nodes that answer.
  Task<SizesByNode> ask_sizes(std::vector<NodeId> nodes, uint32_t partitions, std::string own);

 private:
  Task<Result<LayoutReply>> ask_one(NodeId node, std::string head);

  Clock& clock_;
  Peers& peers_;
};

}  // namespace covey

// ClusterCalls: the calls of one node to the other cluster of a link, and what their failures mean.
#pragma once

#include <memory>
#include <string>

#include "features/replication/core/cluster_carrier.h"
#include "features/replication/core/wire.h"

namespace covey {

// A version or a grave of this cluster on its way.
struct Outgoing {
  std::string key;
  rows::HeadRow row;
  bool grave = false;
  std::string storage_class;  // there; empty: as here
  Carried* result = nullptr;
};

class ClusterCalls {
 public:
  // `throttle` outlives it.
  ClusterCalls(std::unique_ptr<LinkLine> line, Throttle& throttle)
      : line_(std::move(line)), throttle_(throttle) {}

  // The answer has a verdict for each item.
  Task<Result<rows::LinkAnswer>> call(std::string bucket, rows::LinkCall call,
                                      std::unique_ptr<BodyReader> piece = nullptr,
                                      uint64_t piece_bytes = 0);
  void interrupt() { line_->interrupt(); }

 private:
  std::unique_ptr<LinkLine> line_;
  Throttle& throttle_;
};

// Without its body.
rows::LinkItem item_of(const Outgoing& one, rows::LinkItem::Kind kind);

// What becomes of a thing when the line fails, ...
SendOutcome outcome_of_line(const Error& error);
// ... when this cluster cannot read it, ...
SendOutcome outcome_of_read(const Error& error);
// ... and when the other cluster has judged it.
SendOutcome outcome_of_verdict(const rows::LinkVerdict& verdict);
// Keeps the worse of two outcomes.
void note_outcome(Carried& result, SendOutcome outcome);

}  // namespace covey

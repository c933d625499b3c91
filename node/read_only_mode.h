// ReadOnlyMode: while no quorum answers, an operator may have this node read from the copies that
// are left (covey recover --read-only). Nothing is decided by that, and it ends by itself.
#pragma once

#include <string>
#include <vector>

#include "cluster/layout/cluster.h"
#include "proto/admin.api.h"
#include "report/problems.h"
#include "s3gw/http/http.h"
#include "store/register/read_only.h"

namespace covey {

class ReadOnlyMode {
 public:
  // Everything outlives it. `node`: this node's name.
  ReadOnlyMode(std::string node, Cluster& cluster, ReadOnlyRegisters& registers)
      : node_(std::move(node)), cluster_(cluster), registers_(registers) {}

  // S3 is served from now on; the mode cannot begin before.
  void allow() { allowed_ = true; }
  // The answer says how many partitions lack a quorum. Errors: kUnavailable (not allowed yet),
  // kConflict (a quorum answers).
  Task<Result<api::Remains>> begin();
  // Ends the mode if a quorum answers again. Call it every few seconds.
  Task<void> look();
  // Why this node does not serve that S3 request, also because it serves none any more; empty: it
  // does.
  std::string refusal(const HttpRequest& request) const;
  std::vector<Problem> problems() const;

 private:
  const std::string node_;
  Cluster& cluster_;
  ReadOnlyRegisters& registers_;
  bool allowed_ = false;
};

}  // namespace covey

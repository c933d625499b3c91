// ClusterBodies: sends the versions that the other cluster wants, with their bodies. Small ones go
// together in one call. A large one goes in pieces, of which the other side keeps what has arrived.
#pragma once

#include <string>
#include <vector>

#include "features/replication/core/cluster_calls.h"

namespace covey {

class ClusterBodies {
 public:
  // `calls` and everything in `deps` outlive it.
  ClusterBodies(ClusterCalls& calls, CarrierDeps deps, BucketRef bucket, std::string there)
      : calls_(calls), deps_(deps), bucket_(std::move(bucket)), there_(std::move(there)) {}

  // Notes what became of each in its result.
  Task<void> send(std::vector<Outgoing> wanted);

 private:
  struct Transfer;
  Task<void> send_small(std::vector<Outgoing> group, uint64_t bytes);
  Task<Result<std::string>> read_whole(const Outgoing& one);
  Task<SendOutcome> send_large(const Outgoing& one);
  Task<void> send_pieces(Transfer& transfer);
  Task<SendOutcome> send_piece(Transfer& transfer, size_t index);

  ClusterCalls& calls_;
  CarrierDeps deps_;
  const BucketRef bucket_;
  const std::string there_;
  std::optional<SendOutcome> broken_;  // the line has failed, so nothing more is tried
};

}  // namespace covey

// BulkCalls: the calls with a body to one peer. A sealed body takes the data connection while that
// is up, and every other one takes gRPC's bulk channel. Loop thread only.
#pragma once

#include <unordered_set>

#include "peer/data/data_client.h"
#include "peer/grpc/routes.h"

namespace covey {

// How this node takes part in data connections.
struct DataOptions {
  Sockets& sockets;
  bool enabled;
  bool has_aes;     // instructions
  uint64_t& bytes;  // counts the bodies of calls and their replies
};

class BulkCalls {
 public:
  BulkCalls(Clock& clock, const DataOptions& options, NodeId peer, DataClient::Ask ask)
      : clock_(clock),
        options_(options),
        peer_(peer),
        data_(clock, options.sockets, peer, std::move(ask)) {}

  // `route` has to last only until the call first waits. Errors: kTimeout.
  Task<Result<BulkMessage>> call(const Routes::Opened& route, BulkMessage request, bool sealed,
                                 TimePoint deadline);
  size_t count() const { return in_tls_.size() + data_.calls(); }
  // Ends the calls under way, and the data connection.
  void end();
  // REQUIRES: end(), and no call since.
  Task<void> drained() { return data_.drained(); }

 private:
  Task<Result<BulkMessage>> call_in_tls(PeerChannels& channels, BulkMessage request,
                                        TimePoint deadline);

  Clock& clock_;
  DataOptions options_;
  NodeId peer_;
  DataClient data_;
  std::unordered_set<BulkCall*> in_tls_;
};

}  // namespace covey

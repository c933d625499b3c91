// BulkCalls: the calls with a body to one peer. A sealed body takes a data connection while one
// is up, and every other one takes gRPC's bulk channel. Loop thread only.
#pragma once

#include <list>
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
  BulkCalls(Clock& clock, const DataOptions& options, NodeId peer, const DataClient::Ask& ask);

  // `route` has to last only until the call first waits. Errors: kTimeout.
  Task<Result<BulkMessage>> call(const Routes::Opened& route, BulkMessage request, bool sealed,
                                 TimePoint deadline);
  size_t count() const;
  // Ends the calls under way, and the data connections.
  void end();
  // REQUIRES: end(), and no call since.
  Task<void> drained();

 private:
  // nullptr: none is up.
  DataClient* least_busy_connection(const Address& address);
  Task<Result<BulkMessage>> call_in_tls(PeerChannels& channels, BulkMessage request,
                                        TimePoint deadline);

  Clock& clock_;
  DataOptions options_;
  NodeId peer_;
  std::list<DataClient> data_;
  std::unordered_set<BulkCall*> in_tls_;
};

}  // namespace covey

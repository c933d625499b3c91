// DataClient: the calling end of the data connection to one peer. Loop thread only.
#pragma once

#include <functional>
#include <map>

#include "base/core/ids.h"
#include "peer/data/data_connection.h"

namespace covey {

// The caller closes a connection that it has not used for so long.
inline constexpr Duration kDataIdle = std::chrono::seconds(60);

class DataClient {
 public:
  // Asks the peer for a DataGrant, through mutual TLS.
  using Ask = std::function<Task<Result<std::string>>(TimePoint deadline)>;
  DataClient(Clock& clock, Sockets& sockets, NodeId peer, Ask ask)
      : clock_(clock), sockets_(sockets), peer_(peer), ask_(std::move(ask)) {}

  // Whether call() may be used now. If not, it connects to `address` in the background, unless that
  // has failed lately.
  bool want(const Address& address);
  // Errors: kTimeout (the peer may or may not have acted).
  Task<Result<BulkMessage>> call(BulkMessage request, TimePoint deadline);
  size_t calls() const { return calls_.size(); }
  // Of the latest connection.
  TcpPath path() const { return path_; }

  // Ends the connection with its calls, and forgets failures.
  void reset();
  // REQUIRES: reset(), and no want() since.
  Task<void> drained() { return scope_.join(); }

 private:
  struct Call {
    Event done;
    std::optional<BulkMessage> reply;
  };
  Task<void> run(Address address);
  Task<Result<std::shared_ptr<DataConnection>>> connect(Address address);
  Task<Status> take_replies(std::shared_ptr<DataConnection> connection);
  void end_calls();

  Clock& clock_;
  Sockets& sockets_;
  NodeId peer_;
  Ask ask_;
  std::shared_ptr<DataConnection> connection_;  // null: it is not up
  bool running_ = false;                        // run()
  uint64_t resets_ = 0, last_id_ = 0;
  uint32_t failures_ = 0;
  TcpPath path_ = TcpPath::kLocal;
  TimePoint connect_from_;
  std::map<uint64_t, Call*> calls_;
  Scope scope_;
};

}  // namespace covey

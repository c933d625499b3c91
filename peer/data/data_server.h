// DataServer: gives out tickets for data connections, and serves these. Loop thread only, unless
// said otherwise.
#pragma once

#include <functional>
#include <map>
#include <mutex>

#include "base/core/ids.h"
#include "peer/data/data_connection.h"
#include "peer/relay/tunnels.h"

namespace covey {

inline constexpr size_t kDataConnectionsMax = 512;  // with the tickets that wait

class DataServer {
 public:
  // `reply` may be called once, at any later time.
  using Serve =
      std::function<void(NodeId from, BulkMessage request, std::function<void(BulkMessage)> reply)>;
  // The references outlive it. Tasks run in `scope`, and end when `sockets` are closed.
  DataServer(UvLoop& loop, Sockets& sockets, Scope& scope, Serve serve)
      : loop_(loop), sockets_(sockets), scope_(scope), serve_(std::move(serve)) {}

  // An encoded DataGrant for `from`. Its frames are taken while `is_trusted` says so. Errors:
  // kOverloaded.
  Result<std::string> grant(NodeId from, bool aes, std::function<bool()> is_trusted);
  // A connection has shown this ticket. Takes the descriptor. Any thread.
  void arrive(const Ticket& ticket, int fd);

 private:
  struct Granted {
    NodeId from;
    DataGrant keys;
    std::function<bool()> is_trusted;
    TimePoint until;
  };
  Task<void> run(Granted granted, SocketRef socket);

  UvLoop& loop_;
  Sockets& sockets_;
  Scope& scope_;
  Serve serve_;
  size_t connections_ = 0;
  std::mutex mutex_;
  std::map<Ticket, Granted> granted_;  // guarded by mutex_
};

}  // namespace covey

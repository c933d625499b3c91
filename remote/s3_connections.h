// S3Connections: opens connections to another store, and keeps the idle ones for a while.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "remote/s3_address.h"
#include "remote/s3_client.h"
#include "remote/s3_wire.h"

namespace covey {

class S3Connections {
 public:
  // `clock` and `remote` outlive it, and it outlives its wires.
  S3Connections(Clock& clock, const S3Remote& remote);
  ~S3Connections();

  // A new connection. Errors: those of S3Wire and HostLookup; kInvalid (the trusted certificates).
  Task<Result<std::unique_ptr<S3Wire>>> open(S3Address to);
  // An idle one that seems to be open; null: there is none.
  std::unique_ptr<S3Wire> take(const S3Address& to);
  void keep(const S3Address& to, std::unique_ptr<S3Wire> wire);
  // For when one has broken: the others have probably shared its fate, and do not show it.
  void close_idle() { idle_.clear(); }

  void interrupt();
  bool interrupted() const { return interrupted_; }

 private:
  struct Host;
  struct Idle {
    std::string host;
    std::unique_ptr<S3Wire> wire;
    TimePoint since;
  };
  std::shared_ptr<Host> host_of(const Address& server);
  void close_old();

  Clock& clock_;
  const S3Remote& remote_;
  bool interrupted_ = false;
  std::map<std::string, std::shared_ptr<Host>> hosts_;  // several only with virtual hosts
  std::deque<Idle> idle_;                               // the oldest first
  TimerId timer_ = 0;
};

}  // namespace covey

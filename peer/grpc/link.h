// Link: one peer as this node calls it. It matches replies to calls, ends every call at its
// deadline, and notices a dead stream. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/scope.h"
#include "peer/grpc/bulk_calls.h"
#include "peer/grpc/dialer.h"
#include "proto/peers.h"

namespace covey {

// How long a call waits for the first connection to a peer before it fails.
inline constexpr Duration kFirstConnectWait = std::chrono::milliseconds(1000);
// A peer that has sent nothing for so long after a call is pinged. An idle link sends no pings.
inline constexpr Duration kPingAfter = std::chrono::seconds(2);
inline constexpr Duration kPingAnsweredWithin = std::chrono::seconds(3);
// A hint waits at most this long for a frame to ride with.
inline constexpr Duration kTellDelay = std::chrono::milliseconds(10);

// Whether a connection failed, in gRPC's words, because the other node has another secret. A slow
// or silent node ends the handshake, too.
bool of_another_secret(std::string_view why);

class Link {
 public:
  // Its connections are numbered from above `first_connection` on.
  Link(Dialer::Context context, const DataOptions& data, NodeId peer, uint64_t first_connection);
  ~Link();

  // The stream has come or gone. A link without it is only a trial, and logs nothing.
  std::function<void()> on_change;
  Dialer& dialer() { return dialer_; }
  const Dialer& dialer() const { return dialer_; }
  // Dials the new ones, or asks whether the stream still leads to the peer.
  void addresses_changed();
  Task<Result<PeerMessage>> call(PeerService service, PeerMessage request, TimePoint deadline);
  void tell(PeerService service, std::string head);
  // Ends every call and the stream. Afterwards drained() comes.
  void stop();
  Task<void> drained();

  bool up() const { return stream() != nullptr; }
  // As Peers::connection().
  uint64_t connection() const { return up() ? first_connection_ + dialer_.connection().number : 0; }
  bool busy() const { return in_flight() > 0; }
  PeerPath path() const;

 private:
  struct Pending {
    Event done;
    std::optional<Result<PeerMessage>> result;
  };

  FrameStream* stream() const { return dialer_.connection().stream.get(); }
  Task<Status> ready(TimePoint deadline);
  Task<Result<PeerMessage>> stream_call(PeerService service, PeerMessage request,
                                        TimePoint deadline);
  Task<Result<PeerMessage>> bulk_call(PeerService service, PeerMessage request, TimePoint deadline);
  Task<Result<std::string>> ask_for_data(bool has_aes, TimePoint deadline);
  void on_up();
  void on_frame(std::vector<wire::Entry> entries);
  void on_down(const std::string& why, uint64_t sent_through);
  void on_failure();
  void fail_calls(const std::string& why, uint64_t sent_through);
  void ping();
  void watch(bool pinged);
  void look_at_silence(bool pinged, TimePoint due);
  size_t in_flight() const { return pending_.size() + bulk_.count(); }

  Clock& clock_;
  Routes& routes_;
  NodeId peer_;
  uint64_t first_connection_;
  Dialer dialer_;
  BulkCalls bulk_;
  bool stopped_ = false;
  TimePoint dialling_since_, last_logged_;
  std::string logged_failure_;
  Event settled_;  // the first try at the present addresses is over

  uint64_t next_id_ = 1;
  std::unordered_map<uint64_t, Pending*> pending_;
  TimerId tell_timer_ = 0, watch_timer_ = 0;
  bool heard_ = false;  // a frame, since watch()
  Event idle_;          // set while there are no callers
  size_t callers_ = 0;
};

PeerMessage message_of(wire::Entry& entry);
// The reply's value, or the error it carries.
Result<PeerMessage> result_of(wire::Entry& entry, Blob body);

}  // namespace covey

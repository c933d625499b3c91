// Dialer: keeps one stream to a peer up. It tries all routes side by side, the better ones with a
// head start, and takes the first that answers. So the nearest address wins. Loop thread only.
#pragma once

#include <map>

#include "base/async/backoff.h"
#include "peer/grpc/routes.h"

namespace covey {

inline constexpr Backoff kReconnect{std::chrono::milliseconds(50), std::chrono::seconds(1)};
inline constexpr Backoff kReopenTunnel{std::chrono::milliseconds(500), std::chrono::seconds(4)};
// A peer that nobody has wanted for this long is not dialled again until somebody does.
inline constexpr Duration kLinkWanted = std::chrono::seconds(60);

class Dialer {
 public:
  struct Context {
    Routes& routes;
    Clock& clock;
    std::shared_ptr<const TlsMaterial> tls;
    uint32_t protocol;
  };
  struct Events {
    std::function<void()> up;
    std::function<void(std::vector<wire::Entry>)> frame;
    std::function<void(std::string why, uint64_t sent_through)> down;  // as in StreamEvents
    std::function<void()> failed;  // the usual address did not answer; it goes on trying
  };
  Dialer(Context context, NodeId peer, Events events);
  // REQUIRES: stop() and drained().
  ~Dialer() { CHECK(streams_open_ == 0); }

  // Routes of this kind and better ones start at once: the last connection needed one.
  void expect(PeerRoute::Kind kind) { expected_ = kind; }
  // Routes of a worse kind are not tried.
  void limit(PeerRoute::Kind kind) { worst_ = kind; }
  // Dials if there is no stream.
  void want();
  // Forgets the pauses between tries: the peer is back, or has other addresses.
  void begin_anew();
  // Ends the stream. `down` runs before this returns.
  void drop(std::string why);
  // No event follows.
  void stop();
  Task<void> drained() { return closed_.wait(); }

  struct Connection {
    Routes::Opened opened;
    std::shared_ptr<FrameStream> stream;  // null: there is none
    uint64_t number = 0;                  // of this dialer's streams
  };
  const Connection& connection() const { return connection_; }
  // Without the failures of tunnels.
  const PeerPath& path() const { return path_; }

 private:
  struct Attempt {
    Connection connection;
    uint32_t failures = 0;
    TimePoint due;
  };
  void dial();
  void open(const PeerRoute& route, Attempt& attempt);
  void on_up(const PeerRoute& route, uint64_t number);
  void on_down(const PeerRoute& route, uint64_t number, std::string why, uint64_t sent_through);
  void end_attempts();

  Context context_;
  NodeId peer_;
  Events events_;
  PeerRoute::Kind expected_ = PeerRoute::Kind::kUsual, worst_ = PeerRoute::Kind::kRelayed;
  std::map<PeerRoute, Attempt> attempts_;
  Connection connection_;
  PeerPath path_;
  TimePoint began_, wanted_;
  TimerId timer_ = 0;
  uint64_t streams_made_ = 0;
  size_t streams_open_ = 0;
  Event closed_;  // set while no stream is open
  bool stopped_ = false;
};

}  // namespace covey

// Socket: a stream socket for coroutines. Sockets: makes them, and closes them all at a stop.
// Loop thread only, unless said otherwise.
#pragma once

#include <memory>
#include <set>
#include <span>

#include "base/async/net.h"
#include "base/core/result.h"
#include "base/os/tcp_congestion.h"
#include "base/os/uv_loop.h"

namespace covey {

// A host that begins with this is a name in Linux's abstract namespace of Unix sockets.
inline constexpr char kLocalSocketMark = '@';
inline bool is_local(const Address& address) { return address.host.starts_with(kLocalSocketMark); }

// Returns a listening descriptor. 0.0.0.0 takes IPv6, too. Any thread. Errors: kUnavailable.
Result<int> listen_on(const Address& address);
// Returns a descriptor that is bound, for one address family, but does not listen yet. Any thread.
// Errors: kUnavailable.
Result<int> bind_to(const Address& address);
// The port of a bound socket. Any thread.
uint16_t local_port(int fd);

inline constexpr size_t kSocketPartsMax = 4;

class Sockets;

// One task at a time may read, and one may write. Errors: kTimeout, kUnavailable (closed or
// broken).
class Socket : public std::enable_shared_from_this<Socket> {
 public:
  Socket(Sockets& owner, int fd);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // A local socket takes connections of this process only.
  Task<Result<std::shared_ptr<Socket>>> accept();
  // At least one byte.
  Task<Result<size_t>> read_some(std::span<char> into, TimePoint deadline);
  // The next byte, which stays unread.
  Task<Result<char>> peek(TimePoint deadline);
  // All of `into`. It does not wait for bytes that are there, and so leaves nobody else a turn.
  Task<Status> fill(std::span<char> into, TimePoint deadline);
  Task<Result<std::string>> read(size_t size, TimePoint deadline);
  Task<Status> write(std::string_view bytes, TimePoint deadline);
  // Uses `parts` up. REQUIRES: at most kSocketPartsMax of them.
  Task<Status> write_parts(std::span<std::string_view> parts, TimePoint deadline);
  // Ends the operations that wait, and fails later ones. What was written still leaves.
  void close();
  // The connection breaks when the other side takes nothing for so long. Default: 20 s.
  void limit_undelivered(std::chrono::milliseconds most) const;
  // Gives the descriptor to the caller. REQUIRES: no operation waits, and none follows.
  int release();
  Address peer() const;
  TcpPath path() const { return path_; }

 private:
  friend class Sockets;
  Task<Status> wait(uv_poll_event event, TimePoint deadline);
  // 0: nothing is there now.
  Result<size_t> receive(std::span<char> into, int flags = 0);
  void watch();

  Sockets& owner_;
  int fd_;
  TcpPath path_;
  UvHandle<uv_poll_t> poll_;
  Event readable_, writable_;
  int watched_ = 0;
  bool closed_ = false;
};
using SocketRef = std::shared_ptr<Socket>;

class Sockets {
 public:
  explicit Sockets(UvLoop& loop) : loop_(loop) {}
  // REQUIRES: all its sockets are gone, and the loop does not run.
  ~Sockets() { CHECK(open_.empty()); }

  SocketRef adopt(int fd) { return std::make_shared<Socket>(*this, fd); }
  // `address` is numeric or local.
  Task<Result<SocketRef>> connect(Address address, TimePoint deadline);
  // Later sockets are closed from the start.
  void close_all();

 private:
  friend class Socket;
  UvLoop& loop_;
  std::set<Socket*> open_;
  bool closed_ = false;
};

}  // namespace covey

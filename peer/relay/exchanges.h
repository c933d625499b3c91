// Exchanges: one datagram and its answers over a TCP connection of their own. So a box joins, and
// finds its cluster again, where UDP does not pass.
//
//   question: 'D' | u16 size | datagram      answers: (u16 size | datagram)*
//
// Any thread, unless said otherwise.
#pragma once

#include <functional>
#include <map>
#include <mutex>

#include "base/core/codec.h"
#include "base/os/uv_socket.h"

namespace covey {

inline constexpr char kExchangeMark = 'D';
inline constexpr size_t kExchangeDatagramBytesMax = 2048;
inline constexpr size_t kExchangeAnswersMax = 64;
inline constexpr size_t kExchangesAskedMax = 64;  // at a time
inline constexpr Duration kExchangeLasts = std::chrono::seconds(3);

inline std::string with_size(std::string_view datagram) {
  std::string bytes;
  Writer(bytes).u16(static_cast<uint16_t>(datagram.size()));
  return bytes.append(datagram);
}

class Exchanges {
 public:
  // The three belong to the port's thread, and outlive this object.
  Exchanges(UvLoop& loop, Sockets& sockets, Scope& scope)
      : loop_(loop), sockets_(sockets), scope_(scope) {}

  // Gets questions and answers, on the port's thread. Set it before the port starts.
  std::function<void(Address from, std::string datagram)> receiver;

  void ask(Address to, std::string datagram);
  // False: no question from there is open.
  bool answer(const Address& to, std::string_view datagram);
  // A connection has shown kExchangeMark. The port's thread only.
  Task<void> serve(SocketRef socket);

 private:
  Task<void> run(Address to, std::string datagram);
  Task<Result<std::string>> read(Socket& socket, TimePoint deadline);

  UvLoop& loop_;
  Sockets& sockets_;
  Scope& scope_;
  size_t asked_ = 0;
  std::mutex mutex_;
  std::map<Address, std::weak_ptr<Socket>> open_;  // guarded by mutex_
};

}  // namespace covey

// A connection to the relay port. Only the expected ticket opens a tunnel, only a complete datagram
// within the size limit is delivered, and neither path changes the bytes.
// sources: peer/relay/*.cpp base/os/address.cpp
// sources: base/os/uv_socket.cpp base/os/uv_loop.cpp base/os/timer_heap.cpp base/os/tcp_*.cpp
// sources: base/async/event.cpp base/async/scope.cpp base/async/cohort.cpp
// packages: libsodium libuv
#include <sys/un.h>
#include <unistd.h>

#include "peer/relay/relay_port.h"
#include "tests/fuzz/input.h"

namespace covey {
namespace {

struct LocalRelay {
  LocalRelay() {
    port.exchanges().receiver = [this](const Address&, std::string bytes) {
      const std::lock_guard lock(mutex);
      delivered = std::move(bytes);
    };
    port.start();
    CHECK(port.listen(address));
  }

  int connect_and_send(std::string_view bytes) const {
    sockaddr_un name{AF_UNIX};
    const size_t size = address.host.copy(name.sun_path + 1, sizeof name.sun_path - 1, 1);
    const int fd = ::socket(AF_UNIX, SOCK_STREAM, 0);
    CHECK(::connect(fd, reinterpret_cast<sockaddr*>(&name), sizeof name.sun_family + 1 + size) ==
          0);
    ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);  // the port may close first
    return fd;
  }

  const Address address = new_local_address();
  std::mutex mutex;
  std::optional<std::string> delivered;  // guarded by mutex
  RelayPort port;
};

std::string read_until_closed(int fd) {
  std::string all;
  char piece[4096];
  for (ssize_t size = 0; (size = ::read(fd, piece, sizeof piece)) > 0;) all.append(piece, size);
  ::close(fd);
  return all;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static LocalRelay relay;
  const std::string_view input = text_of(data, size);
  const std::string ticket(kTicketBytes, 't'), greeting = kTunnelMark + ticket;
  CHECK(relay.port.tunnels().expect(ticket, {}));
  const int member = relay.connect_and_send(greeting), client = relay.connect_and_send(input);
  ::shutdown(client, SHUT_WR);
  CHECK(read_until_closed(client).empty());
  relay.port.tunnels().cancel(ticket);
  CHECK(read_until_closed(member) ==
        (input.starts_with(greeting) ? input.substr(greeting.size()) : ""));

  Reader reader(input);
  const bool is_exchange = reader.u8() == kExchangeMark;
  const std::string_view datagram = reader.raw(reader.u16());
  const bool valid = is_exchange && reader.ok() && datagram.size() <= kExchangeDatagramBytesMax;
  const std::lock_guard lock(relay.mutex);
  CHECK(std::exchange(relay.delivered, {}) == (valid ? std::optional(datagram) : std::nullopt));
  return 0;
}

}  // namespace covey

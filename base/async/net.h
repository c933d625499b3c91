// Datagrams for gossip. Node-to-node calls go through proto/peers.h.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace covey {

inline bool is_ipv6(std::string_view host) { return host.find(':') != std::string_view::npos; }
// Whether `host` stands for any address, and so is of no use to other nodes.
inline bool unspecified(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

// A host (numeric IPv4 or IPv6 address) and port: "192.168.1.7:3901", "[fd00::7]:3901".
struct Address {
  std::string host;
  uint16_t port = 0;
  auto operator<=>(const Address&) const = default;
  std::string str() const {
    return (is_ipv6(host) ? "[" + host + "]" : host) + ":" + std::to_string(port);
  }
};

class Datagrams {
 public:
  virtual ~Datagrams() = default;
  // Best effort: a datagram may get lost, or arrive late, twice or out of order. Loop thread only.
  virtual void send(const Address& to, std::string_view bytes) = 0;
  // Called on the loop for each datagram. Set once, before the first one can arrive.
  virtual void on_receive(
      std::function<void(const Address& from, std::string_view bytes)> receiver) = 0;
};

}  // namespace covey

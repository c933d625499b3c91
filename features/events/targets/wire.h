// TargetWire: a TCP connection, with or without TLS, on which no call blocks beyond its deadline.
// Errors: kTimeout; kUnavailable if there is no connection or it broke; kDenied if TLS failed.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "base/async/net.h"
#include "features/events/targets/deadline.h"
#include "remote/trust.h"

namespace covey {

class TargetWire {
 public:
  // Tries each address of the host. `trust`: null for no TLS. Only the lookup of a name can take
  // longer than the deadline: the system's resolver has its own limits.
  static Result<std::unique_ptr<TargetWire>> open(const Address& server, TargetTrust* trust,
                                                  const SendDeadline& deadline);
  TargetWire(const TargetWire&) = delete;
  ~TargetWire();

  Status write(std::string_view bytes, const SendDeadline& deadline);
  // At least one byte. The end of the stream is an error.
  Result<size_t> read(std::span<char> into, const SendDeadline& deadline);
  // The numeric address that answered.
  const Address& peer() const { return peer_; }

 private:
  TargetWire(int socket, Address peer) : socket_(socket), peer_(std::move(peer)) {}
  Status connect_to(const void* address, size_t size, const SendDeadline& deadline);
  Status shake_hands(SSL_CTX* context, const Address& server, const SendDeadline& deadline);
  Status wait_for(short events, const SendDeadline& deadline);
  // After a call of OpenSSL that did not finish: waits until it can go on.
  Status wait_for_tls(int returned, const SendDeadline& deadline);

  int socket_;
  Address peer_;
  SSL* tls_ = nullptr;
};

}  // namespace covey

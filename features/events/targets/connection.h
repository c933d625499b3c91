// TargetConnection: what each protocol implements. Its calls block, so they run on a sink's thread.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "features/events/core/sink.h"
#include "features/events/targets/deadline.h"
#include "features/events/targets/target_address.h"
#include "remote/trust.h"

namespace covey {

struct TargetMessage {
  std::string id;   // the same each time that it is sent
  std::string key;  // "bucket/key"
  std::string body;
  std::optional<SendOutcome> outcome;  // none: the target has not answered
};

class TargetConnection {
 public:
  virtual ~TargetConnection() = default;
  // Sends all messages, and sets the outcome of each that the target answers. After an error the
  // connection is of no more use. Errors: kUnavailable if the connection broke, so that a new one
  // may work at once; any other code if not.
  virtual Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) = 0;
  // False once the server has said that it takes no more on this connection.
  virtual bool reusable() const { return true; }
};

// All of it outlives the connection.
struct TargetDial {
  const rows::TargetRow& target;
  const TargetAddress& address;
  TargetTrust& trust;
};
using Dialed = Result<std::unique_ptr<TargetConnection>>;

// The header webhook-signature of the Standard Webhooks specification: "v1," and base64.
std::string webhook_signature(std::string_view key, std::string_view id, int64_t time_s,
                              std::string_view body);
// What an HTTP status means for the events of the request.
SendOutcome webhook_outcome(int status);

}  // namespace covey

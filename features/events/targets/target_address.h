// The address of a target, taken apart.
#pragma once

#include <string>
#include <vector>

#include "base/async/net.h"
#include "base/core/result.h"
#include "proto/events.pb.h"

namespace covey {

struct TargetAddress {
  bool tls = false;
  std::string scheme;            // empty: plain Kafka
  std::vector<Address> servers;  // at least one; the hosts may be names
  std::string authority;         // the first server as it was written
  std::string path;              // a webhook: with the query. AMQP: the virtual host. Redis: the db
};

// Errors: kInvalid, which does not repeat the address: it may hold a secret.
// REQUIRES: the target is no queue.
Result<TargetAddress> parse_target_address(const rows::TargetRow& target);

// "host:port,host:port", each after `prefix`.
std::string server_list(const TargetAddress& address, const std::string& prefix = "");

}  // namespace covey

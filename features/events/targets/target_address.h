// The address of a target, taken apart.
#pragma once

#include <string>
#include <vector>

#include "base/async/net.h"
#include "base/core/result.h"
#include "proto/events.pb.h"

namespace covey {

// How the addresses of one kind of target are written.
struct AddressForm {
  struct Scheme {
    std::string_view name;
    uint16_t port = 0;
  };
  Scheme plain, secure;
  std::string_view example;
  bool several_servers = false;
  bool scheme_optional = false;
  // What follows the servers and their '/', as TargetAddress::path. Null: nothing may follow.
  Result<std::string> (*parse_path)(std::string_view path) = nullptr;
  bool is_url = false;  // instead, any path and query may follow, and they may hold a secret
};

struct TargetAddress {
  bool tls = false;
  std::string scheme;            // empty: plain Kafka
  std::vector<Address> servers;  // at least one; the hosts may be names
  std::string authority;         // the first server as it was written
  std::string path;              // a webhook: with the query. AMQP: the virtual host. Redis: the db
};

// Errors: kInvalid, which does not repeat the address: it may hold a secret.
// kNotImplemented: this release cannot connect to the kind.
Result<TargetAddress> parse_target_address(const rows::TargetRow& target);

// "host:port,host:port", each after `prefix`.
std::string server_list(const TargetAddress& address, const std::string& prefix = "");

}  // namespace covey

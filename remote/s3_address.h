// The address of another S3 store, taken apart.
#pragma once

#include <string>
#include <string_view>

#include "base/async/net.h"
#include "base/core/result.h"

namespace covey {

struct S3Address {
  bool tls = false;
  Address server;  // the host may be a name

  // As the header Host has it.
  std::string authority() const;
  // With the bucket in front of the host's name. Errors: kInvalid.
  Result<S3Address> of_bucket(std::string_view bucket) const;
};

// "https://host:port". Errors: kInvalid, which does not repeat the address: it may hold a secret.
Result<S3Address> parse_s3_address(std::string_view text);

}  // namespace covey

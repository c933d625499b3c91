// The options that say how to reach another store, and how fast: of links and of imports.
#pragma once

#include <string>

#include "cli/secret_input.h"
#include "proto/admin.api.h"

namespace covey {

struct WayOptions {
  std::string address, key, secret_file, region, ca, bandwidth, hours;
};

// Both add to a request what is given, so that the node keeps the rest. Errors: kInvalid.
Status put_pace(api::RemoteChange& request, const WayOptions& way);
// The pace too. With a key and no file it reads the secret from standard input.
Status put_way(api::RemoteChange& request, const WayOptions& way, Blanks blanks = Blanks::kDropped);

// An option and its opposite.
struct FlagPair {
  bool on = false, off = false;
  // nullopt: neither was given. Errors: usage_error(), which has `names`.
  Result<std::optional<bool>> value(const std::string& names) const;
};

}  // namespace covey

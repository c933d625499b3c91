// The options that say how to reach another store, and how fast: of links and of imports.
#pragma once

#include <string>

#include "cli/secret_input.h"
#include "report/json.h"

namespace covey {

struct WayOptions {
  std::string address, key, secret_file, region, ca, bandwidth, hours;
};

// Both add to a request what is given, so that the node keeps the rest. Errors: kInvalid.
Status put_pace(Json& wish, const WayOptions& way);
// The pace too. With a key and no file it reads the secret from standard input.
Status put_way(Json& wish, const WayOptions& way, Blanks blanks = Blanks::kDropped);
// For an option and its opposite.
Status put_switch(Json& wish, const char* field, bool on, bool off, std::string_view options);

}  // namespace covey

// What cloud-init is told on a flashed card, so that a box joins by itself at its first start.
#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

struct CardOptions {
  std::string name, zone;              // an empty zone: the default one
  std::vector<std::string> role = {};  // options of `covey join`
  std::string token;                   // of an invitation
  std::string ssh_keys;                // public ones, a line each; empty: none
  std::string
      sources;  // an apt source that has the package (covey.sources); empty: the image has it
  std::string user = {};  // empty: pi, in addition to the default user of the image
};
// A `user-data` file. Errors: kInvalid (the host name or user name is invalid, or ssh_keys holds
// something else).
Result<std::string> cloud_config(const CardOptions& wish);

}  // namespace covey

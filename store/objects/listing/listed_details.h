// The metadata and tags of a listed object. They are views into its row, because decoding whole
// rows would dominate the cost of a listing.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "store/objects/model/requests.h"

namespace covey {

struct ListedDetails {
  using Fields = std::vector<std::pair<std::string_view, std::string_view>>;  // sorted by name
  Fields headers, user_metadata, tags;
  std::string_view acl;
  Encryption::Kind encryption = Encryption::Kind::kNone;

  // Replaces the contents, and reuses the memory. `object` outlives their use.
  // REQUIRES: the listing was requested `with_rows`. Errors: kCorrupt.
  Status read(const ListedObject& object);
};

}  // namespace covey

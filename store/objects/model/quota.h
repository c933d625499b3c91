// Quota: how much a bucket may hold, or all buckets of a user together. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

struct Usage;

struct Quota {
  std::optional<uint64_t> bytes, objects;  // nullopt: as much as there is room for
  bool operator==(const Quota&) const = default;
  explicit operator bool() const { return bytes || objects; }
};

// As it is kept: "bytes=1000,objects=5"; empty where there is none.
std::string to_string(const Quota& quota);
Quota parse_quota(std::string_view text);

// May `change` be added to what is held now? What adds nothing always may. `whose` stands in the
// message, which is written for clients: "bucket photos". Errors: kDenied, as QuotaExceeded.
Status check_quota(const Quota& quota, const Usage& held, const Usage& change,
                   std::string_view whose);
// In percent, of the limit that is nearer; 0 where there is none.
uint64_t percent_used(const Quota& quota, const Usage& held);

}  // namespace covey

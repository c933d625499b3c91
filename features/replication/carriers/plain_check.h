// The comparison of both sides of a plain link, by name, size and ETag.
#pragma once

#include "features/replication/carriers/plain_source.h"

namespace covey {

// As Carrier::check.
Task<Result<CheckPage>> plain_check(const PlainEnds& ends, const Destination& to, std::string from);

}  // namespace covey

// What buckets and users hold now, and which quotas that uses up. sizes.h has the pure part.
#pragma once

#include <vector>

#include "report/problems.h"
#include "store/objects/quotas/quotas.h"
#include "store/objects/users/users.h"

namespace covey {

// What buckets hold now; where nobody can tell, what they held last, or null.
Task<SizesRef> known_sizes(SizeBook& sizes, TimePoint deadline);
// Quotas that are nearly or wholly used, by the last figures.
std::vector<Problem> quota_problems(const SizeBook& sizes, const Quotas& quotas,
                                    const Users& users);

}  // namespace covey

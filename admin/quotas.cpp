#include "admin/quotas.h"

#include "admin/sizes.h"

namespace covey {

Task<SizesRef> known_sizes(SizeBook& sizes, TimePoint deadline) {
  auto fresh = co_await sizes.fresh(deadline);
  co_return fresh ? *fresh : sizes.latest();
}

std::vector<Problem> quota_problems(const SizeBook& sizes, const Quotas& quotas,
                                    const Users& users) {
  if (!sizes.latest()) return {};
  std::vector<UserSizes> limited;
  for (const auto& [id, quota] : quotas.users())
    limited.push_back({id, users.display_name(id).value_or(id), quota});
  return quota_problems(*sizes.latest(), limited);
}

}  // namespace covey

#include "admin/user_lists.h"

namespace covey {

Task<Result<std::vector<std::string>>> user_ids(UserNames& names, Json given,
                                                std::vector<std::string> known,
                                                TimePoint deadline) {
  std::vector<std::string> ids;
  for (const Json& one : given) {
    if (!one.is_string()) co_return fail(ErrorCode::kInvalid, "users are given by name or id");
    std::string user = one.get<std::string>();
    if (std::find(known.begin(), known.end(), user) == known.end()) {
      CO_TRY(user, co_await names.find(user, deadline));
    }
    ids.push_back(std::move(user));
  }
  co_return ids;
}

}  // namespace covey

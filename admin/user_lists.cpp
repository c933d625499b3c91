#include "admin/user_lists.h"

namespace covey {

Task<Result<std::vector<std::string>>> user_ids(UserNames& names, std::vector<std::string> given,
                                                std::vector<std::string> known,
                                                TimePoint deadline) {
  std::vector<std::string> ids;
  for (std::string& user : given) {
    if (std::find(known.begin(), known.end(), user) == known.end()) {
      CO_TRY(user, co_await names.find(user, deadline));
    }
    ids.push_back(std::move(user));
  }
  co_return ids;
}

}  // namespace covey

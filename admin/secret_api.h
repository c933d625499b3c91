// SecretApi: /v1/invite and /v1/secret: what lets a box into this cluster.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/async/task.h"
#include "report/json.h"

namespace covey {

inline constexpr std::chrono::seconds kInvitationMax = std::chrono::hours(24 * 30);

class SecretApi {
 public:
  struct Sources {
    // A token for `covey join`. Errors: kUnavailable (the secret is being rotated).
    std::function<Result<std::string>(std::chrono::seconds valid)> invitation;
    std::function<Json()> rotation;                  // how the rotation of the secret stands
    std::function<std::string()> show;               // the one in use, for a backup
    std::function<Task<Status>(bool force)> rotate;  // begins or forces one
  };
  explicit SecretApi(Sources sources) : sources_(std::move(sources)) {}

  Task<HttpResponse> invite(std::string method, Json wish);
  Task<HttpResponse> secret(std::string method, Json wish);

 private:
  Sources sources_;
};

}  // namespace covey

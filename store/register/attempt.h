// Attempt<T>: a Result that also says whether trying again may help. Operations on registers are
// tried again until their deadline; what ends them at once and what does not is said here.
#pragma once

#include <string>
#include <utility>

#include "base/core/result.h"

namespace covey {

struct Setback {
  Setback(Error why) : error(std::move(why)) {}  // final
  Setback(Error why, bool try_again) : error(std::move(why)), again(try_again) {}
  Error error;
  bool again = false;  // nothing was decided
};

template <class T>
struct Attempt : std::expected<T, Setback> {
  using std::expected<T, Setback>::expected;
  Attempt(Result<T> result)  // its error is final
      : Attempt(result ? Attempt(*std::move(result))
                       : Attempt(std::unexpected<Setback>(std::move(result).error()))) {}
};

// What most operations end with when they do not succeed.
inline Error no_quorum() {
  return {ErrorCode::kUnavailable, "cannot reach a quorum of the partition's replicas", {}};
}
inline std::unexpected<Error> bucket_changed() {
  return fail(ErrorCode::kStale, "the bucket was modified during the request; try again");
}

inline std::unexpected<Setback> try_again(Error why = no_quorum()) {
  return std::unexpected<Setback>(Setback(std::move(why), true));
}

}  // namespace covey

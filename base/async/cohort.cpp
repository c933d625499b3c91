#include "base/async/cohort.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

thread_local Cohort* current_cohort = nullptr;

}  // namespace

Cohort::Cohort() : outer_(std::exchange(current_cohort, this)) {}

Cohort::~Cohort() {
  const std::vector<std::coroutine_handle<>> all = std::exchange(arrived_, {});
  std::vector<std::coroutine_handle<>> group;
  for (auto first = all.begin(); first != all.end();) {
    const auto last = first + std::min<std::ptrdiff_t>(kCohortGroupMax, all.end() - first);
    group.assign(std::exchange(first, last), last);
    while (!group.empty()) {
      for (const std::coroutine_handle<> coroutine : group) coroutine.resume();
      group.clear();
      group.swap(arrived_);
    }
  }
  current_cohort = outer_;
}

bool Cohort::Awaiter::await_suspend(std::coroutine_handle<> coroutine) {
  if (current_cohort == nullptr) return false;
  current_cohort->arrived_.push_back(coroutine);
  return true;
}

}  // namespace covey

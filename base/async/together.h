// together() runs several tasks at once, so that questions to many nodes or partitions take one
// round trip instead of one for each.
//
//   std::vector<Task<Result<RangePage>>> asked;
//   for (const RangeQuery& query : queries) asked.push_back(range(query));
//   CO_TRY(std::vector<RangePage> pages, co_await together(std::move(asked)));
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/async/loop.h"
#include "base/async/scope.h"
#include "base/core/result.h"

namespace covey {
namespace detail {

template <class T>
Task<void> run_into(Task<Result<T>> task, std::optional<Result<T>>& result) {
  result.emplace(co_await std::move(task));
}

template <class T>
Task<std::vector<std::optional<Result<T>>>> run_all(std::vector<Task<Result<T>>> tasks) {
  std::vector<std::optional<Result<T>>> results(tasks.size());
  Scope scope;
  for (size_t i = 0; i < tasks.size(); ++i) scope.spawn(run_into(std::move(tasks[i]), results[i]));
  co_await scope.join();
  co_return results;
}

inline Task<void> work_off(Loop& loop, size_t& next, size_t count,
                           const std::function<Task<Status>(size_t)>& work, Status& outcome) {
  while (next < count && outcome) {
    Status done = co_await work(next++);
    if (!done && outcome) outcome = std::move(done);
    co_await loop.yield();
  }
}

}  // namespace detail

// The results in the order of the tasks, or the error of the first task in that order that failed.
// All tasks have ended when it completes.
template <class T>
Task<Result<std::vector<T>>> together(std::vector<Task<Result<T>>> tasks) {
  std::vector<std::optional<Result<T>>> results = co_await detail::run_all(std::move(tasks));
  std::vector<T> values;
  values.reserve(results.size());
  for (auto& result : results) {
    if (!*result) co_return std::unexpected<Error>(std::move(*result).error());
    values.push_back(std::move(**result));
  }
  co_return values;
}

// Two tasks with results of different types. If both fail, the error of `a`.
template <class A, class B>
Task<Result<std::pair<A, B>>> together(Task<Result<A>> a, Task<Result<B>> b) {
  std::optional<Result<A>> first;
  std::optional<Result<B>> second;
  Scope scope;
  scope.spawn(detail::run_into(std::move(a), first));
  scope.spawn(detail::run_into(std::move(b), second));
  co_await scope.join();
  if (!*first) co_return std::unexpected<Error>(std::move(*first).error());
  if (!*second) co_return std::unexpected<Error>(std::move(*second).error());
  co_return std::pair<A, B>(std::move(**first), std::move(**second));
}

inline Task<Status> together(std::vector<Task<Status>> tasks) {
  std::vector<std::optional<Status>> results = co_await detail::run_all(std::move(tasks));
  for (auto& result : results)
    if (!*result) co_return std::move(*result);
  co_return Status();
}

// Runs `work` for each number below `count`, so many at once. No more is begun after an error,
// which is the result. `work` returns a coroutine, and is none itself.
inline Task<Status> for_each_at_once(Loop& loop, size_t count, size_t at_once,
                                     std::function<Task<Status>(size_t)> work) {
  size_t next = 0;
  Status outcome;
  Scope workers;
  for (size_t i = 0; i < at_once && i < count; ++i)
    workers.spawn(detail::work_off(loop, next, count, work, outcome));
  co_await workers.join();
  co_return outcome;
}

}  // namespace covey

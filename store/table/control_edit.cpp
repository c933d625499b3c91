#include "store/table/control_edit.h"

namespace covey {
namespace {

constexpr Duration kUnlockedRemoveTimeout = std::chrono::seconds(5);

}  // namespace

tl::unexpected<Error> edit_conflict() {
  return fail(ErrorCode::kConflict, "another request changed it at the same time; try again");
}

Task<Status> edit_row(ControlTables& tables, std::string table, std::string key, std::string value,
                      TimePoint deadline) {
  std::optional<std::string> old = tables.get(table, key);
  Status done = co_await tables.replace(std::move(table), std::move(key), std::move(old),
                                        std::move(value), deadline);
  if (done.is(ErrorCode::kConflict)) co_return edit_conflict();
  co_return done;
}

Task<Status> remove_row(ControlTables& tables, std::string table, std::string key,
                        TimePoint deadline) {
  Status done;
  do {
    done = co_await tables.replace(table, key, tables.get(table, key), std::nullopt, deadline);
  } while (done.is(ErrorCode::kConflict));
  if (done) co_return done;
  // A node that crashed with the lock must not prevent a revocation.
  co_return co_await tables.remove(std::move(table), std::move(key),
                                   deadline + kUnlockedRemoveTimeout);
}

}  // namespace covey

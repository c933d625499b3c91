// Changes to control rows that hold a record with several fields, such as an access key. A plain
// put() would undo a simultaneous change or removal on another node.
#pragma once

#include <string>

#include "store/table/control.h"

namespace covey {

// Stores `value` unless another request creates, changes or removes the row first.
// REQUIRES: the caller has not suspended since it read the row. Errors: as ControlTables::replace.
Task<Status> edit_row(ControlTables& tables, std::string table, std::string key, std::string value,
                      TimePoint deadline);

// Removes the row so that no edit_row() in progress restores it. If the lock is unavailable, the
// row is removed without it, up to 5 s after `deadline`. Errors: as ControlTables::remove.
Task<Status> remove_row(ControlTables& tables, std::string table, std::string key,
                        TimePoint deadline);

// The error for a record that differs from the one that the caller has read.
tl::unexpected<Error> edit_conflict();

}  // namespace covey

// StorageClasses: the profile that the operator has given each storage class. A control table.
#pragma once

#include <string>
#include <string_view>

#include "store/table/control.h"

namespace covey {

struct StorageProfile {
  bool coded = false;  // one column on each replica, in place of full copies
  bool slow = false;   // in slow folders, where a box has any
  bool operator==(const StorageProfile&) const = default;
};

class StorageClasses {
 public:
  // `tables` outlives it.
  explicit StorageClasses(ControlTables& tables) : tables_(tables) {}

  // An empty name means STANDARD.
  StorageProfile profile_of(std::string_view name) const;
  bool is_set(std::string_view name) const;  // set() was called for it
  StorageProfile of_any() const;             // what at least one class has
  bool is_paused() const;
  void on_change(std::function<void()> watcher);

  // Errors of both: as ControlTables::put.
  Task<Status> set(std::string name, StorageProfile profile, TimePoint deadline);
  Task<Status> pause(bool paused, TimePoint deadline);

 private:
  ControlTables& tables_;
};

}  // namespace covey

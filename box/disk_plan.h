// Decides from the surveys which directory is which disk of a set, and which ones may be
// initialized. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "box/disk_survey.h"

namespace covey {

struct DiskAssignment {
  uint32_t number = 0;  // 0: the directory has no place in the set
  std::string error;    // why it must be left alone; empty: it is, or may become, that disk
};

// The latest version of the set that most directories belong to. nullopt: none has a label.
// Errors: kInvalid (two sets have equally many).
Result<std::optional<DiskSet>> find_disk_set(const std::vector<DiskSurvey>& surveys);

// One assignment for each survey. Updates the places in `set`, and adds new disks to it.
std::vector<DiskAssignment> assign_disks(const std::vector<DiskSurvey>& surveys, DiskSet& set);

// The shared settings, with the change that was made on one of the usable disks. A disk gets an
// error if `check` rejects its change, or if the change would undo another one.
std::string take_edited_settings(const std::vector<DiskSurvey>& surveys, const DiskSet& set,
                                 const std::function<Status(const std::string&)>& check,
                                 std::vector<DiskAssignment>& assignments);

}  // namespace covey

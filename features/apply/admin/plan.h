// Compares a cluster file with the cluster.
#pragma once

#include "features/apply/admin/marks.h"
#include "features/apply/sections/section.h"

namespace covey {

const Section& section_named(std::string_view name);  // REQUIRES: the file has such a section
// All fields of a new entry.
Doc entry_defaults(const Inventory& inventory, const FileField& section);

struct PlannedStep {
  api::FileStep shown;
  const FileField* section = nullptr;
  EntryChange change;
  ApplyMark mark;  // unless the entry is removed
};

struct FilePlan {
  std::vector<PlannedStep> steps;
  std::vector<std::string> notes;
  std::vector<std::pair<std::string_view, std::string>> stale_marks;  // their entries are gone
};

// It changes nothing. Errors: Mistakes::error(), kUnavailable.
Task<Result<FilePlan>> plan_file(Inventory& inventory, const FileContents& file,
                                 const ApplyMarks& marks);

}  // namespace covey

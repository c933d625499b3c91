// ApplyMarks: what `covey apply` has made and set, so that it can prune just that. A control table.
#pragma once

#include <map>

#include "features/apply/file/schema.h"
#include "store/table/control.h"

namespace covey {

struct ApplyMark {
  int64_t created_ms = 0;  // of the entry: the mark does not hold for a later one of its name
  bool made = false;
  std::map<std::string, std::string> fields;  // that were set: value_digest() by name
};

// It tells nothing about a secret.
std::string value_digest(const FileField& field, const Doc& value);

class ApplyMarks {
 public:
  // `tables` outlives it. `file_name`: FileContents::name.
  ApplyMarks(ControlTables& tables, const std::string& file_name)
      : tables_(tables), file_name_(file_name) {}

  // By the names of the entries.
  std::map<std::string, ApplyMark> of(std::string_view section) const;
  // Errors of both: as ControlTables::put.
  Task<Status> put(std::string_view section, const std::string& name, const ApplyMark& mark,
                   TimePoint deadline);
  Task<Status> remove(std::string_view section, const std::string& name, TimePoint deadline);

 private:
  std::string row_key(std::string_view section, const std::string& name) const;

  ControlTables& tables_;
  std::string file_name_;
};

}  // namespace covey

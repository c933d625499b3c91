// FindFilter: whether a listed object passes the filters of a request.
#pragma once

#include <string>
#include <vector>

#include "proto/admin.api.h"
#include "store/objects/listing/listed_details.h"

namespace covey {

class FindFilter {
 public:
  // `request` outlives the filter. Errors: kInvalid.
  static Result<FindFilter> of(const api::FindRequest& request);

  bool matches(const ListedObject& object, bool is_delete_marker) const;
  bool needs_details() const { return !metadata_.empty() || !tags_.empty(); }
  bool matches(const ListedDetails& details) const;

 private:
  struct Field {
    std::string name, pattern;
    bool is_in(const ListedDetails::Fields& fields) const;
  };
  static Result<std::vector<Field>> parse_fields(const std::vector<std::string>& texts);

  const api::FindRequest* request_ = nullptr;
  std::vector<Field> metadata_, tags_;
};

inline std::string_view class_of(const ListedObject& object) {
  return object.storage_class.empty() ? "STANDARD" : std::string_view(object.storage_class);
}

}  // namespace covey

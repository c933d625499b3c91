// Storage classes: names that clients give objects. The name is kept with the object, shown, and
// changed by lifecycle rules; store/erasure says how each class is stored. Classes whose objects
// AWS has to restore before they can be read are not among them: clients would not even try to
// read.
#pragma once

#include <algorithm>
#include <iterator>
#include <string_view>

namespace covey {

// From hot to cold: transitions go this way only. Source: AWS, "Transitioning objects using Amazon
// S3 Lifecycle".
inline constexpr std::string_view kStorageClasses[] = {"REDUCED_REDUNDANCY", "STANDARD",
                                                       "STANDARD_IA",        "INTELLIGENT_TIERING",
                                                       "ONEZONE_IA",         "GLACIER_IR"};

inline bool is_storage_class(std::string_view name) {
  return std::find(std::begin(kStorageClasses), std::end(kStorageClasses), name) !=
         std::end(kStorageClasses);
}
// An empty name means STANDARD.
inline bool is_colder(std::string_view to, std::string_view from) {
  auto place = [](std::string_view name) {
    return std::find(std::begin(kStorageClasses), std::end(kStorageClasses),
                     name.empty() ? "STANDARD" : name);
  };
  return place(to) > place(from);
}

}  // namespace covey

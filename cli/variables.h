// Variables: the environment of `covey serve FOLDER`. It records which names were read, so that the
// others can be reported as unused.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

class Variables {
 public:
  Variables();  // from the environment of the process

  // The first that is set and not empty.
  std::string get(std::initializer_list<std::string> names);
  // Items are separated by commas or spaces.
  std::vector<std::string> list(const std::string& name);
  // Sets `name` to the contents of the file that `file_variable` names, if it names one. A relative
  // name may be that of a Docker secret. Errors: usage_error().
  Status load_secret(const std::string& name, const std::string& file_variable);
  // The value counts as unused until it is read.
  void set(const std::string& name, std::string value);
  std::vector<std::string> unused(std::string_view prefix) const;

 private:
  std::map<std::string, std::string> values_;
  std::set<std::string> read_;
};

// False only if the file is known to be missing, and not if permissions hide it.
bool may_exist(const std::string& path);

inline constexpr const char* kDockerSecrets = "/run/secrets/";

}  // namespace covey

// Comparison: the steps of `covey link check` and `covey import check`. It prints the first
// differences as they come, and keeps more for --json.
#pragma once

#include <string>

#include "base/os/uv_loop.h"
#include "cli/commands.h"
#include "cli/progress_line.h"

namespace covey {

class Comparison {
 public:
  // `target`: of the admin API.
  Comparison(const CliOptions& options, std::string target)
      : options_(options), target_(std::move(target)) {}

  // All steps for `wish`. Returns the exit code of the step that failed, or kExitOk.
  int compare(Json wish);
  // "12 compared, nothing differs". Prints first how many differences were left out.
  std::string conclude() const;
  int exit_code() const { return differing == 0 ? kExitOk : kExitFailed; }

  uint64_t compared = 0, differing = 0;
  Json sums = Json::object();  // of each number that the steps have answered
  Json differences = Json::array();

 private:
  Json step(const Json& wish, int& code);
  void take(const Json& wish, const Json& page);

  const CliOptions& options_;
  const std::string target_;
  UvLoop clock_{"covey"};
  ProgressLine progress_{clock_};
};

}  // namespace covey

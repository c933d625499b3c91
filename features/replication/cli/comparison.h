// Comparison: the steps of `covey link check` and `covey import check`. It prints the first
// differences as they come, and keeps more for --json.
#pragma once

#include <string>

#include "base/os/uv_loop.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"

namespace covey {

template <class Report>
class Comparison {
 public:
  Comparison(const Cli& cli, Report& report) : cli_(cli), report_(report) {}

  // Takes all steps, and passes each to `count`. `bucket`: empty if the steps name their own.
  // Prints errors. Returns the exit code of the step that failed, or kExitOk.
  template <class Call, class Count>
  int compare(Call call, typename Call::Request request, const std::string& bucket, Count count) {
    for (int failures = 0;;) {
      progress_.show(fmt::format("{}{} compared, {} different", bucket.empty() ? "" : bucket + ": ",
                                 report_.compared, report_.differing));
      auto step = cli_.ask(call, request);
      progress_.clear();
      if (!step) {
        // A check may take hours, so one broken connection does not end it once it has begun.
        const int code = report_error(step.error());
        if (code != kExitFailed || report_.compared == 0 || ++failures == kStepTries) return code;
        fmt::print(stderr, "retrying in {} s\n", kPauseSeconds);
        ::sleep(kPauseSeconds);
        continue;
      }
      count(*step);
      take(*step, bucket);
      if (step->next.empty()) return kExitOk;
      request.from = step->next;
      failures = 0;
    }
  }

  // "12 compared, nothing differs". Prints first how many differences were left out.
  std::string conclude() const {
    const uint64_t differing = report_.differing;
    if (differing > kPrinted)
      fmt::print("and {} more; --json lists up to {}\n", differing - kPrinted, kKept);
    return fmt::format("{} compared, {}", report_.compared,
                       differing == 0 ? "no differences" : human_count(differing, "difference"));
  }
  int exit_code() const { return report_.differing == 0 ? kExitOk : kExitFailed; }

 private:
  static constexpr size_t kPrinted = 50, kKept = 10000;  // differences
  static constexpr int kStepTries = 5;
  static constexpr unsigned kPauseSeconds = 5;

  template <class Step>
  void take(Step& step, const std::string& bucket) {
    report_.compared += step.compared;
    for (auto& one : step.differences) {
      if (one.bucket.empty()) one.bucket = bucket;
      const std::string version = one.version_id.empty() ? "" : " (" + one.version_id + ")";
      if (++report_.differing <= kPrinted && !cli_.json)
        fmt::print("{}\n", terminal_text(one.bucket + "/" + one.key + version + ": " + one.what));
      if (report_.differences.size() < kKept) report_.differences.push_back(std::move(one));
    }
  }

  const Cli& cli_;
  Report& report_;
  UvLoop clock_{"covey"};
  ProgressLine progress_{clock_};
};

}  // namespace covey

// link check: compares both sides, one step of the node after the other.
#include <fmt/format.h>
#include <unistd.h>

#include "node/cli/link_commands.h"
#include "node/cli/link_text.h"
#include "node/cli/terminal_text.h"

namespace covey {
namespace {

constexpr size_t kDifferencesPrinted = 50, kDifferencesKept = 10000;  // the second: for --json
constexpr int kCheckStepTries = 5;
constexpr unsigned kCheckPauseSeconds = 5;
constexpr uint64_t kCheckProgressEvery = 100000;  // versions, where no terminal shows it

class LinkCheck {
 public:
  LinkCheck(const CliOptions& options, std::string link)
      : options_(options), link_(std::move(link)) {}

  // The exit code of the step that failed, or kExitOk.
  int compare(const std::string& bucket) {
    Json wish{{"name", link_}, {"bucket", bucket}};
    do {
      int code = kExitOk;
      const Json page = step(wish, code);
      if (code != kExitOk) return code;
      take(bucket, page);
      wish["from"] = text_of(page, "next");
    } while (!text_of(wish, "from").empty());
    return kExitOk;
  }

  int finish(bool unfinished) const {
    const int code = differing_ == 0 ? kExitOk : kExitFailed;
    if (options_.json) {
      print_json({{"name", link_},
                  {"compared", compared_},
                  {"differing", differing_},
                  {"only_there", only_there_},
                  {"changes_wait", unfinished},
                  {"differences", differences_}});
      return code;
    }
    if (differing_ > kDifferencesPrinted)
      fmt::print("and {} more; --json lists up to {}\n", differing_ - kDifferencesPrinted,
                 kDifferencesKept);
    fmt::print("{}: {} compared, {}\n", link_, compared_,
               differing_ == 0 ? "nothing differs" : human_count(differing_, "difference"));
    if (only_there_ > 0)
      fmt::print("{} more only there, which is no fault: removed versions stay on that side\n",
                 only_there_);
    if (differing_ > 0 && !unfinished)
      fmt::print("To send what the other side lacks: covey link resync {}\n", link_);
    return code;
  }

 private:
  // A check may take hours, so one broken connection does not end it once it has begun.
  Json step(const Json& wish, int& code) const {
    for (int tries = 1;; ++tries) {
      if (terminal_)
        fmt::print(stderr, "{}: {} compared, {} differ", text_of(wish, "bucket"), compared_,
                   differing_);
      if (terminal_) fmt::print(stderr, "\r");
      Json page = request(options_, "GET", "/v1/links/check", wish, code);
      if (terminal_) fmt::print(stderr, "\x1b[K");
      if (code != kExitFailed || compared_ == 0 || tries == kCheckStepTries) return page;
      fmt::print(stderr, "trying again in {} s\n", kCheckPauseSeconds);
      ::sleep(kCheckPauseSeconds);
    }
  }

  void take(const std::string& bucket, const Json& page) {
    const uint64_t before = compared_;
    compared_ += number_of(page, "compared"), only_there_ += number_of(page, "only_there");
    for (Json one : part_of(page, "differences")) {
      const std::string version = text_of(one, "version_id");
      if (++differing_ <= kDifferencesPrinted && !options_.json)
        fmt::print("{}\n", terminal_text(fmt::format("{}/{}{}: {}", bucket, text_of(one, "key"),
                                                     version.empty() ? "" : " (" + version + ")",
                                                     text_of(one, "what"))));
      one["bucket"] = bucket;
      if (differences_.size() < kDifferencesKept) differences_.push_back(std::move(one));
    }
    if (!terminal_ && before / kCheckProgressEvery != compared_ / kCheckProgressEvery)
      fmt::print(stderr, "{}: {} compared, {} differ\n", bucket, compared_, differing_);
  }

  const CliOptions& options_;
  const std::string link_;
  const bool terminal_ = ::isatty(STDERR_FILENO) == 1;
  uint64_t compared_ = 0, differing_ = 0, only_there_ = 0;
  Json differences_ = Json::array();
};

}  // namespace

int run_link_check(const CliOptions& options, const LinkOptions& link) {
  int code = kExitOk;
  const Json state = request_link(options, link, code);
  if (code != kExitOk) return code;
  std::vector<std::string> buckets;
  for (const Json& bucket : part_of(state, "buckets"))
    if (has_enabled_rule(bucket)) buckets.push_back(text_of(bucket, "bucket"));
  // A check of nothing must not look like a good one.
  if (buckets.empty()) {
    fmt::print(stderr, "covey: nothing to compare: {}: {}\n", link.name, link_text(state));
    return kExitFailed;
  }
  const bool unfinished = link_total(state, "waiting") + link_total(state, "walking") > 0;
  if (unfinished)
    fmt::print(stderr, "! changes still wait, and will show as differences: {}\n",
               link_text(state));
  LinkCheck check(options, link.name);
  for (const std::string& bucket : buckets)
    if (code = check.compare(bucket); code != kExitOk) return code;
  return check.finish(unfinished);
}

}  // namespace covey

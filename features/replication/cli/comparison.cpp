#include "features/replication/cli/comparison.h"

#include "cli/terminal_text.h"

namespace covey {
namespace {

constexpr size_t kDifferencesPrinted = 50, kDifferencesKept = 10000;  // the second: for --json
constexpr int kCheckStepTries = 5;
constexpr unsigned kCheckPauseSeconds = 5;

}  // namespace

int Comparison::compare(Json wish) {
  do {
    int code = kExitOk;
    const Json page = step(wish, code);
    if (code != kExitOk) return code;
    take(wish, page);
    wish["from"] = text_of(page, "next");
  } while (!text_of(wish, "from").empty());
  return kExitOk;
}

// A check may take hours, so one broken connection does not end it once it has begun.
Json Comparison::step(const Json& wish, int& code) {
  const std::string bucket = text_of(wish, "bucket");
  for (int tries = 1;; ++tries) {
    progress_.show(fmt::format("{}{} compared, {} differ", bucket.empty() ? "" : bucket + ": ",
                               compared, differing));
    Json page = request(options_, "GET", target_, wish, code);
    progress_.clear();
    if (code != kExitFailed || compared == 0 || tries == kCheckStepTries) return page;
    fmt::print(stderr, "trying again in {} s\n", kCheckPauseSeconds);
    ::sleep(kCheckPauseSeconds);
  }
}

void Comparison::take(const Json& wish, const Json& page) {
  compared += number_of(page, "compared");
  for (const auto& [name, value] : page.items())
    if (value.is_number_unsigned())
      sums[name] = number_of(sums, name.c_str()) + value.get<uint64_t>();
  for (Json one : part_of(page, "differences")) {
    const std::string bucket = text_of(one, "bucket", text_of(wish, "bucket"));
    const std::string version = text_of(one, "version_id");
    if (++differing <= kDifferencesPrinted && !options_.json)
      fmt::print("{}\n", terminal_text(fmt::format("{}/{}{}: {}", bucket, text_of(one, "key"),
                                                   version.empty() ? "" : " (" + version + ")",
                                                   text_of(one, "what"))));
    one["bucket"] = bucket;
    if (differences.size() < kDifferencesKept) differences.push_back(std::move(one));
  }
}

std::string Comparison::conclude() const {
  if (differing > kDifferencesPrinted)
    fmt::print("and {} more; --json lists up to {}\n", differing - kDifferencesPrinted,
               kDifferencesKept);
  return fmt::format("{} compared, {}", compared,
                     differing == 0 ? "nothing differs" : human_count(differing, "difference"));
}

}  // namespace covey

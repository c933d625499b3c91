#include "features/import/cli/import_text.h"

#include <fmt/format.h>

#include "cli/print.h"
#include "cli/terminal_text.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

constexpr size_t kSurveyBucketsShown = 30;

std::string span_of_seconds(uint64_t seconds) {
  return human_span(1000 * static_cast<int64_t>(std::clamp<uint64_t>(seconds, 1, INT32_MAX)));
}

std::string survey_table(const std::vector<api::ImportBucket>& buckets) {
  TextTable table({"  BUCKET", "VERSIONS", "SIZE", ""});
  for (size_t i = 0; i < std::min(buckets.size(), kSurveyBucketsShown); ++i) {
    const api::ImportBucket& one = buckets[i];
    const std::string more = one.exact ? "" : "over ";
    const char* kind = one.versioning ? "versioned" : "";
    table.add({"  " + terminal_text(one.name), more + std::to_string(one.versions),
               more + human_size(one.bytes), one.lock ? "versioned, object lock" : kind});
  }
  if (buckets.size() <= kSurveyBucketsShown) return table.str();
  return table.str() + fmt::format("  and {} more; use --json to list all\n",
                                   buckets.size() - kSurveyBucketsShown);
}

std::string survey_people(const api::ImportSurvey& survey) {
  const std::string owner = terminal_text(survey.plan.owner);
  const auto& users = survey.users;
  if (!users)
    return fmt::format("No users will be imported. The buckets will be owned by {}{}.\n", owner,
                       survey.plan.new_owner ? ", a new user with the same key and secret" : "");
  return fmt::format(
      "{}, {}, {} and {} will be imported, including secrets.\nThe root user {} will keep its "
      "access key and own the buckets.\n",
      human_count(users->users, "user"), human_count(users->service_accounts, "service account"),
      human_count(users->groups, "group"), human_count(users->policies, "policy", "policies"),
      owner);
}

std::string survey_notes(const api::ImportSurvey& survey) {
  std::string text;
  for (const auto& list : {survey.notes, survey.users.value_or(api::ImportUsers()).clashes})
    for (const std::string& note : list) text += "  - " + terminal_text(note) + "\n";
  return text.empty() ? text : "\nWhat will be omitted or changed:\n" + text;
}

std::string bodies_text(const api::ImportProgress& import) {
  if (!import.counted) return "counting the data left to copy";
  if (import.far_versions == 0) return "all data has been copied";
  const uint64_t far = import.far_bytes;
  const uint64_t all = std::max({import.bytes, far, uint64_t{1}});
  const auto percent =
      static_cast<int>(100 * static_cast<double>(all - far) / static_cast<double>(all));
  const uint64_t left = import.seconds_left.value_or(0);
  return fmt::format("{}% of the data copied ({} of {}){}", std::min(percent, 99),
                     human_size(all - far), human_size(all),
                     left > 0 ? ", about " + span_of_seconds(left) + " left" : "");
}

std::string phase_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  const std::string &phase = state.phase, &step = import.wish;
  const bool pending = import.answered < import.attempt;
  if (phase == "ending")
    return step == "cancel" ? "removing the imported data" : "the import is ending";
  if (phase == "names")
    return fmt::format("copying metadata: {} ({}) so far", human_count(import.versions, "version"),
                       human_size(import.bytes));
  if (phase == "opening" || (step == "switch" && pending))
    return "switching: copying the final changes before accepting requests";
  if (phase == "following" && step == "prepare")
    return pending ? "catching up for the switch" : "waiting for the switch";
  if (phase == "following") return "ready for the switch; " + bodies_text(import);
  if (phase == "open" && step == "finish" && pending)
    return "finishing: running a final comparison of the two stores";
  if (phase == "open") return "the buckets are accepting requests; " + bodies_text(import);
  if (phase == "closing")
    return "rolling back: the buckets are unavailable; sending the final writes to the source "
           "store";
  return "rolled back to the source store; the buckets are unavailable";
}

std::string way_back_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  const auto back = state.way_back.value_or(api::ImportWayBack());
  if (import.no_way_back) return "disabled; nothing is written to the source store";
  if (!back.on) return import.opened_ms == 0 ? "available after the switch" : "";
  const uint64_t waiting = back.waiting, failed = back.failed;
  std::string text = "new writes are sent to the source store, which is up to date";
  if (waiting + failed > 0)
    text = fmt::format("the source store is missing {} ({})",
                       human_count(waiting + failed, "change"), human_size(back.waiting_bytes));
  if (failed > 0) text += fmt::format("; {} failed (see `covey link status import`)", failed);
  if (const std::string left_out = names_in(back.left_out); !left_out.empty())
    text += "; not accepted by the source store: " + left_out;
  if (!back.error.empty()) text += "; " + back.error;
  return terminal_text(std::move(text));
}

std::string pace_text(const api::ImportProgress& import) {
  std::string text = import.fast ? "fast" : "gentle";
  if (const uint64_t rate = import.pace.bytes_per_second; rate > 0)
    text += ", at most " + bandwidth_text(rate);
  if (const std::string hours = hours_text(import.pace); !hours.empty())
    text += ", during " + hours;
  return text;
}

std::string changes_text(const api::ImportProgress& import) {
  if (import.following) return "reported by the source store, so the switch will take only seconds";
  return fmt::format("detected by listing, so the switch will pause writes for about {}",
                     span_of_seconds(import.pass_ms / 1000 + 3));
}

std::string preparation_text(const api::ImportProgress& import) {
  // Other stores list no tags or locks, so each version is read, as in the first pass.
  const bool reads = !import.minio && import.versions_per_second > 0;
  return fmt::format(
      "{} every version again first, which takes about {}; run `covey import prepare` before "
      "stopping the applications",
      import.minio ? "lists" : "reads",
      span_of_seconds(reads ? import.versions / import.versions_per_second
                            : import.pass_ms / 1000));
}

bool is_prepared(const api::ImportProgress& import) {
  return import.wish == "prepare" && import.answered >= import.attempt && import.refusal.empty();
}

std::string failures_text(uint64_t all, const std::vector<api::ImportFailure>& some,
                          const char* title) {
  if (all == 0) return {};
  std::string text = fmt::format("\n{}: {}\n", title, all);
  for (const api::ImportFailure& one : some)
    text += terminal_text(fmt::format("  {}/{}: {}", one.bucket, one.key, one.error)) + "\n";
  return all > some.size() ? text + fmt::format("  and {} more\n", all - some.size()) : text;
}

}  // namespace

std::string survey_text(const api::ImportSurvey& survey) {
  const auto& buckets = survey.buckets;
  const bool exact = survey.exact;
  std::string text = fmt::format(
      "{} at {} has {} with {}{} ({})\n\n", survey.plan.minio ? "MinIO" : "The source store",
      survey.plan.address, human_count(buckets.size(), "bucket"), exact ? "" : "more than ",
      human_count(survey.versions, "version"), human_size(survey.bytes));
  if (!buckets.empty()) text += survey_table(buckets) + "\n";
  text += survey_people(survey) + survey_notes(survey);
  text += fmt::format(
      "\nCopying the metadata will take {0} {1}, after which you can switch. Copying the data will "
      "take {0} {2}.\nApplications keep using the source store until the switch. {3}\n",
      exact ? "about" : "more than", span_of_seconds(survey.names_seconds),
      span_of_seconds(survey.bodies_seconds),
      survey.plan.way_back
          ? "After the switch, new writes are also sent to the source store."
          : "Rollback is disabled, so nothing will be written to the source store.");
  if (!survey.fits && survey.room_bytes)
    text += fmt::format(
        "\n! Not enough free space: only {} is available. Add a node first (`covey invite`), or "
        "select buckets with --bucket.\n",
        human_size(*survey.room_bytes));
  return text;
}

std::string check_extent_text(const api::ImportCheckReport& report) {
  // A node of an older release takes a sample, and tells only its bodies.
  const bool sampled = report.unsampled.value_or(1) > 0;
  const uint64_t bodies = report.bodies, details = report.details.value_or(bodies);
  const auto extent = [&](uint64_t versions) {
    return (sampled ? "a sample of " : "") + human_count(versions, "version");
  };
  std::string text = fmt::format(
      "  keys, sizes and ETags                      every version\n  metadata, tags, retention and "
      "legal holds  {}\n  up to 256 KiB of data                      {}\n",
      extent(details), extent(bodies));
  if (sampled)
    return text + "Run `covey import check --all` to compare every version instead of a sample.\n";
  if (details < report.compared)
    text +=
        "The remaining versions are delete markers, were written or changed in this cluster, or "
        "differ between the two listings.\n";
  if (bodies < details)
    text +=
        "Data was not compared for versions that have not been copied yet or whose metadata "
        "differs.\n";
  return text;
}

const api::ImportProgress& progress_of(const api::ImportState& state) {
  static const api::ImportProgress kNone;
  return state.progress ? *state.progress : kNone;
}

bool is_replaced(const api::ImportAttempt& request, const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  // A start with an unknown outcome can take effect late, which resets the number of the attempt.
  const bool is_lost = import.attempt < request.attempt && import.answered < request.attempt;
  return is_lost || import.attempt > request.attempt || import.id != request.id;
}

bool has_all_bodies(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  return import.counted && import.far_versions == 0;
}

std::string import_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  std::string text = phase_text(state);
  if (import.paused)
    text = "paused; " + text;
  else if (import.outside_hours)
    text = fmt::format("outside the scheduled hours ({}); {}", hours_text(import.pace), text);
  if (const uint64_t n = import.failed + import.failed_bodies; n > 0)
    text += fmt::format("; {} failed", human_count(n, "key"));
  if (!import.error.empty()) text += "; stalled: " + import.error;
  return terminal_text(std::move(text));
}

std::string import_next(const api::ImportState& state) {
  const std::string& phase = state.phase;
  if (phase == "following")
    return is_prepared(progress_of(state)) ? "covey import switch --prepared"
                                           : "covey import switch";
  if (phase == "open" && has_all_bodies(state))
    return "run `covey import check`, then `covey import finish`";
  if (phase == "closed")
    return "point the applications to the source store, then run `covey import cancel`";
  if (phase != "names" && phase != "open") return {};
  return progress_of(state).paused ? "covey import resume" : "covey import status --wait";
}

std::string import_details(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  std::string text = fmt::format("import from {}: {}\n", state.address, import_text(state));
  auto line = [&text](const char* name, const std::string& value) {
    if (!value.empty()) text += fmt::format("  {:<9} {}\n", name, value);
  };
  line("metadata", fmt::format("{} in {}", human_count(import.versions, "version"),
                               human_count(import.buckets, "bucket")));
  if (state.phase == "following") line("changes", changes_text(import));
  if (state.phase == "following" && import.wish != "prepare")
    line("switch", preparation_text(import));
  if (const uint64_t far = import.far_versions; far > 0)
    line("remaining",
         fmt::format("{} ({}), recent rate {}/s", human_count(far, "version"),
                     human_size(import.far_bytes), human_size(import.fetched_bytes_per_second)));
  line("speed", pace_text(import));
  line("rollback", way_back_text(state));
  text += failures_text(import.failed, import.some_failed, "Keys that failed to import");
  text += failures_text(import.failed_bodies, import.some_failed_bodies,
                        "Versions whose data could not be copied");
  text += failures_text(import.unproven, import.some_unproven,
                        "Versions with an ETag mismatch (two downloads returned identical data)");
  if (!import.fits && import.room_bytes)
    text += fmt::format(
        "! not enough free space for the remaining data: only {} is available. Add a node with "
        "`covey invite`.\n",
        human_size(*import.room_bytes));
  const std::string next = import_next(state);
  return next.empty() ? text : text + "Next: " + next + "\n";
}

}  // namespace covey

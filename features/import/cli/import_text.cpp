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
    const char* kind = one.versioning ? "keeps versions" : "";
    table.add({"  " + terminal_text(one.name), more + std::to_string(one.versions),
               more + human_size(one.bytes), one.lock ? "keeps versions, object lock" : kind});
  }
  if (buckets.size() <= kSurveyBucketsShown) return table.str();
  return table.str() +
         fmt::format("  and {} more; --json lists all\n", buckets.size() - kSurveyBucketsShown);
}

std::string survey_people(const api::ImportSurvey& survey) {
  const std::string owner = terminal_text(survey.plan.owner);
  const auto& users = survey.users;
  if (!users)
    return fmt::format("No users come. The buckets will belong to {}{}.\n", owner,
                       survey.plan.new_owner ? ", a new user with the same key and secret" : "");
  return fmt::format(
      "{}, {}, {} and {} come along, with their secrets.\nThe root {} keeps its key and owns the "
      "buckets.\n",
      human_count(users->users, "user"), human_count(users->service_accounts, "service account"),
      human_count(users->groups, "group"), human_count(users->policies, "policy", "policies"),
      owner);
}

std::string survey_notes(const api::ImportSurvey& survey) {
  std::string text;
  for (const auto& list : {survey.notes, survey.users.value_or(api::ImportUsers()).clashes})
    for (const std::string& note : list) text += "  - " + terminal_text(note) + "\n";
  return text.empty() ? text : "\nWhat does not come, or will be different:\n" + text;
}

std::string bodies_text(const api::ImportProgress& import) {
  if (!import.counted) return "the bodies that are still to come are being counted";
  if (import.far_versions == 0) return "all bodies are here";
  const uint64_t far = import.far_bytes;
  const uint64_t all = std::max({import.bytes, far, uint64_t{1}});
  const auto percent =
      static_cast<int>(100 * static_cast<double>(all - far) / static_cast<double>(all));
  const uint64_t left = import.seconds_left.value_or(0);
  return fmt::format("{} % of the bodies are here ({} of {}){}", std::min(percent, 99),
                     human_size(all - far), human_size(all),
                     left > 0 ? ", about " + span_of_seconds(left) + " left" : "");
}

std::string phase_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  const std::string &phase = state.phase, &step = import.wish;
  const bool pending = import.answered < import.attempt;
  if (phase == "ending")
    return step == "cancel" ? "what was imported is being removed" : "the import is ending";
  if (phase == "names")
    return fmt::format("the names are coming: {} with {} so far",
                       human_count(import.versions, "version"), human_size(import.bytes));
  if (phase == "opening" || (step == "switch" && pending))
    return "switching: the last changes are coming, then the buckets open";
  if (phase == "following" && step == "prepare")
    return pending ? "catching up for the switch" : "waiting for the switch";
  if (phase == "following") return "ready for the switch; " + bodies_text(import);
  if (phase == "open" && step == "finish" && pending)
    return "finishing: both stores are compared once more";
  if (phase == "open") return "the buckets are open; " + bodies_text(import);
  if (phase == "closing") return "the buckets are closed; the last writes go to the old store";
  return "the buckets are closed: the import has gone back to the old store";
}

std::string way_back_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  const auto back = state.way_back.value_or(api::ImportWayBack());
  if (import.no_way_back) return "none: nothing is written to the old store";
  if (!back.on) return import.opened_ms == 0 ? "begins at the switch" : "";
  const uint64_t waiting = back.waiting, failed = back.failed;
  std::string text = "the old store gets what is written here, and is up to date";
  if (waiting + failed > 0)
    text = fmt::format("the old store lacks {} ({})", human_count(waiting + failed, "change"),
                       human_size(back.waiting_bytes));
  if (failed > 0) text += fmt::format("; {} failed: covey link status import", failed);
  if (const std::string left_out = names_in(back.left_out); !left_out.empty())
    text += "; it does not take: " + left_out;
  if (!back.error.empty()) text += "; " + back.error;
  return terminal_text(std::move(text));
}

std::string pace_text(const api::ImportProgress& import) {
  std::string text = import.fast ? "fast" : "gentle";
  if (const uint64_t rate = import.pace.bytes_per_second; rate > 0)
    text += ", at most " + bandwidth_text(rate);
  if (const std::string hours = hours_text(import.pace); !hours.empty()) text += ", at " + hours;
  return text;
}

std::string changes_text(const api::ImportProgress& import) {
  if (import.following) return "the old store tells of them, so a switch takes seconds";
  return fmt::format("are found by listing, so a switch pauses writes for about {}",
                     span_of_seconds(import.pass_ms / 1000 + 3));
}

std::string preparation_text(const api::ImportProgress& import) {
  // Other stores list no tags or locks, so each version is read, as in the first pass.
  const bool reads = !import.minio && import.versions_per_second > 0;
  return fmt::format(
      "{} every version again first, in about {}. Run `covey import prepare` before you stop "
      "applications",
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
  std::string text = fmt::format("{} at {} has {} with {}{} and {}\n\n",
                                 survey.plan.minio ? "MinIO" : "The store", survey.plan.address,
                                 human_count(buckets.size(), "bucket"), exact ? "" : "more than ",
                                 human_count(survey.versions, "version"), human_size(survey.bytes));
  if (!buckets.empty()) text += survey_table(buckets) + "\n";
  text += survey_people(survey) + survey_notes(survey);
  text += fmt::format(
      "\nThe names take {0} {1}; then you can switch. The bodies take {0} {2}.\n"
      "Applications go on with the old store until the switch. {3}\n",
      exact ? "about" : "more than", span_of_seconds(survey.names_seconds),
      span_of_seconds(survey.bodies_seconds),
      survey.plan.way_back ? "After it, what they write here also goes there."
                           : "Nothing is ever written there: there is no way back.");
  if (!survey.fits && survey.room_bytes)
    text += fmt::format(
        "\n! This does not fit: there is room for {}. Add a box first (covey invite), or choose "
        "buckets with --bucket.\n",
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
      "  names, sizes and ETags                     every version\n"
      "  metadata, tags, retention and legal holds  {}\n"
      "  up to 256 KiB of the body                  {}\n",
      extent(details), extent(bodies));
  if (sampled) return text + "`covey import check --all` compares every version in this way.\n";
  if (details < report.compared)
    text +=
        "The other versions are delete markers, were written or changed here, or are not alike in "
        "both listings.\n";
  if (bodies < details)
    text += "Bodies that have not come yet, or whose metadata differs, were not read.\n";
  return text;
}

const api::ImportProgress& progress_of(const api::ImportState& state) {
  static const api::ImportProgress kNone;
  return state.progress ? *state.progress : kNone;
}

bool has_all_bodies(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  return import.counted && import.far_versions == 0;
}

std::string import_text(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  std::string text = phase_text(state);
  if (import.paused)
    text = "paused, " + text;
  else if (import.outside_hours)
    text = fmt::format("outside its hours ({}), {}", hours_text(import.pace), text);
  if (const uint64_t n = import.failed + import.failed_bodies; n > 0)
    text += fmt::format("; {} failed", human_count(n, "key"));
  if (!import.error.empty()) text += "; it does not go on: " + import.error;
  return terminal_text(std::move(text));
}

std::string import_next(const api::ImportState& state) {
  const std::string& phase = state.phase;
  if (phase == "following")
    return is_prepared(progress_of(state)) ? "covey import switch --prepared"
                                           : "covey import switch";
  if (phase == "open" && has_all_bodies(state))
    return "covey import check, then covey import finish";
  if (phase == "closed") return "point the applications to the old store, then covey import cancel";
  if (phase != "names" && phase != "open") return {};
  return progress_of(state).paused ? "covey import resume" : "covey import status --wait";
}

std::string import_details(const api::ImportState& state) {
  const api::ImportProgress& import = progress_of(state);
  std::string text = fmt::format("import from {}: {}\n", state.address, import_text(state));
  auto line = [&text](const char* name, const std::string& value) {
    if (!value.empty()) text += fmt::format("  {:<9} {}\n", name, value);
  };
  line("names", fmt::format("{} in {}", human_count(import.versions, "version"),
                            human_count(import.buckets, "bucket")));
  if (state.phase == "following") line("changes", changes_text(import));
  if (state.phase == "following" && import.wish != "prepare")
    line("a switch", preparation_text(import));
  if (const uint64_t far = import.far_versions; far > 0)
    line("to come",
         fmt::format("{} with {}, lately at {}/s", human_count(far, "body", "bodies"),
                     human_size(import.far_bytes), human_size(import.fetched_bytes_per_second)));
  line("pace", pace_text(import));
  line("way back", way_back_text(state));
  text += failures_text(import.failed, import.some_failed, "Keys that did not come");
  text +=
      failures_text(import.failed_bodies, import.some_failed_bodies, "Bodies that did not come");
  text += failures_text(import.unproven, import.some_unproven,
                        "Bodies that came the same twice, but do not fit their ETag");
  if (!import.fits && import.room_bytes)
    text += fmt::format("! the bodies do not fit: there is room for {}. Add a box: covey invite\n",
                        human_size(*import.room_bytes));
  const std::string next = import_next(state);
  return next.empty() ? text : text + "Next: " + next + "\n";
}

}  // namespace covey

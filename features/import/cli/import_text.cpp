#include "features/import/cli/import_text.h"

#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/terminal_text.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

constexpr size_t kSurveyBucketsShown = 30;

std::string span_of_seconds(uint64_t seconds) {
  return human_span(1000 * static_cast<int64_t>(std::clamp<uint64_t>(seconds, 1, INT32_MAX)));
}

std::string survey_table(const Json& buckets) {
  TextTable table({"  BUCKET", "VERSIONS", "SIZE", ""});
  for (size_t i = 0; i < std::min(buckets.size(), kSurveyBucketsShown); ++i) {
    const Json& one = buckets[i];
    const std::string more = flag_of(one, "exact") ? "" : "over ";
    const char* kind = flag_of(one, "versioning") ? "keeps versions" : "";
    table.add({"  " + terminal_text(text_of(one, "name")),
               more + std::to_string(number_of(one, "versions")),
               more + human_size(number_of(one, "bytes")),
               flag_of(one, "lock") ? "keeps versions, object lock" : kind});
  }
  if (buckets.size() <= kSurveyBucketsShown) return table.str();
  return table.str() +
         fmt::format("  and {} more; --json lists all\n", buckets.size() - kSurveyBucketsShown);
}

std::string survey_people(const Json& survey) {
  const std::string owner = terminal_text(text_of(survey, "owner"));
  const Json users = part_of(survey, "users");
  if (users.is_null())
    return fmt::format(
        "No users come. The buckets will belong to {}{}.\n", owner,
        flag_of(survey, "new_owner") ? ", a new user with the same key and secret" : "");
  return fmt::format(
      "{}, {}, {} and {} come along, with their secrets.\nThe root {} keeps its key and owns the "
      "buckets.\n",
      human_count(number_of(users, "users"), "user"),
      human_count(number_of(users, "service_accounts"), "service account"),
      human_count(number_of(users, "groups"), "group"),
      human_count(number_of(users, "policies"), "policy", "policies"), owner);
}

std::string survey_notes(const Json& survey) {
  std::string text;
  for (const Json& list : {part_of(survey, "notes"), part_of(part_of(survey, "users"), "clashes")})
    for (const Json& note : list)
      if (note.is_string()) text += "  - " + terminal_text(note.get<std::string>()) + "\n";
  return text.empty() ? text : "\nWhat does not come, or will be different:\n" + text;
}

std::string bodies_text(const Json& import) {
  if (!flag_of(import, "counted")) return "the bodies that are still to come are being counted";
  if (number_of(import, "far_versions") == 0) return "all bodies are here";
  const uint64_t far = number_of(import, "far_bytes");
  const uint64_t all = std::max({number_of(import, "bytes"), far, uint64_t{1}});
  const auto percent =
      static_cast<int>(100 * static_cast<double>(all - far) / static_cast<double>(all));
  const uint64_t left = number_of(import, "seconds_left");
  return fmt::format("{} % of the bodies are here ({} of {}){}", std::min(percent, 99),
                     human_size(all - far), human_size(all),
                     left > 0 ? ", about " + span_of_seconds(left) + " left" : "");
}

std::string phase_text(const Json& import) {
  const std::string phase = text_of(import, "phase"), wish = text_of(import, "wish");
  const bool pending = number_of(import, "answered") < number_of(import, "attempt");
  if (phase == "ending")
    return wish == "cancel" ? "what was imported is being removed" : "the import is ending";
  if (phase == "names")
    return fmt::format("the names are coming: {} with {} so far",
                       human_count(number_of(import, "versions"), "version"),
                       human_size(number_of(import, "bytes")));
  if (phase == "opening" || (wish == "switch" && pending))
    return "switching: the last changes are coming, then the buckets open";
  if (phase == "following" && wish == "prepare")
    return pending ? "catching up for the switch" : "waiting for the switch";
  if (phase == "following") return "ready for the switch; " + bodies_text(import);
  if (phase == "open" && wish == "finish" && pending)
    return "finishing: both stores are compared once more";
  if (phase == "open") return "the buckets are open; " + bodies_text(import);
  if (phase == "closing") return "the buckets are closed; the last writes go to the old store";
  return "the buckets are closed: the import has gone back to the old store";
}

std::string way_back_text(const Json& import) {
  const Json back = part_of(import, "way_back");
  if (flag_of(import, "no_way_back")) return "none: nothing is written to the old store";
  if (!flag_of(back, "on"))
    return number_of(import, "opened_ms") == 0 ? "begins at the switch" : "";
  const uint64_t waiting = number_of(back, "waiting"), failed = number_of(back, "failed");
  std::string text = "the old store gets what is written here, and is up to date";
  if (waiting + failed > 0)
    text = fmt::format("the old store lacks {} ({})", human_count(waiting + failed, "change"),
                       human_size(number_of(back, "waiting_bytes")));
  if (failed > 0) text += fmt::format("; {} failed: covey link status import", failed);
  if (const std::string left_out = names_in(part_of(back, "left_out")); !left_out.empty())
    text += "; it does not take: " + left_out;
  if (const std::string error = text_of(back, "error"); !error.empty()) text += "; " + error;
  return terminal_text(std::move(text));
}

std::string pace_text(const Json& import) {
  std::string text = flag_of(import, "fast") ? "fast" : "gentle";
  if (const uint64_t rate = number_of(import, "bytes_per_second"); rate > 0)
    text += ", at most " + bandwidth_text(rate);
  if (const std::string hours = hours_text(import); !hours.empty()) text += ", at " + hours;
  return text;
}

std::string changes_text(const Json& import) {
  if (text_of(import, "phase") != "following") return {};
  if (flag_of(import, "following")) return "the old store tells of them, so a switch takes seconds";
  return fmt::format("are found by listing, so a switch pauses writes for about {}",
                     span_of_seconds(number_of(import, "pass_ms") / 1000 + 3));
}

std::string failures_text(const Json& import, const char* count, const char* list,
                          const char* title) {
  const Json some = part_of(import, list);
  const uint64_t all = number_of(import, count);
  if (all == 0) return {};
  std::string text = fmt::format("\n{}: {}\n", title, all);
  for (const Json& one : some)
    text += terminal_text(fmt::format("  {}/{}: {}", text_of(one, "bucket"), text_of(one, "key"),
                                      text_of(one, "error"))) +
            "\n";
  return all > some.size() ? text + fmt::format("  and {} more\n", all - some.size()) : text;
}

}  // namespace

std::string survey_text(const Json& survey) {
  const Json buckets = part_of(survey, "buckets");
  const bool exact = flag_of(survey, "exact");
  std::string text = fmt::format(
      "{} at {} has {} with {}{} and {}\n\n", flag_of(survey, "minio") ? "MinIO" : "The store",
      text_of(survey, "address"), human_count(buckets.size(), "bucket"), exact ? "" : "more than ",
      human_count(number_of(survey, "versions"), "version"),
      human_size(number_of(survey, "bytes")));
  if (!buckets.empty()) text += survey_table(buckets) + "\n";
  text += survey_people(survey) + survey_notes(survey);
  text += fmt::format(
      "\nThe names take {0} {1}; then you can switch. The bodies take {0} {2}.\n"
      "Applications go on with the old store until the switch. {3}\n",
      exact ? "about" : "more than", span_of_seconds(number_of(survey, "names_seconds")),
      span_of_seconds(number_of(survey, "bodies_seconds")),
      flag_of(survey, "way_back") ? "After it, what they write here also goes there."
                                  : "Nothing is ever written there: there is no way back.");
  if (!flag_of(survey, "fits", true))
    text += fmt::format(
        "\n! This does not fit: there is room for {}. Add a box first (covey invite), or choose "
        "buckets with --bucket.\n",
        human_size(number_of(survey, "room_bytes")));
  return text;
}

std::string check_extent_text(const Json& sums) {
  // A node of an older release takes a sample, and tells only its bodies.
  const bool sampled = number_of(sums, "unsampled", 1) > 0;
  const uint64_t bodies = number_of(sums, "bodies"), details = number_of(sums, "details", bodies);
  const auto extent = [&](uint64_t versions) {
    return (sampled ? "a sample of " : "") + human_count(versions, "version");
  };
  std::string text = fmt::format(
      "  names, sizes and ETags                     every version\n"
      "  metadata, tags, retention and legal holds  {}\n"
      "  up to 256 KiB of the body                  {}\n",
      extent(details), extent(bodies));
  if (sampled) return text + "`covey import check --all` compares every version in this way.\n";
  if (details < number_of(sums, "compared"))
    text +=
        "The other versions are delete markers, were written or changed here, or are not alike in "
        "both listings.\n";
  if (bodies < details)
    text += "Bodies that have not come yet, or whose metadata differs, were not read.\n";
  return text;
}

bool has_all_bodies(const Json& import) {
  return flag_of(import, "counted") && number_of(import, "far_versions") == 0;
}

std::string import_text(const Json& import) {
  std::string text = phase_text(import);
  if (flag_of(import, "paused"))
    text = "paused, " + text;
  else if (flag_of(import, "outside_hours"))
    text = fmt::format("outside its hours ({}), {}", hours_text(import), text);
  if (const uint64_t n = number_of(import, "failed") + number_of(import, "failed_bodies"); n > 0)
    text += fmt::format("; {} failed", human_count(n, "key"));
  if (const std::string error = text_of(import, "error"); !error.empty())
    text += "; it does not go on: " + error;
  return terminal_text(std::move(text));
}

std::string import_next(const Json& import) {
  const std::string phase = text_of(import, "phase");
  if (phase == "following") return "covey import switch";
  if (phase == "open" && has_all_bodies(import))
    return "covey import check, then covey import finish";
  if (phase == "closed") return "point the applications to the old store, then covey import cancel";
  if (phase != "names" && phase != "open") return {};
  return flag_of(import, "paused") ? "covey import resume" : "covey import status --wait";
}

std::string import_details(const Json& import) {
  std::string text =
      fmt::format("import from {}: {}\n", text_of(import, "address"), import_text(import));
  auto line = [&text](const char* name, const std::string& value) {
    if (!value.empty()) text += fmt::format("  {:<9} {}\n", name, value);
  };
  line("names", fmt::format("{} in {}", human_count(number_of(import, "versions"), "version"),
                            human_count(number_of(import, "buckets"), "bucket")));
  line("changes", changes_text(import));
  if (const uint64_t far = number_of(import, "far_versions"); far > 0)
    line("to come", fmt::format("{} with {}, lately at {}/s", human_count(far, "body", "bodies"),
                                human_size(number_of(import, "far_bytes")),
                                human_size(number_of(import, "fetched_bytes_per_second"))));
  line("pace", pace_text(import));
  line("way back", way_back_text(import));
  text += failures_text(import, "failed", "some_failed", "Keys that did not come");
  text += failures_text(import, "failed_bodies", "some_failed_bodies", "Bodies that did not come");
  text += failures_text(import, "unproven", "some_unproven",
                        "Bodies that came the same twice, but do not fit their ETag");
  if (!flag_of(import, "fits", true))
    text += fmt::format("! the bodies do not fit: there is room for {}. Add a box: covey invite\n",
                        human_size(number_of(import, "room_bytes")));
  const std::string next = import_next(import);
  return next.empty() ? text : text + "Next: " + next + "\n";
}

}  // namespace covey

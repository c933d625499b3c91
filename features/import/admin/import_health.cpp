#include "features/import/admin/import_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/link_request.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

using rows::ImportState;

constexpr int64_t kImportFailingAfterMs = 60'000;  // a restart of the old store is no problem

const char* phase_name(ImportState::Phase phase) {
  switch (phase) {
    case ImportState::NAMES: return "names";
    case ImportState::FOLLOWING: return "following";
    case ImportState::OPENING: return "opening";
    case ImportState::OPEN: return "open";
    case ImportState::CLOSING: return "closing";
    case ImportState::CLOSED: return "closed";
    default: return "ending";
  }
}

bool import_rests(const ImportFigures& figures) {
  return figures.import->old().paused() || outside_hours(figures.import->old(), figures.now);
}

bool bodies_will_come(const ImportState& state) { return state.phase() <= ImportState::OPEN; }

bool bodies_fit(const ImportFigures& figures) {
  return !bodies_will_come(figures.state) || !figures.room_bytes ||
         figures.state.far().bytes() <= *figures.room_bytes;
}

int64_t import_failing_ms(const ImportFigures& figures) {
  const ImportState& state = figures.state;
  if (state.error().empty() || state.failing_since_ms() == 0) return 0;
  return std::max<int64_t>(figures.now.ms - state.failing_since_ms(), 0);
}

std::vector<api::ImportFailure> describe_failures(
    const google::protobuf::RepeatedPtrField<rows::ImportFailure>& some) {
  std::vector<api::ImportFailure> list;
  for (const rows::ImportFailure& one : some)
    list.push_back({one.bucket(), one.key(), one.error()});
  return list;
}

void add_import_settings(api::ImportProgress& shown, const rows::ImportRow& import, WallTime now) {
  const rows::LinkRow& old = import.old();
  shown.id = import.id(), shown.created_ms = import.created_ms();
  shown.minio = import.minio(), shown.users = import.users();
  shown.key = old.access_key(), shown.no_way_back = import.no_way_back();
  shown.paused = old.paused(), shown.fast = import.fast();
  shown.pace = pace_of(old);
  shown.outside_hours = outside_hours(old, now);
  shown.wish = lower(rows::ImportRow::Action_Name(import.action()));
  shown.attempt = import.attempt();
}

Problem import_problem(const char* kind, std::string what, const char* over) {
  Problem problem;
  problem.kind = kind, problem.what = std::move(what), problem.over = over;
  problem.next = {"show the details: covey import status"};
  return problem;
}

Problem failing_import(const ImportFigures& figures) {
  const ImportState& state = figures.state;
  std::string error = state.error();  // the old store wrote it, and it goes to terminals
  std::replace_if(error.begin(), error.end(), is_control, ' ');
  Problem problem = import_problem(
      kImportFailing,
      fmt::format("the import from {} is stalled: {}", figures.import->old().address(), error),
      "the import has resumed");
  problem.since.ms = state.failing_since_ms();
  problem.means = "the import will resume automatically once the cause is fixed";
  if (state.phase() == ImportState::OPEN && (!state.counted() || state.far().versions() > 0)) {
    problem.severity = Severity::kBroken;
    problem.means =
        "requests for objects whose data has not been copied may fail with 503; " + problem.means;
  }
  problem.next.push_back(
      "if the source store's access key has changed, update it: covey import set --key KEY");
  return problem;
}

// The old store is needed until the import is finished, also when every known body is here: only
// the check shows that nothing was overlooked.
Problem unfinished_import(const ImportFigures& figures) {
  const ImportState& state = figures.state;
  const std::string& address = figures.import->old().address();
  Problem problem = import_problem(
      kImportUnfinished, "the import from " + address + " is not finished", "the import has ended");
  problem.severity = Severity::kNote;
  problem.means = "keep the source store until `covey import finish` has succeeded";
  // A node that has just started has not read the state yet.
  const bool is_open = state.phase() == ImportState::OPEN ||
                       (state.id().empty() && figures.import->action() == rows::ImportRow::SWITCH);
  const bool all_here = state.counted() && state.far().versions() + state.failed() == 0;
  if (!is_open || all_here) return problem;
  problem.severity = Severity::kWarning;
  problem.what =
      state.counted() && state.far().bytes() > 0
          ? human_size(state.far().bytes()) + " of object data exists only in the source store"
          : "some objects may exist only in the source store";
  problem.what += " at " + address;
  problem.means = "a failure of the source store could cause data loss; " + problem.means;
  return problem;
}

}  // namespace

std::optional<uint64_t> import_seconds_left(const ImportFigures& figures) {
  const ImportState& state = figures.state;
  if (!figures.import || !state.counted() || state.phase() == ImportState::NAMES)
    return std::nullopt;
  if (state.far().versions() == 0) return 0;
  if (state.bytes_per_second() == 0 || import_rests(figures)) return std::nullopt;
  // By bytes it is too long while small bodies come, and by their number while large ones come.
  uint64_t seconds = state.far().bytes() / state.bytes_per_second();
  if (state.bodies_per_second() > 0)
    seconds = (seconds + state.far().versions() / state.bodies_per_second()) / 2;
  if (const uint64_t limit = figures.import->old().bytes_per_second(); limit > 0)
    seconds = std::max(seconds, state.far().bytes() / limit);
  return std::max<uint64_t>(seconds, 1);
}

api::ImportState describe_import(const ImportFigures& figures) {
  if (!figures.import) return {.phase = "none"};
  const ImportState& state = figures.state;
  api::ImportProgress shown;
  add_import_settings(shown, *figures.import, figures.now);
  shown.answered = state.answered(), shown.refusal = state.refusal();
  shown.following = state.following(), shown.pass_ms = state.pass_ms();
  shown.buckets = state.buckets();
  shown.versions = state.names().versions(), shown.bytes = state.names().bytes();
  shown.versions_per_second = state.names_per_second();
  shown.counted = state.counted();
  shown.far_versions = state.far().versions(), shown.far_bytes = state.far().bytes();
  shown.fetched_versions = state.fetched().versions();
  shown.fetched_bytes = state.fetched().bytes();
  shown.fetched_bytes_per_second = state.bytes_per_second();
  shown.seconds_left = import_seconds_left(figures);
  shown.failed = state.failed(), shown.some_failed = describe_failures(state.some_failed());
  shown.failed_bodies = state.failed_bodies();
  shown.some_failed_bodies = describe_failures(state.some_failed_bodies());
  shown.unproven = state.unproven(), shown.some_unproven = describe_failures(state.some_unproven());
  shown.error = state.error(), shown.failing_ms = import_failing_ms(figures);
  shown.room_bytes = figures.room_bytes;
  shown.fits = bodies_fit(figures);
  shown.opened_ms = state.opened_ms(), shown.updated_ms = state.updated_ms();
  shown.now_ms = figures.now.ms;
  return {figures.import->old().address(), phase_name(state.phase()), std::move(shown)};
}

std::vector<Problem> import_problems(const ImportFigures& figures) {
  std::vector<Problem> problems;
  if (!figures.import) return problems;
  const ImportState& state = figures.state;
  if (state.phase() < ImportState::ENDING) problems.push_back(unfinished_import(figures));
  if (import_failing_ms(figures) > kImportFailingAfterMs)
    problems.push_back(failing_import(figures));
  if (state.failed() + state.failed_bodies() > 0 && bodies_will_come(state)) {
    problems.push_back(import_problem("import-keys-failed", "some keys failed to import",
                                      "the import no longer has failed keys"));
    problems.back().means =
        "these keys cannot be read from this cluster; they will be retried, and other keys are not "
        "affected";
  }
  if (!bodies_fit(figures)) {
    problems.push_back(import_problem(
        "import-no-room",
        fmt::format("the import has {} left to copy, but only {} is free",
                    human_size(state.far().bytes()), human_size(*figures.room_bytes)),
        "there is enough free space for the import"));
    problems.back().means = "the disks will fill up, after which all uploads will be rejected";
    problems.back().next = {"pause the import: covey import pause", "add a node: covey invite"};
  }
  return problems;
}

void tell_import(MetricText& out, const ImportFigures& figures) {
  out.add("covey_import_running", "1 if an import from another store is in progress.",
          figures.import != nullptr);
  if (!figures.import) return;
  const ImportState& state = figures.state;
  out.family("covey_import_phase", "Current phase of the import, as a label. Always 1.");
  out.line({{"phase", phase_name(state.phase())}}, 1);
  out.add("covey_import_resting", "1 if the import is paused or outside its scheduled hours.",
          import_rests(figures));
  out.add("covey_import_versions", "Versions that the import has found in the source store.",
          state.names().versions());
  out.add("covey_import_bytes", "Total size of the versions found in the source store.",
          state.names().bytes());
  out.add("covey_import_far_versions",
          "Versions whose data has not yet been copied from the source store.",
          state.far().versions());
  out.add("covey_import_far_bytes", "Bytes not yet copied from the source store.",
          state.far().bytes());
  out.add("covey_import_fetched_bytes_total", "Bytes copied by the background import job.",
          state.fetched().bytes());
  out.add("covey_import_failed_keys",
          "Keys whose metadata or data failed to import and will be retried.",
          state.failed() + state.failed_bodies());
  out.add("covey_import_failing_seconds",
          "How long the import has been stalled, or 0 if it is not stalled.",
          static_cast<double>(import_failing_ms(figures)) / 1000);
}

}  // namespace covey

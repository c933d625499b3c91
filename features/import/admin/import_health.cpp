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
  problem.next = {"see more: covey import status"};
  return problem;
}

Problem failing_import(const ImportFigures& figures) {
  const ImportState& state = figures.state;
  std::string error = state.error();  // the old store wrote it, and it goes to terminals
  std::replace_if(error.begin(), error.end(), is_control, ' ');
  Problem problem = import_problem(
      kImportFailing,
      fmt::format("the import from {} does not go on: {}", figures.import->old().address(), error),
      "the import goes on");
  problem.since.ms = state.failing_since_ms();
  problem.means = "it goes on by itself when the cause is gone";
  if (state.phase() == ImportState::OPEN && (!state.counted() || state.far().versions() > 0)) {
    problem.severity = Severity::kBroken;
    problem.means = "objects whose bodies have not come may answer 503; " + problem.means;
  }
  problem.next.push_back("if the old store has another key now: covey import set --key KEY");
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
  problem.means = "keep the old store until covey import finish has succeeded";
  // A node that has just started has not read the state yet.
  const bool is_open = state.phase() == ImportState::OPEN ||
                       (state.id().empty() && figures.import->action() == rows::ImportRow::SWITCH);
  const bool all_here = state.counted() && state.far().versions() + state.failed() == 0;
  if (!is_open || all_here) return problem;
  problem.severity = Severity::kWarning;
  problem.what = state.counted() && state.far().bytes() > 0
                     ? human_size(state.far().bytes()) + " of objects are only in the old store"
                     : "some objects may be only in the old store";
  problem.what += " at " + address;
  problem.means = "they are lost with it; " + problem.means;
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
    problems.push_back(import_problem("import-keys-failed", "the import has keys that failed",
                                      "the import has no failed keys"));
    problems.back().means = "they cannot be read here; they are tried again, and other keys go on";
  }
  if (!bodies_fit(figures)) {
    problems.push_back(import_problem(
        "import-no-room",
        fmt::format("the import has {} still to bring, and there is room for {}",
                    human_size(state.far().bytes()), human_size(*figures.room_bytes)),
        "the import fits"));
    problems.back().means = "the disks will fill up, and then refuse all uploads";
    problems.back().next = {"stop it for now: covey import pause", "add a box: covey invite"};
  }
  return problems;
}

void tell_import(MetricText& out, const ImportFigures& figures) {
  out.add("covey_import_running", "1: there is an import from another store.",
          figures.import != nullptr);
  if (!figures.import) return;
  const ImportState& state = figures.state;
  out.family("covey_import_phase", "The phase of the import. Always 1.");
  out.line({{"phase", phase_name(state.phase())}}, 1);
  out.add("covey_import_resting", "1: the import is paused, or outside its hours.",
          import_rests(figures));
  out.add("covey_import_versions", "Versions that the import has found in the old store.",
          state.names().versions());
  out.add("covey_import_bytes", "The bodies of these versions.", state.names().bytes());
  out.add("covey_import_far_versions", "Versions whose bodies are still in the old store.",
          state.far().versions());
  out.add("covey_import_far_bytes", "The bodies that are still to come.", state.far().bytes());
  out.add("covey_import_fetched_bytes_total", "The bodies that the import's job has brought.",
          state.fetched().bytes());
  out.add("covey_import_failed_keys", "Keys and bodies that did not come, and are tried again.",
          state.failed() + state.failed_bodies());
  out.add("covey_import_failing_seconds", "For how long the import does not go on; 0: it does.",
          static_cast<double>(import_failing_ms(figures)) / 1000);
}

}  // namespace covey

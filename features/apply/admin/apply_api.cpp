#include "features/apply/admin/apply_api.h"

#include <fmt/format.h>

#include "features/apply/admin/plan.h"
#include "features/apply/file/write_file.h"
#include "features/events/core/events.h"
#include "proto/protocol.h"
#include "store/policy/context.h"

namespace covey {
namespace {

constexpr Duration kApplyCallTime = std::chrono::seconds(5);  // then it answers, and is asked again
// A step may change what another entry means, and the last pass proves that nothing differs.
constexpr int kApplyPassesMax = 3;
constexpr int kStepAttemptsMax = 5;

// The mark comes first: what a failed step has made can be pruned, too.
Task<Status> take_step(const Inventory& inventory, const PlannedStep& step, ApplyMarks& marks) {
  const std::string_view kind = step.section->name;
  const std::string& name = step.change.name;
  if (step.shown.action == "remove") {
    CO_TRY_STATUS(co_await section_named(kind).remove(inventory, name));
    co_return co_await marks.remove(kind, name, inventory.core.soon());
  }
  CO_TRY_STATUS(co_await marks.put(kind, name, step.mark, inventory.core.soon()));
  // Several nodes may apply the same file at once, and only one of them wins each attempt.
  for (int attempt = 1;; ++attempt) {
    const Status done = co_await section_named(kind).write(inventory, step.change);
    const bool lost_race = done.is(ErrorCode::kConflict) || done.is(ErrorCode::kAlreadyExists);
    if (!lost_race || attempt == kStepAttemptsMax) co_return done;
  }
}

// An earlier apply may have ended between storing a bucket's rules and starting its streams.
Task<Status> follow_events(const Inventory& inventory, const FileContents& file) {
  for (const auto& [name, entry] : file.sections.at("bucket")) {
    const BucketRef& bucket = inventory.buckets.at(name);
    if (!entry.fields.contains("events") || bucket->consistency != Consistency::kStrong) continue;
    CO_TRY_STATUS(co_await inventory.sources.events.follow(bucket, inventory.core.soon()));
  }
  co_return Status();
}

// A user's id matters to the file only where a policy has it, or the account that follows from it.
void drop_unused_ids(std::map<std::string_view, LiveEntries>& live) {
  std::string documents;
  for (const auto& [section, entries] : live)
    for (const auto& [name, entry] : entries)
      for (const char* field : {"policy", "document", "inline_policies"})
        documents +=
            entry.fields.value(field, Doc()).dump(-1, ' ', false, Doc::error_handler_t::replace);
  for (auto& [label, user] : live["user"]) {
    const std::string id = user.fields["id"];
    if (label != id && documents.find(id) == documents.npos &&
        documents.find(account_of(id)) == documents.npos)
      user.fields.erase("id");
  }
}

struct ApplyParts {
  const AdminRegistry& admin;
  AdminCore core;
  ApplySources sources;
};
using PartsRef = std::shared_ptr<const ApplyParts>;

Task<Result<FileContents>> read_request(PartsRef parts, api::ClusterFile request) {
  CO_TRY_STATUS(check_level(parts->core.topology, kKeyLimitsLevel, "cluster files"));
  const bool prune = request.prune;
  const std::function<Result<FileContents>()> parse = [given = std::move(request)] {
    return read_cluster_file(
        given.file, given.text, [&given](const std::string& name) -> Result<std::string> {
          const auto at = given.values.find(name);
          if (at == given.values.end())
            return fail(ErrorCode::kInvalid, "the request has no value for " + name);
          return at->second;
        });
  };
  CO_TRY(FileContents file, co_await parts->sources.cpu.run(parse));
  // A failed `covey export > FILE` leaves such a file.
  auto is_empty = [](const auto& section) { return section.second.empty(); };
  if (prune && !file.prune && std::ranges::all_of(file.sections, is_empty))
    co_return fail(
        ErrorCode::kInvalidArgument,
        file.file +
            ":1: the file defines no resources; to prune everything, add prune = true to the file");
  file.prune |= prune;
  co_return file;
}

Task<Result<Inventory>> take_inventory(PartsRef parts, const FileContents& file) {
  CO_TRY(const auto buckets, co_await parts->core.buckets.all(parts->core.soon()));
  CO_TRY_STATUS(co_await parts->core.accounts.tables().confirm(parts->core.soon()));
  Inventory inventory{parts->admin,
                      parts->core,
                      parts->sources,
                      {},
                      UserLabels(parts->core.accounts, file, parts->sources.root_key)};
  for (const BucketRef& bucket : buckets) inventory.buckets[bucket->name] = bucket;
  co_return inventory;
}

Task<Result<api::FileSteps>> plan_request(PartsRef parts, api::ClusterFile request) {
  CO_TRY(const FileContents file, co_await read_request(parts, std::move(request)));
  CO_TRY(Inventory inventory, co_await take_inventory(parts, file));
  const ApplyMarks marks(parts->core.accounts.tables(), file.name);
  CO_TRY(const FilePlan planned, co_await plan_file(inventory, file, marks));
  api::FileSteps shown{.notes = planned.notes};
  for (const PlannedStep& step : planned.steps) shown.steps.push_back(step.shown);
  co_return shown;
}

// Adds the steps that it takes to `taken`. True: there was none to take.
Task<Result<bool>> apply_once(PartsRef parts, const FileContents& file, TimePoint until,
                              api::FileSteps& taken) {
  CO_TRY(Inventory inventory, co_await take_inventory(parts, file));
  ApplyMarks marks(parts->core.accounts.tables(), file.name);
  CO_TRY(const FilePlan planned, co_await plan_file(inventory, file, marks));
  taken.notes = planned.notes, taken.left = planned.steps.size();
  for (const auto& [section, name] : planned.stale_marks) {
    CO_TRY_STATUS(co_await marks.remove(section, name, parts->core.soon()));
  }
  for (const PlannedStep& step : planned.steps) {
    if (!taken.steps.empty() && parts->core.clock.now() >= until) co_return false;
    const Status done = co_await take_step(inventory, step, marks);
    if (!done)
      co_return fail(done.code(), fmt::format("cannot {} {}: {}", step.shown.action,
                                              entry_title(step.shown.kind, step.shown.name),
                                              done.error().message.empty() ? to_string(done.error())
                                                                           : done.error().message));
    taken.steps.push_back(step.shown), --taken.left;
  }
  if (!planned.steps.empty()) co_return false;
  CO_TRY_STATUS(co_await follow_events(inventory, file));
  co_return true;
}

Task<Result<api::FileSteps>> apply_request(PartsRef parts, api::ClusterFile request) {
  CO_TRY(const FileContents file, co_await read_request(parts, std::move(request)));
  const TimePoint until = parts->core.clock.after(kApplyCallTime);
  api::FileSteps taken;
  for (int pass = 0; pass < kApplyPassesMax; ++pass) {
    const Result<bool> same = co_await apply_once(parts, file, until, taken);
    if (!same && taken.steps.empty() && taken.left == 0) co_return std::unexpected(same.error());
    if (!same) taken.failure = same.error().message;
    if (!same || *same || taken.left > 0) co_return taken;
  }
  const api::FileStep& last = taken.steps.back();
  taken.failure =
      entry_title(last.kind, last.name) + " still differs from the file after being updated";
  co_return taken;
}

Task<Result<api::ExportedFile>> export_file(PartsRef parts, api::ExportRequest request) {
  FileContents none;
  none.sections["user"], none.sections["key"];
  CO_TRY(Inventory inventory, co_await take_inventory(parts, none));
  api::ExportedFile out{"# Covey cluster file. Apply it with: covey apply FILE\n"};
  std::map<std::string_view, LiveEntries> live;
  for (const FileField& section : file_sections())
    live[section.name] = section_named(section.name).read(inventory);
  drop_unused_ids(live);
  for (const FileField& section : file_sections()) {
    const Doc defaults = entry_defaults(inventory, section);
    for (auto& [name, entry] : live[section.name]) {
      for (const auto& [field, preset] : defaults.items())
        if (entry.fields.contains(field) && entry.fields[field] == preset)
          entry.fields.erase(field);
      if (!entry.fields.empty() || section_named(section.name).remove)
        write_entry(section, name, entry.fields, request.secrets_in, out);
    }
  }
  out.left_out = std::move(inventory.left_out);
  co_return out;
}

}  // namespace

void add_apply_admin(AdminRegistry& admin, const AdminCore& core, const ApplySources& sources) {
  const auto parts = std::make_shared<const ApplyParts>(ApplyParts{admin, core, sources});
  admin.on(api::kPlanFile, plan_request, parts);
  admin.on(api::kApplyFile, apply_request, parts);
  admin.on(api::kExportFile, export_file, parts);
}

}  // namespace covey

#include "features/apply/admin/plan.h"

#include <fmt/format.h>

#include "base/core/nearest.h"
#include "features/apply/file/write_file.h"

namespace covey {
namespace {

constexpr size_t kValueShownMax = 1000;

std::string shown_value(const FileField& field, const Doc& value) {
  if (holds_secret(field, value)) return "(secret)";
  if (field.type == FieldType::kDocument && value != "") {
    const std::string document = value;
    return document.size() > kValueShownMax ? fmt::format("({} bytes)", document.size()) : document;
  }
  const std::string text = value_text(field, value);
  return text.size() > kValueShownMax ? fmt::format("({} bytes)", text.size()) : text;
}

// Fills the step's words and its mark. False: nothing changes.
bool describe_step(PlannedStep& step) {
  const EntryChange& change = step.change;
  step.shown = {change.is_new ? "create" : "change", std::string(step.section->name), change.name};
  for (const FileField& field : entry_fields(*step.section).fields) {
    if (!change.differs(field.name)) continue;
    const Doc& before = change.before.at(field.name);
    std::string& words = step.shown.changes.emplace_back(
        fmt::format("{} = {}", field.name, shown_value(field, change[field.name])));
    if (!change.is_new && !holds_secret(field, before))
      words += ", was " + shown_value(field, before);
    step.mark.fields[std::string(field.name)] = value_digest(field, change[field.name]);
    if (change[field.name] == field.default_value())
      step.mark.fields.erase(std::string(field.name));
  }
  return change.is_new || !step.shown.changes.empty();
}

class Planner {
 public:
  Planner(Inventory& inventory, const FileContents& file) : inventory_(inventory), file_(file) {}

  Task<Result<FilePlan>> run(const ApplyMarks& marks) {
    for (const FileField& section : file_sections()) read_section(section, marks.of(section.name));
    for (PlannedStep& step : std::exchange(plan_.steps, {}))
      if (check(step) && describe_step(step)) plan_.steps.push_back(std::move(step));
    if (!mistakes_.empty()) co_return mistakes_.error();
    CO_TRY_STATUS(co_await plan_removals());
    co_return std::move(plan_);
  }

 private:
  using EntryName = std::pair<std::string_view, std::string>;

  void read_section(const FileField& section, std::map<std::string, ApplyMark> marks) {
    const Doc defaults = entry_defaults(inventory_, section);
    const LiveEntries live = section_named(section.name).read(inventory_);
    const std::map<std::string, FileEntry>& wanted = file_.sections.at(section.name);
    Doc& entries = cluster_[std::string(section.name)] = Doc::object();
    for (const auto& [name, entry] : live) (entries[name] = defaults).update(entry.fields);
    for (auto& [name, mark] : marks) {
      const auto at = live.find(name);
      if (at == live.end() || at->second.created_ms != mark.created_ms) {
        plan_.stale_marks.emplace_back(section.name, name), mark = {};
      } else if (mark.made && !wanted.contains(name)) {
        unwanted_.emplace_back(section.name, name);
      } else if (!wanted.contains(name)) {
        note_left_fields(section, name, mark);
      }
    }
    for (const auto& [name, entry] : wanted) {
      PlannedStep step{.section = &section, .change = {name}, .mark = marks[name]};
      EntryChange& change = step.change;
      change.given = entry.fields, change.is_new = !live.contains(name);
      change.before = change.after = entries.value(name, defaults);
      // A section with a single entry has no such time.
      const int64_t now = name.empty() ? 0 : inventory_.core.clock.wall_now().ms;
      step.mark.created_ms = change.created_ms = change.is_new ? now : live.at(name).created_ms;
      step.mark.made |= change.is_new;
      for (const FileField& field : entry_fields(section).fields)
        merge_field(field, entry, defaults.at(field.name), step);
      entries[name] = change.after;
      plan_.steps.push_back(std::move(step));
    }
  }

  // Whether the field still has the value that a file has given it, and could be reset.
  static bool is_resettable(const FileField& field, const ApplyMark& mark, const Doc& value) {
    const auto set = mark.fields.find(std::string(field.name));
    return field.rules == 0 && set != mark.fields.end() &&
           set->second == value_digest(field, value);
  }

  // Resetting them unasked could take a policy from a user, or encryption from a bucket in use.
  void note_left_fields(const FileField& section, const std::string& name, const ApplyMark& mark) {
    std::vector<std::string> fields;
    for (const FileField& field : entry_fields(section).fields)
      if (is_resettable(field, mark, cluster_.at(section.name).at(name).at(field.name)))
        fields.emplace_back(field.name);
    if (fields.empty()) return;
    plan_.notes.push_back(
        fmt::format("{} is no longer in the file but keeps its settings ({}); to reset them, add "
                    "an empty section for it and use --prune",
                    entry_title(section.name, name), joined(fields)));
  }

  Doc with_local_ids(const FileField& field, Doc value) const {
    if (field.type == FieldType::kDocument) return inventory_.users.with_local_ids(value);
    if (field.type == FieldType::kMap)
      for (Doc& item : value) item = with_local_ids(field.fields[0], item);
    return value;
  }

  void merge_field(const FileField& field, const FileEntry& entry, const Doc& preset,
                   PlannedStep& step) {
    Doc& value = step.change.after.at(field.name);
    if (entry.fields.contains(field.name)) {
      if (step.change.is_new || (field.rules & kAtCreation) == 0)
        value = with_local_ids(field, entry.fields.at(field.name));
      return;
    }
    if (!is_resettable(field, step.mark, value) || value == preset) return;
    if (file_.prune)
      value = preset;
    else
      plan_.notes.push_back(fmt::format(
          "{} keeps its {} setting, which is no longer in the file; use --prune to reset it",
          entry_title(step.section->name, step.change.name), field.name));
  }

  bool exists(const FileField& field, std::string_view section, const std::string& name) const {
    if (cluster_.at(section).contains(name)) return true;
    if (field.name == "acl" &&
        (name == kGroupAll || name == kGroupAuthenticated || name == kGroupLogs))
      return true;
    if (section == "user") return inventory_.users.knows(name);
    const size_t skipped = name.starts_with(kAwsPolicy) ? kAwsPolicy.size() : 0;
    return section == "policy" && !ready_made_policy(name.substr(skipped)).empty();
  }

  Status check_field(const FileField& field, const FileEntry& entry,
                     const EntryChange& change) const {
    auto wrong = [&field](std::string_view why) {
      return wrong_field(field.name, fmt::format("{} {}", field.name, why));
    };
    if ((field.rules & kRequired) != 0 && change[field.name] == field.default_value())
      return wrong("is missing");
    if (!change.is_new && (field.rules & kFixed) != 0 && change.differs(field.name))
      return wrong("cannot be changed from " + shown_value(field, change.before.at(field.name)));
    if (!field.secret_of.empty() && change.differs(field.secret_of) && change[field.name] != "" &&
        !entry.fields.contains(field.name))
      return wrong_field(field.secret_of,
                         fmt::format("changing {} also requires {} to be set in the file",
                                     field.secret_of, field.name));
    Status found;
    if (!change.differs(field.name)) return found;
    visit_references(
        field, change[field.name], [&](std::string_view section, const std::string& name) {
          if (!found || exists(field, section, name)) return;
          std::vector<std::string> known;
          for (const auto& [other, fields] : cluster_.at(section).items()) known.push_back(other);
          if (section == "policy")
            for (const std::string_view ready : ready_made_policies()) known.emplace_back(ready);
          const std::string meant = nearest_name(name, known);
          found = wrong(fmt::format(
              "refers to {} {}, which does not exist in the file or the cluster{}", section,
              toml_text(name), meant.empty() ? "" : "; did you mean " + meant + "?"));
        });
    return found;
  }

  bool check(PlannedStep& step) {
    const std::string_view section = step.section->name;
    const FileEntry& entry = file_.sections.at(section).at(step.change.name);
    bool good = true;
    auto note = [&](const Status& checked) {
      if (checked) return;
      good = false;
      mistakes_.add(entry.line_of(checked.error().detail),
                    entry_title(section, step.change.name) + ": " + checked.error().message);
    };
    for (const FileField& field : entry_fields(*step.section).fields)
      note(check_field(field, entry, step.change));
    if (const auto check_entry = section_named(section).check; good && check_entry)
      note(check_entry(inventory_, cluster_, step.change));
    if (good) cluster_.at(section).at(step.change.name) = step.change.after;
    return good;
  }

  // Moves from `going` to the notes what another entry names that stays. False: there is none.
  bool keep_named(std::set<EntryName>& going) {
    const size_t before = going.size();
    for (const FileField& section : file_sections())
      for (const auto& item : cluster_.at(section.name).items()) {
        if (going.contains({section.name, item.key()})) continue;
        visit_references(entry_fields(section), item.value(),
                         [&](std::string_view kind, const std::string& name) {
                           if (going.erase({kind, name}) > 0)
                             note_kept({kind, name},
                                       entry_title(section.name, item.key()) + " depends on it");
                         });
      }
    return going.size() < before;
  }

  void note_kept(const EntryName& entry, const std::string& why) {
    plan_.notes.push_back(fmt::format("{} is no longer in the file but is left unchanged: {}",
                                      entry_title(entry.first, entry.second), why));
  }

  Task<Status> plan_removals() {
    std::set<EntryName> going;
    for (const EntryName& entry : unwanted_) {
      std::string why = file_.prune ? "" : "use --prune to remove it";
      if (const auto why_kept = section_named(entry.first).why_kept; why_kept && file_.prune) {
        CO_TRY(why, co_await why_kept(inventory_, entry.second));
      }
      why.empty() ? void(going.insert(entry)) : note_kept(entry, why);
    }
    while (!going.empty() && keep_named(going)) continue;
    for (auto entry = unwanted_.rbegin(); entry != unwanted_.rend(); ++entry)
      if (going.contains(*entry))
        plan_.steps.push_back({{"remove", std::string(entry->first), entry->second},
                               &file_section(entry->first),
                               {entry->second}});
    co_return Status();
  }

  Inventory& inventory_;
  const FileContents& file_;
  Mistakes mistakes_{file_.file};
  Doc cluster_;                      // as it will be, before anything is removed
  std::vector<EntryName> unwanted_;  // an earlier apply has made them
  FilePlan plan_;
};

}  // namespace

const Section& section_named(std::string_view name) {
  static const std::map<std::string_view, const Section*> kSections = {
      {"policy", &kPolicySection}, {"group", &kGroupSection}, {"user", &kUserSection},
      {"key", &kKeySection},       {"class", &kClassSection}, {"target", &kTargetSection},
      {"bucket", &kBucketSection}, {"link", &kLinkSection},   {"sso", &kSsoSection},
      {"layout", &kLayoutSection}};
  return *kSections.at(name);
}

Doc entry_defaults(const Inventory& inventory, const FileField& section) {
  Doc defaults;
  for (const FileField& field : entry_fields(section).fields)
    defaults[std::string(field.name)] = field.default_value();
  if (const auto adjust = section_named(section.name).adjust_defaults) adjust(inventory, defaults);
  return defaults;
}

Task<Result<FilePlan>> plan_file(Inventory& inventory, const FileContents& file,
                                 const ApplyMarks& marks) {
  Planner planner(inventory, file);
  co_return co_await planner.run(marks);
}

}  // namespace covey

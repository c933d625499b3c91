#include "box/disk_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace covey {
namespace {

// Of two directories with the same number, one is a copy or a disk that was replaced.
bool is_preferred(const DiskSurvey& one, const DiskSurvey& other, const DiskSet& set) {
  const auto rank = [&set](const DiskSurvey& survey) {
    return std::pair(survey.label->set.generation,
                     set.disks[survey.label->number - 1].place.path == survey.place.path);
  };
  return rank(one) > rank(other);
}

// `former` is the disk whose place the directory would take; null: it would be an additional one.
std::string why_not_initialize(const DiskSurvey& survey, const DiskSet::Disk* former) {
  const std::string& dir = survey.place.path;
  if (!survey.error.empty()) return survey.error;
  if (survey.label || survey.has_node)
    return dir + " contains another Covey store; empty the directory to use it for this one";
  if (survey.allows_init) return {};
  if (survey.is_unmounted || (former && looks_unmounted(former->place, survey.place)))
    return fmt::format(
        "{0} is empty and its disk is not mounted; mount the disk or a new one. To use the "
        "directory as it is, create the file {0}{1}",
        dir, kAllowInitFile);
  return {};
}

}  // namespace

Result<std::optional<DiskSet>> find_disk_set(const std::vector<DiskSurvey>& surveys) {
  std::map<std::string, size_t> counts;
  for (const DiskSurvey& survey : surveys)
    if (survey.label) ++counts[survey.label->set.id];
  const auto rank = [&counts](const DiskSurvey& survey) {
    return survey.label ? std::pair(counts[survey.label->set.id], survey.label->set.generation)
                        : std::pair<size_t, uint64_t>();
  };
  const DiskSurvey& best = *std::ranges::max_element(surveys, {}, rank);
  if (!best.label) return std::optional<DiskSet>();
  for (const DiskSurvey& other : surveys)
    if (rank(other).first == rank(best).first && other.label->set.id != best.label->set.id)
      return fail(ErrorCode::kInvalid,
                  fmt::format("{} and {} belong to different stores; specify the directories of "
                              "one store",
                              best.place.path, other.place.path));
  return std::optional(best.label->set);
}

std::vector<DiskAssignment> assign_disks(const std::vector<DiskSurvey>& surveys, DiskSet& set) {
  std::vector<DiskAssignment> result(surveys.size());
  const auto holder_of = [&result](uint32_t number) {
    return static_cast<size_t>(std::ranges::find(result, number, &DiskAssignment::number) -
                               result.begin());
  };
  std::vector<size_t> unlabelled;
  for (size_t i = 0; i < surveys.size(); ++i) {
    const std::optional<DiskLabel>& label = surveys[i].label;
    if (!label || label->set.id != set.id) {
      unlabelled.push_back(i);
      continue;
    }
    if (label->number > set.disks.size()) set.disks.resize(label->number);
    size_t loser = holder_of(label->number), winner = i;
    if (loser < result.size() && !is_preferred(surveys[i], surveys[loser], set))
      std::swap(winner, loser);
    result[winner] = {label->number, surveys[winner].error};
    if (loser < result.size())
      result[loser] = {0, fmt::format("{} is another copy of {}, which is in use at {}; empty the "
                                      "directory to add it as a new disk",
                                      surveys[loser].place.path, disk_name(label->number),
                                      surveys[winner].place.path)};
  }
  // A missing disk is replaced at its own path first, so that an additional disk does not take
  // its number.
  for (const bool same_path : {true, false})
    for (const size_t i : unlabelled)
      for (uint32_t number = 1; result[i].number == 0 && number <= set.disks.size(); ++number)
        if (holder_of(number) == result.size() &&
            (!same_path || set.disks[number - 1].place.path == surveys[i].place.path))
          result[i].number = number;
  for (const size_t i : unlabelled) {
    DiskAssignment& one = result[i];
    one.error = why_not_initialize(surveys[i], one.number ? &set.disks[one.number - 1] : nullptr);
    if (one.number != 0 || !one.error.empty()) continue;
    set.disks.emplace_back();
    one.number = static_cast<uint32_t>(set.disks.size());
  }
  for (uint32_t number = 1; number <= set.disks.size(); ++number) {
    const size_t i = holder_of(number);
    set.disks[number - 1].is_listed = i < result.size();
    if (i < result.size() && result[i].error.empty())
      set.disks[number - 1].place = surveys[i].place;
  }
  return result;
}

std::string take_edited_settings(const std::vector<DiskSurvey>& surveys, const DiskSet& set,
                                 const std::function<Status(const std::string&)>& check,
                                 std::vector<DiskAssignment>& assignments) {
  std::string current = set.settings;
  for (size_t i = 0; i < surveys.size(); ++i) {
    const DiskSurvey& survey = surveys[i];
    if (!assignments[i].error.empty() || !survey.label || !survey.settings) continue;
    const std::string &text = *survey.settings, &before = survey.label->set.settings;
    if (text == before || text == current) continue;
    const Status valid = check(text);
    if (!valid)
      assignments[i].error = valid.error().message;
    else if (before != current)
      assignments[i].error =
          survey.place.path +
          "/covey.toml and the settings of the other disks have different changes; delete this "
          "file to restore the shared one, then repeat the change";
    else
      current = text;
  }
  return current;
}

}  // namespace covey

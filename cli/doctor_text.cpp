#include "cli/doctor_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "base/core/human.h"
#include "base/core/text.h"

namespace covey {
namespace {

constexpr size_t kFindingIndent = 9;

struct VerdictStyle {
  std::string_view verdict;
  std::string_view label;
  Colour colour;
};
constexpr std::array<VerdictStyle, 3> kVerdictStyles = {{{"bad", "error:", Colour::kRed},
                                                         {"warning", "warning:", Colour::kYellow},
                                                         {"fine", "ok:", Colour::kGreen}}};

struct FindingGroup {
  const api::Finding* finding;
  std::vector<std::string> nodes;
};

// In the order in which the checks first occur, with the results of each check together.
std::vector<FindingGroup> grouped_findings(const api::DoctorReport& report,
                                           std::string_view verdict) {
  std::vector<FindingGroup> groups;
  for (const api::Finding& one : report.findings) {
    if (one.verdict != verdict) continue;
    const auto is_same_check = [&one](const FindingGroup& group) {
      return group.finding->check == one.check;
    };
    auto group = std::ranges::find_if(groups, [&](const FindingGroup& other) {
      return is_same_check(other) && other.finding->what == one.what &&
             other.finding->mend == one.mend;
    });
    if (group == groups.end()) {
      const auto first = std::ranges::find_if(groups, is_same_check);
      group = groups.insert(std::find_if_not(first, groups.end(), is_same_check), {&one, {}});
    }
    if (!one.node.empty()) group->nodes.push_back(one.node);
  }
  return groups;
}

std::string finding_text(const FindingGroup& group, const VerdictStyle& style,
                         const Screen& screen) {
  const api::Finding& one = *group.finding;
  const std::string where = group.nodes.empty() ? "" : " (" + joined(group.nodes) + ")";
  std::string text = screen.paragraph(style.label, kFindingIndent,
                                      one.check + where + ": " + one.what, style.colour);
  const std::string label = std::string(kFindingIndent, ' ') + "next: ";
  if (!one.mend.empty()) text += screen.paragraph(label, label.size(), one.mend);
  return text;
}

}  // namespace

std::string doctor_text(const api::DoctorReport& report, bool verbose, const Screen& screen) {
  std::string text;
  std::vector<size_t> counts;
  for (const VerdictStyle& style : kVerdictStyles) {
    const std::vector<FindingGroup> groups = grouped_findings(report, style.verdict);
    counts.push_back(groups.size());
    if (groups.empty() || (style.verdict == "fine" && !verbose)) continue;
    for (const FindingGroup& group : groups) text += finding_text(group, style, screen);
    text += "\n";
  }
  const size_t passed = report.findings.size() - report.bad - report.warnings;
  return text + fmt::format("{}, {}, {} passed{}\n", human_count(counts[0], "error"),
                            human_count(counts[1], "warning"), human_count(passed, "check"),
                            verbose || passed == 0 ? "" : " (--verbose lists all results)");
}

}  // namespace covey

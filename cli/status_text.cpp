#include "cli/status_text.h"

#include <algorithm>

#include "base/core/human.h"
#include "cli/node_table.h"
#include "cli/terminal_text.h"

namespace covey {
namespace {

constexpr size_t kFactIndent = 12;
constexpr size_t kProblemIndent = 9;
constexpr std::string_view kStepLabel = "next: ";

std::string summary_text(const api::ClusterStatus& status, const Screen& screen) {
  const Colour colour = status.healthy      ? Colour::kGreen
                        : status.serves_all ? Colour::kYellow
                                            : Colour::kRed;
  const std::string summary = terminal_text(status.summary);
  // Scripts take the summary with `head -n 1`, so only a terminal gets it wrapped.
  const std::string text =
      screen.is_terminal ? wrapped(summary, 0, screen.columns) : summary + "\n";
  const size_t verdict = std::min(text.find(':'), text.size() - 1);
  return screen.painted(colour, text.substr(0, verdict)) + text.substr(verdict);
}

// The facts state these notes.
bool repeats_fact(const api::Problem& problem) {
  return problem.severity == "note" &&
         (problem.kind == "few-nodes" || problem.kind == "layout-change");
}

std::string problem_text(const api::Problem& problem, int64_t now_ms, const Screen& screen) {
  const bool is_note = problem.severity == "note";
  const Colour colour = is_note                         ? Colour::kNone
                        : problem.severity == "warning" ? Colour::kYellow
                                                        : Colour::kRed;
  const std::string age = is_note ? "" : " (for " + human_span(now_ms - problem.since_ms) + ")";
  std::string text =
      screen.paragraph(problem.severity + ":", kProblemIndent, problem.what + age, colour);
  if (!problem.means.empty()) text += screen.paragraph("", kProblemIndent, problem.means);
  const std::string label = std::string(kProblemIndent, ' ').append(kStepLabel);
  for (const std::string& step : problem.next) text += screen.paragraph(label, label.size(), step);
  return text;
}

}  // namespace

std::string problems_text(const std::vector<api::Problem>& problems, int64_t now_ms,
                          const Screen& screen) {
  std::string text;
  for (const api::Problem& problem : problems) text += "\n" + problem_text(problem, now_ms, screen);
  return text;
}

std::string status_text(const api::ClusterStatus& status,
                        const std::vector<StatusFact>& feature_facts, bool verbose,
                        const Screen& screen) {
  std::vector<StatusFact> facts = status_facts(status, verbose);
  facts.insert(facts.end(), feature_facts.begin(), feature_facts.end());
  std::string text = summary_text(status, screen) + (facts.empty() ? "" : "\n");
  std::string_view previous;
  for (const StatusFact& fact : facts) {
    text += screen.paragraph(fact.label == previous ? "" : fact.label, kFactIndent, fact.text);
    previous = fact.label;
  }
  if (verbose)
    text += "\n" + detailed_node_table(status.nodes, screen);
  else if (status.nodes.size() > 1)
    text += "\n" + node_table(status.nodes, screen);
  std::vector<api::Problem> problems = status.problems;
  if (!verbose) std::erase_if(problems, repeats_fact);
  return text + problems_text(problems, status.now_ms, screen);
}

}  // namespace covey

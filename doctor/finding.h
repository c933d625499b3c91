// What a check found, and what mends it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "report/json.h"

namespace covey {

struct Finding {
  enum class Verdict { kFine, kWarning, kBad };
  Verdict verdict = Verdict::kFine;
  std::string check;  // "disk"
  std::string what;   // what was seen, one line
  std::string mend;   // a command, or what to do by hand; empty when it is fine
  std::string node;   // whose; empty: of the cluster
};
using Findings = std::vector<Finding>;

// What one check says; it may say several things, of several disks for one.
class Notes {
 public:
  Notes(std::string check, Findings& out) : check_(std::move(check)), out_(out) {}
  void fine(std::string what) { add(Finding::Verdict::kFine, std::move(what), {}); }
  // It works, and would be better otherwise.
  void warning(std::string what, std::string mend) {
    add(Finding::Verdict::kWarning, std::move(what), std::move(mend));
  }
  void bad(std::string what, std::string mend) {
    add(Finding::Verdict::kBad, std::move(what), std::move(mend));
  }

 private:
  void add(Finding::Verdict verdict, std::string what, std::string mend) {
    out_.push_back({verdict, check_, std::move(what), std::move(mend), {}});
  }
  std::string check_;
  Findings& out_;
};

inline const char* verdict_name(Finding::Verdict verdict) {
  return verdict == Finding::Verdict::kFine  ? "fine"
         : verdict == Finding::Verdict::kBad ? "bad"
                                             : "warning";
}

inline Json to_json(const Findings& findings) {
  Json json = Json::array();
  for (const Finding& one : findings)
    json.push_back({{"node", one.node},
                    {"check", one.check},
                    {"verdict", verdict_name(one.verdict)},
                    {"what", one.what},
                    {"mend", one.mend}});
  return json;
}

inline Findings findings_from(const Json& json) {
  Findings findings;
  if (!json.is_array()) return findings;
  for (const Json& one : json) {
    std::string verdict = text_of(one, "verdict");
    findings.push_back({verdict == "fine"  ? Finding::Verdict::kFine
                        : verdict == "bad" ? Finding::Verdict::kBad
                                           : Finding::Verdict::kWarning,
                        text_of(one, "check"), text_of(one, "what"), text_of(one, "mend"),
                        text_of(one, "node")});
  }
  return findings;
}

}  // namespace covey

// What a check found, and what mends it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "proto/admin.api.h"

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

inline std::vector<api::Finding> to_api(const Findings& findings) {
  std::vector<api::Finding> list;
  for (const Finding& one : findings)
    list.push_back({one.node, one.check, verdict_name(one.verdict), one.what, one.mend});
  return list;
}

inline Findings findings_from(const std::vector<api::Finding>& list) {
  Findings findings;
  for (const api::Finding& one : list)
    findings.push_back({one.verdict == "fine"  ? Finding::Verdict::kFine
                        : one.verdict == "bad" ? Finding::Verdict::kBad
                                               : Finding::Verdict::kWarning,
                        one.check, one.what, one.mend, one.node});
  return findings;
}

}  // namespace covey

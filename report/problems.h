// Problem: one thing that is wrong or needs a decision. `covey status` and its exit code, /health,
// /metrics and the log all show the same list. Add a new Problem in one of two places:
//
//   - a problem that a single node can detect: AdminRegistry::problems;
//   - a problem that follows from the state of all nodes: judge_health() (health.cpp).
//
// Every node shows the problems of all nodes. docs/reference/problems.md lists the kinds.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/log.h"

namespace covey {

inline constexpr size_t kProblemsTold = 64;  // the most that one node reports to another
// This kind causes other problems: a node with an outdated secret is ignored by the other nodes,
// and so sees all of them as down.
inline constexpr const char* kOutdatedSecret = "outdated-secret";
// Kinds that the headline looks for.
inline constexpr const char* kDiskMissing = "disk-missing";
inline constexpr const char* kDiskFailed = "disk-failed";
inline constexpr const char* kSharedDevice = "shared-device";
inline constexpr const char* kTooManyOpenFiles = "too-many-open-files";
inline constexpr const char* kImportFailing = "import-failing";
inline constexpr const char* kImportUnfinished = "import-unfinished";

enum class Severity : uint8_t {
  kNote,     // goes away by itself, or is only information
  kWarning,  // everything works; an operator should act before something fails
  kBroken,   // requests are refused, data is lost, or there are fewer good copies than promised
};
const char* severity_name(Severity severity);  // "note", "warning", "broken"

struct Problem {
  std::string kind;  // for scripts and alerts, never changed: "disk-full"
  Severity severity = Severity::kWarning;
  std::string node, disk, bucket, user, target, link;  // the subject; empty: no single one
  std::string what;   // a sentence that names the subject: "node pi2: the disk of /mnt/a is full"
  std::string means;  // the effect on data or requests; empty: `what` says it
  std::vector<std::string> next = {};  // commands that fix it, each after a few words
  bool refuses_reads = false, refuses_writes = false;  // some requests to S3, through any node
  WallTime since = {};     // 0: since it was noticed (Problems fills it in)
  bool elsewhere = false;  // another node reported the problem and logs it
  std::string over = {};   // logged at the end: "node pi2 is back"; empty: uses `what`

  // Identifies the problem, even when the numbers in its text change.
  std::string id() const {
    return kind + '\n' + node + '\n' + disk + '\n' + bucket + '\n' + user + '\n' + target + '\n' +
           link;
  }
};

// Sorts the problems: the worst first, then the oldest. Of several with the same id() it keeps the
// first, with the earliest `since` among them.
std::vector<Problem> merged(std::vector<Problem> problems);

// Remembers when each problem began, and logs its start and its end. Pure except for logging.
class Problems {
 public:
  // Sets each `since` to the earliest time known for that problem, or to `now` if none is known.
  void date(std::vector<Problem>& problems, WallTime now);
  // `all` lists the current problems. A problem is logged once it has lasted a few seconds, and
  // again when it ends, so a node that is slow for a moment causes no line. Notes are logged at
  // debug level.
  void renew(std::vector<Problem> all, WallTime now);
  // The problems given to the last renew().
  const std::vector<Problem>& list() const { return list_; }

 private:
  struct Known {
    WallTime since;
    WallTime noticed;  // by renew(); 0: not yet
    bool in_log = false;
    std::string what, over;
    LogLevel logged = LogLevel::kDebug;
  };
  void follow(WallTime now);

  std::map<std::string, Known> known_;  // by id()
  WallTime dated_;                      // when date() was last called
  std::vector<Problem> list_;
};

}  // namespace covey

#include "doctor/examiner.h"

#include <algorithm>

#include "admin/peer_questions.h"
#include "base/os/uv_pool.h"
#include "doctor/box.h"
#include "report/version.h"

namespace covey {
namespace {

constexpr Duration kExamineWithin = std::chrono::seconds(10);
// Behind kExamine, so that v0.2.0 does not know the request and answers with its numbers alone: its
// service kills a node that examines itself.
constexpr const char* kSparesOldNodes = " 2";

Findings examine(const Config& config, const std::vector<Neighbour>& neighbours) {
  Findings findings = examine_box(config, true);
  Notes notes("ports", findings);
  reach(neighbours, notes);
  return findings;
}

}  // namespace

Task<std::string> Examiner::report() {
  // A thread of its own: it waits for disks and networks.
  UvPool thread("doctor", 1);
  Config config = sources_.config();
  std::vector<Neighbour> neighbours = sources_.neighbours();
  auto work = [config = std::move(config), neighbours = std::move(neighbours)] {
    return examine(config, neighbours);
  };
  Findings findings = co_await thread.run(std::move(work));
  Json json;
  json["version"] = kCoveyVersion;
  json["now_ms"] = sources_.own_clock().ms;
  json["findings"] = to_json(findings);
  co_return dump(json);
}

Task<void> Examiner::ask(NodeId node, BoxReport& report, TimePoint deadline) {
  PeerMessage request;
  request.head = std::string(kExamine) + kSparesOldNodes;
  auto answer = co_await peers_.call(node, PeerService::kAdmin, std::move(request), deadline);
  if (!answer) co_return;
  Json json = parse_json(answer->head);
  report.answered = true;
  report.version = text_of(json, "version");
  int64_t now = sources_.own_clock().ms;
  // Among the numbers of an older release the time has another name, or is missing.
  uint64_t theirs = number_of(json, "clock_ms", static_cast<uint64_t>(now));
  report.ahead_ms = static_cast<int64_t>(number_of(json, "now_ms", theirs)) - now;
  report.findings = findings_from(json["findings"]);
  for (Finding& one : report.findings) one.node = report.node;
}

Task<Json> Examiner::collect() {
  std::vector<NodeView> nodes = sources_.nodes();
  std::sort(nodes.begin(), nodes.end(),
            [](const NodeView& a, const NodeView& b) { return a.name < b.name; });
  std::vector<BoxReport> reports(nodes.size());
  TimePoint deadline = runtime_.clock.after(kExamineWithin);
  {
    Scope scope;
    for (size_t i = 0; i < nodes.size(); ++i) {
      reports[i].node = nodes[i].name, reports[i].state = nodes[i].state;
      if (nodes[i].reachable()) scope.spawn(ask(nodes[i].id, reports[i], deadline));
    }
    co_await scope.join();
  }
  Findings all = compare(reports, seeds_advice(nodes));
  for (BoxReport& one : reports)
    all.insert(all.end(), std::make_move_iterator(one.findings.begin()),
               std::make_move_iterator(one.findings.end()));
  Json json;
  json["now_ms"] = runtime_.clock.wall_now().ms;
  json["findings"] = to_json(all);
  co_return json;
}

}  // namespace covey

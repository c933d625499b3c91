#include "doctor/examiner.h"

#include <algorithm>

#include "base/os/uv_pool.h"
#include "doctor/box.h"
#include "report/version.h"

namespace covey {
namespace {

constexpr Duration kExamineWithin = std::chrono::seconds(10);
constexpr const char* kExamine = "examine";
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

Examiner::Examiner(AdminRegistry& admin, Runtime runtime, Peers& peers, Sources sources)
    : runtime_(runtime), peers_(peers), sources_(std::move(sources)) {
  admin.on(api::kExamine, &Examiner::collect, this);
  admin.questions[kExamine] = [this](auto) { return report(); };
}

Task<Result<PeerMessage>> Examiner::report() {
  // A thread of its own: it waits for disks and networks.
  UvPool thread("doctor", 1);
  Config config = sources_.config();
  std::vector<Neighbour> neighbours = sources_.neighbours();
  auto work = [config = std::move(config), neighbours = std::move(neighbours)] {
    return examine(config, neighbours);
  };
  Findings findings = co_await thread.run(std::move(work));
  if (const std::string cipher = sources_.cipher(); !cipher.empty())
    Notes("cipher", findings).fine("new objects use " + cipher);
  const api::BoxReport own{
      .version = kCoveyVersion, .now_ms = sources_.own_clock().ms, .findings = to_api(findings)};
  co_return co_await peer_answer(api::write_json(own));
}

Task<void> Examiner::ask(NodeId node, BoxReport& report, TimePoint deadline) {
  PeerMessage request;
  request.head = std::string(kExamine) + kSparesOldNodes;
  auto answer = co_await peers_.call(node, PeerService::kAdmin, std::move(request), deadline);
  if (!answer) co_return;
  api::BoxReport said;
  (void)api::read_json(answer->head, said);  // of another release, what can be read counts
  report.answered = true;
  report.version = said.version;
  int64_t now = sources_.own_clock().ms;
  report.ahead_ms = said.now_ms.value_or(said.clock_ms.value_or(now)) - now;
  report.clock_is_set = is_possible_time({now + report.ahead_ms});
  report.findings = findings_from(said.findings);
  for (Finding& one : report.findings) one.node = report.node;
}

Task<Result<api::Examination>> Examiner::collect() {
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
  co_return api::Examination{.now_ms = runtime_.clock.wall_now().ms, .findings = to_api(all)};
}

}  // namespace covey

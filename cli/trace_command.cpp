// trace: asks every node for its requests, through the node of this box. Each node has a thread
// here, so that a silent node does not delay the others.
#include <unistd.h>
#include <mutex>
#include <set>
#include <thread>

#include "base/core/human.h"
#include "base/os/os_rng.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/terminal_text.h"
#include "cluster/layout/node_name.h"
#include "report/json.h"

namespace covey {
namespace {

constexpr unsigned kAskAgainSeconds = 1;   // a node that did not answer
constexpr unsigned kLookAgainSeconds = 5;  // whether there are new nodes
constexpr size_t kNodeWidth = 10, kUserWidth = 10;

std::string milliseconds(const Json& record, const char* name) {
  auto it = record.find(name);
  return it == record.end() || !it->is_number() ? "" : fmt::format("{:.1f}", it->get<double>());
}

std::string trace_line(const Json& record) {
  const std::string bucket = text_of(record, "bucket"), key = text_of(record, "key");
  std::string who = text_of(record, "user");
  if (who.empty()) who = text_of(record, "access_key", "-");
  std::string what = text_of(record, "operation", text_of(record, "method"));
  if (!bucket.empty()) what += " " + bucket + (key.empty() ? "" : "/" + key);
  if (std::string error = text_of(record, "error"); !error.empty()) what += "  ! " + error;
  if (std::string reason = text_of(record, "reason"); !reason.empty()) what += ": " + reason;
  if (flag_of(record, "cut_off")) what += "  ! client disconnected";
  const std::string time = text_of(record, "time");
  return fmt::format("{:<12}  {:<{}}  {:>3}  {:>8}  {:>9}  {:<{}}  {}",
                     time.size() > 23 ? time.substr(11, 12) : time, text_of(record, "node"),
                     kNodeWidth, number_of(record, "status"), milliseconds(record, "total_ms"),
                     human_size(number_of(record, "bytes_in") + number_of(record, "bytes_out")),
                     terminal_text(who), kUserWidth, terminal_text(what));
}

class Watch {
 public:
  Watch(Config config, bool json, api::TraceRequest request)
      : config_(std::move(config)), json_(json), request_(std::move(request)) {
    request_.number = OsRng().next();
  }

  // Watches the node from now on.
  void add(const std::string& id, const std::string& name) {
    if (!known_.insert(id).second) return;
    std::thread([this, id, name] { follow(id, name); }).detach();
  }

 private:
  void follow(const std::string& id, const std::string& name) {
    api::TraceRequest request = request_;
    request.node = id;
    bool silent = false;
    for (;;) {
      const auto reply = ask_node(config_, api::kTrace, request);
      if (!reply && !silent) say(name, "cannot be traced: " + reply.error().message);
      if (reply && silent) say(name, "is responding again; tracing has resumed");
      silent = !reply;
      if (reply)
        print(name, parse_json(reply->text));
      else
        ::sleep(kAskAgainSeconds);
    }
  }

  void say(const std::string& name, const std::string& what) {
    std::lock_guard lock(printing_);
    fmt::print(stderr, "! {} {}\n", name, what);
  }

  void print(const std::string& name, const Json& seen) {
    if (uint64_t dropped = number_of(seen, "dropped"); dropped > 0)
      say(name, fmt::format("omitted {} because the request rate was too high",
                            human_count(dropped, "request")));
    std::lock_guard lock(printing_);
    if (auto records = seen.find("records"); records != seen.end())
      for (const Json& record : *records)
        fmt::print("{}\n", json_ ? dump(record) : trace_line(record));
    std::fflush(stdout);
  }

  const Config config_;
  const bool json_;
  api::TraceRequest request_;
  std::set<std::string> known_;  // used by the thread that calls add()
  std::mutex printing_;
};

// The id of the node that `wanted` names. Errors: as find_node().
Result<NodeId> id_of(const std::vector<api::Node>& nodes, const std::string& wanted) {
  std::vector<NamedNode> named;
  for (const api::Node& node : nodes)
    if (auto id = NodeId::from_hex(node.id))
      named.push_back({*id, node.name, node.address.substr(0, node.address.rfind(':'))});
  TRY(NamedNode found, find_node(named, wanted));
  return found.id;
}

Exit run_trace(const Cli& cli, const api::TraceRequest& request, const std::string& named) {
  TRY(const Config config, cli.config());
  static Watch* watch = new Watch(config, cli.json, request);  // its threads end with the process
  std::string only;  // the id of the only node to show; empty: all nodes
  for (bool first = true;; first = false) {
    TRY(const api::ClusterStatus status, cli.ask(api::kGetStatus));
    if (first && !named.empty()) {
      auto id = id_of(status.nodes, named);
      if (!id) return usage_error(id.error().message);
      only = id->hex();
    }
    if (first && !cli.json)
      fmt::print("{:<12}  {:<{}}  {:>3}  {:>8}  {:>9}  {:<{}}  {}\n", "TIME (UTC)", "NODE",
                 kNodeWidth, "", "MS", "BYTES", "USER", kUserWidth, "REQUEST");
    std::fflush(stdout);
    for (const api::Node& node : status.nodes)
      if ((only.empty() || only == node.id) && (first || node.answers))
        watch->add(node.id, node.name);
    ::sleep(kLookAgainSeconds);
  }
}

}  // namespace

void add_trace_command(Command root) {
  auto& request = root.arguments<api::TraceRequest>();
  auto& node = root.arguments<std::string>();
  root.add("trace", "show S3 requests to all nodes as they arrive, until Ctrl-C", run_trace,
           request, node)
      .example("covey trace --errors --bucket photos")
      .option("--errors", request.errors, "only failed requests")
      .option("--bucket", request.bucket, "only requests for this bucket")
      .option("--key", request.key, "only requests for keys with this prefix")
      .option("--node", node, "only requests to this node, by name, address or ID")
      .json("print each request in the access log format");
}

}  // namespace covey

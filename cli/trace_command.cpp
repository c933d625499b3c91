// trace: asks every node for its requests, through the node of this box. Each node has a thread\n//
// here, so that a silent node does not delay the others.
#include <fmt/format.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <thread>

#include "base/os/os_rng.h"
#include "cli/commands.h"
#include "cli/terminal_text.h"
#include "cluster/layout/node_name.h"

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
  if (flag_of(record, "cut_off")) what += "  ! the client went away";
  const std::string time = text_of(record, "time");
  return fmt::format("{:<12}  {:<{}}  {:>3}  {:>8}  {:>9}  {:<{}}  {}",
                     time.size() > 23 ? time.substr(11, 12) : time, text_of(record, "node"),
                     kNodeWidth, number_of(record, "status"), milliseconds(record, "total_ms"),
                     human_size(number_of(record, "bytes_in") + number_of(record, "bytes_out")),
                     terminal_text(who), kUserWidth, terminal_text(what));
}

class Watch {
 public:
  Watch(Config config, const CliOptions& options)
      : config_(std::move(config)), json_(options.json) {
    wish_["number"] = OsRng().next();
    wish_["errors"] = options.errors;
    wish_["bucket"] = options.bucket, wish_["key"] = options.key;
  }

  // Watches the node from now on.
  void add(const std::string& id, const std::string& name) {
    if (!known_.emplace(id, name).second) return;
    std::thread([this, id, name] { follow(id, name); }).detach();
  }

 private:
  void follow(const std::string& id, const std::string& name) {
    bool silent = false;
    for (;;) {
      auto reply = ask_admin(config_, "GET", "/v1/trace/" + id, wish_);
      const bool answers = reply && reply->status == 200;
      if (!answers && !silent) say(name, why(reply));
      if (answers && silent) say(name, "answers again");
      silent = !answers;
      if (answers)
        print(name, reply->json);
      else
        ::sleep(kAskAgainSeconds);
    }
  }

  static std::string why(const Result<AdminReply>& reply) {
    return "does not answer: " +
           (reply ? text_of(reply->json, "message", "no reason given") : reply.error().message);
  }

  void say(const std::string& name, const std::string& what) {
    std::lock_guard lock(printing_);
    fmt::print(stderr, "! {} {}\n", name, what);
  }

  void print(const std::string& name, const Json& seen) {
    if (uint64_t dropped = number_of(seen, "dropped"); dropped > 0)
      say(name, fmt::format("left out {} requests, which arrived too fast to be shown", dropped));
    std::lock_guard lock(printing_);
    if (auto records = seen.find("records"); records != seen.end())
      for (const Json& record : *records)
        fmt::print("{}\n", json_ ? dump(record) : trace_line(record));
    std::fflush(stdout);
  }

  const Config config_;
  const bool json_;
  Json wish_;
  std::map<std::string, std::string> known_;  // used by the thread that calls add()
  std::mutex printing_;
};

// The id of the node that `wanted` names. Errors: as find_node().
Result<NodeId> id_of(const Json& nodes, const std::string& wanted) {
  std::vector<NamedNode> named;
  for (const Json& node : nodes) {
    const std::string address = text_of(node, "address");
    if (auto id = NodeId::from_hex(text_of(node, "id")))
      named.push_back({*id, text_of(node, "name"), address.substr(0, address.rfind(':'))});
  }
  TRY(NamedNode found, find_node(named, wanted));
  return found.id;
}

}  // namespace

int run_trace(const CliOptions& options) {
  auto config = load_config(find_config(options.config));
  if (!config) {
    fmt::print(stderr, "{}\n", config.error().message);
    return kExitUsage;
  }
  static Watch* watch = new Watch(*config, options);  // its threads end with the process
  std::string only;  // the id of the only node to show; empty: all nodes
  for (bool first = true;; first = false) {
    int code = kExitOk;
    Json status = request(options, "GET", "/v1/status", {}, code);
    if (code != kExitOk) return code;
    const Json& nodes = status["nodes"];
    if (first && !options.node.empty()) {
      auto id = id_of(nodes, options.node);
      if (!id) return usage_error(id.error().message);
      only = id->hex();
    }
    if (first && !options.json)
      fmt::print("{:<12}  {:<{}}  {:>3}  {:>8}  {:>9}  {:<{}}  {}\n", "TIME (UTC)", "NODE",
                 kNodeWidth, "", "MS", "BYTES", "USER", kUserWidth, "REQUEST");
    std::fflush(stdout);
    for (const Json& node : nodes)
      if ((only.empty() || only == text_of(node, "id")) && (first || flag_of(node, "answers")))
        watch->add(text_of(node, "id"), text_of(node, "name"));
    ::sleep(kLookAgainSeconds);
  }
}

}  // namespace covey

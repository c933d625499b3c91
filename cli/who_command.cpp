// who: what was done to an object, by whom and from where, as the nodes' object logs have it.
#include <algorithm>
#include <future>
#include <map>

#include "base/core/human.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/terminal_text.h"
#include "report/json.h"

namespace covey {
namespace {

// The operation in AWS's words, and a verb for people.
constexpr std::pair<std::string_view, std::string_view> kDeeds[] = {
    {"GetObject", "read"},
    {"WebsiteGet", "read"},
    {"PutObject", "wrote"},
    {"PostObject", "wrote"},
    {"CompleteMultipartUpload", "wrote"},
    {"CopyObject", "wrote"},
    {"DeleteObject", "deleted"},
    {"S3.EXPIRE.OBJECT", "deleted"},
    {"S3.CREATE.DELETEMARKER", "deleted"}};

std::string second_of(const Json& record, const char* name) {  // "2026-12-24 11:30:28"
  std::string time = text_of(record, name).substr(0, 19);
  std::replace(time.begin(), time.end(), 'T', ' ');
  return time;
}

std::string who_of(const Json& record) {
  if (text_of(record, "operation").starts_with("S3.")) return "(lifecycle rule)";
  const std::string user = text_of(record, "user");
  return user.empty() ? text_of(record, "access_key", "(anonymous)") : user;
}

std::string deed_of(const Json& record) {
  constexpr std::string_view kCopied = "copied to ";
  const std::string operation = text_of(record, "operation"), reason = text_of(record, "reason"),
                    object = text_of(record, "bucket") + "/" + text_of(record, "key");
  const auto known = std::find_if(std::begin(kDeeds), std::end(kDeeds),
                                  [&operation](const auto& one) { return one.first == operation; });
  std::string deed = known == std::end(kDeeds) ? operation : std::string(known->second);
  deed += " " + object;
  if (reason.starts_with(kCopied))
    deed = "copied " + object + " to " + reason.substr(kCopied.size());
  else if (!reason.empty())
    deed += ", " + reason;
  if (uint64_t times = number_of(record, "times"); times > 1)
    deed += fmt::format(", {} times until {}", times, second_of(record, "until").substr(11));
  return deed;
}

void print_records(const std::vector<api::RawJson>& records) {
  TextTable table({"TIME (UTC)", "NODE", "USER", "FROM", "ACTION"});
  for (const api::RawJson& line : records) {
    const Json record = parse_json(line.text);
    table.add({second_of(record, "time"), text_of(record, "node"), terminal_text(who_of(record)),
               text_of(record, "remote", "-"), terminal_text(deed_of(record))});
  }
  fmt::print("{}", table.str());
}

// Errors: why the node's records are missing.
Result<api::ObjectRecords> ask_one(const Config& config, const api::TraceRequest& request) {
  const auto reply = ask_node(config, api::kTrace, request);
  if (!reply) return fail(reply.code(), "could not be queried: " + reply.error().message);
  api::ObjectRecords found;
  if (!api::read_json(reply->text, found) || !found.log.on.has_value())
    return fail(ErrorCode::kNotImplemented, "is running an older release that has no object log");
  return found;
}

// Asks all nodes at once, so that a silent node does not delay the others.
api::WhoReport ask_all(const Config& config, const std::vector<api::Node>& nodes,
                       api::TraceRequest request) {
  std::vector<std::future<Result<api::ObjectRecords>>> asked;
  for (const api::Node& node : nodes) {
    request.node = node.id;
    asked.push_back(std::async(std::launch::async, ask_one, config, request));
  }
  api::WhoReport report;
  std::multimap<std::string, api::RawJson> by_time;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const Result<api::ObjectRecords> found = asked[i].get();
    if (!found) {
      report.missing.push_back({nodes[i].name, found.error().message});
      continue;
    }
    report.more |= found->log.more;
    report.nodes.emplace_back(found->log).node = nodes[i].name;
    for (const api::RawJson& line : found->records) {
      Json record = parse_json(line.text);
      record["node"] = nodes[i].name;
      by_time.emplace(text_of(record, "time"), api::RawJson{dump(record)});
    }
  }
  report.more |= by_time.size() > request.most;
  while (by_time.size() > request.most) by_time.erase(by_time.begin());
  for (const auto& [time, record] : by_time) report.records.push_back(record);
  return report;
}

// What may be missing from the answer.
void print_gaps(const api::WhoReport& answer) {
  for (const api::MissingLog& node : answer.missing)
    fmt::print(stderr, "! {} {}; requests handled by that node are not shown\n", node.node,
               node.why);
  int64_t changes = 0, reads = 0;  // since when the logs of all nodes are complete; 0: not known
  for (const api::ObjectLogState& log : answer.nodes) {
    changes = std::max(changes, log.changes_since_ms), reads = std::max(reads, log.reads_since_ms);
    if (log.on == false)
      fmt::print(stderr, "! {} does not log object access (audit_log = false)\n", log.node);
    if (log.dropped > 0)
      fmt::print(stderr, "! {} has failed to log {} since it started\n", log.node,
                 human_count(log.dropped, "request"));
  }
  if (answer.more) fmt::print(stderr, "older records exist; increase --last to show more\n");
  if (changes > 0) fmt::print(stderr, "the logs cover changes since {}", human_time(changes));
  if (reads > 0)
    fmt::print(stderr, "{} reads since {}", changes > 0 ? " and" : "the logs cover",
               human_time(reads));
  if (changes + reads > 0) fmt::print(stderr, "\n");
}

Exit run_who(const Cli& cli, const std::string& object, uint64_t last) {
  TRY(const Config config, cli.config());
  TRY(const api::ClusterStatus status, ask_node(config, api::kGetStatus));
  const size_t slash = object.find('/');
  api::TraceRequest request{.bucket = object.substr(0, slash), .who = true, .most = last};
  if (slash != std::string::npos) request.key = object.substr(slash + 1);
  request.below = request.key.empty() || request.key.ends_with('/');
  const api::WhoReport report = ask_all(config, status.nodes, request);
  const int code = report.missing.empty() ? kExitOk : kExitFailed;
  if (cli.json) return print_json(report), code;
  if (report.records.empty())
    fmt::print("no matching records in the retained logs\n");
  else
    print_records(report.records);
  std::fflush(stdout);
  print_gaps(report);
  return code;
}

}  // namespace

void add_who_command(Command root) {
  auto& object = root.arguments<std::string>();
  auto& last = root.arguments<uint64_t>() = 100;
  root.add("who", "show who read, wrote, copied or deleted an object, through any node", run_who,
           object, last)
      .example("covey who photos/2026/cat.jpg\n  covey who photos/2026/")
      .json()
      .option("--last", last, "number of most recent records to show (default: 100)", 1000)
      .option("object", object, "BUCKET/KEY, or BUCKET/PREFIX/ for all objects under the prefix")
      .required();
}

}  // namespace covey

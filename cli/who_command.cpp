// who: what was done to an object, by whom and from where, as the nodes' object logs have it.
#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <vector>

#include "cli/commands.h"
#include "cli/terminal_text.h"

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
  return user.empty() ? text_of(record, "access_key", "(not signed)") : user;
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

void print_records(const Json& records) {
  TextTable table({"TIME (UTC)", "NODE", "WHO", "FROM", "WHAT"});
  for (const Json& record : records)
    table.add({second_of(record, "time"), text_of(record, "node"), terminal_text(who_of(record)),
               text_of(record, "remote", "-"), terminal_text(deed_of(record))});
  fmt::print("{}", table.str());
}

// What one node's log has, or why it is missing.
struct Told {
  std::string node;
  Json said;
  std::string why;
};

Told ask_one(const Config& config, const std::string& id, std::string name, const Json& wish) {
  Told told;
  told.node = std::move(name);
  auto reply = ask_admin(config, "GET", "/v1/who/" + id, wish);
  if (!reply)
    told.why = "does not answer: " + reply.error().message;
  else if (reply->status != 200)
    told.why = "does not answer: " + text_of(reply->json, "message", "no reason given");
  else if (!reply->json.contains("on"))
    told.why = "runs an older release, which has no such log";
  else
    told.said = std::move(reply->json);
  return told;
}

// Asks all nodes at once, so that a silent node does not delay the others.
std::vector<Told> ask_all(const Config& config, const Json& nodes, const Json& wish) {
  std::vector<std::future<Told>> asked;
  for (const Json& node : nodes)
    asked.push_back(std::async(std::launch::async, ask_one, config, text_of(node, "id"),
                               text_of(node, "name"), wish));
  std::vector<Told> all;
  for (std::future<Told>& one : asked) all.push_back(one.get());
  return all;
}

// {"records", "more", "nodes": what each says of its log, "missing"}.
Json merged(std::vector<Told> told, size_t most) {
  std::vector<Json> records;
  Json answer{{"records", Json::array()},
              {"more", false},
              {"nodes", Json::array()},
              {"missing", Json::array()}};
  bool more = false;
  for (Told& one : told) {
    if (!one.why.empty()) {
      answer["missing"].push_back({{"node", one.node}, {"why", one.why}});
      continue;
    }
    more |= flag_of(one.said, "more");
    for (Json& record : one.said["records"]) {
      record["node"] = one.node;
      records.push_back(std::move(record));
    }
    one.said.erase("records");
    one.said["node"] = one.node;
    answer["nodes"].push_back(std::move(one.said));
  }
  std::stable_sort(records.begin(), records.end(), [](const Json& a, const Json& b) {
    return text_of(a, "time") < text_of(b, "time");
  });
  answer["more"] = more || records.size() > most;
  if (records.size() > most)
    records.erase(records.begin(), records.end() - static_cast<std::ptrdiff_t>(most));
  answer["records"] = std::move(records);
  return answer;
}

// Since when the logs of all nodes are complete; 0: not known.
uint64_t known_since(const Json& nodes, const char* name) {
  uint64_t since = 0;
  for (const Json& node : nodes) since = std::max(since, number_of(node, name));
  return since;
}

// What may be missing from the answer.
void print_gaps(const Json& answer) {
  for (const Json& node : answer["missing"])
    fmt::print(stderr, "! {} {}: requests through it are missing here\n", text_of(node, "node"),
               text_of(node, "why"));
  for (const Json& node : answer["nodes"]) {
    const std::string name = text_of(node, "node");
    if (!flag_of(node, "on"))
      fmt::print(stderr, "! {} keeps no such log: audit_log = false\n", name);
    if (uint64_t dropped = number_of(node, "dropped"); dropped > 0)
      fmt::print(stderr, "! {} has failed to log {} requests since it started\n", name, dropped);
  }
  if (flag_of(answer, "more")) fmt::print(stderr, "there are older records: --last shows more\n");
  const uint64_t changes = known_since(answer["nodes"], "changes_since_ms"),
                 reads = known_since(answer["nodes"], "reads_since_ms");
  if (changes > 0) fmt::print(stderr, "changes are known since {}", human_time(changes));
  if (reads > 0)
    fmt::print(stderr, "{}reads {}since {}", changes > 0 ? ", " : "",
               changes > 0 ? "" : "are known ", human_time(reads));
  if (changes + reads > 0) fmt::print(stderr, "\n");
}

}  // namespace

int run_who(const CliOptions& options, uint64_t last) {
  auto config = load_config(find_config(options.config));
  if (!config) {
    fmt::print(stderr, "{}\n", config.error().message);
    return kExitUsage;
  }
  int code = kExitOk;
  Json status = request(options, "GET", "/v1/status", {}, code);
  if (code != kExitOk) return code;
  const std::string& object = options.resource;
  const size_t slash = object.find('/');
  const std::string key = slash == std::string::npos ? "" : object.substr(slash + 1);
  const Json wish{{"who", true},
                  {"bucket", object.substr(0, slash)},
                  {"key", key},
                  {"below", key.empty() || key.ends_with('/')},
                  {"most", last}};
  const Json answer = merged(ask_all(*config, status["nodes"], wish), last);
  const int exit_code = answer["missing"].empty() ? kExitOk : kExitFailed;
  if (options.json) {
    print_json(answer);
    return exit_code;
  }
  if (answer["records"].empty())
    fmt::print("nobody, as far as the logs reach back\n");
  else
    print_records(answer["records"]);
  std::fflush(stdout);
  print_gaps(answer);
  return exit_code;
}

}  // namespace covey

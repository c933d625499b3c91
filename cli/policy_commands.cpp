// user policy and access explain.
#include <fmt/format.h>
#include <unistd.h>

#include <fstream>
#include <iostream>
#include <iterator>

#include "base/os/saved_text.h"
#include "cli/commands.h"
#include "store/objects/users/user_policies.h"

namespace covey {
namespace {

// What the user's policies mean in the user's own buckets.
void print_bound(const Json& user) {
  const std::string name = text_of(user, "user");
  if (flag_of(user, "bound"))
    fmt::print("{0} may do only what is granted to {0}, even in buckets that {0} owns\n", name);
  else
    fmt::print("{0} may do everything in buckets that {0} owns{1}\n", name,
               user["policies"].empty() ? "" : ", except what a policy denies");
}

// nullopt after an error, which was printed.
std::optional<std::string> read_document(const CliOptions& options) {
  if (options.file.empty() && !ready_made_policy(options.policy).empty()) return std::string();
  if (options.file.empty()) {
    if (::isatty(0)) fmt::print(stderr, "type the policy, then Ctrl-D:\n");
    return decode_saved_text(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  }
  std::ifstream file(options.file, std::ios::binary);
  std::string document(std::istreambuf_iterator<char>(file), {});
  if (file.good() || file.eof()) return decode_saved_text(document);
  fmt::print(stderr, "covey: cannot read {}\n", options.file);
  return std::nullopt;
}

Json about(const CliOptions& options) {
  Json body;
  body["user"] = options.user;
  body["name"] = options.policy;
  return body;
}

}  // namespace

int run_user_policy_list(const CliOptions& options) {
  int code = kExitOk;
  Json user = request(options, "GET", "/v1/policies", about(options), code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(user), code;
  if (!user["policies"].empty()) {
    TextTable table({"POLICY", "STATEMENTS", ""});
    for (const Json& policy : user["policies"])
      table.add({text_of(policy, "name"), std::to_string(number_of(policy, "statements")),
                 !flag_of(policy, "readable")    ? "cannot be read: denies everything"
                 : flag_of(policy, "ready_made") ? "ready-made"
                                                 : ""});
    fmt::print("{}", table.str());
  }
  print_bound(user);
  return code;
}

int run_user_policy_get(const CliOptions& options) {
  int code = kExitOk;
  Json policy = request(options, "GET", "/v1/policies", about(options), code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(policy), code;
  std::string document = text_of(policy, "document");
  if (!document.ends_with('\n')) document.push_back('\n');
  fmt::print("{}", document);
  return code;
}

int run_user_policy_put(const CliOptions& options) {
  const auto document = read_document(options);
  if (!document) return kExitUsage;
  int code = kExitOk;
  Json body = about(options);
  body["document"] = *document;
  Json user = request(options, "POST", "/v1/policies", body, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(user), code;
  print_bound(user);
  return code;
}

int run_user_end_sessions(const CliOptions& options) {
  int code = kExitOk;
  Json body;
  body["user"] = options.user;
  body["end_sessions"] = true;
  Json user = request(options, "POST", "/v1/policies", body, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(user), code;
  fmt::print("{}: all sessions that began before now have ended\n", options.user);
  return code;
}

int run_user_policy_delete(const CliOptions& options) {
  int code = kExitOk;
  Json user = request(options, "DELETE", "/v1/policies", about(options), code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(user), code;
  print_bound(user);
  return code;
}

int run_access_explain(const CliOptions& options) {
  Json body;
  body["user"] = options.user;
  body["action"] = options.action;
  body["resource"] = options.resource;
  for (const std::string& pair : options.with) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos)
      return usage_error("--with takes KEY=VALUE: aws:SourceIp=192.0.2.7");
    body["with"][pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  int code = kExitOk;
  Json answer = request(options, "GET", "/v1/access", body, code);
  if (code != kExitOk) return code;
  const bool allowed = flag_of(answer, "allowed");
  if (options.json)
    print_json(answer);
  else
    fmt::print("{}: {}\n", allowed ? "allowed" : "denied", text_of(answer, "reason"));
  return allowed ? kExitOk : kExitFailed;
}

}  // namespace covey

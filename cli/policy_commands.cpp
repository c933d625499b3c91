// user policy and access explain.
#include <unistd.h>
#include <fstream>
#include <iostream>
#include <iterator>

#include "base/os/saved_text.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "store/objects/users/user_policies.h"

namespace covey {
namespace {

// What the user's policies mean in the user's own buckets.
void print_bound(const api::PolicyList& list) {
  if (list.bound)
    fmt::print("{0} has only explicitly granted permissions, even in buckets owned by {0}\n",
               list.user);
  else
    fmt::print("{0} has full access to buckets owned by {0}{1}\n", list.user,
               list.policies.empty() ? "" : ", except where a policy denies it");
}

void print_policies(const api::PolicyList& list) {
  TextTable table({"POLICY", "STATEMENTS", ""});
  for (const api::Policy& policy : list.policies)
    table.add({policy.name, std::to_string(policy.statements),
               !policy.readable    ? "unreadable; denies all access"
               : policy.ready_made ? "built-in"
                                   : ""});
  if (!list.policies.empty()) fmt::print("{}", table.str());
  print_bound(list);
}

void print_document(const api::PolicyDocument& policy) {
  fmt::print("{}{}", policy.document, policy.document.ends_with('\n') ? "" : "\n");
}

Result<std::string> read_document(const std::string& policy, const std::string& path) {
  if (path.empty() && !ready_made_policy(policy).empty()) return std::string();
  if (path.empty()) {
    if (::isatty(0)) fmt::print(stderr, "enter the policy, then press Ctrl-D:\n");
    return decode_saved_text(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  }
  std::ifstream file(path, std::ios::binary);
  (void)file.peek();  // a folder opens, and fails here
  if (file.fail()) return usage_error("cannot read " + path);
  return decode_saved_text(std::string(std::istreambuf_iterator<char>(file), {}));
}

Exit run_policy_put(const Cli& cli, api::PolicyRequest request, const std::string& file) {
  TRY(request.document, read_document(request.name, file));
  return cli.show(api::kPutPolicy, request, print_bound);
}

Exit run_access_explain(const Cli& cli, api::AccessQuestion request,
                        const std::vector<std::string>& with) {
  for (const std::string& pair : with) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos)
      return usage_error(
          "invalid value for --with: expected KEY=VALUE, such as aws:SourceIp=192.0.2.7");
    request.with[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  TRY(const api::AccessDecision answer, cli.ask(api::kExplainAccess, request));
  cli.json ? print_json(answer)
           : fmt::print("{}: {}\n", answer.allowed ? "allowed" : "denied", answer.reason);
  return answer.allowed ? kExitOk : kExitFailed;
}

}  // namespace

void add_policy_commands(Command user) {
  Command policy = user.group("policy", "manage a user's IAM policies");
  auto& request = user.arguments<api::PolicyRequest>();
  auto& file = user.arguments<std::string>();
  Command list = policy.add("list", "list a user's policies",
                            showing(api::kListPolicies, print_policies), request);
  Command get = policy.add("get", "print a policy as it was submitted",
                           showing(api::kGetPolicy, print_document), request);
  Command put =
      policy.add("put",
                 "attach a policy to a user: readonly, readwrite, writeonly, admin, covey-admin "
                 "(admin plus console administration), or a document from standard input. Once any "
                 "policy grants the user a permission, all other permissions must also be granted "
                 "explicitly, even on the user's own buckets",
                 run_policy_put, request, file);
  Command drop = policy.add("delete", "remove a policy from a user",
                            showing(api::kDeletePolicy, print_bound), request);
  for (Command command : {list, get, put, drop})
    command.json().option("user", request.user, "the user name or ID").required();
  for (Command command : {get, put, drop})
    command.option("policy", request.name, "the policy name").required();
  for (Command command : {put, drop}) command.revokes();
  put.option("--file", file, "read the document from this file")
      .example(
          "covey user policy put alice readonly\n"
          "  covey user policy put alice holidays --file holidays.json");
}

void add_access_commands(Command root) {
  auto& request = root.arguments<api::AccessQuestion>();
  auto& with = root.arguments<std::vector<std::string>>();
  root.group("access", "explain access decisions")
      .add("explain",
           "show whether a user may perform an action, and which statement, grant or ACL decides; "
           "exits with status 0 if allowed, 1 if denied",
           run_access_explain, request, with)
      .example(
          "covey access explain --user alice s3:GetObject photos/cat --with aws:SourceIp=192.0.2.7")
      .json()
      .option("--user", request.user, "the user name or ID (default: an anonymous request)")
      .option("--key", request.key,
              "check an access key instead of a user, including its own policy and expiry")
      .excludes("--user")
      .option("--with", with,
              "the value of a condition key in the request, as KEY=VALUE (repeatable)")
      .option("action", request.action, "the policy action, such as s3:GetObject")
      .required()
      .option("resource", request.resource, "BUCKET or BUCKET/KEY")
      .required();
}

}  // namespace covey

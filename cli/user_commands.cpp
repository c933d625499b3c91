// user: the owners of keys and buckets.
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/quota.h"

namespace covey {
namespace {

void print_user(const api::User& user) {
  fmt::print("{} ({}): {}, {} create buckets\n", user.name, user.user_id,
             human_count(user.access_keys.size(), "key"), user.create_buckets ? "may" : "may not");
  if (user.disabled) fmt::print("  disabled: all of this user's keys and sessions are rejected\n");
  if (!user.policies.empty()) fmt::print("  policies: {}\n", names_in(user.policies));
  fmt::print("  ARN for bucket policies: {}\n", user.arn);
  if (user.buckets) fmt::print("  owns {}\n", human_count(*user.buckets, "bucket"));
  print_held(user.quota, user.usage);
}

void print_users(const std::vector<api::User>& users) {
  TextTable table(
      {"NAME", "USER", "KEYS", "CAN CREATE BUCKETS", "BUCKETS", "OBJECTS", "SIZE", "QUOTA"});
  std::string footnote;
  for (const api::User& user : users) {
    const UsageCells held = usage_cells(user.usage, footnote);
    table.add({user.name + (user.disabled ? " (disabled)" : ""), user.user_id,
               std::to_string(user.access_keys.size()), user.create_buckets ? "yes" : "no",
               user.buckets ? std::to_string(*user.buckets) : "?", held.objects, held.size,
               quota_text(user.quota, user.usage)});
  }
  fmt::print("{}{}", table.str(), footnote);
}

Exit run_user_quota(const Cli& cli, const std::string& name, const QuotaOptions& options) {
  TRY(const api::Quota quota, requested_quota(options));
  return cli.show(api::kChangeUser, {.user = name, .quota = quota}, print_user);
}

Exit run_user_allow(const Cli& cli, const std::string& name, bool create_buckets) {
  return cli.show(api::kChangeUser, {name, create_buckets}, [](const api::User& user) {
    fmt::print("{} ({}) {} create buckets\n", user.name, user.user_id,
               user.create_buckets ? "may" : "may not");
  });
}

Exit run_user_disable(const Cli& cli, const std::string& name, bool disabled) {
  return cli.show(api::kDisableUser, {name, disabled}, [](const api::User& user) {
    fmt::print("{} is {}\n", user.name, user.disabled ? "disabled" : "enabled");
  });
}

Exit run_user_end_sessions(const Cli& cli, const std::string& name) {
  return cli.show(api::kPutPolicy, {.user = name, .end_sessions = true}, [&name](const auto&) {
    fmt::print("ended all existing sessions of {}\n", name);
  });
}

}  // namespace

void add_user_commands(Command root) {
  Command user = root.group("user", "manage the users who own keys and buckets");
  user.add("list", "list all users who have a key, with their storage usage",
           showing(api::kListUsers, print_users))
      .json();
  auto& named = root.arguments<api::ByUser>();
  auto add = [&](const char* name, const char* help, auto run, auto&... values) {
    Command command = user.add(name, help, run, values...).json();
    return command.option("user", named.user, "the user name or ID").required();
  };
  add("show", "show a user", showing(api::kGetUser, print_user), named);
  auto& limits = root.arguments<QuotaOptions>();
  Command quota = add("quota", "set a combined quota for all of a user's buckets", run_user_quota,
                      named.user, limits);
  add_quota_options(quota, limits).example("covey user quota alice --bytes 100G");
  bool& create_buckets = root.arguments<bool>();
  add("allow",
      "set whether a user may create buckets; omit --create-buckets to revoke the permission",
      run_user_allow, named.user, create_buckets)
      .revokes()
      .example("covey user allow alice --create-buckets")
      .option("--create-buckets", create_buckets, "allow the user to create buckets");
  static constexpr bool kOff = true, kOn = false;
  add("disable", "disable all of a user's keys and sessions; buckets and policies are kept",
      run_user_disable, named.user, kOff)
      .revokes();
  add("enable", "enable a disabled user", run_user_disable, named.user, kOn);
  add("end-sessions", "end all STS sessions of a user or role; access keys remain valid",
      run_user_end_sessions, named.user)
      .revokes()
      .example("covey user end-sessions role/backup");
  add_policy_commands(user);
}

}  // namespace covey

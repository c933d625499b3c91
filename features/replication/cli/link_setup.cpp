// link: accept, add and set.
#include <fmt/format.h>
#include <unistd.h>

#include "cli/terminal_text.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

constexpr int64_t kKeepSecondsMax = int64_t{100} * 365 * 86400;  // the node has the exact limit

Result<Json> link_wish(const LinkOptions& link) {
  Json wish{{"name", link.name}};
  wish["buckets"] = link.buckets, wish["prefixes"] = link.prefixes, wish["owners"] = link.owners;
  if (link.plain) wish["plain"] = true;
  if (link.all_owners) wish["all_owners"] = true;
  if (link.revoke && link.owners.empty() && !link.all_owners)
    return fail(ErrorCode::kInvalid, "--revoke needs --owner USER or --all-owners");
  if (link.revoke) wish["revoke"] = true;
  TRY_STATUS(put_switch(wish, "mirror", link.mirror, link.no_mirror, "--mirror and --no-mirror"));
  TRY_STATUS(
      put_switch(wish, "existing", link.existing, link.only_new, "--existing and --only-new"));
  TRY_STATUS(put_switch(wish, "users", link.users, link.no_users, "--users and --no-users"));
  TRY_STATUS(put_switch(wish, "virtual_hosts", link.virtual_hosts, link.no_virtual_hosts,
                        "--virtual-hosts and --no-virtual-hosts"));
  if (!link.first.empty()) wish["first"] = link.first;
  TRY_STATUS(put_way(wish, link));
  return wish;
}

// As request(). Where a bucket lacks versions it asks the operator, and then sends the wish again.
Json request_with_versions(const CliOptions& options, const std::string& verb, Json wish,
                           int& code) {
  if (options.yes) wish["versions"] = true;
  const Json answer = request(options, "POST", "/v1/links/" + verb, wish, code);
  if (!answer.contains("needs_versions")) return answer;
  fmt::print(stderr,
             "! A link between clusters needs versions, which will be switched on in: {}\n"
             "  What is overwritten or deleted there then takes space until a lifecycle rule "
             "removes it.\n",
             names_in(part_of(answer, "needs_versions")));
  if (!confirmed()) return code = kExitFailed, Json();
  wish["versions"] = true;
  return request(options, "POST", "/v1/links/" + verb, wish, code);
}

// On the other side "localhost" would be the sender itself.
std::string endpoint_for_others(const CliOptions& options) {
  std::string address = own_s3_endpoint(options);
  constexpr std::string_view kLocal = "//localhost:";
  char host[256] = "";
  const size_t at = address.find(kLocal);
  if (at == std::string::npos || ::gethostname(host, sizeof host - 1) != 0) return address;
  return address.replace(at, kLocal.size(), fmt::format("//{}:", host));
}

void print_versions_enabled(const Json& answer) {
  if (const std::string names = names_in(part_of(answer, "versions_enabled")); !names.empty())
    fmt::print("versions are now on in: {}\n", names);
}

void print_accepted(const Json& accepted, const std::string& address) {
  bool backup = false;
  for (const Json& bucket : part_of(accepted, "buckets")) {
    const auto keep_ms = static_cast<int64_t>(number_of(bucket, "keep_removed_ms"));
    backup |= keep_ms > 0;
    fmt::print("{} {} of {}, with versions{}{}\n",
               flag_of(bucket, "made") ? "made the bucket" : "accepts into the bucket",
               text_of(bucket, "bucket"), terminal_text(text_of(bucket, "owner")),
               flag_of(bucket, "lock") ? " and object lock" : "",
               keep_ms > 0 ? "; what the link removes stays for " + human_span(keep_ms) : "");
  }
  print_versions_enabled(accepted);
  const std::string user = text_of(accepted, "user"), secret = text_of(accepted, "secret_key");
  fmt::print("\nuser        {}\naccess key  {}\n", user, text_of(accepted, "access_key"));
  if (secret.empty())
    fmt::print(
        "\nThe key is the same as before. For a new one: covey key create --name {0} --user {0}\n",
        user);
  else
    fmt::print("secret key  {}\n\nThe secret is not shown again.\n", secret);

  std::string options;
  for (const Json& bucket : part_of(accepted, "buckets"))
    options += " --bucket " + text_of(bucket, "bucket");
  if (const std::string region = text_of(accepted, "region"); region != Config().region)
    options += " --region " + region;
  if (backup) options += " --mirror";
  if (flag_of(accepted, "users")) options += " --users";
  fmt::print(
      "\nNext, on the sending cluster, with a name for this one and an address that reaches it:\n"
      "  covey link add NAME {} --key {}{}\n",
      address, text_of(accepted, "access_key"), options);
}

int change_link(const CliOptions& options, const LinkOptions& link, const std::string& verb) {
  const auto wish = link_wish(link);
  if (!wish) return usage_error(wish.error().message);
  int code = kExitOk;
  const Json done = request_with_versions(options, verb, *wish, code);
  if (code != kExitOk) return code;
  if (link.revoke && !link.owners.empty() && flag_of(done, "all_owners"))
    fmt::print(stderr, "! all users may still use it: --all-owners --revoke ends that\n");
  if (options.json) return print_json(done), code;
  const bool existed = flag_of(done, "existed");
  const Json buckets = part_of(done, "buckets");
  fmt::print("{} the link {} to {}\n", existed ? "changed" : "added", link.name,
             text_of(done, "address"));
  for (const Json& bucket : buckets) {
    const std::string said = terminal_text(text_of(bucket, "said"));
    fmt::print("  {} -> {}{}\n", text_of(bucket, "bucket"), terminal_text(text_of(bucket, "there")),
               said.empty() ? "" : " (" + said + ")");
    if (const std::string warning = text_of(bucket, "warning"); !warning.empty())
      fmt::print("  ! {}\n", terminal_text(warning));
  }
  if (const std::string left_out = names_in(part_of(done, "left_out")); !left_out.empty())
    fmt::print("! the other side does not take these, so objects go without them: {}\n", left_out);
  print_versions_enabled(done);
  if (existed) return code;
  if (text_of(done, "address").starts_with("http://"))
    fmt::print(
        stderr,
        "! http:// sends the objects unencrypted: use it only in a network that you trust\n");
  if (buckets.empty())
    fmt::print(
        "The other side is first asked when a bucket gets a rule. Who may give one: {}.\n"
        "Next: covey link set {} --bucket BUCKET\n",
        owners_of(done), link.name);
  else
    fmt::print("Next: covey link status {}\n", link.name);
  return code;
}

}  // namespace

int run_link_accept(const CliOptions& options, const LinkOptions& link) {
  Json wish{{"name", link.name}, {"buckets", link.buckets}, {"owner", link.owner}};
  if (link.lock) wish["lock"] = true;
  const Status users =
      put_switch(wish, "users", link.users, link.no_users, "--users and --no-users");
  if (!users) return usage_error(users.error().message);
  if (!link.keep_removed.empty()) {
    const auto kept = parse_duration(link.keep_removed == "0" ? "0s" : link.keep_removed);
    if (!kept) return usage_error("--keep-removed takes a time such as 30d or 12h, or 0");
    wish["keep_removed_ms"] = 1000 * std::min<int64_t>(kept->count(), kKeepSecondsMax);
  }
  int code = kExitOk;
  Json accepted = request_with_versions(options, "accept", std::move(wish), code);
  if (code != kExitOk) return code;
  accepted["address"] = endpoint_for_others(options);
  if (options.json)
    print_json(accepted);
  else
    print_accepted(accepted, text_of(accepted, "address"));
  return code;
}

int run_link_add(const CliOptions& options, const LinkOptions& link) {
  return change_link(options, link, "add");
}

int run_link_set(const CliOptions& options, const LinkOptions& link) {
  return change_link(options, link, "set");
}

}  // namespace covey

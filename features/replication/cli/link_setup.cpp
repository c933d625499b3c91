// link: accept, add and set.
#include <unistd.h>

#include "cli/print.h"
#include "cli/terminal_text.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/way_options.h"

namespace covey {
namespace {

constexpr int64_t kKeepSecondsMax = int64_t{100} * 365 * 86400;  // the node has the exact limit

struct LinkAcceptOptions {
  api::LinkAcceptRequest request;
  std::string keep_removed;
  FlagPair users;
};

struct LinkChangeOptions : WayOptions {
  api::LinkChange request;
  std::vector<std::string> first;
  bool plain = false;
  FlagPair mirror, existing, users, virtual_hosts;
};

Result<api::LinkChange> link_change_of(const LinkChangeOptions& given) {
  api::LinkChange request = given.request;
  if (given.plain) request.plain = true;
  if (request.revoke && request.owners.empty() && !request.all_owners)
    return usage_error("--revoke requires --owner USER or --all-owners");
  TRY(request.rules.mirror, given.mirror.value("--mirror and --no-mirror"));
  TRY(request.rules.existing, given.existing.value("--existing and --only-new"));
  TRY(request.users, given.users.value("--users and --no-users"));
  TRY(request.remote.virtual_hosts,
      given.virtual_hosts.value("--virtual-hosts and --no-virtual-hosts"));
  if (!given.first.empty()) request.remote.priority = api::LinkPriority{given.first};
  if (const Status put = put_way(request.remote, given); !put)
    return usage_error(put.error().message);
  return request;
}

// Where a bucket lacks versions it asks the operator, and then sends the request again. If the
// operator declines, the answer is the first one.
template <class Request, class Answer>
Result<Answer> ask_with_versions(const Cli& cli, api::Call<Request, Answer> call, Request request) {
  TRY(Answer answer, cli.ask(call, request));
  if (answer.needs_versions.empty()) return answer;
  fmt::print(
      stderr,
      "! Replication between clusters requires versioning, which will be enabled on: {}\n  "
      "Overwritten and deleted objects will then use space until a lifecycle rule removes them.\n",
      names_in(answer.needs_versions));
  if (!confirmed()) return answer;
  request.versions = true;
  return cli.ask(call, request);
}

// On the other side "localhost" would be the sender itself.
std::string endpoint_for_others(const Cli& cli) {
  std::string address = own_s3_endpoint(cli);
  constexpr std::string_view kLocal = "//localhost:";
  char host[256] = "";
  const size_t at = address.find(kLocal);
  if (at == std::string::npos || ::gethostname(host, sizeof host - 1) != 0) return address;
  return address.replace(at, kLocal.size(), fmt::format("//{}:", host));
}

void print_versions_enabled(const std::vector<std::string>& buckets) {
  if (!buckets.empty()) fmt::print("enabled versioning on: {}\n", names_in(buckets));
}

void print_accepted(const api::LinkGrant& accepted, const std::string& address) {
  bool backup = false;
  for (const auto& bucket : accepted.buckets) {
    const int64_t keep_ms = bucket.keep_removed_ms;
    backup |= keep_ms > 0;
    fmt::print(
        "{} {}, owned by {}, with versioning{}{}\n",
        bucket.made ? "created bucket" : "using existing bucket", bucket.bucket,
        terminal_text(bucket.owner), bucket.lock ? " and object lock" : "",
        keep_ms > 0 ? "; data deleted at the source is kept for " + human_span(keep_ms) : "");
  }
  print_versions_enabled(accepted.versions_enabled);
  const std::string user = accepted.user, secret = accepted.secret_key;
  fmt::print("\nuser        {}\naccess key  {}\n", user, accepted.access_key);
  if (secret.empty())
    fmt::print(
        "\nThe key is unchanged. To create a new one, run: covey key create --name {0} --user "
        "{0}\n",
        user);
  else
    fmt::print("secret key  {}\n\nThe secret key will not be shown again.\n", secret);

  std::string options;
  for (const auto& bucket : accepted.buckets) options += " --bucket " + bucket.bucket;
  if (accepted.region != Config().region) options += " --region " + accepted.region;
  if (backup) options += " --mirror";
  if (accepted.users) options += " --users";
  fmt::print(
      "\nNext, run this on the source cluster. Choose a NAME for the link, and use an address that "
      "the source can reach:\n  covey link add NAME {} --key {}{}\n",
      address, accepted.access_key, options);
}

void print_link_changed(const api::Link& link, const api::LinkStored& stored) {
  fmt::print("{} link {} to {}\n", stored.existed ? "updated" : "added", link.name, link.address);
  for (const api::LinkGreeting& bucket : stored.buckets) {
    const std::string said = terminal_text(bucket.said);
    fmt::print("  {} -> {}{}\n", bucket.bucket, terminal_text(bucket.there),
               said.empty() ? "" : " (" + said + ")");
    if (!bucket.warning.empty()) fmt::print("  ! {}\n", terminal_text(bucket.warning));
  }
  if (const std::string left_out = names_in(link.left_out); !left_out.empty())
    fmt::print("! the destination does not support {}, so objects are replicated without them\n",
               left_out);
  print_versions_enabled(stored.versions_enabled);
  if (stored.existed) return;
  if (link.address.starts_with("http://"))
    fmt::print(stderr, "! http:// sends objects unencrypted; use it only on a trusted network\n");
  if (stored.buckets.empty())
    fmt::print(
        "The destination will not be contacted until a bucket has a rule for this link. Users who "
        "may add rules: {}.\nNext: covey link set {} --bucket BUCKET\n",
        owners_of(link.all_owners, link.owners), link.name);
  else
    fmt::print("Next: covey link status {}\n", link.name);
}

Exit run_link_change(const Cli& cli, decltype(api::kAddLink) call, const LinkChangeOptions& given) {
  TRY(const api::LinkChange request, link_change_of(given));
  TRY(const api::LinkChanged answer, ask_with_versions(cli, call, request));
  if (!answer.stored) return kExitFailed;
  if (request.revoke && !request.owners.empty() && answer.link.all_owners)
    fmt::print(stderr,
               "! all users may still use this link; to revoke that permission, use --all-owners "
               "--revoke\n");
  cli.json ? print_json(answer) : print_link_changed(answer.link, *answer.stored);
  return kExitOk;
}

Exit run_link_accept(const Cli& cli, const LinkAcceptOptions& given) {
  api::LinkAcceptRequest request = given.request;
  TRY(request.users, given.users.value("--users and --no-users"));
  if (!given.keep_removed.empty()) {
    const auto kept = parse_duration(given.keep_removed == "0" ? "0s" : given.keep_removed);
    if (!kept)
      return usage_error(
          "invalid value for --keep-removed: expected a duration such as 30d or 12h, or 0");
    request.keep_removed_ms = 1000 * std::min<int64_t>(kept->count(), kKeepSecondsMax);
  }
  TRY(api::LinkAccepted answer, ask_with_versions(cli, api::kAcceptLink, request));
  if (!answer.grant) return kExitFailed;
  answer.address = endpoint_for_others(cli);
  cli.json ? print_json(answer) : print_accepted(*answer.grant, answer.address);
  return kExitOk;
}

void add_link_accept(Command link) {
  auto& given = link.arguments<LinkAcceptOptions>();
  api::LinkAcceptRequest& request = given.request;
  link.add("accept",
           "on the destination cluster, create the buckets and a key that can only replicate to "
           "them",
           run_link_accept, given)
      .example(
          "covey link accept edge --bucket cameras --owner alice\n"
          "  covey link accept office --bucket files --keep-removed 30d")
      .json()
      .option("link", request.name, "a name for the source cluster; its user is link-NAME")
      .required()
      .repeatable("--bucket", request.buckets,
                  "a destination bucket, created if it does not exist (repeatable)")
      .option("--owner", request.owner,
              "the user who owns the new buckets (default: the only user)")
      .option("--lock", request.lock, "enable object lock, which is required if the source uses it")
      .option("--keep-removed", given.keep_removed,
              "use the buckets as a backup: keep data deleted at the source for this long, such as "
              "30d; 0 turns this off")
      .option("--users", given.users.on,
              "also allow the source to replicate users, policies and bucket settings")
      .option("--no-users", given.users.off, "revoke the permission granted by --users")
      .option("--yes", request.versions, "enable versioning without confirmation");
}

Command with_link_settings(Command command, LinkChangeOptions& given, bool adds) {
  api::LinkChange& request = given.request;
  with_link_name(command, request.name);
  Command address = command.option("address", given.address,
                                   "the S3 endpoint of the destination: https://HOST:PORT");
  if (adds) address.required();
  Command key =
      command.option("--key", given.key,
                     "the access key for the remote store; the command prompts for its secret");
  if (adds) key.required();
  return command.option("--secret-file", given.secret_file, "read the secret from this file")
      .repeatable("--bucket", request.buckets,
                  "replicate this bucket; use HERE=THERE if the destination bucket has a different "
                  "name (repeatable)")
      .repeatable("--prefix", request.rules.prefixes,
                  "replicate only keys with this prefix (repeatable)")
      .option("--mirror", given.mirror.on,
              "also replicate version deletions and lifecycle deletions")
      .option("--only-new", given.existing.off, "skip existing objects")
      .option("--plain", given.plain,
              "replicate to a generic S3 store, which receives only current versions")
      .option("--region", given.region, "the region of the remote store (default: us-east-1)")
      .option("--ca", given.ca, "a PEM file of trusted CA certificates (default: the system CAs)")
      .option("--virtual-hosts", given.virtual_hosts.on, "use virtual-hosted-style requests")
      .option("--bandwidth", given.bandwidth,
              "the maximum transfer rate for the whole cluster, such as 20Mbit or 2MB per second "
              "(default: unlimited)")
      .option("--hours", given.hours,
              "replicate only during these hours in each node's time zone, such as 22:00-06:00 "
              "(default: all)")
      .repeatable("--first", given.first,
                  "replicate keys with this prefix first (repeatable; default: the most recent "
                  "changes first)")
      .option("--users", given.users.on,
              "also replicate users, policies and the settings of linked buckets")
      .repeatable("--owner", request.owners,
                  "allow this user to use the link in replication rules (repeatable)")
      .option("--all-owners", request.all_owners, "like --owner, but for all users")
      .option("--yes", request.versions, "enable versioning without confirmation");
}

}  // namespace

void add_link_setup(Command link) {
  add_link_accept(link);
  auto& given = link.arguments<LinkChangeOptions>();
  const Command add =
      link.add("add", "on the source cluster, add a replication link and start replicating buckets",
               run_link_change, api::kAddLink, given);
  with_link_settings(add, given, true)
      .example(
          "covey link add core https://core.example.net:3900 --key CV... --bucket cameras\n"
          "  covey link add cloud https://s3.example.net --plain --key AK... --bucket "
          "photos=our-photos");
  const Command set = link.add("set", "change a link or its rules; omitted settings are unchanged",
                               run_link_change, api::kSetLink, given);
  with_link_settings(set, given, false)
      .example(
          "covey link set core --bandwidth 20Mbit --hours 22:00-06:00\n"
          "  covey link set core --bandwidth unlimited --hours all --first ''\n"
          "  covey link set core --bucket logs --prefix 2026/")
      .option("--no-mirror", given.mirror.off, "turn off --mirror")
      .option("--existing", given.existing.on, "turn off --only-new")
      .option("--no-virtual-hosts", given.virtual_hosts.off, "turn off --virtual-hosts")
      .option("--no-users", given.users.off, "turn off --users")
      .option("--revoke", given.request.revoke,
              "revoke the permissions specified with --owner or --all-owners");
}

}  // namespace covey

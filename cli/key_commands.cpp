// key: the access keys of S3 users.
#include "base/os/saved_text.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/secret_input.h"
#include "cli/terminal_text.h"
#include "config/times.h"
#include "report/json.h"
#include "store/iam/ready_made.h"

namespace covey {
namespace {

constexpr size_t kKeyPolicyFileBytesMax = 60 << 10;

struct KeyOptions {
  api::NewKey key;
  std::string user_id, expires;
  bool no_buckets = false;

  Result<api::NewKey> request() const {
    api::NewKey request = key;
    request.create_buckets = !no_buckets;
    if (!user_id.empty()) request.user = request.new_user_id = user_id;
    if (key.name.empty() && key.user.empty())
      return usage_error(
          "specify --name to create a user, or --user to add a key to an existing user");
    if (const auto time = parse_time(expires))
      request.expires_ms = time->ms;
    else if (const auto valid = parse_duration(expires); valid && valid->count() > 0)
      request.valid_ms = std::min<int64_t>(valid->count(), UINT32_MAX) * 1000;
    else if (!expires.empty())
      return usage_error(
          "invalid value for --expires: expected a duration such as 12h or 90d, or a date such as "
          "2027-06-30");
    if (key.policy.empty() || !ready_made_policy(key.policy).empty()) return request;
    const Result<std::string> document = read_saved_text(key.policy, kKeyPolicyFileBytesMax);
    if (!document || trim_space(*document).empty())
      return usage_error("--policy must be readonly, readwrite, writeonly or a policy file: " +
                         (document ? key.policy + " is empty" : document.error().message));
    request.policy = *document;
    return request;
  }
};

// Empty for a key without any.
std::string limits_text(const api::KeyLimits& limits) {
  std::string text;
  auto line = [&text](const char* name, const std::string& value) {
    if (!value.empty()) text += fmt::format("{:<12}{}\n", name, terminal_text(value));
  };
  if (limits.state != "active") line("state", limits.state);
  line("label", limits.label), line("description", limits.description);
  if (limits.expires_ms != 0) line("expires", human_time(limits.expires_ms));
  if (!limits.policy.empty()) line("policy", dump(parse_json(limits.policy)));
  return text;
}

// A node of an earlier release would ignore the limits, and make a key that has none.
Result<api::KeyPair> make_key(const Cli& cli, const api::NewKey& request) {
  TRY(api::KeyPair made, cli.ask(api::kCreateKey, request));
  const bool is_limited = !request.policy.empty() || !request.buckets.empty() ||
                          request.expires_ms != 0 || request.valid_ms != 0;
  if (!is_limited || !made.limits.state.empty()) return made;
  TRY_STATUS(cli.ask(api::kDeleteKey, {made.access_key, true}));
  return fail(ErrorCode::kNotImplemented,
              "the node is running an older release that does not support key restrictions; "
              "restart it with this release");
}

Exit run_key_create(const Cli& cli, const KeyOptions& options) {
  TRY(const api::NewKey request, options.request());
  TRY(const api::KeyPair key, make_key(cli, request));
  if (request.user.empty() && request.buckets.empty() && !ready_made_policy(request.policy).empty())
    fmt::print(stderr,
               "! the {} policy applies to the buckets of all users; use --bucket to restrict it\n",
               request.policy);
  if (cli.json) return print_json(key), kExitOk;
  fmt::print(
      "access key  {}\nsecret key  {}\nuser        {} ({})\n{}\nThe secret key will not be shown "
      "again.\n",
      key.access_key, key.secret_key, key.owner.name, key.owner.user_id, limits_text(key.limits));
  return kExitOk;
}

Exit run_key_import(const Cli& cli, const KeyOptions& options) {
  TRY(api::NewKey request, options.request());
  const Result<std::string> given = secret_from_stdin("secret key", Blanks::kKept);
  if (!given) return usage_error(given.error().message);
  request.secret_key = given->substr(0, given->find_last_not_of(" \r") + 1);
  warn_of_blanks("secret key", request.secret_key);
  TRY(const api::KeyPair pair, make_key(cli, request));
  const api::Key key{pair.access_key, pair.owner, pair.limits};  // without the secret
  cli.json ? print_json(key) : fmt::print("imported {} for {}\n", key.access_key, key.owner.name);
  return kExitOk;
}

std::string limits_in_short(const api::KeyLimits& limits) {
  std::vector<std::string> notes{
      limits.state == "active" ? "" : limits.state,
      limits.expires_ms ? "expires " + human_time(limits.expires_ms) : "",
      limits.policy.empty() ? "" : "key policy", limits.label, limits.description};
  std::erase(notes, "");
  return names_in(notes);
}

void print_keys(const std::vector<api::Key>& keys) {
  const bool any_limits = std::ranges::any_of(
      keys, [](const api::Key& key) { return !limits_in_short(key.limits).empty(); });
  TextTable table(
      {"ACCESS KEY", "NAME", "USER", "CAN CREATE BUCKETS", "CREATED", any_limits ? "NOTES" : ""});
  for (const auto& [access_key, owner, limits] : keys)
    table.add({access_key, owner.name, owner.user_id, owner.create_buckets ? "yes" : "no",
               human_time(owner.created_ms), limits_in_short(limits)});
  fmt::print("{}", table.str());
}

void print_key(const api::KeyDetails& details) {
  const auto& [access_key, owner, limits] = details.key;
  fmt::print("access key  {}\nname        {}\nuser        {}\nbuckets     {}\ncreated     {}\n",
             access_key, owner.name, owner.user_id,
             owner.create_buckets ? "creation allowed" : "creation not allowed",
             human_time(owner.created_ms));
  fmt::print("{}", limits_text(limits));
}

Exit run_key_change(const Cli& cli, const std::string& access_key, bool disabled) {
  return cli.show(api::kChangeKey, {access_key, disabled}, [](const api::Key& key) {
    fmt::print("key {} (user {}): {}\n", key.access_key, key.owner.name, key.limits.state);
  });
}

Exit run_key_delete(const Cli& cli, api::KeyRequest request) {
  if (!request.accepted) {
    TRY(const api::KeyDetails details, cli.ask(api::kGetKey, request));
    for (const std::string& bucket : details.only_key_for)
      fmt::print(stderr, "! bucket {} belongs to {}, who has no other access key\n", bucket,
                 details.key.owner.name);
    if (!details.only_key_for.empty() && !confirmed()) return kExitFailed;
    request.accepted = true;
  }
  return cli.show(api::kDeleteKey, request, [](const api::Key& key) {
    fmt::print("deleted key {} (user {})\n", key.access_key, key.owner.name);
  });
}

}  // namespace

void add_key_commands(Command root) {
  Command key = root.group("key", "manage S3 access keys");
  auto& options = root.arguments<KeyOptions>();
  Command create =
      key.add("create", "create a key; its secret is shown only once", run_key_create, options);
  create
      .example(
          "covey key create --name backup\n"
          "  covey key create --name viewer --policy readonly --bucket photos --expires 90d")
      .json();
  Command take = key.add("import", "import an existing key; its secret is read from standard input",
                         run_key_import, options);
  take.example("covey key import --access-key AKIA... --name old --secret-key-stdin < file")
      .json()
      .option("--access-key", options.key.access_key, "the key to import")
      .required()
      .option("--secret-key-stdin", root.arguments<bool>(),
              "read the secret from standard input without prompting");
  for (Command command : {create, take})
    command
        .option("--name", options.key.name,
                "the user name, which S3 shows as DisplayName (required without --user)")
        .option("--user", options.key.user, "assign the key to an existing user, by name or ID")
        .option("--new-user-id", options.key.new_user_id,
                "the ID for the new user, such as an ID from another system")
        .option("--user-id", options.user_id,
                "deprecated: acts as --user if the user exists, otherwise as --new-user-id")
        .option("--no-create-buckets", options.no_buckets,
                "do not allow the user to create buckets")
        .option("--policy", options.key.policy,
                "restrict the key to a policy: readonly, readwrite, writeonly or a policy file; a "
                "new user is also granted this policy")
        .not_empty()
        .repeatable("--bucket", options.key.buckets,
                    "limit --policy (default: readwrite) to this bucket (repeatable)")
        .not_empty()
        .option("--expires", options.expires,
                "when the key expires: a duration such as 90d, or a date such as 2027-06-30")
        .not_empty()
        .option("--description", options.key.description, "a description of the key");
  key.add("list", "list all keys, without secrets", showing(api::kListKeys, print_keys)).json();
  auto& named = root.arguments<api::KeyRequest>();
  Command show =
      key.add("show", "show a key, without its secret", showing(api::kGetKey, print_key), named);
  Command drop = key.add("delete", "delete a key", run_key_delete, named);
  static constexpr bool kOff = true, kOn = false;
  Command disable = key.add("disable", "disable a key and its sessions until it is enabled again",
                            run_key_change, named.access_key, kOff);
  Command enable =
      key.add("enable", "enable a disabled key", run_key_change, named.access_key, kOn);
  for (Command command : {show, drop, disable, enable})
    command.json()
        .option("access-key", named.access_key, "the access key, as shown by `covey key list`")
        .required();
  for (Command command : {drop, disable}) command.revokes();
  drop.option("--yes", named.accepted,
              "skip confirmation, even if this is a bucket owner's last key");
}

}  // namespace covey

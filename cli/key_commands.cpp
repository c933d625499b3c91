// key: the access keys of S3 users.
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/secret_input.h"

namespace covey {
namespace {

struct KeyOptions {
  api::NewKey key;
  std::string user_id;
  bool no_buckets = false;

  api::NewKey request() const {
    api::NewKey request = key;
    request.create_buckets = !no_buckets;
    if (!user_id.empty()) request.user = request.new_user_id = user_id;
    return request;
  }
};

Exit run_key_create(const Cli& cli, const KeyOptions& options) {
  return cli.show(api::kCreateKey, options.request(), [](const api::KeyPair& key) {
    fmt::print(
        "access key  {}\nsecret key  {}\nuser        {} ({})\n\nThe secret is not shown again.\n",
        key.access_key, key.secret_key, key.owner.name, key.owner.user_id);
  });
}

Exit run_key_import(const Cli& cli, const KeyOptions& options) {
  const Result<std::string> given = secret_from_stdin("secret key", Blanks::kKept);
  if (!given) return usage_error(given.error().message);
  api::NewKey request = options.request();
  request.secret_key = given->substr(0, given->find_last_not_of(" \r") + 1);
  warn_of_blanks("secret key", request.secret_key);
  TRY(const api::KeyPair pair, cli.ask(api::kCreateKey, request));
  const api::Key key{pair.access_key, pair.owner};  // without the secret
  cli.json ? print_json(key) : fmt::print("imported {} for {}\n", key.access_key, key.owner.name);
  return kExitOk;
}

void print_keys(const std::vector<api::Key>& keys) {
  TextTable table({"ACCESS KEY", "NAME", "USER", "MAY CREATE BUCKETS", "MADE"});
  for (const auto& [access_key, owner] : keys)
    table.add({access_key, owner.name, owner.user_id, owner.create_buckets ? "yes" : "no",
               human_time(owner.created_ms)});
  fmt::print("{}", table.str());
}

void print_key(const api::KeyDetails& details) {
  const auto& [access_key, owner] = details.key;
  fmt::print("access key  {}\nname        {}\nuser        {}\nbuckets     {}\nmade        {}\n",
             access_key, owner.name, owner.user_id,
             owner.create_buckets ? "may create" : "may not create", human_time(owner.created_ms));
}

Exit run_key_delete(const Cli& cli, api::KeyRequest request) {
  if (!request.accepted) {
    TRY(const api::KeyDetails details, cli.ask(api::kGetKey, request));
    for (const std::string& bucket : details.only_key_for)
      fmt::print(stderr, "! {} belongs to {}, who has no other key\n", bucket,
                 details.key.owner.name);
    if (!details.only_key_for.empty() && !confirmed()) return kExitFailed;
    request.accepted = true;
  }
  return cli.show(api::kDeleteKey, request, [](const api::Key& key) {
    fmt::print("deleted {} of {}\n", key.access_key, key.owner.name);
  });
}

}  // namespace

void add_key_commands(Command root) {
  Command key = root.group("key", "access keys of S3 users");
  auto& options = root.arguments<KeyOptions>();
  Command create =
      key.add("create", "create a key; its secret is shown only once", run_key_create, options);
  create.example("covey key create --name backup").json();
  Command take = key.add("import", "import an existing key; its secret is read from standard input",
                         run_key_import, options);
  take.example("covey key import --access-key AKIA... --name old --secret-key-stdin < file")
      .json()
      .option("--access-key", options.key.access_key, "the key to import")
      .required()
      .option("--secret-key-stdin", root.arguments<bool>(),
              "read the secret from standard input without asking");
  for (Command command : {create, take})
    command
        .option("--name", options.key.name,
                "the name of the key's user; S3 shows it as DisplayName")
        .required()
        .option("--user", options.key.user, "give the key to an existing user, by name or id")
        .option("--new-user-id", options.key.new_user_id,
                "give the new user this id, such as the id from another system")
        .option("--user-id", options.user_id,
                "deprecated: --user if that user exists, else --new-user-id")
        .option("--no-create-buckets", options.no_buckets, "the user may not create buckets");
  key.add("list", "list all keys, without secrets", showing(api::kListKeys, print_keys)).json();
  auto& named = root.arguments<api::KeyRequest>();
  Command show =
      key.add("show", "show a key, without its secret", showing(api::kGetKey, print_key), named);
  Command drop = key.add("delete", "delete a key", run_key_delete, named);
  for (Command command : {show, drop})
    command.json()
        .option("access-key", named.access_key, "the key, as `covey key list` shows it")
        .required();
  drop.option("--yes", named.accepted, "do not ask, even if a bucket's owner has no other key");
}

}  // namespace covey

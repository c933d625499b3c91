// event target: add, allow, test and remove.
#include "cli/print.h"
#include "cli/secret_input.h"
#include "cli/terminal_text.h"
#include "features/events/cli/event_commands.h"
#include "features/events/targets/kind.h"

namespace covey {
namespace {

constexpr uint64_t kTimeoutMsAskedMax = 3'600'000;  // the node has the exact limit

// The options of `add` that do not go into the request as they are.
struct TargetInput {
  std::map<std::string, std::string> addresses;  // by kind; empty: not given
  std::string timeout, ca_file, signing_key_file;
  bool queue = false, password_on_stdin = false;
};

Status read_target_input(const TargetInput& input, api::NewTarget& request) {
  size_t kinds = input.queue ? 1 : 0;
  if (input.queue) request.kind = "queue";
  for (const auto& [kind, address] : input.addresses)
    if (!address.empty()) ++kinds, request.kind = kind, request.secrets.address = address;
  if (kinds != 1) return fail(ErrorCode::kInvalid, "specify exactly one of " + kind_options());
  if (!input.timeout.empty()) {
    const auto timeout = parse_milliseconds(input.timeout);
    if (!timeout || timeout->count() <= 0)
      return fail(ErrorCode::kInvalid,
                  "invalid value for --timeout: expected a duration such as 500ms or 10s");
    request.timeout_ms = std::min(static_cast<uint64_t>(timeout->count()), kTimeoutMsAskedMax);
  }
  if (!input.ca_file.empty()) {
    TRY(request.ca, certificates_file(input.ca_file));
  }
  if (!input.signing_key_file.empty()) {
    TRY(request.secrets.signing_key, secret_file("--signing-key-file", input.signing_key_file));
  }
  if (input.password_on_stdin) {
    TRY(request.secrets.password, secret_from_stdin("password", Blanks::kKept));
    warn_of_blanks("password", request.secrets.password);
  }
  return {};
}

void print_new_target(const api::AddedTarget& added) {
  const api::Target& target = added.target;
  const std::string &name = target.name, &key = added.signing_key, &url = added.queue_url;
  fmt::print("{} {}\nARN          {}\n", added.replaced ? "replaced" : "added", name, target.arn);
  if (!url.empty()) fmt::print("queue URL    {}\n", url);
  fmt::print("owners       {}\n", owners_of(target.all_owners, target.owners));
  if (!key.empty())
    fmt::print("signing key  {}\n\nThe signing key will not be shown again.\n", key);
  fmt::print("\nNext:\n");
  if (!target.all_owners && target.owners.empty())
    fmt::print("  allow a user's buckets:       covey event target allow {} --owner USER\n", name);
  if (url.empty())
    fmt::print("  send a test event:            covey event target test {}\n", name);
  else if (target.readers.empty())
    fmt::print("  allow a reader:               covey event target allow {} --reader USER\n", name);
  if (!url.empty())
    fmt::print("  read the queue:               aws sqs receive-message --queue-url {}\n", url);
  if (added.replaced) return;
  fmt::print(
      "  add a notification rule as the bucket owner:\n"
      "    mc event add ALIAS/BUCKET {0} --event put,delete\n"
      "    aws s3api put-bucket-notification-configuration --bucket BUCKET "
      "--notification-configuration \\\n"
      "      '{{\"QueueConfigurations\": [{{\"QueueArn\": \"{0}\", \"Events\": "
      "[\"s3:ObjectCreated:*\"]}}]}}'\n",
      target.arn);
}

Exit run_target_add(const Cli& cli, api::NewTarget request, const TargetInput& input) {
  if (const Status read = read_target_input(input, request); !read)
    return usage_error(read.error().message);
  TRY(api::AddedTarget added, cli.ask(api::kAddTarget, request));
  if (input.queue) added.queue_url = own_s3_endpoint(cli) + "/000000000000/" + request.name;
  for (const std::string& warning : added.warnings) fmt::print(stderr, "! {}\n", warning);
  cli.json ? print_json(added) : print_new_target(added);
  return kExitOk;
}

Exit run_target_allow(const Cli& cli, const api::TargetGrant& request) {
  if (request.users.owners.empty() && request.users.readers.empty() && !request.users.all_owners)
    return usage_error("specify --owner USER, --all-owners or --reader USER");
  TRY(const api::Target target, cli.ask(api::kAllowTarget, request));
  if (request.revoke && !request.users.owners.empty() && target.all_owners)
    fmt::print(stderr,
               "! all users may still use this target; to revoke that permission, use --all-owners "
               "--revoke\n");
  if (cli.json) return print_json(target), kExitOk;
  fmt::print("{} accepts events from buckets owned by {}\n", request.name,
             owners_of(target.all_owners, target.owners));
  if (const std::string readers = names_in(target.readers); !readers.empty())
    fmt::print("the queue can be read by {}\n", readers);
  return kExitOk;
}

Exit run_target_test(const Cli& cli, const api::ByName& request) {
  TRY(const api::TargetTest test, cli.ask(api::kTestTarget, request));
  std::string what = "did not accept the test event";
  if (test.outcome == "refused") what = "rejected the test event";
  if (test.outcome == "taken") what = "accepted the test event in " + human_span(test.took_ms);
  if (!test.said.empty()) what += ": " + terminal_text(test.said);
  cli.json ? print_json(test) : fmt::print("{} {}\n", request.name, what);
  return test.outcome == "taken" ? kExitOk : kExitFailed;
}

Exit run_target_remove(const Cli& cli, const api::TargetRemoval& request) {
  for (size_t left_before = SIZE_MAX;;) {
    TRY(const api::RemovedTarget done, cli.ask(api::kRemoveTarget, request));
    if (done.removed) {
      cli.json ? print_json(done) : fmt::print("removed {}\n", request.name);
      return kExitOk;
    }
    const size_t left = done.buckets.size();
    if (request.rules && left < std::exchange(left_before, left)) continue;
    fmt::print(stderr,
               "covey: target {} is still used by bucket rules in: {}\nUse --yes to remove these "
               "rules as well. Pending events will be lost.\n",
               request.name, names_in(done.buckets));
    return kExitFailed;
  }
}

void add_user_options(Command command, api::TargetUsers& users) {
  command
      .repeatable("--owner", users.owners,
                  "allow this user's buckets to send events to the target (repeatable)")
      .option("--all-owners", users.all_owners, "like --owner, but for all users")
      .repeatable("--reader", users.readers,
                  "allow this user, or role/NAME, to read the queue (repeatable)");
}

void add_new_target_command(Command group) {
  auto& request = group.arguments<api::NewTarget>();
  auto& input = group.arguments<TargetInput>();
  Command add = group.add("add", "add a target; a webhook's signing key is shown only once",
                          run_target_add, request, input);
  add.example(
      "covey event target add kitchen --webhook https://hooks.example.net/s3 --owner alice\n"
      "  covey event target add jobs --queue --owner alice --reader worker\n"
      "  covey event target add bus --mqtt mqtts://mqtt.example.net --topic s3 --user covey "
      "--password-stdin < file");
  with_target(add, request.name);
  for (const TargetKind& kind : target_kinds()) {
    if (kind.dial)
      add.option(kind.option, input.addresses[kind.name], kind.help);
    else
      add.option(kind.option, input.queue, kind.help);
  }
  add.option("--topic", request.topic,
             "the Kafka or MQTT topic, NATS subject, AMQP routing key or Redis stream")
      .option("--exchange", request.exchange, "the AMQP exchange")
      .option("--format", request.format, "the message format: aws (default) or minio")
      .option("--user", request.user, "the user name for authenticating to the target")
      .option("--password-stdin", input.password_on_stdin,
              "read the password from standard input; without --user, it is used as a token")
      .option("--ca", input.ca_file,
              "a PEM file of trusted CA certificates (default: the system CAs)")
      .option("--sasl", request.sasl,
              "the Kafka SASL mechanism: plain, scram-sha-256 or scram-sha-512")
      .option("--mqtt5", request.mqtt5, "use MQTT 5 instead of 3.1.1")
      .option("--connections", request.connections, "the maximum number of connections per node")
      .option("--timeout", input.timeout, "how long to wait for the target to respond, such as 10s")
      .option("--batch", request.batch, "the maximum number of records per webhook request")
      .option("--max-length", request.max_length,
              "trim the Redis stream to approximately this many entries")
      .option("--signing-key-file", input.signing_key_file,
              "sign webhook requests with the key (whsec_...) in this file (default: a new key)")
      .option("--replace", request.replace,
              "replace an existing target and keep its events; its signing key, owners and readers "
              "are kept unless you specify new ones");
  add_user_options(add, request.users);
}

}  // namespace

void add_target_commands(Command event) {
  const Command group =
      event.group("target", "manage event targets: webhooks, brokers and built-in queues");
  add_new_target_command(group);
  auto& all = group.arguments<api::TargetQuery>();
  group
      .add("list", "list the targets with their number of pending events and last error",
           run_target_list, all)
      .json();
  auto& grant = group.arguments<api::TargetGrant>();
  const Command allow =
      group.add("allow", "manage access to targets and queues", run_target_allow, grant);
  with_target(allow, grant.name)
      .example("covey event target allow kitchen --owner alice")
      .option("--revoke", grant.revoke, "revoke these permissions");
  add_user_options(allow, grant.users);
  auto& target = group.arguments<api::ByName>();
  const Command test = group.add(
      "test", "send a test event from this node; exits with status 0 if the target accepts it",
      run_target_test, target);
  with_target(test, target.name).example("covey event target test kitchen");
  auto& removal = group.arguments<api::TargetRemoval>();
  const Command remove =
      group.add("remove", "remove a target that no bucket rule uses", run_target_remove, removal);
  with_target(remove, removal.name)
      .example("covey event target remove kitchen")
      .option("--yes", removal.rules,
              "also remove the bucket rules that use it; pending events are lost");
}

}  // namespace covey

// event target: add, allow, test and remove.
#include <fmt/format.h>

#include "cli/secret_input.h"
#include "cli/terminal_text.h"
#include "features/events/cli/event_commands.h"
#include "features/events/targets/kind.h"

namespace covey {
namespace {

constexpr uint64_t kTimeoutMsAskedMax = 3'600'000;  // the node has the exact limit

Json users_wish(const EventOptions& event) {
  Json wish;
  wish["name"] = event.target;
  wish["owners"] = event.owners, wish["readers"] = event.readers;
  if (event.all_owners) wish["all_owners"] = true;
  return wish;
}

Result<Json> target_wish(const EventOptions& event) {
  Json wish = users_wish(event), secrets = Json::object();
  size_t kinds = event.queue ? 1 : 0;
  if (event.queue) wish["kind"] = "queue";
  for (const auto& [kind, address] : event.addresses)
    if (!address.empty()) ++kinds, wish["kind"] = kind, secrets["address"] = address;
  if (kinds != 1)
    return fail(ErrorCode::kInvalid, "a target needs exactly one of " + kind_options());
  wish["format"] = event.format, wish["topic"] = event.topic, wish["exchange"] = event.exchange;
  wish["user"] = event.user, wish["sasl"] = event.sasl;
  if (event.mqtt5) wish["mqtt5"] = true;
  if (event.replace) wish["replace"] = true;
  if (event.connections > 0) wish["connections"] = event.connections;
  if (event.batch > 0) wish["batch"] = event.batch;
  if (event.max_length > 0) wish["max_length"] = event.max_length;
  if (!event.timeout.empty()) {
    const auto timeout = parse_milliseconds(event.timeout);
    if (!timeout || timeout->count() <= 0)
      return fail(ErrorCode::kInvalid, "--timeout takes a time such as 500ms or 10s");
    wish["timeout_ms"] = std::min(static_cast<uint64_t>(timeout->count()), kTimeoutMsAskedMax);
  }
  if (!event.ca.empty()) {
    TRY(wish["ca"], certificates_file(event.ca));
  }
  if (!event.signing_key_file.empty()) {
    TRY(secrets["signing_key"], secret_file("--signing-key-file", event.signing_key_file));
  }
  if (event.password_on_stdin) {
    TRY(const std::string password, secret_from_stdin("password", Blanks::kKept));
    warn_of_blanks("password", password);
    secrets["password"] = password;
  }
  wish["secrets"] = std::move(secrets);
  return wish;
}

void print_new_target(const Json& target) {
  const std::string name = text_of(target, "name"), arn = text_of(target, "arn");
  const std::string key = text_of(target, "signing_key"), url = text_of(target, "queue_url");
  const bool replaced = flag_of(target, "replaced");
  fmt::print("{} {}\nARN          {}\n", replaced ? "replaced" : "added", name, arn);
  if (!url.empty()) fmt::print("queue URL    {}\n", url);
  fmt::print("owners       {}\n", owners_of(target));
  if (!key.empty()) fmt::print("signing key  {}\n\nThe signing key is not shown again.\n", key);
  fmt::print("\nNext:\n");
  if (!flag_of(target, "all_owners") && part_of(target, "owners").empty())
    fmt::print("  let a user's buckets use it:  covey event target allow {} --owner USER\n", name);
  if (url.empty())
    fmt::print("  try it:                       covey event target test {}\n", name);
  else if (part_of(target, "readers").empty())
    fmt::print("  let a user read it:           covey event target allow {} --reader USER\n", name);
  if (!url.empty())
    fmt::print("  read it:                      aws sqs receive-message --queue-url {}\n", url);
  if (replaced) return;
  fmt::print(
      "  give a bucket a rule, as its owner:\n"
      "    mc event add ALIAS/BUCKET {0} --event put,delete\n"
      "    aws s3api put-bucket-notification-configuration --bucket BUCKET "
      "--notification-configuration \\\n"
      "      '{{\"QueueConfigurations\": [{{\"QueueArn\": \"{0}\", \"Events\": "
      "[\"s3:ObjectCreated:*\"]}}]}}'\n",
      arn);
}

}  // namespace

int run_target_add(const CliOptions& options, const EventOptions& event) {
  const auto wish = target_wish(event);
  if (!wish) return usage_error(wish.error().message);
  int code = kExitOk;
  Json target = request(options, "POST", "/v1/targets/add", *wish, code);
  if (code != kExitOk) return code;
  if (event.queue) target["queue_url"] = own_s3_endpoint(options) + "/000000000000/" + event.target;
  for (const Json& warning : part_of(target, "warnings"))
    fmt::print(stderr, "! {}\n", warning.get<std::string>());
  if (options.json)
    print_json(target);
  else
    print_new_target(target);
  return code;
}

int run_target_allow(const CliOptions& options, const EventOptions& event) {
  if (event.owners.empty() && event.readers.empty() && !event.all_owners)
    return usage_error("say who: --owner USER, --all-owners or --reader USER");
  Json wish = users_wish(event);
  if (event.revoke) wish["revoke"] = true;
  int code = kExitOk;
  const Json target = request(options, "POST", "/v1/targets/allow", wish, code);
  if (code != kExitOk) return code;
  if (event.revoke && !event.owners.empty() && flag_of(target, "all_owners"))
    fmt::print(stderr, "! all users may still use it: --all-owners --revoke ends that\n");
  if (options.json) return print_json(target), code;
  fmt::print("{} takes events from the buckets of {}\n", event.target, owners_of(target));
  if (const std::string readers = names_in(part_of(target, "readers")); !readers.empty())
    fmt::print("it may be read by {}\n", readers);
  return code;
}

int run_target_test(const CliOptions& options, const EventOptions& event) {
  int code = kExitOk;
  const Json test = request(options, "POST", "/v1/targets/test", {{"name", event.target}}, code);
  if (code != kExitOk) return code;
  const std::string outcome = text_of(test, "outcome"), said = terminal_text(text_of(test, "said"));
  std::string what = "did not take the test event";
  if (outcome == "refused") what = "refused the test event";
  if (outcome == "taken")
    what = "took the test event in " + human_span(static_cast<int64_t>(number_of(test, "took_ms")));
  if (options.json)
    print_json(test);
  else
    fmt::print("{} {}{}\n", event.target, what, said.empty() ? "" : ": " + said);
  return outcome == "taken" ? kExitOk : kExitFailed;
}

int run_target_remove(const CliOptions& options, const EventOptions& event) {
  const Json wish{{"name", event.target}, {"rules", options.yes}};
  for (size_t left_before = SIZE_MAX;;) {
    int code = kExitOk;
    const Json done = request(options, "POST", "/v1/targets/remove", wish, code);
    if (code != kExitOk) return code;
    if (flag_of(done, "removed")) {
      if (options.json) return print_json(done), code;
      fmt::print("removed {}\n", event.target);
      return code;
    }
    const Json left = part_of(done, "buckets");
    if (options.yes && left.size() < std::exchange(left_before, left.size())) continue;
    fmt::print(stderr,
               "covey: these buckets have rules for {}: {}\nWith --yes the rules are taken out, "
               "and the events that wait are lost.\n",
               event.target, names_in(left));
    return kExitFailed;
  }
}

}  // namespace covey

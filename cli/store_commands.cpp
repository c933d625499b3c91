// The commands of key, bucket and user, except those in size_commands.cpp.
#include <fmt/format.h>
#include <termios.h>

#include "cli/commands.h"
#include "cli/secret_input.h"

namespace covey {

void print_json(const Json& json) {
  fmt::print("{}\n", json.dump(2, ' ', false, Json::error_handler_t::replace));
}

// Only names of buckets and access keys stand in a path. Valid ones need no escaping.
bool plain(const std::string& name) {
  return !name.empty() && name.size() <= 128 &&
         name.find_first_not_of(
             "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_+=@") ==
             std::string::npos;
}
int not_plain(const std::string& name) {
  fmt::print(stderr, "covey: {} is not a valid name\n", name);
  return kExitUsage;
}

namespace {

void print_new_key(const CliOptions& options, const Json& key) {
  if (options.json) return print_json(key);
  fmt::print(
      "access key  {}\nsecret key  {}\nuser        {} ({})\n\n"
      "The secret is not shown again.\n",
      text_of(key, "access_key"), text_of(key, "secret_key"), text_of(key, "name"),
      text_of(key, "user_id"));
}

}  // namespace

int run_key_create(const CliOptions& options) {
  int code = kExitOk;
  Json body;
  body["name"] = options.name;
  body["user"] = options.user;
  body["new_user_id"] = options.new_user_id;
  body["create_buckets"] = !options.no_buckets;
  Json key = request(options, "POST", "/v1/keys", body, code);
  if (code == kExitOk) print_new_key(options, key);
  return code;
}

int run_key_import(const CliOptions& options) {
  const Result<std::string> given = secret_from_stdin("secret key", Blanks::kKept);
  if (!given) return usage_error(given.error().message);
  const std::string secret = given->substr(0, given->find_last_not_of(" \r") + 1);
  warn_of_blanks("secret key", secret);
  int code = kExitOk;
  Json body;
  body["name"] = options.name;
  body["access_key"] = options.access_key;
  body["secret_key"] = secret;
  body["user"] = options.user;
  body["new_user_id"] = options.new_user_id;
  body["create_buckets"] = !options.no_buckets;
  Json key = request(options, "POST", "/v1/keys", body, code);
  if (code != kExitOk) return code;
  key.erase("secret_key");
  if (options.json)
    print_json(key);
  else
    fmt::print("imported {} for {}\n", text_of(key, "access_key"), text_of(key, "name"));
  return code;
}

int run_key_list(const CliOptions& options) {
  int code = kExitOk;
  Json keys = request(options, "GET", "/v1/keys", {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(keys), code;
  TextTable table({"ACCESS KEY", "NAME", "USER", "MAY CREATE BUCKETS", "MADE"});
  for (const Json& key : keys)
    table.add({text_of(key, "access_key"), text_of(key, "name"), text_of(key, "user_id"),
               flag_of(key, "create_buckets") ? "yes" : "no",
               human_time(number_of(key, "created_ms"))});
  fmt::print("{}", table.str());
  return code;
}

int run_key_show(const CliOptions& options) {
  if (!plain(options.access_key)) return not_plain(options.access_key);
  int code = kExitOk;
  Json key = request(options, "GET", "/v1/keys/" + options.access_key, {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(key), code;
  fmt::print("access key  {}\nname        {}\nuser        {}\nbuckets     {}\nmade        {}\n",
             text_of(key, "access_key"), text_of(key, "name"), text_of(key, "user_id"),
             flag_of(key, "create_buckets") ? "may create" : "may not create",
             human_time(number_of(key, "created_ms")));
  return code;
}

int run_key_delete(const CliOptions& options) {
  if (!plain(options.access_key)) return not_plain(options.access_key);
  int code = kExitOk;
  const std::string path = "/v1/keys/" + options.access_key;
  Json key;
  if (!options.yes) key = request(options, "GET", path, {}, code);
  if (code != kExitOk) return code;
  if (!options.yes && !key["only_key_for"].empty()) {
    for (const Json& bucket : key["only_key_for"])
      fmt::print(stderr, "! {} belongs to {}, who has no other key\n", bucket.get<std::string>(),
                 text_of(key, "name"));
    if (!confirmed()) return kExitFailed;
  }
  Json body;
  body["accepted"] = true;
  key = request(options, "DELETE", path, body, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(key), code;
  fmt::print("deleted {} of {}\n", text_of(key, "access_key"), text_of(key, "name"));
  return code;
}

int run_bucket_create(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json body;
  body["key"] = options.key;
  body["consistency"] = options.consistency;
  Json bucket = request(options, "POST", "/v1/buckets/" + options.bucket, body, code);
  if (code != kExitOk) return code;
  options.json ? print_json(bucket) : print_bucket(bucket);
  return code;
}

int run_bucket_delete(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json reply = request(options, "DELETE", "/v1/buckets/" + options.bucket, {}, code);
  if (code != kExitOk) return code;
  options.json ? print_json(reply) : fmt::print("deleted {}\n", options.bucket);
  return code;
}

int run_bucket_conflicts(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json events = request(options, "GET", "/v1/buckets/" + options.bucket + "/conflicts", {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(events), code;
  TextTable table({"WHEN", "KEY", "VERSION", "WHAT", "CURRENT THEN"});
  for (const Json& event : events)
    table.add({human_time(number_of(event, "at_ms")), text_of(event, "key"),
               text_of(event, "version"), text_of(event, "what"), text_of(event, "winner")});
  fmt::print("{}", table.str());
  return code;
}

int run_bucket_allow(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json body;
  body["key"] = options.key;
  body["user"] = options.user;
  body["read"] = options.read, body["write"] = options.write, body["owner"] = options.owner;
  Json bucket = request(options, "POST", "/v1/buckets/" + options.bucket + "/grants", body, code);
  if (code != kExitOk) return code;
  options.json ? print_json(bucket) : print_bucket(bucket);
  return code;
}

int run_bucket_give(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  const std::string path = "/v1/buckets/" + options.bucket;
  Json before = request(options, "GET", path, {}, code);
  if (code != kExitOk) return code;
  Json body;
  body["user"] = options.user;
  Json bucket = request(options, "POST", path + "/owner", body, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(bucket), code;
  print_bucket(bucket);
  const std::string old = text_of(before, "owner_name");
  if (!old.empty() && text_of(before, "owner") != text_of(bucket, "owner"))
    fmt::print("{} no longer has access; to grant it: covey bucket allow {} --user {} ...\n", old,
               options.bucket, old);
  return code;
}

int run_user_allow(const CliOptions& options) {
  int code = kExitOk;
  Json body;
  body["user"] = options.user;
  body["create_buckets"] = options.create_buckets;
  Json user = request(options, "POST", "/v1/users", body, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(user), code;
  fmt::print("{} ({}) {} create buckets\n", text_of(user, "name"), text_of(user, "user_id"),
             flag_of(user, "create_buckets") ? "may" : "may not");
  return code;
}

}  // namespace covey

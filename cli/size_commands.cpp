// What buckets and users hold, and what they may hold.
#include <fmt/format.h>

#include <charconv>

#include "cli/commands.h"
#include "config/config.h"

namespace covey {
namespace {

constexpr uint64_t kOldMs = 10'000;
constexpr const char* kNotExact =
    "~ not exact: some nodes do not answer or still compare their rows; see covey status\n";

bool known(const Json& one) { return one.contains("objects"); }

// A figure in a table.
std::string cell(const Json& one, std::string text) {
  if (!known(one)) return "?";
  return flag_of(one, "exact") ? text : "~" + text;
}

std::string quota_text(const Json& one) {
  auto quota = one.find("quota");
  if (quota == one.end()) return {};
  std::string text;
  if ((*quota)["bytes"].is_number()) text = human_size(number_of(*quota, "bytes"));
  if ((*quota)["objects"].is_number())
    text += (text.empty() ? "" : ", ") + human_count(number_of(*quota, "objects"), "object");
  if (!text.empty() && known(one))
    text += fmt::format(" ({} % used)", number_of(one, "quota_used_percent"));
  return text;
}

void print_held(const Json& one) {
  if (!known(one)) {
    fmt::print("  what it holds is not known: too few nodes answer\n");
    return;
  }
  std::string line = fmt::format("  holds {}{}, {}", flag_of(one, "exact") ? "" : "about ",
                                 human_count(number_of(one, "objects"), "object"),
                                 human_size(number_of(one, "bytes")));
  if (uint64_t uploads = number_of(one, "unfinished_uploads"); uploads > 0)
    line += ", " + human_count(uploads, "unfinished upload");
  if (uint64_t age = number_of(one, "age_ms"); age > kOldMs)
    line += fmt::format(" ({}: too few nodes answer now)", human_ago(static_cast<int64_t>(age)));
  fmt::print("{}\n", line);
  if (!flag_of(one, "exact"))
    fmt::print(
        "  not exact: some nodes do not answer or still compare their rows; see covey status\n");
  if (std::string quota = quota_text(one); !quota.empty()) fmt::print("  may hold {}\n", quota);
}

void print_user(const Json& user) {
  fmt::print("{} ({}): {}, {} create buckets\n", text_of(user, "name"), text_of(user, "user_id"),
             human_count(user["access_keys"].size(), "key"),
             flag_of(user, "create_buckets") ? "may" : "may not");
  std::string policies;
  for (const Json& name : user["policies"])
    policies += (policies.empty() ? "" : ", ") + name.get<std::string>();
  if (!policies.empty()) fmt::print("  policies: {}\n", policies);
  fmt::print("  in bucket policies: {}\n", text_of(user, "arn"));
  if (known(user)) fmt::print("  owns {}\n", human_count(number_of(user, "buckets"), "bucket"));
  print_held(user);
}

bool all_exact(const Json& list) {
  for (const Json& one : list)
    if (known(one) && !flag_of(one, "exact")) return false;
  return true;
}

// The quota for the admin API. Null after an error, which was printed.
Json wished_quota(const CliOptions& options) {
  Json wish;
  if (options.no_quota) wish = {{"bytes", nullptr}, {"objects", nullptr}};
  if (options.bytes == "none") {
    wish["bytes"] = nullptr;
  } else if (!options.bytes.empty()) {
    auto bytes = parse_size(options.bytes);
    if (!bytes) return fmt::print(stderr, "covey: --bytes takes a size: 500M, 10G, 2T\n"), Json();
    wish["bytes"] = *bytes;
  }
  if (options.objects == "none") {
    wish["objects"] = nullptr;
  } else if (!options.objects.empty()) {
    uint64_t objects = 0;
    const char* end = options.objects.data() + options.objects.size();
    auto read = std::from_chars(options.objects.data(), end, objects);
    if (read.ec != std::errc() || read.ptr != end)
      return fmt::print(stderr, "covey: --objects takes a whole number\n"), Json();
    wish["objects"] = objects;
  }
  if (wish.is_null()) fmt::print(stderr, "covey: --bytes, --objects or --none is missing\n");
  return wish;
}

}  // namespace

void print_bucket(const Json& bucket) {
  fmt::print("{}: {}, owner {} ({}), made {}\n", text_of(bucket, "name"),
             text_of(bucket, "consistency"), text_of(bucket, "owner_name"),
             text_of(bucket, "owner"), human_time(number_of(bucket, "created_ms")));
  if (bucket.contains("quota")) print_held(bucket);
  for (const Json& grant : bucket["grants"])
    fmt::print("  {} ({}) may{}{}{}\n", text_of(grant, "name"), text_of(grant, "user_id"),
               flag_of(grant, "read") ? " read" : "", flag_of(grant, "write") ? " write" : "",
               flag_of(grant, "owner") ? " own" : "");
  if (bucket.contains("versions")) fmt::print("  {}\n", text_of(bucket, "versions"));
  if (bucket.contains("storage_class"))
    fmt::print("  new objects get the class {}\n", text_of(bucket, "storage_class"));
  if (bucket.contains("log")) fmt::print("  requests are logged {}\n", text_of(bucket, "log"));
  for (const Json& rule : bucket.value("rules", Json::array()))
    fmt::print("  rule {}\n", rule.get<std::string>());
}

int run_bucket_list(const CliOptions& options) {
  int code = kExitOk;
  Json buckets = request(options, "GET", "/v1/buckets", {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(buckets), code;
  TextTable table({"BUCKET", "OWNER", "CONSISTENCY", "OBJECTS", "SIZE", "UPLOADS", "MAY HOLD",
                   "GRANTS", "MADE"});
  for (const Json& bucket : buckets)
    table.add(
        {text_of(bucket, "name"), text_of(bucket, "owner_name"), text_of(bucket, "consistency"),
         cell(bucket, std::to_string(number_of(bucket, "objects"))),
         cell(bucket, human_size(number_of(bucket, "bytes"))),
         cell(bucket, std::to_string(number_of(bucket, "unfinished_uploads"))), quota_text(bucket),
         std::to_string(bucket["grants"].size()), human_time(number_of(bucket, "created_ms"))});
  fmt::print("{}{}", table.str(), all_exact(buckets) ? "" : kNotExact);
  return code;
}

int run_bucket_show(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json bucket = request(options, "GET", "/v1/buckets/" + options.bucket, {}, code);
  if (code != kExitOk) return code;
  options.json ? print_json(bucket) : print_bucket(bucket);
  return code;
}

int run_bucket_quota(const CliOptions& options) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  Json wish = wished_quota(options);
  if (wish.is_null()) return kExitUsage;
  int code = kExitOk;
  Json bucket = request(options, "POST", "/v1/buckets/" + options.bucket + "/quota", wish, code);
  if (code != kExitOk) return code;
  options.json ? print_json(bucket) : print_bucket(bucket);
  return code;
}

int run_user_list(const CliOptions& options) {
  int code = kExitOk;
  Json users = request(options, "GET", "/v1/users", {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(users), code;
  TextTable table(
      {"NAME", "USER", "KEYS", "MAY CREATE BUCKETS", "BUCKETS", "OBJECTS", "SIZE", "MAY HOLD"});
  for (const Json& user : users)
    table.add({text_of(user, "name"), text_of(user, "user_id"),
               std::to_string(user["access_keys"].size()),
               flag_of(user, "create_buckets") ? "yes" : "no",
               known(user) ? std::to_string(number_of(user, "buckets")) : "?",
               cell(user, std::to_string(number_of(user, "objects"))),
               cell(user, human_size(number_of(user, "bytes"))), quota_text(user)});
  fmt::print("{}{}", table.str(), all_exact(users) ? "" : kNotExact);
  return code;
}

int run_user_show(const CliOptions& options) {
  int code = kExitOk;
  Json user = request(options, "GET", "/v1/users", Json{{"user", options.user}}, code);
  if (code != kExitOk) return code;
  options.json ? print_json(user) : print_user(user);
  return code;
}

int run_user_quota(const CliOptions& options) {
  Json wish = wished_quota(options);
  if (wish.is_null()) return kExitUsage;
  int code = kExitOk;
  Json body;
  body["user"] = options.user;
  body["quota"] = wish;
  Json user = request(options, "POST", "/v1/users", body, code);
  if (code != kExitOk) return code;
  options.json ? print_json(user) : print_user(user);
  return code;
}

}  // namespace covey

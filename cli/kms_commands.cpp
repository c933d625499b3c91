// kms: the keys of SSE-KMS.
#include <fmt/format.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/secret_input.h"
#include "config/config.h"

namespace covey {
namespace {

int change_key(const CliOptions& options, const std::string& verb, Json body,
               std::string_view told) {
  int code = kExitOk;
  body["name"] = options.name;
  Json keys = request(options, "POST", "/v1/kms/" + verb, body, code);
  if (code != kExitOk) return code;
  if (options.json)
    print_json(keys);
  else
    fmt::print("{} {}\n", told, options.name);
  return code;
}

// The objects that need the key. Null after an error, which was printed.
Json count_encrypted(const CliOptions& options, int& code) {
  uint64_t objects = 0, bytes = 0;
  Json body{{"name", options.name}}, answer;
  const bool watched = ::isatty(STDERR_FILENO) == 1;
  do {
    answer = request(options, "GET", "/v1/kms/count", body, code);
    if (code != kExitOk) return {};
    objects += number_of(answer, "objects"), bytes += number_of(answer, "bytes");
    if (!flag_of(answer, "done") && watched)
      fmt::print(stderr, "\rcounting the objects encrypted with {}: {} so far, at bucket {} ",
                 options.name, objects, text_of(answer["next"], "bucket"));
    body["next"] = answer.value("next", Json());
  } while (!flag_of(answer, "done"));
  if (watched) fmt::print(stderr, "\r\033[K");
  return Json{{"objects", objects}, {"bytes", bytes}};
}

// Whether objects still need the older versions of a key.
std::string older_of(const Json& key) {
  if (number_of(key, "versions") < 2) return "";
  const Json rewrap = key.value("rewrap", Json::object());
  if (flag_of(rewrap, "running"))
    return fmt::format("being replaced, {} objects so far", number_of(rewrap, "done"));
  if (flag_of(rewrap, "unused_since"))
    return "unused since " + human_time(number_of(rewrap, "ended_ms"));
  return "in use";
}

}  // namespace

int run_kms_create(const CliOptions& options) {
  Json body;
  if (!options.external.empty())
    body["external"] = options.external == kSameName ? options.name : options.external;
  return change_key(options, "create", std::move(body), "created");
}

int run_kms_import(const CliOptions& options) {
  const Result<std::string> key = secret_from_stdin("key");
  if (!key) return usage_error(key.error().message + ": openssl rand -base64 32 makes one");
  return change_key(options, "create", Json{{"secret", *key}}, "imported");
}

int run_kms_list(const CliOptions& options) {
  int code = kExitOk;
  Json keys = request(options, "GET", "/v1/kms", {}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(keys), code;
  std::string left;
  TextTable table({"KEY", "STATE", "VERSIONS", "MADE", "LAST ROTATED", "OLDER VERSIONS"});
  for (const Json& key : keys) {
    std::string state = flag_of(key, "own") ? "the cluster's" : "enabled";
    if (flag_of(key, "disabled")) state = "disabled";
    if (std::string external = text_of(key, "external"); !external.empty())
      state += external == text_of(key, "name") ? ", external" : ", external: " + external;
    table.add({text_of(key, "name"), state, std::to_string(number_of(key, "versions")),
               human_time(number_of(key, "created_ms")),
               number_of(key, "versions") > 1 ? human_time(number_of(key, "rotated_ms")) : "never",
               older_of(key)});
    const Json rewrap = key.value("rewrap", Json::object());
    if (const uint64_t objects = number_of(rewrap, "left"); objects > 0) {
      left += fmt::format("\n{} objects still need older versions of {}, such as\n", objects,
                          text_of(key, "name"));
      for (const Json& why : rewrap["why"]) left += "  " + why.get<std::string>() + "\n";
    }
  }
  fmt::print("{}{}", table.str(), left);
  return code;
}

int run_kms_rotate(const CliOptions& options) {
  Json wish;
  wish["rewrap"] = options.rewrap;
  const int code = change_key(options, "rotate", std::move(wish),
                              "new objects are encrypted with a new version of");
  if (code == kExitOk && options.rewrap && !options.json)
    fmt::print("existing objects follow in the background; covey kms list shows the progress\n");
  return code;
}

int run_kms_disable(const CliOptions& options) {
  return change_key(options, "disable", {}, "reads and writes are now refused for objects under");
}

int run_kms_enable(const CliOptions& options) {
  return change_key(options, "enable", {}, "enabled");
}

int run_kms_delete(const CliOptions& options) {
  int code = kExitOk;
  const Json lost = count_encrypted(options, code);
  if (code != kExitOk) return code;
  const uint64_t objects = number_of(lost, "objects");
  if (objects > 0) {
    fmt::print(stderr, "! {} object{} ({}) can never be read again without {}\n", objects,
               objects == 1 ? "" : "s", human_size(number_of(lost, "bytes")), options.name);
    if (!options.yes && !confirmed()) return kExitFailed;
  }
  return change_key(options, "delete", {}, "deleted");
}

}  // namespace covey

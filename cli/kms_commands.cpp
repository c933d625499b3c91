// kms: the keys of SSE-KMS.
#include <unistd.h>

#include "cli/commands.h"
#include "cli/print.h"
#include "cli/secret_input.h"

namespace covey {
namespace {

template <class Call>
Exit change_key(const Cli& cli, Call call, const typename Call::Request& request,
                const char* done) {
  return cli.show(call, request, [&](const auto&) { fmt::print("{} {}\n", done, request.name); });
}

// The objects that need the key.
Result<api::Count> count_encrypted(const Cli& cli, const std::string& name) {
  const bool watched = ::isatty(STDERR_FILENO) == 1;
  api::Count all;
  while (!all.done) {
    TRY(const api::Count more, cli.ask(api::kCountEncrypted, {name, all.next}));
    all = {all.objects + more.objects, all.bytes + more.bytes, more.done, more.next};
    if (all.next && watched)
      fmt::print(stderr, "\rcounting objects encrypted with {}: {} so far, scanning bucket {} ",
                 name, all.objects, all.next->bucket);
  }
  if (watched) fmt::print(stderr, "\r\033[K");
  return all;
}

// Whether objects still need the older versions of a key.
std::string older_of(const api::KmsKey& key) {
  if (key.versions < 2) return "";
  const api::Rewrap rewrap = key.rewrap.value_or(api::Rewrap{});
  if (rewrap.running) return fmt::format("rewrapping, {} done", human_count(rewrap.done, "object"));
  if (rewrap.unused_since) return "unused since " + human_time(rewrap.ended_ms);
  return "in use";
}

void print_kms_keys(const std::vector<api::KmsKey>& keys) {
  std::string left;
  TextTable table({"KEY", "STATE", "VERSIONS", "CREATED", "LAST ROTATED", "OLDER VERSIONS"});
  for (const api::KmsKey& key : keys) {
    std::string state = key.own ? "cluster key" : "enabled";
    if (key.disabled) state = "disabled";
    if (!key.external.empty())
      state += key.external == key.name ? ", external" : ", external: " + key.external;
    table.add({key.name, state, std::to_string(key.versions), human_time(key.created_ms),
               key.versions > 1 ? human_time(key.rotated_ms) : "never", older_of(key)});
    if (key.rewrap && key.rewrap->left > 0) {
      left += fmt::format("\nolder versions of {} are still needed by {}, including:\n", key.name,
                          human_count(key.rewrap->left, "object"));
      for (const std::string& why : key.rewrap->why) left += "  " + why + "\n";
    }
  }
  fmt::print("{}{}", table.str(), left);
}

Exit run_kms_create(const Cli& cli, const std::string& name, const std::string& external) {
  api::NewKmsKey request{.name = name};
  if (!external.empty()) request.external = external == Command::kNoValue ? name : external;
  return change_key(cli, api::kCreateKmsKey, request, "created");
}

Exit run_kms_import(const Cli& cli, const std::string& name) {
  const Result<std::string> key = secret_from_stdin("key");
  if (!key)
    return usage_error(key.error().message + "; generate a key with `openssl rand -base64 32`");
  return change_key(cli, api::kCreateKmsKey, {.secret = *key, .name = name}, "imported");
}

Exit run_kms_rotate(const Cli& cli, const std::string& name, bool rewrap) {
  return cli.show(api::kRotateKmsKey, {rewrap, name}, [&](const auto&) {
    fmt::print("new objects will be encrypted with a new version of {}\n", name);
    if (rewrap)
      fmt::print(
          "existing objects are being rewrapped in the background; `covey kms list` shows the "
          "progress\n");
  });
}

Exit run_kms_disable(const Cli& cli, const std::string& name) {
  return change_key(cli, api::kDisableKmsKey, {name},
                    "reads and writes are now rejected for objects encrypted with");
}

Exit run_kms_enable(const Cli& cli, const std::string& name) {
  return change_key(cli, api::kEnableKmsKey, {name}, "enabled");
}

Exit run_kms_delete(const Cli& cli, const std::string& name, bool yes) {
  TRY(const api::Count lost, count_encrypted(cli, name));
  if (lost.objects > 0) {
    fmt::print(stderr, "! deleting key {} will make {} ({}) permanently unreadable\n", name,
               human_count(lost.objects, "object"), human_size(lost.bytes));
    if (!yes && !confirmed()) return kExitFailed;
  }
  return change_key(cli, api::kDeleteKmsKey, {name}, "deleted");
}

}  // namespace

void add_kms_commands(Command root) {
  Command kms = root.group("kms", "manage object encryption keys (SSE-KMS)");
  auto &key = root.arguments<std::string>(), &external = root.arguments<std::string>();
  bool &rewrap = root.arguments<bool>(), &yes = root.arguments<bool>();
  auto add = [&](const char* name, const char* help, auto run, auto&... values) {
    return kms.add(name, help, run, key, values...).option("key", key, "the key name").required();
  };
  add("create", "create a key", run_kms_create, external)
      .example(
          "covey kms create photos\n"
          "  aws s3 cp cat.jpg s3://pets/ --sse aws:kms --sse-kms-key-id photos")
      .flag_with_value("--external", external,
                       "wrap this key with the external KMS key of the same name (see kms_url); "
                       "use --external=NAME for a different name")
      .json();
  add("import", "import a base64-encoded 32-byte key from standard input", run_kms_import)
      .example("openssl rand -base64 32 | tee safe/photos.key | covey kms import photos")
      .json();
  kms.add("list", "list all keys, including the built-in cluster key",
          showing(api::kListKmsKeys, print_kms_keys))
      .json();
  add("rotate", "encrypt new objects with a new version of a key; existing objects stay readable",
      run_kms_rotate, rewrap)
      .option("--rewrap", rewrap,
              "also rewrap existing objects with the new key version, without rewriting their data")
      .json();
  add("disable",
      "reject reads and writes of objects encrypted with a key until it is enabled again",
      run_kms_disable)
      .json();
  add("enable", "enable a disabled key", run_kms_enable).json();
  add("delete",
      "destroy a key and all objects encrypted with it, after showing how many are affected",
      run_kms_delete, yes)
      .option("--yes", yes, "skip confirmation, even if objects are encrypted with the key")
      .json();
}

}  // namespace covey

#include "cli/class_commands.h"

#include <fmt/format.h>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr uint64_t kWorthCodingBytes = 64 * kMiB;  // less is not worth a line

int ask_classes(const CliOptions& options, const std::string& verb, const Json& wish) {
  int code = kExitOk;
  const Json all =
      request(options, verb.empty() ? "GET" : "POST", "/v1/classes/" + verb, wish, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(all), code;
  TextTable table({"CLASS", "KEPT AS", "DISKS"});
  bool any_coded = false;
  for (const Json& one : all["classes"]) {
    any_coded = any_coded || flag_of(one, "coded");
    table.add({text_of(one, "name"), flag_of(one, "coded") ? "coded" : "copies",
               flag_of(one, "slow") ? "slow" : "fast"});
  }
  fmt::print("{}", table.str());
  if (any_coded && number_of(all, "copies") < kCopiesMax)
    fmt::print("\nCoding needs three nodes. Until then all objects are kept as copies.\n");
  if (flag_of(all, "paused"))
    fmt::print("\nThe work is paused: objects keep their form until covey class resume.\n");
  else if (!verb.empty())
    fmt::print("\nObjects follow in the background: covey status shows how far they are.\n");
  return code;
}

int run_class_set(const CliOptions& options, const ClassOptions& wanted) {
  if (wanted.coded && wanted.copies) return usage_error("give --coded or --copies, not both");
  if (wanted.slow && wanted.fast) return usage_error("give --slow or --fast, not both");
  Json wish;
  if (wanted.coded || wanted.copies) wish["coded"] = wanted.coded;
  if (wanted.slow || wanted.fast) wish["slow"] = wanted.slow;
  if (wish.is_null()) return usage_error("--coded, --copies, --slow or --fast is missing");
  wish["name"] = wanted.name;
  if (wanted.coded && !options.json)
    fmt::print(
        stderr,
        "! Coded objects survive the loss of any one box. They are lost when a second box is lost\n"
        "  for good before the first was refilled. Copies would survive that. To undo: "
        "--copies\n\n");
  int code = ask_classes(options, "set", wish);
  if (code != kExitOk || !wanted.slow || options.json) return code;
  const Json nodes = part_of(request(options, "GET", "/v1/status", {}, code), "nodes");
  if (std::none_of(nodes.begin(), nodes.end(),
                   [](const Json& node) { return node.contains("slow_free_bytes"); }))
    fmt::print(
        "No node has a slow disk yet. Add one to data_dirs: {{ path = \"/mnt/usb\", tier = "
        "\"slow\" }}\n");
  return kExitOk;
}

int run_class_default(const CliOptions& options, const ClassOptions& wanted) {
  if (!plain(options.bucket)) return not_plain(options.bucket);
  int code = kExitOk;
  Json wish;
  wish["storage_class"] = wanted.name;
  const Json bucket =
      request(options, "POST", "/v1/buckets/" + options.bucket + "/class", wish, code);
  if (code != kExitOk) return code;
  options.json ? print_json(bucket) : print_bucket(bucket);
  return code;
}

std::string coding_text(const Json& coding) {
  auto size = [&coding](const char* field) { return human_size(number_of(coding, field)); };
  std::string text;
  if (number_of(coding, "coded_bytes") > 0)
    text += fmt::format(
        "coded: {} of objects, which has freed {}; the loss of two boxes would take up to {}\n",
        size("coded_bytes"), size("freed_bytes"), size("two_boxes_bytes"));
  const std::pair<const char*, const char*> work[] = {
      {"to_free_bytes", "coding is still to free"},
      {"to_undo_bytes", "copies that are still to come back take"},
      {"to_move_bytes", "still to move to slow disks:"}};
  for (const auto& [field, words] : work)
    if (number_of(coding, field) > 0) text += fmt::format("{} {}\n", words, size(field));
  const uint64_t codable = number_of(coding, "codable_bytes");
  const uint64_t more = codable - std::min(codable, number_of(coding, "to_free_bytes"));
  if (more >= kWorthCodingBytes)
    text += fmt::format(
        "coding all classes would free {}; the loss of two boxes would then take up to {}: covey "
        "class --help\n",
        human_size(more), size("two_boxes_then_bytes"));
  return text;
}

}  // namespace

std::string forms_text(const Json& status) {
  std::string text = coding_text(part_of(status, "coding"));
  for (const Json& node : status["nodes"]) {
    if (!node.contains("slow_free_bytes")) continue;
    const uint64_t used = number_of(node, "slow_used_bytes"),
                   free = number_of(node, "slow_free_bytes");
    auto rest = [&node](const char* field, uint64_t slow) {
      return human_size(number_of(node, field) - std::min(number_of(node, field), slow));
    };
    text += fmt::format("{}: fast disks {} used, {} free; slow disks {} used, {} free\n",
                        text_of(node, "name"), rest("used_bytes", used), rest("free_bytes", free),
                        human_size(used), human_size(free));
  }
  return text;
}

CommandRow class_grammar(CliOptions& options, ClassOptions& wanted) {
  const OptionRow json{"--json", &options.json, "print JSON, for scripts"};
  const OptionRow name{"class", &wanted.name, "a storage class, such as STANDARD_IA", true};
  auto ask = [&options](const char* verb) {
    return [&options, verb] { return ask_classes(options, verb, {}); };
  };
  CommandRow group{"class",
                   "keep the objects of a storage class in half the space, or on slow disks"};
  group.commands = {
      {"list", "show how the objects of each class are kept", ask(""), "covey class list", {json}},
      {"set",
       "change how the objects of a class are kept, old ones too; what you do not give stays",
       [&] { return run_class_set(options, wanted); },
       "covey class set STANDARD_IA --coded\n  aws s3 cp backup.tar s3://archive/ --storage-class "
       "STANDARD_IA",
       {json,
        name,
        {"--coded", &wanted.coded,
         "two halves and their XOR: 1.5 times the size, and any one box may die"},
        {"--copies", &wanted.copies, "three copies, as at first"},
        {"--slow", &wanted.slow, "on the slow disks of each box that has any"},
        {"--fast", &wanted.fast, "the opposite of --slow; what has moved stays where it is"}}},
      {"default",
       "set the class of a bucket's new objects, where the client names none",
       [&] { return run_class_default(options, wanted); },
       "covey class default archive STANDARD_IA",
       {json, {"bucket", &options.bucket, "the bucket's name", true}, name}},
      {"pause",
       "stop this work on all nodes; a fast disk that fills up still moves bodies",
       ask("pause"),
       "covey class pause",
       {json}},
      {"resume", "go on after a pause", ask("resume"), "covey class resume", {json}},
  };
  return group;
}

}  // namespace covey

// class: how the objects of each storage class are kept.
#include <algorithm>

#include "base/core/limits.h"
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

struct ClassOptions {
  std::string name;
  bool coded = false, copies = false, slow = false, fast = false;
};

void print_classes(const api::ClassList& all) {
  TextTable table({"CLASS", "STORED AS", "DISKS"});
  bool any_coded = false;
  for (const api::StorageClass& one : all.classes) {
    any_coded = any_coded || one.coded;
    table.add({one.name, one.coded ? "coded" : "copies", one.slow ? "slow" : "fast"});
  }
  fmt::print("{}", table.str());
  if (any_coded && all.copies < kCopiesDefault)
    fmt::print(
        "\nErasure coding requires three nodes. With fewer, all objects are stored as full "
        "copies.\n");
  if (any_coded && all.has_arbiter)
    fmt::print(
        "\nErasure coding is not used in a cluster with an arbiter. All objects are stored as two "
        "copies.\n");
  if (all.paused)
    fmt::print(
        "\nErasure coding and tiering are paused. Run `covey class resume` to continue converting "
        "objects.\n");
}

void print_changed_classes(const api::ClassList& all) {
  print_classes(all);
  if (!all.paused)
    fmt::print(
        "\nExisting objects are converted in the background; `covey status` shows the progress.\n");
}

Exit run_class_set(const Cli& cli, const ClassOptions& wanted) {
  if (wanted.coded && wanted.copies)
    return usage_error("--coded and --copies cannot be used together");
  if (wanted.slow && wanted.fast) return usage_error("--slow and --fast cannot be used together");
  api::ClassChange request{.name = wanted.name};
  if (wanted.coded || wanted.copies) request.coded = wanted.coded;
  if (wanted.slow || wanted.fast) request.slow = wanted.slow;
  if (!request.coded.has_value() && !request.slow.has_value())
    return usage_error("one of --coded, --copies, --slow or --fast is required");
  if (wanted.coded && !cli.json) {
    const auto before = cli.ask(api::kListClasses);  // the key may lack that permission
    const bool is_wide = before && before->code == "3+2";
    fmt::print(stderr,
               "! Erasure-coded objects survive the loss of any {}. Unlike objects stored as "
               "copies, they\n  are lost if a {} node fails permanently before the first has "
               "been rebuilt.\n  To undo this change, use --copies.\n\n",
               is_wide ? "two nodes" : "one node", is_wide ? "third" : "second");
  }
  TRY_STATUS(cli.show(api::kSetClass, request, print_changed_classes));
  if (!wanted.slow || cli.json) return kExitOk;
  const auto status = cli.ask(api::kGetStatus);
  if (!status) return report_error(status.error()), kExitOk;  // the class is set all the same
  if (std::ranges::none_of(status->nodes, [](const auto& node) { return node.slow.has_value(); }))
    fmt::print(
        "No node has a slow disk yet. Add one to data_dirs: {{ path = \"/mnt/usb\", tier = "
        "\"slow\" }}\n");
  return kExitOk;
}

}  // namespace

void add_class_commands(Command root) {
  constexpr const char* kClassHelp = "a storage class, such as STANDARD_IA";
  Command group = root.group("class", "configure erasure coding and tiering for storage classes");
  auto add = [&group](const char* name, const char* help, auto run, auto&... values) {
    return group.add(name, help, run, values...).json();
  };
  add("list", "show how each storage class is stored", showing(api::kListClasses, print_classes))
      .example("covey class list");
  auto& set = root.arguments<ClassOptions>();
  add("set", "change how a class stores new and existing objects; omitted settings are unchanged",
      run_class_set, set)
      .example(
          "covey class set STANDARD_IA --coded\n"
          "  aws s3 cp backup.tar s3://archive/ --storage-class STANDARD_IA")
      .option("class", set.name, kClassHelp)
      .required()
      .option("--coded", set.coded,
              "use erasure coding: 2+1, which takes 1.5 times the object size, or 3+2 (about 1.7 "
              "times) if the cluster tolerates two failures")
      .option("--copies", set.copies, "store a full copy on each replica (the default)")
      .option("--slow", set.slow, "store objects on slow disks, on nodes that have them")
      .option("--fast", set.fast, "turn off --slow; data is not moved back");
  auto& request = root.arguments<api::BucketClass>();
  add("default", "set the default storage class for new objects in a bucket",
      showing(api::kSetBucketClass, print_bucket), request)
      .example("covey class default archive STANDARD_IA")
      .option("bucket", request.bucket, "the bucket name")
      .required()
      .option("class", request.storage_class, kClassHelp)
      .required();
  add("pause",
      "pause erasure coding and tiering on all nodes; data is still moved off fast disks that are "
      "nearly full",
      showing(api::kPauseClasses, print_changed_classes))
      .example("covey class pause");
  add("resume", "resume erasure coding and tiering",
      showing(api::kResumeClasses, print_changed_classes))
      .example("covey class resume");
}

}  // namespace covey

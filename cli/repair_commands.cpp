// repair: the scrub of the node that is asked.
#include "cli/commands.h"
#include "cli/print.h"

namespace covey {
namespace {

void print_metadata_check(const api::MetadataCheck& check) {
  fmt::print("metadata last fully verified: {}{}\n",
             check.verified_ms == 0 ? std::string("never") : human_time(check.verified_ms),
             check.running ? " (check in progress)" : "");
  if (!check.trouble.empty())
    fmt::print("! the last metadata check did not complete: {}\n", check.trouble);
}

void print_losses(const api::Repair& repair) {
  const uint64_t count = repair.lost_objects, named = repair.lost.size();
  if (count == 0) return;
  fmt::print(
      "\n! the following objects have no intact copy on any node. If possible, reconnect a node or "
      "disk that stored them.\n  Otherwise, restore the objects from a backup or delete them, "
      "which removes them from this list.\n");
  TextTable table({"BUCKET", "KEY", "DETECTED"});
  for (const api::LostObject& one : repair.lost)
    table.add({one.bucket, one.key, human_time(one.since_ms)});
  fmt::print("{}", table.str());
  if (count > named) fmt::print("and {} more\n", count - named);
}

void print_repair(const api::Repair& repair) {
  uint64_t checked = repair.checked_bytes, total = repair.total_bytes;
  if (repair.running) {
    fmt::print("scrub: {} of about {} verified since {}{}\n", human_size(checked),
               human_size(total), human_time(repair.started_ms), repair.paused ? ", paused" : "");
  } else if (repair.finished_ms != 0) {
    fmt::print("scrub: last pass finished {}, {} verified{}\n", human_time(repair.finished_ms),
               human_size(checked), repair.paused ? "; paused" : "");
  } else {
    fmt::print("scrub: never run{}; start it with `covey repair start`\n",
               repair.paused ? ", paused" : "");
  }
  fmt::print(
      "corrupt blocks found in this pass: {}\nawaiting repair: {}, repaired since startup: {}\n",
      repair.bad_blocks, repair.to_repair, repair.repaired);
  fmt::print("copies waiting to be sent to other nodes: {}\n", repair.copies_owed);
  if (repair.interval_ms > 0) fmt::print("scrub interval: {}\n", human_span(repair.interval_ms));
  print_metadata_check(repair.metadata);
  if (repair.catching_up.partitions != 0)
    fmt::print("catching up: {}, {} to fetch\n",
               human_count(repair.catching_up.partitions, "partition"),
               human_size(repair.catching_up.bytes_missing));
  print_losses(repair);
}

Exit run_repair(const Cli& cli, api::Call<api::Empty, api::Repair> call) {
  TRY(const api::Repair repair, cli.ask(call));
  cli.json ? print_json_line(repair) : print_repair(repair);
  return kExitOk;
}

}  // namespace

void add_repair_commands(Command root) {
  Command repair = root.group(
      "repair", "control this node's scrub, which verifies all blocks and replaces corrupt ones");
  auto add = [&repair](const char* name, const char* help, const auto& call) {
    repair.add(name, help, run_repair, call).json();
  };
  add("status", "show the progress and results of the scrub", api::kGetRepair);
  add("start", "verify all blocks now, at full speed", api::kStartScrub);
  add("pause", "pause the scrub until `resume` or `start`; repairs continue", api::kPauseScrub);
  add("resume", "resume a paused scrub", api::kResumeScrub);
}

}  // namespace covey

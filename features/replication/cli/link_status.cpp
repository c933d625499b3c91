// link status: a sentence for each link, and the details of one.
#include "cli/print.h"
#include "cli/terminal_text.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

std::string link_rule_text(const api::LinkRule& rule) {
  std::string text = rule.prefix.empty() ? "all keys" : "keys with prefix " + rule.prefix;
  for (const auto& [key, value] : rule.tags) text += fmt::format(", with tag {}={}", key, value);
  if (!rule.existing) text += ", new objects only";
  if (!rule.markers) text += ", no delete markers";
  if (!rule.replicas) text += ", no replicas from other links";
  text += rule.removals ? ", version deletions included" : ", no version deletions";
  return terminal_text(text + (rule.enabled ? "" : " (disabled)"));
}

void print_link_line(const char* name, const std::string& value) {
  if (!value.empty()) fmt::print("  {:<10} {}\n", name, value);
}

void print_link_settings(const api::Link& link, const api::LinkProgress& total) {
  const uint64_t rate = link.pace.bytes_per_second;
  print_link_line("address", link.address + (link.plain ? " (generic S3 store)" : ""));
  print_link_line("key", link.key + ", region " + link.region);
  print_link_line("bandwidth", rate > 0 ? bandwidth_text(rate) : "");
  print_link_line("hours", hours_text(link.pace));
  print_link_line("priority", names_in(link.first));
  print_link_line("also sends", link.users ? "users, policies and bucket settings" : "");
  print_link_line("owners", owners_of(link.all_owners, link.owners));
  print_link_line("omitted", names_in(link.left_out));
  // Objects that failed before the nodes started are listed below, and are not in this count.
  const uint64_t failures = total.failures;
  print_link_line(
      "sent", fmt::format("{} ({}) since the nodes started{}", human_count(total.sent, "change"),
                          human_size(total.sent_bytes),
                          failures > 0 ? ", with " + human_count(failures, "failure") : ""));
}

void print_link_failures(const api::LinkStatus& status) {
  TextTable table({"  FAILED", "ATTEMPTS", "ERROR"});
  uint64_t listed = 0;
  for (const api::LinkProgress& bucket : status.buckets)
    for (const api::LinkFailure& one : bucket.some_failed) {
      table.add({"  " + terminal_text(bucket.bucket + "/" + one.key), std::to_string(one.tries),
                 terminal_text(one.error)});
      ++listed;
    }
  if (listed == 0) return;
  fmt::print("\n{}", table.str());
  if (const uint64_t all = link_total(status.buckets).failed; all > listed)
    fmt::print("  and {} more\n", all - listed);
  fmt::print(
      "  Run `covey link retry {0}` to retry failed objects now, or `covey link forget {0}` to "
      "skip them.\n",
      status.link.name);
}

void print_link_details(const api::LinkStatus& status) {
  print_link_settings(status.link, link_total(status.buckets));
  for (const api::LinkProgress& bucket : status.buckets) {
    const std::string& node = bucket.error_node;
    fmt::print("\n  {} -> {}: {}{}\n", bucket.bucket, terminal_text(bucket.there),
               progress_text(status, {bucket}), node.empty() ? "" : " (node " + node + ")");
    for (const api::LinkRule& rule : bucket.rules) fmt::print("    {}\n", link_rule_text(rule));
  }
  print_link_failures(status);
}

Exit run_link_status(const Cli& cli, const api::ByName& request) {
  TRY(const auto links, cli.ask(api::kListLinks, request));
  if (cli.json) return print_json(links), kExitOk;
  if (links.empty()) {
    fmt::print(
        "this cluster has no outgoing replication links; to add one, see `covey link add "
        "--help`\n");
    return kExitOk;
  }
  for (const api::LinkStatus& one : links) {
    fmt::print("{}: {}\n", one.link.name, link_text(one));
    if (!request.name.empty()) print_link_details(one);
  }
  if (const std::string silent = names_in(links[0].silent); !silent.empty())
    fmt::print("! these figures exclude nodes that are not responding: {}\n", silent);
  return kExitOk;
}

}  // namespace

void add_link_status(Command link) {
  auto& request = link.arguments<api::ByName>();
  link.add("status", "show each link's replication lag and failures", run_link_status, request)
      .example("covey link status core")
      .json()
      .option("link", request.name, "only this link, with its settings and rules");
}

}  // namespace covey

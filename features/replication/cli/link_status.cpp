// link status: a sentence for each link, and the details of one.
#include <fmt/format.h>

#include "cli/terminal_text.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

std::string link_rule_text(const Json& rule) {
  const std::string prefix = text_of(rule, "prefix");
  std::string text = prefix.empty() ? "all keys" : "keys that begin with " + prefix;
  const Json tags = part_of(rule, "tags");
  for (const auto& tag : tags.items())
    text += fmt::format(", with the tag {}={}", tag.key(), text_of(tags, tag.key().c_str()));
  if (!flag_of(rule, "existing")) text += ", only new objects";
  if (!flag_of(rule, "markers")) text += ", no delete markers";
  if (!flag_of(rule, "replicas")) text += ", nothing that came over a link";
  text += flag_of(rule, "removals") ? ", also removals" : ", no removals";
  return terminal_text(text + (flag_of(rule, "enabled") ? "" : " (disabled)"));
}

void print_link_line(const char* name, const std::string& value) {
  if (!value.empty()) fmt::print("  {:<10} {}\n", name, value);
}

void print_link_settings(const Json& link) {
  const uint64_t rate = number_of(link, "bytes_per_second");
  print_link_line("address",
                  text_of(link, "address") + (flag_of(link, "plain") ? " (any S3 store)" : ""));
  print_link_line("key", text_of(link, "key") + ", region " + text_of(link, "region"));
  print_link_line("bandwidth", rate > 0 ? bandwidth_text(rate) : "");
  print_link_line("hours", hours_text(link));
  print_link_line("first", names_in(part_of(link, "first")));
  print_link_line("also sends",
                  flag_of(link, "users") ? "users, policies and bucket settings" : "");
  print_link_line("owners", owners_of(link));
  print_link_line("left out", names_in(part_of(link, "left_out")));
  // Objects that failed before the nodes started are listed below, and are not in this count.
  const uint64_t failures = link_total(link, "failures");
  print_link_line("sent",
                  fmt::format("{} and {} since the nodes started{}",
                              human_count(link_total(link, "sent"), "change"),
                              human_size(link_total(link, "sent_bytes")),
                              failures > 0 ? ", with " + human_count(failures, "failure") : ""));
}

void print_link_failures(const Json& link) {
  TextTable table({"  FAILED", "TRIES", "ERROR"});
  uint64_t listed = 0;
  for (const Json& bucket : part_of(link, "buckets"))
    for (const Json& one : part_of(bucket, "some_failed")) {
      table.add({"  " + terminal_text(text_of(bucket, "bucket") + "/" + text_of(one, "key")),
                 std::to_string(number_of(one, "tries")), terminal_text(text_of(one, "error"))});
      ++listed;
    }
  if (listed == 0) return;
  fmt::print("\n{}", table.str());
  if (const uint64_t all = link_total(link, "failed"); all > listed)
    fmt::print("  and {} more\n", all - listed);
  fmt::print("  Try them now: covey link retry {0}. Leave them out: covey link forget {0}\n",
             text_of(link, "name"));
}

void print_link_details(const Json& link) {
  print_link_settings(link);
  for (const Json& bucket : part_of(link, "buckets")) {
    const std::string node = text_of(bucket, "error_node");
    fmt::print("\n  {} -> {}: {}{}\n", text_of(bucket, "bucket"),
               terminal_text(text_of(bucket, "there")), progress_text(link, Json::array({bucket})),
               node.empty() ? "" : " (node " + node + ")");
    for (const Json& rule : part_of(bucket, "rules")) fmt::print("    {}\n", link_rule_text(rule));
  }
  print_link_failures(link);
}

}  // namespace

int run_link_status(const CliOptions& options, const LinkOptions& link) {
  int code = kExitOk;
  const Json links = request(options, "GET", "/v1/links", {{"name", link.name}}, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(links), code;
  if (links.empty()) {
    fmt::print("this cluster sends over no link; covey link add --help says how to add one\n");
    return code;
  }
  for (const Json& one : links) {
    fmt::print("{}: {}\n", text_of(one, "name"), link_text(one));
    if (!link.name.empty()) print_link_details(one);
  }
  if (const std::string silent = names_in(part_of(links[0], "silent")); !silent.empty())
    fmt::print("! the figures lack these nodes, which do not answer: {}\n", silent);
  return code;
}

}  // namespace covey

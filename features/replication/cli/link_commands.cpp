// link: pause, resume, retry, forget, resync and remove.
#include "features/replication/cli/link_commands.h"

#include <fmt/format.h>

#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

int act_on_link(const CliOptions& options, const LinkOptions& link, const std::string& verb,
                const std::string& told) {
  int code = kExitOk;
  const Json wish{{"name", link.name}, {"bucket", link.bucket}};
  const Json done = request(options, "POST", "/v1/links/" + verb, wish, code);
  if (code != kExitOk) return code;
  if (options.json) return print_json(done), code;
  const std::string buckets = names_in(part_of(done, "buckets"));
  fmt::print("{}: {}{}\n", link.name, told, buckets.empty() ? "" : " (" + buckets + ")");
  if (verb == "pause" || verb == "forget" || verb == "remove") return code;
  if (flag_of(done, "paused"))
    fmt::print(stderr, "! the link is paused: covey link resume {}\n", link.name);
  else if (flag_of(done, "outside_hours"))
    fmt::print(stderr, "! the link sends only at {}\n", hours_text(done));
  return code;
}

}  // namespace

Json request_link(const CliOptions& options, const LinkOptions& link, int& exit_code) {
  if (link.name.empty()) return exit_code = usage_error("the link's name is missing"), Json();
  const Json links = request(options, "GET", "/v1/links", {{"name", link.name}}, exit_code);
  if (exit_code != kExitOk) return {};
  if (links.empty()) return exit_code = usage_error("no link is called " + link.name), Json();
  Json state = links[0];
  if (link.bucket.empty()) return state;
  for (const Json& bucket : part_of(state, "buckets")) {
    if (text_of(bucket, "bucket") != link.bucket) continue;
    state["buckets"] = Json::array({bucket});
    return state;
  }
  exit_code = usage_error(fmt::format(
      "bucket {0} has no rule for the link {1}; covey link status {1} shows its buckets",
      link.bucket, link.name));
  return {};
}

int run_link_pause(const CliOptions& options, const LinkOptions& link) {
  return act_on_link(options, link, "pause",
                     "paused; its changes wait for covey link resume " + link.name);
}

int run_link_resume(const CliOptions& options, const LinkOptions& link) {
  return act_on_link(options, link, "resume", "resumed");
}

int run_link_retry(const CliOptions& options, const LinkOptions& link) {
  return act_on_link(options, link, "retry",
                     "the line and the objects that failed are tried again");
}

int run_link_resync(const CliOptions& options, const LinkOptions& link) {
  return act_on_link(options, link, "resync", "looks at all objects again");
}

int run_link_forget(const CliOptions& options, const LinkOptions& link) {
  if (!options.yes) {
    int code = kExitOk;
    const Json state = request_link(options, link, code);
    if (code != kExitOk) return code;
    fmt::print(stderr, "! {} will not send the objects that failed until they change; now: {}\n",
               link.name, link_total(state, "failed"));
    if (!confirmed()) return kExitFailed;
  }
  return act_on_link(options, link, "forget", "the objects that failed are forgotten");
}

int run_link_remove(const CliOptions& options, const LinkOptions& link) {
  if (!options.yes) {
    int code = kExitOk;
    const Json state = request_link(options, link, code);
    if (code != kExitOk) return code;
    const uint64_t unsent =
        link_total(state, "waiting") + link_total(state, "walking") + link_total(state, "failed");
    if (unsent > 0 || !part_of(state, "silent").empty()) {
      fmt::print(stderr, "! the other side will never get what still waits. {}: {}\n", link.name,
                 link_text(state));
      if (!confirmed()) return kExitFailed;
    }
  }
  return act_on_link(
      options, link, "remove",
      link.bucket.empty() ? "removed, with its rules" : "the bucket's rules are removed");
}

}  // namespace covey

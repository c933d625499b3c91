// link: pause, resume, retry, forget, resync and remove.
#include "features/replication/cli/link_commands.h"

#include "base/core/human.h"
#include "cli/print.h"
#include "features/replication/cli/link_text.h"

namespace covey {
namespace {

struct LinkAction : api::LinkRequest {
  bool yes = false;
};

void print_link_action(const api::Link& link, const std::string& done,
                       const std::vector<std::string>& buckets = {}) {
  fmt::print("{}: {}{}\n", link.name, done, buckets.empty() ? "" : " (" + names_in(buckets) + ")");
}

void warn_if_resting(const api::Link& link) {
  if (link.paused)
    fmt::print(stderr, "! the link is paused; to resume it, run `covey link resume {}`\n",
               link.name);
  else if (link.outside_hours)
    fmt::print(stderr, "! the link sends only during its scheduled hours ({})\n",
               hours_text(link.pace));
}

Exit run_link_pause(const Cli& cli, const LinkAction& given) {
  return cli.show(api::kPauseLink, {given.name}, [](const api::Link& link) {
    print_link_action(
        link, "paused; changes are queued until you run `covey link resume " + link.name + "`");
  });
}

Exit run_link_resume(const Cli& cli, const LinkAction& given) {
  return cli.show(api::kResumeLink, {given.name}, [](const api::Link& link) {
    print_link_action(link, "resumed");
    warn_if_resting(link);
  });
}

Exit run_link_retry(const Cli& cli, const LinkAction& given) {
  return cli.show(api::kRetryLink, {given.name}, [](const api::Link& link) {
    print_link_action(link, "retrying the connection and any failed objects");
    warn_if_resting(link);
  });
}

Exit run_link_resync(const Cli& cli, const LinkAction& given) {
  return cli.show(api::kResyncLink, given, [](const api::LinkBuckets& done) {
    print_link_action(done.link, "rescanning all objects", done.buckets);
    warn_if_resting(done.link);
  });
}

Exit run_link_forget(const Cli& cli, const LinkAction& given) {
  if (!given.yes) {
    TRY(const api::LinkStatus status, ask_link(cli, given));
    fmt::print(stderr,
               "! link {} has {}. If you continue, failed objects will not be replicated until "
               "they change again.\n",
               given.name, human_count(link_total(status.buckets).failed, "failed object"));
    if (!confirmed()) return kExitFailed;
  }
  return cli.show(api::kForgetLinkFailures, {given.name}, [](const api::Link& link) {
    print_link_action(link, "cleared the list of failed objects");
  });
}

Exit run_link_remove(const Cli& cli, const LinkAction& given) {
  if (!given.yes) {
    TRY(const api::LinkStatus status, ask_link(cli, given));
    const api::LinkProgress total = link_total(status.buckets);
    if (total.waiting + total.walking + total.failed > 0 || !status.silent.empty()) {
      fmt::print(stderr,
                 "! pending changes will never reach the destination. Status of link {}: {}\n",
                 given.name, link_text(status));
      if (!confirmed()) return kExitFailed;
    }
  }
  const char* text =
      given.bucket.empty() ? "removed the link and its rules" : "removed the bucket's rules";
  return cli.show(api::kRemoveLink, given, [text](const api::LinkBuckets& done) {
    print_link_action(done.link, text, done.buckets);
  });
}

}  // namespace

Result<api::LinkStatus> ask_link(const Cli& cli, const api::LinkRequest& request) {
  if (request.name.empty()) return usage_error("a link name is required");
  TRY(auto links, cli.ask(api::kListLinks, {request.name}));
  if (links.empty()) return usage_error("no such link: " + request.name);
  api::LinkStatus& status = links.front();
  if (request.bucket.empty()) return status;
  std::erase_if(status.buckets, [&](const auto& one) { return one.bucket != request.bucket; });
  if (!status.buckets.empty()) return status;
  return usage_error(fmt::format(
      "bucket {0} has no rule for link {1}; run `covey link status {1}` to list the link's buckets",
      request.bucket, request.name));
}

Command with_link_name(Command command, std::string& name) {
  return command.json().option("link", name, "the link name").required();
}

void add_link_commands(Command root) {
  const Command link = root.group("link", "replicate buckets to another cluster or any S3 store");
  add_link_setup(link);
  add_link_status(link);
  add_link_check(link);
  auto& given = link.arguments<LinkAction>();
  auto add = [&](const char* name, const char* help, auto run) {
    return with_link_name(link.add(name, help, run, given), given.name);
  };
  add("pause", "pause replication; changes are queued", run_link_pause)
      .example("covey link pause core");
  add("resume", "resume after a pause", run_link_resume).example("covey link resume core");
  add("retry", "retry the connection and failed objects now", run_link_retry)
      .example("covey link retry core");
  add("forget", "stop retrying failed objects until they change", run_link_forget)
      .example("covey link forget core")
      .option("--yes", given.yes, "skip confirmation");
  add("resync", "rescan all objects and send those missing from the destination", run_link_resync)
      .example("covey link resync core --bucket cameras")
      .option("--bucket", given.bucket, "only this bucket");
  add("remove", "remove a link and its rules; the destination keeps its data", run_link_remove)
      .example("covey link remove core")
      .option("--bucket", given.bucket, "remove only this bucket's rules and keep the link")
      .option("--yes", given.yes, "skip confirmation, even if changes are pending");
}

}  // namespace covey

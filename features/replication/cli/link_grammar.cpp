// The options and the help of `covey link`.
#include "features/replication/cli/link_commands.h"

namespace covey {
namespace {

// The node may take kLinkRequestWithin, and then has a step to finish or to undo.
constexpr int kLinkAnswerWithinSeconds = 180;

class LinkGrammar {
 public:
  LinkGrammar(CliOptions& options, LinkOptions& link) : options_(options), link_(link) {}

  CommandRow link() const {
    CommandRow group{"link", "keep a copy of buckets in another cluster, or in any S3 store"};
    group.commands = {
        accept(),
        add(),
        set(),
        {"status",
         "show how far each link is behind, and what fails",
         run(run_link_status),
         "covey link status core",
         {json(), {"link", &link_.name, "only this link, with its settings and rules"}}},
        {"check",
         "compare both sides; exits with 0 if nothing differs",
         run(run_link_check),
         "covey link check core --bucket cameras",
         {json(), name(), bucket()}},
        {"pause",
         "stop sending; the changes wait",
         run(run_link_pause),
         "covey link pause core",
         {json(), name()}},
        {"resume",
         "go on after a pause",
         run(run_link_resume),
         "covey link resume core",
         {json(), name()}},
        {"retry",
         "try the line and the objects that failed again, at once",
         run(run_link_retry),
         "covey link retry core",
         {json(), name()}},
        {"forget",
         "stop trying the objects that failed, until they change",
         run(run_link_forget),
         "covey link forget core",
         {json(), name(), yes("do not ask")}},
        {"resync",
         "look at all objects again, and send what the other side lacks",
         run(run_link_resync),
         "covey link resync core --bucket cameras",
         {json(), name(), bucket()}},
        {"remove",
         "remove a link and its rules; the other side keeps what it has",
         run(run_link_remove),
         "covey link remove core",
         {json(),
          name(),
          {"--bucket", &link_.bucket, "keep the link, and take only this bucket's rules out"},
          yes("do not ask, even if changes still wait")}},
    };
    return group;
  }

 private:
  std::function<int()> run(int (*command)(const CliOptions&, const LinkOptions&)) const {
    return [command, &options = options_, &link = link_] {
      options.answer_within_s = kLinkAnswerWithinSeconds;
      return command(options, link);
    };
  }
  OptionRow json() const { return {"--json", &options_.json, "print JSON, for scripts"}; }
  OptionRow name() const { return {"link", &link_.name, "the link's name", true}; }
  OptionRow bucket() const { return {"--bucket", &link_.bucket, "only this bucket"}; }
  OptionRow yes(const char* help) const { return {"--yes", &options_.yes, help}; }

  CommandRow accept() const {
    return {
        "accept",
        "on the receiving cluster: make the buckets, and a key that may only fill them",
        run(run_link_accept),
        "covey link accept edge --bucket cameras --owner alice\n"
        "  covey link accept office --bucket files --keep-removed 30d",
        {json(),
         {"link", &link_.name, "a name for the sending cluster; its user is link-NAME", true},
         {"--bucket", &link_.buckets,
          "a bucket that it may fill; made if it is missing (repeatable)"},
         {"--owner", &link_.owner, "the user who owns the new buckets (default: the only user)"},
         {"--lock", &link_.lock, "switch object lock on, which a sender with locks needs"},
         {"--keep-removed", &link_.keep_removed,
          "the buckets are a backup: keep what the sender removes so long, such as 30d; 0 "
          "ends that"},
         {"--users", &link_.users,
          "the sender may also bring users, policies and the settings of buckets"},
         {"--no-users", &link_.no_users, "take that right away"},
         yes("switch versions on without a question")}};
  }

  std::vector<OptionRow> settings(bool adds) const {
    return {
        json(),
        name(),
        {"address", &link_.address, "the S3 address of the other side: https://HOST:PORT", adds},
        {"--key", &link_.key, "the access key there; the command asks for its secret", adds},
        {"--secret-file", &link_.secret_file, "read the secret from this file"},
        {"--bucket", &link_.buckets,
         "send this bucket; HERE=THERE if it has another name there (repeatable)"},
        {"--prefix", &link_.prefixes, "send only keys that begin with this (repeatable)"},
        {"--mirror", &link_.mirror,
         "also send removals of versions, and what lifecycle rules delete"},
        {"--only-new", &link_.only_new, "leave out the objects that exist already"},
        {"--plain", &link_.plain, "the other side is any S3 store; it gets the current objects"},
        {"--region", &link_.region, "the region there (default: us-east-1)"},
        {"--ca", &link_.ca, "a PEM file with whom to trust for TLS (default: system)"},
        {"--virtual-hosts", &link_.virtual_hosts, "put the bucket into the host's name"},
        {"--bandwidth", &link_.bandwidth,
         "the most that the whole cluster sends in a second: 20Mbit, 2MB (default: unlimited)"},
        {"--hours", &link_.hours,
         "send only then, by each node's time zone: 22:00-06:00 (default: all)"},
        {"--first", &link_.first,
         "send keys that begin with this before others (repeatable; default: the last changes)"},
        {"--users", &link_.users, "also send users, policies and the settings of linked buckets"},
        {"--owner", &link_.owners, "this user's buckets may have rules for the link (repeatable)"},
        {"--all-owners", &link_.all_owners, "the buckets of all users may"},
        yes("switch versions on without a question"),
    };
  }

  CommandRow add() const {
    return {"add", "on the sending cluster: add a link, and send buckets over it",
            run(run_link_add),
            "covey link add core https://core.example.net:3900 --key CV... --bucket cameras\n"
            "  covey link add cloud https://s3.example.net --plain --key AK... --bucket "
            "photos=our-photos",
            settings(true)};
  }

  CommandRow set() const {
    std::vector<OptionRow> rows = settings(false);
    rows.insert(rows.end(),
                {{"--no-mirror", &link_.no_mirror, "the opposite of --mirror"},
                 {"--existing", &link_.existing, "the opposite of --only-new"},
                 {"--no-virtual-hosts", &link_.no_virtual_hosts, "the opposite of --virtual-hosts"},
                 {"--no-users", &link_.no_users, "the opposite of --users"},
                 {"--revoke", &link_.revoke, "take the rights of --owner and --all-owners away"}});
    return {"set", "change a link or its rules; what you do not give stays", run(run_link_set),
            "covey link set core --bandwidth 20Mbit --hours 22:00-06:00\n"
            "  covey link set core --bandwidth unlimited --hours all --first ''\n"
            "  covey link set core --bucket logs --prefix 2026/",
            std::move(rows)};
  }

  CliOptions& options_;
  LinkOptions& link_;
};

}  // namespace

std::vector<CommandRow> LinkCommands::grammar(CliOptions& options) {
  return {LinkGrammar(options, link).link()};
}

}  // namespace covey

// The options and the help of `covey event` and `covey watch`.
#include "features/events/cli/event_commands.h"
#include "features/events/targets/kind.h"

namespace covey {
namespace {

class EventGrammar {
 public:
  EventGrammar(CliOptions& options, EventOptions& event) : options_(options), event_(event) {}

  CommandRow event() const {
    CommandRow group{"event", "tell other programs when objects change"};
    group.commands = {
        targets(),
        {"list",
         "show what waits for each target, which buckets feed it, and the events that it refused",
         run(run_event_list),
         "covey event list kitchen",
         {json(), {"target", &event_.target, "only this target"}}},
        {"retry",
         "send the events that were refused or given up again, at once",
         run(run_event_retry),
         "covey event retry kitchen",
         {json(), name()}},
        {"forget",
         "delete the events that were refused or given up, and the count of dropped ones",
         run(run_event_forget),
         "covey event forget kitchen",
         {json(), name(), {"--yes", &options_.yes, "do not ask"}}},
    };
    return group;
  }

  CommandRow watch() const {
    return {"watch",
            "show the changes of a bucket's objects as they happen, until Ctrl-C",
            run(run_watch),
            "covey watch photos/2026/ --suffix .jpg --events put,delete",
            {{"bucket", &event_.place, "BUCKET, or BUCKET/PREFIX", true},
             {"--suffix", &event_.suffix, "only keys that end with this"},
             {"--events", &event_.events,
              "only these, with commas between: put, delete, expire, transition, tags, acl, "
              "retention, legal-hold"},
             {"--from", &event_.from,
              "go on after this position, which is at most 15 minutes old (default: now)"},
             {"--json", &options_.json,
              "print a line of JSON for each event, with its record and its position"}}};
  }

 private:
  std::function<int()> run(int (*command)(const CliOptions&, const EventOptions&)) const {
    return [command, &options = options_, &event = event_] { return command(options, event); };
  }
  OptionRow json() const { return {"--json", &options_.json, "print JSON, for scripts"}; }
  OptionRow name() const { return {"target", &event_.target, "the target's name", true}; }
  std::vector<OptionRow> with_users(std::vector<OptionRow> rows) const {
    rows.push_back({"--owner", &event_.owners,
                    "the buckets of this user may send events to the target (repeatable)"});
    rows.push_back({"--all-owners", &event_.all_owners, "the buckets of all users may"});
    rows.push_back(
        {"--reader", &event_.readers, "this user, or role/NAME, may read the queue (repeatable)"});
    return rows;
  }
  std::vector<OptionRow> with_kinds(const std::vector<OptionRow>& others) const {
    std::vector<OptionRow> rows{json(), name()};
    for (const TargetKind& kind : target_kinds()) {
      rows.push_back({kind.option, &event_.queue, kind.help});
      if (kind.dial) rows.back().value = &event_.addresses[kind.name];
    }
    rows.insert(rows.end(), others.begin(), others.end());
    return with_users(std::move(rows));
  }

  CommandRow targets() const {
    CommandRow group{"target", "where events may go: webhooks, brokers, and Covey's own queues"};
    group.commands = {
        add(),
        {"list",
         "list the targets, with how many events wait and the last error",
         run(run_target_list),
         nullptr,
         {json()}},
        {"allow", "say whose buckets may use a target, and who may read a queue",
         run(run_target_allow), "covey event target allow kitchen --owner alice",
         with_users({json(), name(), {"--revoke", &event_.revoke, "take these rights away"}})},
        {"test",
         "send a test event from this node; exits with 0 if the target took it",
         run(run_target_test),
         "covey event target test kitchen",
         {json(), name()}},
        {"remove",
         "remove a target for which no bucket has rules",
         run(run_target_remove),
         "covey event target remove kitchen",
         {json(),
          name(),
          {"--yes", &options_.yes,
           "also take its rules out of the buckets; the events that wait are lost"}}},
    };
    return group;
  }

  CommandRow add() const {
    return {
        "add", "add a target; a webhook's signing key is shown only once", run(run_target_add),
        "covey event target add kitchen --webhook https://hooks.example.net/s3 --owner alice\n"
        "  covey event target add jobs --queue --owner alice --reader worker\n"
        "  covey event target add bus --mqtt mqtts://mqtt.example.net --topic s3 --user covey "
        "--password-stdin < file",
        with_kinds({
            {"--topic", &event_.topic,
             "Kafka, MQTT: the topic. NATS: the subject. AMQP: the routing key. Redis: the stream"},
            {"--exchange", &event_.exchange, "AMQP: the exchange"},
            {"--format", &event_.format, "the form of the messages: aws (default) or minio"},
            {"--user", &event_.user, "the name with which Covey signs in at the target"},
            {"--password-stdin", &event_.password_on_stdin,
             "read the password from standard input; without --user it is a token"},
            {"--ca", &event_.ca, "a PEM file with whom to trust for TLS (default: the system's)"},
            {"--sasl", &event_.sasl, "Kafka: plain, scram-sha-256 or scram-sha-512"},
            {"--mqtt5", &event_.mqtt5, "speak MQTT 5 instead of 3.1.1"},
            {"--connections", &event_.connections, "the most connections of each node"},
            {"--timeout", &event_.timeout, "how long to wait for the target's answer, such as 10s"},
            {"--batch", &event_.batch, "a webhook: the most records in one request"},
            {"--max-length", &event_.max_length, "Redis: trim the stream to about so many entries"},
            {"--signing-key-file", &event_.signing_key_file,
             "a webhook: sign with the key in this file, whsec_... (default: a new key)"},
            {"--replace", &event_.replace,
             "replace the target of this name; its events stay, and so do its signing key, owners "
             "and readers unless you give new ones"},
        })};
  }

  CliOptions& options_;
  EventOptions& event_;
};

}  // namespace

std::vector<CommandRow> EventCommands::grammar(CliOptions& options) {
  const EventGrammar grammar(options, event);
  return {grammar.event(), grammar.watch()};
}

}  // namespace covey

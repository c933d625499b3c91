// watch: asks the node of this box again and again for what has changed in a bucket. The position
// is kept here, so the node may restart.
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "base/core/shell_word.h"
#include "cli/print.h"
#include "cli/terminal_text.h"
#include "features/events/cli/event_commands.h"
#include "features/events/core/rules.h"

namespace covey {
namespace {

using rows::ChangeRow;

constexpr unsigned kWatchAgainSeconds = 1;  // after the node did not answer

constexpr std::pair<std::string_view, uint32_t> kEventWords[] = {
    {"put", bit_of(ChangeRow::PUT) | bit_of(ChangeRow::POST) | bit_of(ChangeRow::COPY) |
                bit_of(ChangeRow::COMPLETE)},
    {"delete", bit_of(ChangeRow::DELETE) | bit_of(ChangeRow::DELETE_MARKER)},
    {"expire", bit_of(ChangeRow::EXPIRE) | bit_of(ChangeRow::EXPIRE_MARKER)},
    {"transition", bit_of(ChangeRow::TRANSITION)},
    {"tags", bit_of(ChangeRow::TAGS_PUT) | bit_of(ChangeRow::TAGS_DELETE)},
    {"acl", bit_of(ChangeRow::ACL)},
    {"retention", bit_of(ChangeRow::RETENTION)},
    {"legal-hold", bit_of(ChangeRow::LEGAL_HOLD)},
};

struct WatchOptions {
  std::string place, suffix, events, from;
};

volatile std::sig_atomic_t watch_ends = 0;

// "put,delete" as Rule::names.
Result<uint32_t> event_bits(std::string_view words) {
  if (words.empty()) return UINT32_MAX;
  uint32_t bits = 0;
  for (size_t at = 0, end = 0; at <= words.size(); at = end + 1) {
    end = std::min(words.find(',', at), words.size());
    const std::string_view word = words.substr(at, end - at);
    uint32_t found = 0;
    std::string known;
    for (const auto& [name, its_bits] : kEventWords) {
      if (name == word) found = its_bits;
      known.append(known.empty() ? "" : ", ").append(name);
    }
    if (found == 0)
      return usage_error(
          fmt::format("--events: unknown event `{}`; valid events are {}", word, known));
    bits |= found;
  }
  return bits;
}

std::string watch_line(api::WatchEvent event, bool json) {
  if (json) {
    api::EventMessage message;
    (void)api::read_json(std::exchange(event.message, {}), message);
    if (!message.Records.empty()) event.record = message.Records[0];
    return api::write_json(event);
  }
  std::string what = event.bucket + "/" + event.key;
  if (!event.version.empty()) what += "  version " + event.version;
  if (!event.user.empty()) what += "  by " + event.user;
  return fmt::format("{}  {:<26}  {:>9}  {}", human_time(event.time_ms), event.event,
                     event.size ? human_size(*event.size) : "", terminal_text(what));
}

void print_way_on(const Cli& cli, const WatchOptions& options, const std::string& from) {
  std::string command = "covey watch " + shell_word(options.place);
  if (!cli.config_file.empty()) command += " --config " + shell_word(cli.config_file);
  if (!options.suffix.empty()) command += " --suffix=" + shell_word(options.suffix);
  if (!options.events.empty()) command += " --events " + options.events;
  if (cli.json) command += " --json";
  fmt::print(stderr, "\nTo resume from this position, run:\n  {} --from={}\n", command, from);
}

// Moves request.from past what was printed.
Exit follow_bucket(const Config& config, api::WatchRequest& request) {
  for (bool silent = false; watch_ends == 0;) {
    const auto page = ask_node(config, api::kWatchBucket, request);
    if (watch_ends != 0) break;
    if (!page) {
      const std::string& why = page.error().message;
      // A new error, since a bucket that is deleted meanwhile is no mistake in the command line.
      if (const int status = refusal_status(page.error()); status != 0 && status != 503)
        return fail(page.code(), why);
      if (!std::exchange(silent, true)) fmt::print(stderr, "! waiting for the node: {}\n", why);
      ::sleep(kWatchAgainSeconds);
      continue;
    }
    if (std::exchange(silent, false)) fmt::print(stderr, "! the node is responding again\n");
    for (const api::WatchEvent& event : page->events)
      fmt::print("{}\n", watch_line(event, request.records));
    if (std::fflush(stdout) != 0) return kExitFailed;  // nobody reads any more
    request.from = page->position;
  }
  return kExitOk;
}

Exit run_watch(const Cli& cli, const WatchOptions& options) {
  api::WatchRequest request{.suffix = options.suffix, .records = cli.json, .from = options.from};
  TRY(request.names, event_bits(options.events));
  const auto config = cli.config();
  if (!config) return usage_error(config.error().message);
  const std::string place = options.place.substr(options.place.starts_with("s3://") ? 5 : 0);
  const size_t slash = place.find('/');
  request.bucket = place.substr(0, slash);
  if (!is_bare_name(request.bucket)) return usage_error(place + " is not a valid bucket name");
  if (slash != std::string::npos) request.prefix = place.substr(slash + 1);
  TRY(const api::WatchPage first, ask_node(*config, api::kWatchBucket, request));
  request.from = first.position, request.wait = true;

  // A write to a slow reader goes on. The wait for the node ends, since its socket has a timeout.
  struct sigaction ending{};
  ending.sa_handler = [](int) { watch_ends = 1; };
  ending.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &ending, nullptr);
  fmt::print(stderr, "watching {}; press Ctrl-C to stop\n", place);
  TRY(const int code, follow_bucket(*config, request));
  if (code == kExitOk) print_way_on(cli, options, request.from);
  return code;
}

}  // namespace

void add_watch_command(Command root) {
  auto& options = root.arguments<WatchOptions>();
  root.add("watch", "show changes to a bucket's objects as they happen, until Ctrl-C", run_watch,
           options)
      .example("covey watch photos/2026/ --suffix .jpg --events put,delete")
      .option("bucket", options.place, "BUCKET or BUCKET/PREFIX")
      .required()
      .option("--suffix", options.suffix, "only keys with this suffix")
      .option("--events", options.events,
              "a comma-separated list of events to show: put, delete, expire, transition, tags, "
              "acl, retention, legal-hold")
      .option("--from", options.from,
              "resume after this position, which can be up to 15 minutes old (default: now)")
      .json("print one JSON line per event, with its record and position");
}

}  // namespace covey

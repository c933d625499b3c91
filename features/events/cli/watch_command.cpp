// watch: asks the node of this box again and again for what has changed in a bucket. The position
// is kept here, so the node may restart.
#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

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
      return fail(ErrorCode::kInvalid,
                  fmt::format("--events: there is no event `{}`; there are {}", word, known));
    bits |= found;
  }
  return bits;
}

std::string watch_line(Json event, bool json) {
  if (json) {
    const Json records = part_of(parse_json(text_of(event, "message")), "Records");
    event.erase("message");
    if (records.is_array() && !records.empty()) event["record"] = records[0];
    return dump(event);
  }
  std::string what = text_of(event, "bucket") + "/" + text_of(event, "key");
  if (event.contains("version")) what += "  version " + text_of(event, "version");
  if (event.contains("user")) what += "  by " + text_of(event, "user");
  return fmt::format(
      "{}  {:<26}  {:>9}  {}", human_time(number_of(event, "time_ms")), text_of(event, "event"),
      event.contains("size") ? human_size(number_of(event, "size")) : "", terminal_text(what));
}

std::string shell_word(const std::string& text) {
  std::string bare = text;
  std::erase_if(bare, [](char c) { return c == '/' || c == ',' || c == ':'; });
  if (plain(bare)) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

void print_way_on(const CliOptions& options, const EventOptions& event, const std::string& from) {
  std::string command = "covey watch " + shell_word(event.place);
  if (!options.config.empty()) command += " --config " + shell_word(options.config);
  if (!event.suffix.empty()) command += " --suffix=" + shell_word(event.suffix);
  if (!event.events.empty()) command += " --events " + event.events;
  if (options.json) command += " --json";
  fmt::print(stderr, "\nTo go on from here:\n  {} --from={}\n", command, from);
}

// Moves wish["from"] past what was printed. Returns the exit code.
int follow_bucket(const Config& config, Json& wish, bool json) {
  for (bool silent = false; watch_ends == 0;) {
    const auto reply = ask_admin(config, "GET", "/v1/events/watch", wish);
    if (watch_ends != 0) break;
    const bool answers = reply && reply->json.is_object();
    const std::string why =
        reply ? text_of(reply->json, "message", "its answer was cut off") : reply.error().message;
    if (!answers || reply->status == 503) {
      if (!std::exchange(silent, true)) fmt::print(stderr, "! waiting for the node: {}\n", why);
      ::sleep(kWatchAgainSeconds);
      continue;
    }
    if (reply->status != 200) {
      fmt::print(stderr, "covey: {}\n", why);
      return kExitFailed;
    }
    if (std::exchange(silent, false)) fmt::print(stderr, "! the node answers again\n");
    for (const Json& event : part_of(reply->json, "events"))
      fmt::print("{}\n", watch_line(event, json));
    if (std::fflush(stdout) != 0) return kExitFailed;  // nobody reads any more
    wish["from"] = text_of(reply->json, "position");
  }
  return kExitOk;
}

}  // namespace

int run_watch(const CliOptions& options, const EventOptions& event) {
  const auto names = event_bits(event.events);
  if (!names) return usage_error(names.error().message);
  const auto config = load_config(find_config(options.config));
  if (!config) return usage_error(config.error().message);
  const std::string place = event.place.substr(event.place.starts_with("s3://") ? 5 : 0);
  const size_t slash = place.find('/');
  Json wish;
  wish["bucket"] = place.substr(0, slash);
  if (!plain(text_of(wish, "bucket"))) return not_plain(place);
  if (slash != std::string::npos) wish["prefix"] = place.substr(slash + 1);
  wish["suffix"] = event.suffix, wish["names"] = *names;
  wish["records"] = options.json, wish["from"] = event.from;
  int code = kExitOk;
  const Json first = request(options, "GET", "/v1/events/watch", wish, code);
  if (code != kExitOk) return code;
  wish["from"] = text_of(first, "position"), wish["wait"] = true;

  // A write to a slow reader goes on. The wait for the node ends, since its socket has a timeout.
  struct sigaction ending {};
  ending.sa_handler = [](int) { watch_ends = 1; };
  ending.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &ending, nullptr);
  fmt::print(stderr, "watching {}; Ctrl-C ends it\n", place);
  code = follow_bucket(*config, wish, options.json);
  if (code == kExitOk) print_way_on(options, event, text_of(wish, "from"));
  return code;
}

}  // namespace covey

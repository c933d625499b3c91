#include "features/find/cli/find_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/core/utf8.h"
#include "base/os/uv_loop.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "config/times.h"
#include "features/find/cli/find_units.h"

namespace covey {
namespace {

constexpr unsigned kFindTries = 5;

struct FindOptions {
  api::FindRequest request;
  std::string target, larger, smaller, newer, older, depth;
  bool sum = false, print0 = false;
};

Result<std::optional<uint64_t>> size_filter(const std::string& option, const std::string& text) {
  const std::optional<uint64_t> size = parse_find_size(text);
  if (size || text.empty()) return size;
  return usage_error("invalid value for " + option +
                     ": expected a size such as 4096, 100KiB or 1.5GB");
}

Result<std::optional<int64_t>> time_filter(const std::string& option, const std::string& text,
                                           WallTime now) {
  if (text.empty()) return std::nullopt;
  if (const auto time = parse_time(text)) return time->ms;
  if (const auto age = parse_find_age_ms(text)) return now.ms - *age;
  return usage_error(
      "invalid value for " + option +
      ": expected an age such as 90m, 7d10h or 2w, or a time such as \"2026-12-24 14:00\"");
}

Result<api::FindRequest> find_request(const FindOptions& given, bool json, WallTime now) {
  api::FindRequest request = given.request;
  std::string_view target = given.target;
  if (target.starts_with("s3://")) target.remove_prefix(5);
  if (!is_utf8(target)) return usage_error("the prefix is not valid UTF-8");
  request.bucket = take_item(target, '/');
  request.prefix = target;
  TRY(request.larger, size_filter("--larger", given.larger));
  TRY(request.smaller, size_filter("--smaller", given.smaller));
  TRY(request.newer_ms, time_filter("--newer", given.newer, now));
  TRY(request.older_ms, time_filter("--older", given.older, now));
  const auto depth = parse_number(given.depth.empty() ? "1" : given.depth);
  if (!depth || (!given.sum && !given.depth.empty()))
    return usage_error("--depth must be a number and requires --sum");
  request.depth = *depth;
  request.output = given.sum ? "sums" : json ? "objects" : "keys";
  return request;
}

// Prints like du: a prefix follows those below it, and includes them. Keys arrive in order, so only
// the ancestors of the current prefix are held.
class PrefixTotals {
 public:
  PrefixTotals(const api::FindRequest& request, bool json)
      : bucket_(request.bucket), json_(json), open_{{request.prefix}} {}

  void add(const api::PrefixSum& sum, std::string& out) {
    while (open_.size() > 1 && !sum.prefix.starts_with(open_.back().prefix)) close_last(out);
    for (size_t end = open_.back().prefix.size();
         (end = sum.prefix.find('/', end)) != std::string::npos;)
      open_.push_back({sum.prefix.substr(0, ++end)});
    for (api::PrefixSum& total : open_) total.objects += sum.objects, total.size += sum.size;
  }
  void finish(std::string& out) {
    while (!open_.empty()) close_last(out);
  }

 private:
  void close_last(std::string& out) {
    const api::PrefixSum& total = open_.back();
    out += json_ ? api::write_json(total)
                 : fmt::format("{:>10} {:>10}  {}/{}", human_size(total.size), total.objects,
                               bucket_, terminal_text(total.prefix));
    out += '\n';
    open_.pop_back();
  }

  const std::string bucket_;
  const bool json_;
  std::vector<api::PrefixSum> open_;
};

void append_found_keys(const api::FindPage& page, const std::string& bucket, bool print0,
                       std::string& out) {
  for (size_t i = 0; i < page.keys.size(); ++i) {
    out.append(bucket).append("/").append(print0 ? page.keys[i] : terminal_text(page.keys[i]));
    if (i < page.version_ids.size()) out.append("\t").append(terminal_text(page.version_ids[i]));
    out += print0 ? '\0' : '\n';
  }
}

// A scan that has begun survives a restart of the node or a short loss of its quorum.
Result<std::string> ask_find_page(const Config& config, const api::FindRequest& request) {
  for (unsigned tries = 1;; ++tries) {
    auto reply = ask_admin(config, api::kFindObjects.route(), api::write_json(request));
    if (reply || request.after_key.empty()) return reply;
    if (tries < kFindTries && refusal_status(reply.error()) / 100 != 4) {
      ::sleep(1U << tries);
      continue;
    }
    reply.error().message +=
        "\nThe output is incomplete; the search stopped at " + terminal_text(request.after_key);
    return reply;
  }
}

Exit run_find(const Cli& cli, const FindOptions& given) {
  UvLoop clock("covey");
  TRY(api::FindRequest request, find_request(given, cli.json, clock.wall_now()));
  TRY(const Config config, cli.config());
  ProgressLine progress(clock);
  PrefixTotals totals(request, cli.json);
  for (uint64_t scanned = 0, matched = 0;;) {
    TRY(const std::string reply, ask_find_page(config, request));
    // Each line has one element of the array, after a bracket or a comma.
    std::string_view lines = reply;
    if (!lines.starts_with('[')) return fail(ErrorCode::kIo, "invalid response from the node");
    TRY(const api::FindPage page, read_answer<api::FindPage>(take_item(lines, '\n').substr(1)));
    std::string out;
    while (lines.starts_with(',')) out.append(take_item(lines, '\n').substr(1)).append("\n");
    append_found_keys(page, request.bucket, given.print0, out);
    for (const api::PrefixSum& sum : page.sums) totals.add(sum, out);
    if (given.sum && page.next_key.empty()) totals.finish(out);
    progress.clear();
    if (std::fwrite(out.data(), 1, out.size(), stdout) != out.size() || std::fflush(stdout) != 0) {
      if (errno == EPIPE) return kExitOk;
      return fail(ErrorCode::kIo, fmt::format("cannot write the output: {}", std::strerror(errno)));
    }
    if (page.next_key.empty()) return kExitOk;
    request.after_key = page.next_key, request.after_version = page.next_version;
    scanned += page.scanned, matched += page.matched;
    progress.show(fmt::format("{} scanned, {} found, now at {}", scanned, matched,
                              terminal_text(page.next_key)));
  }
}

}  // namespace

void add_find_command(Command root) {
  auto& given = root.arguments<FindOptions>();
  api::FindRequest& request = given.request;
  root.add("find", "search a bucket by name, size, age, class, metadata or tags", run_find, given)
      .example(
          "covey find vectors/2026/ --meta model=v2.1 --newer 48h --json\n  covey find photos "
          "--name '*.jpg' --larger 10MB --sum")
      .json("print one JSON object per line, with metadata and tags")
      .option("target", given.target, "BUCKET or BUCKET/PREFIX")
      .required()
      .option("--name", request.name,
              "a pattern for the part of the key after the last slash, such as '*.npy'")
      .not_empty()
      .option("--path", request.path, "a pattern for the whole key")
      .not_empty()
      .option("--larger", given.larger, "only objects larger than this size")
      .not_empty()
      .option("--smaller", given.smaller, "only objects smaller than this size")
      .not_empty()
      .option("--newer", given.newer, "only objects newer than this time or age, such as 48h")
      .not_empty()
      .option("--older", given.older, "only objects older than this time or age")
      .not_empty()
      .option("--class", request.storage_class, "only objects of this storage class")
      .not_empty()
      .repeatable("--meta", request.metadata,
                  "NAME=PATTERN or NAME: match user metadata or a header such as content-type")
      .repeatable("--tag", request.tags, "NAME=PATTERN or NAME: match a tag")
      .option("--versions", request.versions, "include noncurrent versions and delete markers")
      .option("--sum", given.sum, "print the size and number of matches for each prefix, like du")
      .option("--depth", given.depth, "how many levels --sum shows (default: 1; 0: only the total)")
      .option("--print0", given.print0, "print exact keys, each followed by NUL, for xargs -0")
      .excludes("--json")
      .excludes("--sum");
}

}  // namespace covey

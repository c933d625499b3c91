// import folder. It runs in the command, since the service may not read the folder.
#include <fmt/format.h>
#include <sodium.h>

#include <list>
#include <sstream>

#include "base/async/backoff.h"
#include "base/core/limits.h"
#include "base/core/utf8.h"
#include "base/os/os_disk.h"
#include "base/os/os_rng.h"
#include "base/os/saved_text.h"
#include "base/os/signals.h"
#include "base/os/uv_pool.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "features/import/cli/folder_sender.h"
#include "features/import/cli/import_commands.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/link_request.h"

namespace covey {
namespace {

constexpr size_t kFolderFilesAtOnce = 2 * kFolderArchiveFiles, kFolderThreads = 4;
constexpr size_t kFolderSkipsKept = 10000;  // for --json
constexpr int kFolderTries = 7;
constexpr Backoff kFolderRetry{std::chrono::seconds(1), std::chrono::seconds(32)};
constexpr int kChangingFileTries = 2;

// The node's own certificate, without those that have signed it.
Result<std::string> own_certificate(const Config& config) {
  TRY(const std::string text, read_saved_text(config.tls_certificate, kMiB));
  std::istringstream file{std::string(trim_blanks(text))};
  std::string pem;
  for (std::string line; std::getline(file, line);) {
    if (!pem.empty() || line.starts_with("-----BEGIN CERTIFICATE")) pem += line + "\n";
    if (line.starts_with("-----END CERTIFICATE")) return pem;
  }
  return fail(ErrorCode::kInvalid, "cannot read the node's certificate " + config.tls_certificate);
}

// Empty, or it ends with '/'.
Result<std::string> folder_prefix(std::string prefix) {
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  const std::string framed = "/" + prefix;
  const bool odd = framed.find("//") != std::string::npos ||
                   framed.find("/./") != std::string::npos ||
                   framed.find("/../") != std::string::npos;
  if (!odd && is_utf8(prefix) && prefix.size() < kObjectKeyBytesMax) return prefix;
  return fail(ErrorCode::kInvalid,
              "invalid value for --prefix: expected a path within the bucket, such as photos/2019");
}

bool passes_with_time(const Error& error) {
  return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
         error.code == ErrorCode::kOverloaded || error.code == ErrorCode::kConflict ||
         error.code == ErrorCode::kNoSuchUpload || error.code == ErrorCode::kBadDigest;
}

struct FolderPlan {
  Config config;
  S3Remote remote;  // without a key
  rows::LinkRow pace;
  std::string folder, bucket, prefix;
  bool follows_links = false;

  Result<FolderWalk> walk() const {
    std::vector<std::string> own = config.data_dirs;
    own.push_back(config.meta_dir);
    return FolderWalk::open(folder, kObjectKeyBytesMax - prefix.size(), own, follows_links);
  }
};

class FolderImport {
 public:
  FolderImport(Runtime runtime, const FolderPlan& plan, bool uses_archives)
      : runtime_(runtime),
        plan_(plan),
        certificate_(plan.remote.ca),
        sender_({runtime, plan.bucket, plan.pace.bytes_per_second(), [this] { return client(); },
                 uses_archives}) {}

  void count(FolderWalk walk) {
    while (const std::optional<FolderEntry> entry = walk.next()) {
      if (!entry->skipped.empty()) continue;
      report_.bytes += entry->size;
      if (++report_.files % 1000 == 0) line_.show(fmt::format("counting: {} files", report_.files));
    }
  }

  Task<void> copy(FolderWalk walk) {
    began_ = runtime_.clock.now();
    Scope workers, display;
    display.spawn(show_progress(display));
    co_await sender_.check_if_empty(plan_.prefix);
    for (size_t i = 0; i < kFolderFilesAtOnce; ++i) workers.spawn(work(walk));
    co_await workers.join();
    display.request_stop();
    co_await display.join();
    line_.clear();
    client_.reset();
  }

  int conclude(bool json, const api::FolderBucket& target) {
    report_.target = target;
    report_.sent_bytes = sender_.sent_bytes();
    const bool skipped_all = report_.skipped > 0 && report_.sent + report_.were_there == 0;
    if (stopped_)
      report_.error = stopped_->message;
    else if (skipped_all)
      report_.error = "nothing was imported because every file was skipped";
    if (json)
      print_json(report_);
    else
      fmt::print("{}: {} sent ({}), {} already present, {} skipped\n", plan_.bucket,
                 human_count(report_.sent, "file"), human_size(sender_.sent_bytes()),
                 report_.were_there, report_.skipped);
    std::fflush(stdout);
    if (!report_.error.empty()) fmt::print(stderr, "covey: {}\n", terminal_text(report_.error));
    if (has_skipped_link_)
      fmt::print(stderr, "To import the targets of symbolic links, add --follow-links.\n");
    if (stopped_ || report_.lost > 0)
      fmt::print(stderr,
                 "Some files were not imported. Fix the cause and run the same command again to "
                 "send only the missing files.\n");
    return stopped_ || skipped_all || report_.lost > 0 ? kExitFailed : kExitOk;
  }

 private:
  Task<Result<std::shared_ptr<S3Client>>> client() {
    Clock& clock = runtime_.clock;
    while (!stopped_ && outside_hours(plan_.pace, clock.wall_now())) {
      co_await clock.sleep(std::chrono::seconds(1));
    }
    if (stopped_) co_return fail(ErrorCode::kCancelled);
    // By the wall clock, which goes on while the box sleeps.
    if (client_ && clock.wall_now() < renew_at_) co_return client_;
    CO_TRY(const api::FolderSession session, ask_session());
    S3Remote remote = plan_.remote;
    remote.ca = certificate_;
    remote.access_key = session.access_key;
    remote.secret_key = session.secret_key;
    remote.session_token = session.token;
    client_ = std::make_shared<S3Client>(runtime_, std::move(remote));
    renew_at_.ms = clock.wall_now().ms + session.valid_s * 500;
    co_return client_;
  }
  Result<api::FolderSession> ask_session() const {
    auto session = ask_node(plan_.config, api::kCreateFolderSession, {plan_.bucket});
    // The code decides whether the file is tried again.
    if (const int status = session ? 0 : refusal_status(session.error()); status != 0)
      session.error().code = status == 503 ? ErrorCode::kUnavailable : ErrorCode::kDenied;
    return session;
  }

  Task<void> work(FolderWalk& walk) {
    FolderSender::Progress& progress = under_way_.emplace_back();
    while (!stopped_) {
      std::optional<FolderEntry> entry = walk.next();
      if (!entry) break;
      Status sent;
      if (entry->skipped.empty()) sent = co_await send(*entry, progress);
      done_bytes_ += entry->size, progress.done_bytes = 0;
      if (!sent && concerns_one_file(sent.error()))
        entry->skipped = sent.error().message, entry->lost = true;
      else if (!sent && !stopped_)
        stopped_ = Error(sent.code(), entry->path + ": " + sent.error().message);
      if (!entry->skipped.empty())
        skip(*entry);
      else if (sent)
        ++(progress.was_there ? report_.were_there : report_.sent);
    }
  }

  Task<Status> send(FolderEntry entry, FolderSender::Progress& progress) {
    for (int tries = 1;; ++tries) {
      Status sent = co_await sender_.send(entry, plan_.prefix + entry.path, progress);
      if (sent || stopped_) co_return sent;
      const bool failed_tls = is_tls_failure(sent.error());
      const int most = failed_tls || passes_with_time(sent.error()) ? kFolderTries : 1;
      if (tries >= (sent.is(ErrorCode::kStale) ? kChangingFileTries : most)) co_return sent;
      trouble_ = sent.error().message;
      co_await runtime_.clock.sleep(kFolderRetry.pause(tries - 1));
      trouble_.clear();
      if (failed_tls) reload_certificate();
    }
  }

  // The node and this command notice a renewal at different times, in either order.
  bool is_tls_failure(const Error& error) const {
    return plan_.remote.pinned && error.code == ErrorCode::kDenied && error.detail.empty();
  }
  void reload_certificate() {
    const Result<std::string> pem =
        own_certificate(load_config(plan_.config.file).value_or(plan_.config));
    if (!pem || *pem == certificate_) return;  // an unreadable file may still be being written
    certificate_ = *pem;
    client_.reset();
  }

  void skip(const FolderEntry& entry) {
    ++report_.skipped, report_.lost += entry.lost ? 1 : 0;
    has_skipped_link_ |= entry.skipped == kSkippedLink;
    std::string path = terminal_text(entry.path);
    if (!is_utf8(path)) std::ranges::replace_if(path, [](unsigned char c) { return c > '~'; }, '?');
    line_.clear();
    fmt::print(stderr, "skipped {}: {}\n", path, terminal_text(entry.skipped));
    if (report_.some_skipped.size() < kFolderSkipsKept)
      report_.some_skipped.push_back({entry.path, entry.skipped, entry.lost});
  }

  Task<void> show_progress(Scope& scope) {
    for (bool goes_on = true; goes_on;) {
      line_.show(progress_text());
      goes_on = co_await scope.sleep(runtime_.clock, std::chrono::seconds(1));
    }
  }

  std::string progress_text() {
    uint64_t done = done_bytes_;
    for (const FolderSender::Progress& one : under_way_) done += one.done_bytes;
    const std::string text = fmt::format("{} of {}, {} of {}", report_.sent + report_.were_there,
                                         human_count(report_.files, "file"), human_size(done),
                                         human_size(report_.bytes));
    const TimePoint now = runtime_.clock.now();
    const bool rests = outside_hours(plan_.pace, runtime_.clock.wall_now());
    // The pace counts from the last moment at which nothing was to send.
    if (rests || (sender_.sent_bytes() == 0 && done > looked_bytes_))
      began_ = now, sent_before_ = sender_.sent_bytes(), looked_bytes_ = done;
    if (rests) return text + "; waiting for the time window set by --hours";
    if (!trouble_.empty()) return text + "; retrying: " + terminal_text(trouble_);
    const auto ms = static_cast<double>(ms_of(now - began_));
    const auto sent = static_cast<double>(sender_.sent_bytes() - sent_before_);
    if (ms < 1000 || sent == 0 || done >= report_.bytes) return text;
    const double left_ms =
        std::clamp(static_cast<double>(report_.bytes - done) / sent * ms, 1e3, 1e12);
    return fmt::format("{}, {}/s, about {} left", text,
                       human_size(static_cast<uint64_t>(sent / ms * 1000)),
                       human_span(static_cast<int64_t>(left_ms)));
  }

  Runtime runtime_;
  const FolderPlan& plan_;
  std::string certificate_;  // of the node, as it was last read
  FolderSender sender_;
  std::shared_ptr<S3Client> client_;
  WallTime renew_at_;
  std::optional<Error> stopped_;  // why no further file is begun
  api::FolderReport report_;
  bool has_skipped_link_ = false;

  ProgressLine line_{runtime_.clock};
  std::list<FolderSender::Progress> under_way_;  // one for each worker
  uint64_t done_bytes_ = 0;                      // of the files that have ended
  uint64_t looked_bytes_ = 0, sent_before_ = 0;
  TimePoint began_;
  std::string trouble_;
};

struct FolderOptions : WayOptions {
  std::string path, bucket, prefix, owner;
  bool follow_links = false;
};

Result<FolderPlan> folder_plan(const Cli& cli, const FolderOptions& given) {
  FolderPlan plan;
  plan.folder = given.path, plan.bucket = given.bucket, plan.follows_links = given.follow_links;
  TRY(plan.prefix, folder_prefix(given.prefix));
  api::RemoteChange pace;
  TRY_STATUS(put_pace(pace, given));
  TRY(plan.pace, import_pace(pace));
  TRY(plan.config, cli.config());
  plan.remote.address = local_s3_endpoint(plan.config), plan.remote.region = plan.config.region;
  plan.remote.direct = true;
  if (plan.config.tls_certificate.empty()) return plan;
  TRY(plan.remote.ca, own_certificate(plan.config));
  plan.remote.pinned = true;
  return plan;
}

Exit run_import_folder(const Cli& cli, const FolderOptions& given) {
  const Result<FolderPlan> plan = folder_plan(cli, given);
  if (!plan) return usage_error(plan.error().message);
  Result<FolderWalk> counted = plan->walk(), copied = plan->walk();
  if (!counted || !copied) return usage_error((counted ? copied : counted).error().message);
  TRY(const api::FolderSession session,
      cli.ask(api::kCreateFolderSession, {given.bucket, given.owner, true}));
  if (session.target.made && !cli.json)
    fmt::print("created bucket {}, owned by {}\n", given.bucket,
               terminal_text(session.target.owner));
  std::fflush(stdout);

  ignore_sigpipe();
  CHECK(sodium_init() >= 0);
  UvLoop loop("covey");
  if (outside_hours(plan->pace, loop.wall_now()))
    fmt::print(stderr, "waiting for the time window {}\n", given.hours);
  UvPool pool("files", kFolderThreads);
  OsDisk disk(pool);
  OsRng rng;
  // A node writes an archive in one burst, which would defeat a bandwidth limit.
  FolderImport folder(Runtime{loop, loop, rng, pool, disk}, *plan,
                      session.archives && plan->pace.bytes_per_second() == 0);
  folder.count(std::move(*counted));
  run_task(loop, folder.copy(std::move(*copied)));
  return folder.conclude(cli.json, session.target);
}

}  // namespace

void add_import_folder(Command group) {
  auto& given = group.arguments<FolderOptions>();
  Command folder = group.add(
      "folder",
      "copy the files in a directory to a bucket; run it again to resume after an interruption",
      run_import_folder, given);
  folder.json()
      .example(
          "covey import folder /mnt/usb/photos --bucket photos\n"
          "  covey import folder /srv/scans --bucket archive --prefix scans --owner alice")
      .option("path", given.path, "a directory on this machine")
      .required()
      .option("--bucket", given.bucket, "the destination bucket, created if it does not exist")
      .required()
      .option("--prefix", given.prefix, "store the files under this prefix")
      .option("--follow-links", given.follow_links,
              "import the targets of symbolic links, even outside the directory")
      .option("--owner", given.owner, "the user who owns a new bucket (default: the only user)");
  with_import_pace(folder, given);
}

}  // namespace covey

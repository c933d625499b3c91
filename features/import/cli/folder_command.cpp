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
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "features/import/cli/folder_sender.h"
#include "features/import/cli/import_commands.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/link_wish.h"

namespace covey {
namespace {

constexpr size_t kFolderFilesAtOnce = 16, kFolderThreads = 4;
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
  return fail(ErrorCode::kInvalid, "--prefix takes a folder in the bucket, such as photos/2019");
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

  Result<FolderWalk> walk() const {
    std::vector<std::string> own = config.data_dirs;
    own.push_back(config.meta_dir);
    return FolderWalk::open(folder, kObjectKeyBytesMax - prefix.size(), own);
  }
};

class FolderImport {
 public:
  FolderImport(Runtime runtime, const FolderPlan& plan)
      : runtime_(runtime),
        plan_(plan),
        sender_({runtime, plan.bucket, plan.pace.bytes_per_second(), [this] { return client(); }}) {
  }

  void count(FolderWalk walk) {
    while (const std::optional<FolderEntry> entry = walk.next()) {
      if (!entry->skipped.empty()) continue;
      all_bytes_ += entry->size;
      if (++all_files_ % 1000 == 0) line_.show(fmt::format("counting: {} files", all_files_));
    }
  }

  Task<void> copy(FolderWalk walk) {
    began_ = runtime_.clock.now();
    Scope workers, display;
    display.spawn(show_progress(display));
    for (size_t i = 0; i < kFolderFilesAtOnce; ++i) workers.spawn(work(walk));
    co_await workers.join();
    display.request_stop();
    co_await display.join();
    line_.clear();
    client_.reset();
  }

  int conclude(bool json, const Json& admitted) const {
    if (json)
      print_json({{"bucket", plan_.bucket},
                  {"made", flag_of(admitted, "made")},
                  {"owner", text_of(admitted, "owner")},
                  {"files", all_files_},
                  {"bytes", all_bytes_},
                  {"sent", sent_},
                  {"sent_bytes", sender_.sent_bytes()},
                  {"were_there", were_there_},
                  {"skipped", skipped_},
                  {"lost", lost_},
                  {"some_skipped", some_skipped_},
                  {"error", stopped_ ? stopped_->message : ""}});
    else
      fmt::print("{}: {} with {} sent, {} there already, {} skipped\n", plan_.bucket,
                 human_count(sent_, "file"), human_size(sender_.sent_bytes()), were_there_,
                 skipped_);
    std::fflush(stdout);
    if (stopped_) fmt::print(stderr, "covey: {}\n", terminal_text(stopped_->message));
    if (stopped_ || lost_ > 0)
      fmt::print(stderr,
                 "Not everything has come. When the cause is gone, run the same command "
                 "again: it sends only what is missing.\n");
    return stopped_ || lost_ > 0 ? kExitFailed : kExitOk;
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
    CO_TRY(const AdminReply reply, ask_session());
    if (reply.status != 200)
      co_return fail(reply.status == 503 ? ErrorCode::kUnavailable : ErrorCode::kDenied,
                     text_of(reply.json, "message"));
    S3Remote remote = plan_.remote;
    remote.access_key = text_of(reply.json, "access_key");
    remote.secret_key = text_of(reply.json, "secret_key");
    remote.session_token = text_of(reply.json, "token");
    client_ = std::make_shared<S3Client>(runtime_, std::move(remote));
    renew_at_.ms =
        clock.wall_now().ms + static_cast<int64_t>(number_of(reply.json, "valid_s")) * 500;
    co_return client_;
  }
  Result<AdminReply> ask_session() const {
    return ask_admin(plan_.config, "POST", "/v1/folder", {{"bucket", plan_.bucket}});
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
        ++(progress.was_there ? were_there_ : sent_);
    }
  }

  Task<Status> send(FolderEntry entry, FolderSender::Progress& progress) {
    for (int tries = 1;; ++tries) {
      Status sent = co_await sender_.send(entry, plan_.prefix + entry.path, progress);
      if (sent || stopped_) co_return sent;
      const int most = passes_with_time(sent.error()) ? kFolderTries : 1;
      if (tries >= (sent.is(ErrorCode::kStale) ? kChangingFileTries : most)) co_return sent;
      trouble_ = sent.error().message;
      co_await runtime_.clock.sleep(kFolderRetry.pause(tries - 1));
      trouble_.clear();
    }
  }

  void skip(const FolderEntry& entry) {
    ++skipped_, lost_ += entry.lost ? 1 : 0;
    std::string path = terminal_text(entry.path);
    if (!is_utf8(path))
      std::ranges::replace_if(
          path, [](unsigned char c) { return c > '~'; }, '?');
    line_.clear();
    fmt::print(stderr, "skipped {}: {}\n", path, terminal_text(entry.skipped));
    if (some_skipped_.size() < kFolderSkipsKept)
      some_skipped_.push_back({{"path", entry.path}, {"why", entry.skipped}, {"lost", entry.lost}});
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
    const std::string text = fmt::format("{} of {} files, {} of {}", sent_ + were_there_,
                                         all_files_, human_size(done), human_size(all_bytes_));
    const TimePoint now = runtime_.clock.now();
    const bool rests = outside_hours(plan_.pace, runtime_.clock.wall_now());
    // The pace counts from the last moment at which nothing was to send.
    if (rests || (sender_.sent_bytes() == 0 && done > looked_bytes_))
      began_ = now, sent_before_ = sender_.sent_bytes(), looked_bytes_ = done;
    if (rests) return text + "; waiting for the hours of --hours";
    if (!trouble_.empty()) return text + "; trying again: " + terminal_text(trouble_);
    const auto ms = static_cast<double>(ms_of(now - began_));
    const auto sent = static_cast<double>(sender_.sent_bytes() - sent_before_);
    if (ms < 1000 || sent == 0 || done >= all_bytes_) return text;
    const double left_ms =
        std::clamp(static_cast<double>(all_bytes_ - done) / sent * ms, 1e3, 1e12);
    return fmt::format("{}, {}/s, about {} left", text,
                       human_size(static_cast<uint64_t>(sent / ms * 1000)),
                       human_span(static_cast<int64_t>(left_ms)));
  }

  Runtime runtime_;
  const FolderPlan& plan_;
  FolderSender sender_;
  std::shared_ptr<S3Client> client_;
  WallTime renew_at_;
  std::optional<Error> stopped_;  // why no further file is begun

  uint64_t all_files_ = 0, all_bytes_ = 0;
  uint64_t sent_ = 0, were_there_ = 0, skipped_ = 0, lost_ = 0;
  Json some_skipped_ = Json::array();

  ProgressLine line_{runtime_.clock};
  std::list<FolderSender::Progress> under_way_;  // one for each worker
  uint64_t done_bytes_ = 0;                      // of the files that have ended
  uint64_t looked_bytes_ = 0, sent_before_ = 0;
  TimePoint began_;
  std::string trouble_;
};

Result<FolderPlan> folder_plan(const CliOptions& options, const ImportOptions& import) {
  FolderPlan plan;
  plan.folder = import.path, plan.bucket = import.bucket;
  TRY(plan.prefix, folder_prefix(import.prefix));
  Json pace = Json::object();
  TRY_STATUS(put_pace(pace, import));
  TRY(plan.pace, import_pace(pace));
  TRY(plan.config, load_config(find_config(options.config)));
  plan.remote.address = local_s3_endpoint(plan.config), plan.remote.region = plan.config.region;
  plan.remote.direct = true;
  if (plan.config.tls_certificate.empty()) return plan;
  TRY(plan.remote.ca, own_certificate(plan.config));
  plan.remote.pinned = true;
  return plan;
}

}  // namespace

int run_import_folder(const CliOptions& options, const ImportOptions& import) {
  const Result<FolderPlan> plan = folder_plan(options, import);
  if (!plan) return usage_error(plan.error().message);
  Result<FolderWalk> counted = plan->walk(), copied = plan->walk();
  if (!counted || !copied) return usage_error((counted ? copied : counted).error().message);
  int code = kExitOk;
  const Json wish{{"bucket", import.bucket}, {"owner", import.owner}, {"make", true}};
  const Json admitted = request(options, "POST", "/v1/folder", wish, code);
  if (code != kExitOk) return code;
  if (flag_of(admitted, "made") && !options.json)
    fmt::print("made the bucket {} of {}\n", import.bucket,
               terminal_text(text_of(admitted, "owner")));
  std::fflush(stdout);

  ignore_sigpipe();
  CHECK(sodium_init() >= 0);
  UvLoop loop("covey");
  if (outside_hours(plan->pace, loop.wall_now()))
    fmt::print(stderr, "waiting for the hours {}\n", import.hours);
  UvPool pool("files", kFolderThreads);
  OsDisk disk(pool);
  OsRng rng;
  FolderImport folder(Runtime{loop, loop, rng, pool, disk}, *plan);
  folder.count(std::move(*counted));
  run_task(loop, folder.copy(std::move(*copied)));
  return folder.conclude(options.json, admitted);
}

}  // namespace covey

#include "features/replication/users/sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/async/backoff.h"
#include "base/core/log.h"
#include "features/replication/core/rules.h"
#include "features/replication/s3/service.h"
#include "features/replication/users/buckets.h"
#include "proto/user_sync.pb.h"
#include "remote/s3_client.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

// Nothing tells of a change of a bucket or of the leader, so the job looks.
constexpr Duration kUserSyncLookEvery = std::chrono::seconds(3);
// One command often changes several rows.
constexpr Duration kGatherChanges = std::chrono::milliseconds(200);
constexpr Duration kUserSyncStall = std::chrono::seconds(30);
constexpr Backoff kUserSyncRetry{std::chrono::seconds(1), std::chrono::seconds(30)};
constexpr Backoff kAfterClash{std::chrono::seconds(1), std::chrono::minutes(10)};
constexpr size_t kClashBytesMax = 400;

// `covey link accept` calls its user link-NAME, and that user's policy "link". Such a key lets
// another cluster send to this one, and must open no third cluster.
void drop_users_of_links(SyncedRows& all) {
  std::set<std::string> ids;
  for (const auto& [key, row] : all) {
    const auto subject = subject_of(key, row.value);
    if (subject && subject->is_user() && subject->name.starts_with("link-") &&
        all.contains({kSyncedPolicies, subject->id + "/link"}))
      ids.insert(subject->id);
  }
  if (ids.empty()) return;
  std::erase_if(all, [&ids](const auto& one) {
    const auto& [key, row] = one;
    if (key.first == kSyncedBuckets)
      return bucket_part_of(key).kind == BucketPart::Kind::kOwner && ids.contains(row.value);
    const auto subject = subject_of(key, row.value);
    return subject && ids.contains(subject->id);
  });
}

// Of several buckets with one destination, the first by name speaks for it.
SyncedRows linked_bucket_rows(const std::vector<BucketRef>& buckets, const std::string& link,
                              const PrimaryMarks& marks) {
  SyncedRows all;
  for (const BucketRef& bucket : buckets) {
    if (!bucket->replicates) continue;
    const Destination to(link_rules(*bucket), link);
    if (!to.empty() && !all.contains(linked_row_of(to.bucket())))
      all.merge(read_bucket_rows(*bucket, to.bucket(), marks));
  }
  return all;
}

std::string clashes_text(const rows::UserSyncAnswer& answer) {
  std::string text;
  for (const std::string& clash : answer.clashes())
    text += (text.empty() ? "" : "; ") + clash.substr(0, kClashBytesMax);
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 127; }, '?');
  const auto told = static_cast<uint32_t>(answer.clashes_size());
  if (answer.clash_count() > told) text += fmt::format("; {} more", answer.clash_count() - told);
  return text;
}

S3Remote user_sync_remote(const rows::LinkRow& link) {
  S3Remote remote = remote_of(link);
  remote.stall = kUserSyncStall;
  return remote;
}

}  // namespace

// One link, for as long as its row stays the same.
class UserSyncSender::Line {
 public:
  Line(UserSyncSender& sender, LinkRef link)
      : sender_(sender),
        deps_(sender.deps_),
        link_(std::move(link)),
        client_(deps_.runtime, user_sync_remote(*link_)) {}

  const LinkRef& link() const { return link_; }
  const std::string& error() const { return error_; }
  void interrupt() { client_.interrupt(); }

  // `buckets`: all of this cluster, a moment ago. They outlive the task.
  Task<void> look(const std::vector<BucketRef>& buckets) {
    const bool changed =
        sent_changes_ != sender_.changes_ || sent_buckets_ != bucket_rows_to_compare(buckets);
    const bool waited = !error_.empty() && deps_.runtime.clock.now() >= retry_at_;
    if (!waited && (!changed || failing_)) co_return;
    const Result<rows::UserSyncAnswer> answer = co_await send();
    note(answer);
  }

 private:
  SyncedRows bucket_rows_to_compare(const std::vector<BucketRef>& buckets) const {
    return linked_bucket_rows(buckets, link_->name(), {});
  }

  void note(const Result<rows::UserSyncAnswer>& answer) {
    if (answer && answer->outcome() != rows::UserSyncAnswer::DONE) {
      sent_changes_.reset();
      failing_ = false;
      if (answer->outcome() == rows::UserSyncAnswer::MORE) sender_.running_->wake();
      return;
    }
    std::string error = answer ? clashes_text(*answer) : answer.error().message;
    if (error != error_ && !error.empty() && !sender_.interrupted_)
      log_warn("link {}: some users or settings were not replicated: {}", link_->name(), error);
    if (error_.empty() || failing_ != !answer) retries_ = 0;
    failing_ = !answer;
    error_ = std::move(error);
    const Backoff& backoff = failing_ ? kUserSyncRetry : kAfterClash;
    retry_at_ = deps_.runtime.clock.after(backoff.pause(retries_++));
  }

  Task<Result<rows::UserSyncAnswer>> send() {
    CO_TRY(const rows::UserSyncAnswer asked, co_await exchange(rows::UserSyncCall()));
    const std::string led = led_cluster(*link_, asked.cluster()), to = "to/" + link_->name();
    if (deps_.tables.get(kPrimariesTable, to) != led) {
      CO_TRY_STATUS(co_await deps_.tables.put(kPrimariesTable, to, led, deps_.soon()));
    }
    // Read after the turn was given, and from a majority: never older than what was sent before.
    CO_TRY(const std::vector<BucketRef> buckets, co_await deps_.buckets.all(deps_.soon()));
    CO_TRY_STATUS(co_await deps_.tables.confirm(deps_.soon()));
    if (deps_.links.find(link_->name()) != link_) {  // it may be paused by now
      rows::UserSyncAnswer again;
      again.set_outcome(rows::UserSyncAnswer::STALE);
      co_return again;
    }
    sent_changes_ = sender_.changes_;
    sent_buckets_ = bucket_rows_to_compare(buckets);
    CO_TRY(rows::UserSyncCall call, call_with_rows(buckets));
    call.set_turn(asked.turn());
    co_return co_await exchange(std::move(call));
  }

  Result<rows::UserSyncCall> call_with_rows(const std::vector<BucketRef>& buckets) const {
    // The other side would take such a key for a deleted one.
    if (deps_.users.list().size() != deps_.tables.list(kSyncedKeys).size())
      return fail(ErrorCode::kCorrupt,
                  "some access keys cannot be decrypted on this cluster; see the node's log");
    const PrimaryMarks marks = read_primary_marks(deps_.tables);
    SyncedRows all = read_user_rows(deps_.tables, deps_.users, marks);
    all.merge(linked_bucket_rows(buckets, link_->name(), marks));
    drop_users_of_links(all);
    rows::UserSyncCall call;
    call.set_verb(rows::UserSyncCall::BRING);
    for (auto& [key, value] : all) {
      rows::SyncedRow& row = *call.add_rows();
      row.set_table(key.first);
      row.set_key(key.second);
      row.set_value(std::move(value.value));
      row.set_origin(std::move(value.origin));
    }
    return call;
  }

  Task<Result<rows::UserSyncAnswer>> exchange(rows::UserSyncCall call) {
    if (link_->secret_key().empty())
      co_return fail(ErrorCode::kInvalid,
                     "the link has no secret key; set one with: covey link set --key");
    Rng& rng = deps_.runtime.rng;
    call.set_primary(cluster_name_of(*deps_.topology.layout()));
    call.set_nonce(fmt::format("{:016x}{:016x}", rng.next(), rng.next()));
    const ClusterSealer sealer = user_sync_sealer(link_->secret_key());
    S3Call request;
    request.method = "POST";
    request.query.emplace_back("covey-home", "");
    request.body = Blob::own(sealer.seal(call.SerializeAsString(), kUserSyncCallName));
    if (request.body.size() > kUserSyncBytesMax)
      co_return fail(ErrorCode::kTooLarge,
                     fmt::format("users, policies and settings take {} MiB, but a link can carry "
                                 "only {} MiB; move repeated policies into groups",
                                 (request.body.size() >> 20) + 1, kUserSyncBytesMax >> 20));
    auto reply = co_await client_.call(std::move(request));
    if (!reply) co_return with_advice(std::move(reply).error());
    rows::UserSyncAnswer answer;
    const auto opened = sealer.open(reply->body, kUserSyncAnswerName + call.nonce());
    if (!opened || !answer.ParseFromString(opened->plain))
      co_return fail(ErrorCode::kInvalid,
                     "the response is not from a Covey cluster that has the link's key; check the "
                     "link's address");
    co_return answer;
  }

  static std::unexpected<Error> with_advice(Error error) {
    const S3Refusal refusal = refusal_of(error);
    if (refusal.code == "AccessDenied")
      error.message =
          "the link's key may not replicate users; allow it on the target with: covey link accept "
          "NAME --users";
    else if (refusal.status >= 400 && refusal.status < 500 && refusal.status != 403 &&
             refusal.code != "InvalidRequest")
      error.message += ". The target must be a Covey cluster that supports --users";
    return std::unexpected<Error>(std::move(error));
  }

  UserSyncSender& sender_;
  const UserSyncDeps& deps_;
  const LinkRef link_;
  S3Client client_;
  // What the last request was made of.
  std::optional<uint64_t> sent_changes_;
  SyncedRows sent_buckets_;
  std::string error_;     // a failure, or what the other side has left out
  bool failing_ = false;  // the first
  uint32_t retries_ = 0;
  TimePoint retry_at_;
};

UserSyncSender::UserSyncSender(UserSyncDeps deps) : deps_(deps) {
  for (const char* table : kSyncedUserTables)
    deps_.tables.on_change(table, [this](std::string_view) {
      ++changes_;
      if (running_ && !lines_.empty()) running_->wake();
    });
}

UserSyncSender::~UserSyncSender() = default;

void UserSyncSender::start(Jobs& jobs, Scope& scope) {
  Job job;
  job.name = "link-users";
  job.pause = every(kUserSyncLookEvery);
  // One more pass clears the error of a link that has gone.
  job.due = [this] {
    choose_lines();
    return !lines_.empty() || has_failed_;
  };
  job.pass = [this](Scope&) { return pass(); };
  job.progress = [this] { return progress(); };
  job.finish = [this] { return finish(); };
  running_ = &jobs.start(scope, std::move(job));
}

Task<void> UserSyncSender::finish() {
  lines_.clear();
  co_return;
}

void UserSyncSender::interrupt() {
  interrupted_ = true;
  for (const auto& [name, line] : lines_) line->interrupt();
}

// A node that leads again begins anew: another one may have sent something else meanwhile.
void UserSyncSender::choose_lines() {
  const bool works = !interrupted_ && is_first_live_member(deps_.topology);
  std::erase_if(lines_, [&](const auto& one) {
    return !works || deps_.links.find(one.first) != one.second->link();
  });
  if (!works) return;
  for (LinkRef& link : deps_.links.list())
    if (link->users() && !link->plain() && !link->paused() && !lines_.contains(link->name()))
      lines_.emplace(link->name(), std::make_unique<Line>(*this, link));
}

Task<Status> UserSyncSender::pass() {
  has_failed_ = false;
  if (lines_.empty()) co_return Status();
  co_await deps_.runtime.clock.sleep(kGatherChanges);
  has_failed_ = true;
  CO_TRY(const std::vector<BucketRef> buckets, co_await deps_.buckets.all(deps_.soon()));
  Scope looks;
  for (const auto& [name, line] : lines_) looks.spawn(line->look(buckets));
  co_await looks.join();
  std::string errors;
  for (const auto& [name, line] : lines_)
    if (!line->error().empty())
      errors += fmt::format("{}link {}: {}", errors.empty() ? "" : ". ", name, line->error());
  has_failed_ = !errors.empty();
  if (has_failed_) co_return fail(ErrorCode::kUnavailable, std::move(errors));
  co_return Status();
}

JobProgress UserSyncSender::progress() const {
  std::vector<std::string> names;
  bool paused = false;
  for (const LinkRef& link : deps_.links.list()) {
    if (!link->users()) continue;
    paused |= link->paused();
    if (!link->paused()) names.push_back(link->name());
  }
  JobProgress progress;
  progress.paused = paused && names.empty();
  if (!names.empty())
    progress.doing =
        is_first_live_member(deps_.topology)
            ? fmt::format("replicating users and settings to {}", fmt::join(names, ", "))
            : "another node replicates users and settings";
  return progress;
}

}  // namespace covey

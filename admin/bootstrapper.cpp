#include "admin/bootstrapper.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "admin/core.h"
#include "base/async/backoff.h"
#include "base/core/log.h"
#include "config/disk_set.h"
#include "peer/identity/private_file.h"
#include "report/json.h"
#include "s3gw/ops/new_bucket.h"

namespace covey {
namespace {

constexpr Backoff kBootstrapRetry{std::chrono::milliseconds(100), std::chrono::seconds(5)};
constexpr const char *kRootName = "admin", *kMinioDefaultKey = "minioadmin";
constexpr const char* kRootPolicyName = "covey-admin";

// A request on another node may change the root key, or hold its lock, while this node starts.
bool lost_key_race(const Status& done) {
  return done.is(ErrorCode::kConflict) || done.is(ErrorCode::kOverloaded) ||
         done.is(ErrorCode::kAlreadyExists);
}

}  // namespace

std::string Bootstrapper::note_file() const {
  const std::string& meta = config_.meta_dir;
  return (wanted_.supervisor ? meta.substr(0, meta.rfind('/')) : meta) + kRootKeyFile;
}

Bootstrapper::Note Bootstrapper::read_note() const {
  const std::string text = read_private(note_file()).value_or("");
  std::string_view rest = text;
  Note note;
  note.access_key = take_item(rest, '\n');
  note.user_id = take_item(rest, '\n');
  note.generated = take_item(rest, '\n') == "generated";
  return note;
}

Status Bootstrapper::keep_note(const Note& note) const {
  if (note == read_note()) return {};
  return replace_private(note_file(), fmt::format("{}\n{}\n{}\n", note.access_key, note.user_id,
                                                  note.generated ? "generated" : "given"));
}

Task<Status> Bootstrapper::make_first_key() {
  KeyUsers& keys = accounts_.users();
  CO_TRY_STATUS(co_await keys.confirm(soon()));
  if (!keys.list().empty()) co_return Status();
  AccessKey key = KeyUsers::generate(kRootName, clock_.wall_now());
  if (wanted_.minio_default) key.access_key = key.secret_key = kMinioDefaultKey;
  const Status stored = co_await accounts_.create_key(key, soon());
  root_ = keys.find(key.access_key);  // a write that failed may stand here, and reach the others
  if (!root_) co_return stored;
  // At once: a start that fails later must not take the secret with it.
  if (wanted_.json)
    fmt::print("{}\n", dump({{"access_key", key.access_key}, {"secret_key", key.secret_key}}));
  else
    fmt::print("access key  {}\nsecret key  {}  (not shown again)\n", key.access_key,
               key.secret_key);
  std::fflush(stdout);
  printed_key_ = true;
  co_return keep_note({key.access_key, key.user_id, !wanted_.minio_default});
}

// A new access key goes to the user of the old one, so that it gets the buckets. A key that was
// generated stays: applications may use it, and nobody has asked to change it.
Task<Status> Bootstrapper::set_root_key(Note before) {
  KeyUsers& keys = accounts_.users();
  CO_TRY_STATUS(co_await keys.confirm(soon()));
  const std::optional<AccessKey> known = keys.find(wanted_.access_key);
  std::optional<AccessKey> replaced = keys.find(before.access_key);
  if (replaced && replaced->user_id != before.user_id) replaced.reset();  // the name was used again
  if (known && replaced && known->user_id != before.user_id)
    co_return fail(
        ErrorCode::kInvalid,
        fmt::format("access key {} is a key of the user {}; choose a different access key",
                    known->access_key, known->display_name));
  AccessKey key = known ? *known : KeyUsers::generate(kRootName, clock_.wall_now());
  if (!known && !before.user_id.empty()) {
    key.user_id = before.user_id;
    key.display_name = keys.display_name(key.user_id).value_or(kRootName);
  } else if (!known && !keys.list().empty()) {
    log_warn("creating a new user for root key {}; existing keys remain valid (see covey key list)",
             wanted_.access_key);
  }
  key.access_key = wanted_.access_key, key.secret_key = wanted_.secret_key;
  if (!known) {
    CO_TRY_STATUS(co_await accounts_.create_key(key, soon()));
  } else if (known->secret_key != key.secret_key) {
    CO_TRY_STATUS(co_await accounts_.change_key(key, soon()));
    log_info("changed the secret of root key {} and ended its sessions", key.access_key);
  }
  if (!replaced || before.generated || before.access_key == key.access_key) co_return Status();
  CO_TRY_STATUS(co_await accounts_.delete_key(before.access_key, soon()));
  log_info("the root key is now {}; deleted the previous root key {}", key.access_key,
           before.access_key);
  co_return Status();
}

Task<Status> Bootstrapper::settle_key() {
  const KeyUsers& keys = accounts_.users();
  const Note note = read_note();
  root_ = keys.find(note.access_key);
  if (root_ && root_->user_id != note.user_id) root_.reset();
  if (wanted_.access_key.empty()) {
    if (!keys.list().empty()) co_return Status();
    co_return co_await make_first_key();
  }
  const std::optional<AccessKey> known = keys.find(wanted_.access_key);
  const bool replaces = root_ && root_->access_key != wanted_.access_key;
  if (!known || known->secret_key != wanted_.secret_key || replaces) {
    CO_TRY_STATUS(co_await set_root_key(note));
  }
  root_ = keys.find(wanted_.access_key);
  if (!root_)
    co_return fail(ErrorCode::kUnavailable, "the key was deleted by a concurrent request");
  co_return keep_note({root_->access_key, root_->user_id});
}

// A root whom an operator has given policies keeps those.
Task<Status> Bootstrapper::settle_rest() {
  const auto policies = root_ ? accounts_.policies().of(root_->user_id) : nullptr;
  if (root_ && (!policies || (policies->size() == 1 && policies->contains(kRevocationPolicy)))) {
    const std::string document(ready_made_policy(kRootPolicyName));
    CO_TRY_STATUS(co_await accounts_.put_policy(root_->user_id, kRootPolicyName, document, soon()));
    log_info("granted the user of root key {} the policy {}", root_->access_key, kRootPolicyName);
  }
  for (const std::string& name : wanted_.buckets) {
    Result<BucketRef> bucket = co_await buckets_.find(name, soon());
    if (bucket.is(ErrorCode::kNoSuchBucket)) {
      if (!root_)
        co_return fail(
            ErrorCode::kInvalid,
            "bucket " + name +
                " needs a root key as its owner; set COVEY_ACCESS_KEY and COVEY_SECRET_KEY");
      NewBucket fresh;
      fresh.name = name, fresh.owner = root_->user_id, fresh.region = config_.region;
      if (config_.new_buckets == "closed") close_settings(fresh.settings);
      bucket = co_await buckets_.create(std::move(fresh), soon());
    }
    if (!bucket) co_return std::unexpected<Error>(of_bucket(name, bucket.error()));
  }
  has_buckets_ = true;
  co_return Status();
}

Task<void> Bootstrapper::retry_rest(TimePoint until) {
  for (uint32_t tries = 0;; ++tries) {
    if (clock_.now() >= until) co_return scope_.spawn(retry_rest(kNoDeadline));
    const bool go_on = co_await scope_.sleep(clock_, kBootstrapRetry.pause(tries));
    if (!go_on) co_return;
    const Status done = co_await settle_rest();
    if (done) co_return log_info("finished setting up the root user's policy and buckets");
  }
}

Task<Status> Bootstrapper::run(bool is_new_store) {
  if (wanted_.joins) co_return Status();
  for (uint32_t tries = 0;; ++tries) {
    const Status done = co_await settle_key();
    if (done) break;
    const std::string why = "cannot set the root key: " + to_string(done.error());
    const bool lacks_majority = done.is(ErrorCode::kUnavailable) || done.is(ErrorCode::kTimeout);
    if (!lacks_majority && !lost_key_race(done)) co_return fail(done.error().code, why);
    if (tries == 0)
      log_warn(
          "{}. {}", why,
          lacks_majority ? "S3 will start when a majority of the nodes is online" : "Retrying");
    const bool go_on = co_await scope_.sleep(clock_, kBootstrapRetry.pause(tries));
    if (!go_on) co_return Status();
  }
  if (root_ && root_->secret_key == kMinioDefaultKey)
    log_warn(
        "the root key has a publicly known default secret; set MINIO_ROOT_USER and "
        "MINIO_ROOT_PASSWORD");
  // A layout change can fail an attempt at once, and a new cluster begins with several.
  const TimePoint until = is_new_store ? kNoDeadline : soon();
  const Status done = co_await settle_rest();
  if (done || scope_.stop_requested()) co_return Status();
  if (done.is(ErrorCode::kInvalid)) co_return done;
  log_warn("cannot set up the root user's policy or buckets yet: {}", to_string(done.error()));
  co_await retry_rest(until);
  co_return Status();
}

void Bootstrapper::greet(uint16_t console_port) const {
  auto url = [this](Address address) {
    const bool everywhere = address.host == "0.0.0.0" || address.host == "::";
    if (everywhere) address.host = "127.0.0.1";
    return fmt::format(
        "{}://{}{}", config_.tls_certificate.empty() ? "http" : "https", address.str(),
        everywhere && !wanted_.json ? "  (and at this machine's other addresses)" : "");
  };
  const Address s3 = *parse_listen(config_.listen_s3);
  const std::string console =
      console_port == 0
          ? ""
          : url({parse_listen(config_.listen_console).value_or(s3).host, console_port});
  // Testcontainers waits for this line. Its releases differ in the stream that they read.
  if (wanted_.as_minio) fmt::print(stderr, "API: {}\n", url(s3));
  if (wanted_.as_minio && !wanted_.json) fmt::print("API: {}\n", url(s3));
  if (wanted_.json) {
    fmt::print("{}\n", dump({{"access_key", root_ ? root_->access_key : ""},
                             {"endpoint", url(s3)},
                             {"console", console},
                             {"config", config_.file}}));
    std::fflush(stdout);
    return;
  }
  if (root_ && !printed_key_) fmt::print("access key  {}\n", root_->access_key);
  fmt::print("endpoint    {}\n", url(s3));
  if (!console.empty()) fmt::print("console     {}\n", console);
  if (has_buckets_ && !wanted_.buckets.empty())
    fmt::print("buckets     {}\n", joined(wanted_.buckets));
  fmt::print("commands    covey --config {} status{}\n", config_.file,
             wanted_.supervisor ? "  (or through any other disk)" : "");
  std::fflush(stdout);
}

}  // namespace covey

#include "features/events/admin/targets_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/user_lists.h"
#include "base/core/nearest.h"
#include "features/events/s3/format.h"
#include "features/events/targets/kind.h"
#include "features/events/targets/sinks.h"
#include "proto/protocol.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

using rows::TargetRow;

// Source: Standard Webhooks 1.0, "Signature scheme".
constexpr std::string_view kSigningKeyPrefix = "whsec_";
constexpr size_t kSigningKeyBytesMin = 24, kSigningKeyBytesMax = 64;
// A command waits 30 s for its answer.
constexpr Duration kTestedWithin = std::chrono::seconds(20);
constexpr Duration kRulesRemovedWithin = std::chrono::seconds(3);

Status check_readers(const TargetRow& target, const api::TargetUsers& users) {
  if (target.kind() == TargetRow::QUEUE || users.readers.empty()) return {};
  return fail(
      ErrorCode::kInvalid,
      "--reader applies only to queues; use --owner to allow a user's buckets to send events to " +
          target.name());
}

Result<std::string> signing_key_from(std::string_view text) {
  if (text.starts_with(kSigningKeyPrefix)) text.remove_prefix(kSigningKeyPrefix.size());
  for (size_t bytes = kSigningKeyBytesMin; bytes <= kSigningKeyBytesMax; ++bytes)
    if (auto key = base64_decode(text, bytes)) return std::move(*key);
  return fail(ErrorCode::kInvalid,
              "--signing-key-file: expected whsec_ followed by 24 to 64 bytes in base64; omit the "
              "option to generate a new key");
}

// A number that is too large stays too large, so that complete_target() refuses it.
uint32_t small_number(uint64_t number) {
  return static_cast<uint32_t>(std::min<uint64_t>(number, UINT32_MAX));
}

// What `--replace` keeps where the operator gave nothing new.
void keep_from(const TargetRow& old, const api::TargetUsers& users, TargetRow& target) {
  target.set_created_ms(old.created_ms());
  if (target.kind() == TargetRow::WEBHOOK && target.signing_key().empty())
    target.set_signing_key(old.signing_key());
  if (users.owners.empty() && !users.all_owners) {
    *target.mutable_owners() = old.owners();
    target.set_all_owners(old.all_owners());
  }
  if (target.kind() == TargetRow::QUEUE && users.readers.empty())
    *target.mutable_readers() = old.readers();
}

const char* outcome_name(SendOutcome::Kind kind) {
  constexpr const char* kNames[] = {"taken", "refused", "fault", "away"};
  return kNames[static_cast<uint8_t>(kind)];
}

}  // namespace

Result<TargetRow> target_from(const api::NewTarget& request) {
  TargetRow target;
  target.set_name(request.name);
  if (!is_target_name(target.name()))
    return fail(ErrorCode::kInvalid,
                fmt::format("a target name must consist of 1 to {} letters, digits, '-' or '_'",
                            kTargetNameBytesMax));
  const TargetKind* kind = find_kind(request.kind);
  if (!kind) return fail(ErrorCode::kInvalid, "specify the kind of target, such as --webhook URL");
  target.set_kind(kind->number);
  const std::string& format = request.format;
  if (!format.empty() && format != "aws" && format != "minio")
    return fail(ErrorCode::kInvalid, "--format must be aws or minio");
  target.set_format(format == "minio" ? TargetRow::MINIO : TargetRow::AWS);
  target.set_address(request.secrets.address);
  target.set_password(request.secrets.password);
  if (request.secrets.signing_key) {
    if (target.kind() != TargetRow::WEBHOOK)
      return fail(ErrorCode::kInvalid, "--signing-key-file applies only to webhooks");
    TRY(*target.mutable_signing_key(), signing_key_from(*request.secrets.signing_key));
  }
  target.set_topic(request.topic);
  target.set_exchange(request.exchange);
  target.set_user(request.user);
  target.set_ca(request.ca);
  target.set_sasl(request.sasl);
  target.set_mqtt5(request.mqtt5);
  target.set_connections(small_number(request.connections));
  target.set_timeout_ms(small_number(request.timeout_ms));
  target.set_batch(small_number(request.batch));
  target.set_max_length(request.max_length);
  return target;
}

std::string signing_key_text(const TargetRow& target) {
  return std::string(kSigningKeyPrefix) + base64_encode(target.signing_key());
}

Status check_events_level(const Topology& topology) {
  return check_level(topology, kEventsLevel, "events");
}

Task<Result<TargetRef>> find_target(EventTargets& targets, std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await targets.confirm(deadline));
  if (TargetRef target = targets.find(name)) co_return target;
  std::vector<std::string> known;
  for (const TargetRef& one : targets.list()) known.push_back(one->name());
  const std::string meant = nearest_name(name, known);
  co_return fail(ErrorCode::kNotFound, "no such target: " + name +
                                           (meant.empty() ? "; see `covey event target list`"
                                                          : "; did you mean " + meant + "?"));
}

api::Target shown_target(const TargetRow& target, const UserNames& names) {
  return {.name = target.name(),
          .kind = std::string(kind_name(target.kind())),
          .format = target.format() == TargetRow::MINIO ? "minio" : "aws",
          .arn = target_arn(target),
          .address = shown_address(target),
          .topic = target.topic(),
          .exchange = target.exchange(),
          .created_ms = target.created_ms(),
          .all_owners = target.all_owners(),
          .owners = named_users(target.owners(), names),
          .readers = named_users(target.readers(), names)};
}

bool feeds(const BucketState& bucket, std::string_view target) {
  if (!bucket.notifies) return false;
  const rows::EventRules rules = event_rules(bucket);
  return std::any_of(rules.rules().begin(), rules.rules().end(),
                     [target](const auto& rule) { return rule.target() == target; });
}

TargetsApi::TargetsApi(AdminRegistry& admin, const AdminCore& core, Events& events)
    : core_(core), events_(events) {
  admin.on(api::kListUsableTargets, &TargetsApi::usable, this);
  admin.on(api::kAddTarget, &TargetsApi::add, this);
  admin.on(api::kAllowTarget, &TargetsApi::allow, this);
  admin.on(api::kTestTarget, &TargetsApi::test, this);
  admin.on(api::kRemoveTarget, &TargetsApi::remove, this);
}

std::vector<api::UsableTarget> TargetsApi::usable(const api::ByUser& request) const {
  std::vector<api::UsableTarget> list;
  for (const TargetRef& target : events_.targets().list())
    if (may_send(*target, request.user))
      list.push_back({target->name(), std::string(kind_name(target->kind())), target_arn(*target)});
  return list;
}

Task<Result<TargetRow>> TargetsApi::with_users(TargetRow target, api::TargetUsers users,
                                               bool revoke) {
  std::vector<std::string> known(target.owners().begin(), target.owners().end());
  known.insert(known.end(), target.readers().begin(), target.readers().end());
  CO_TRY(const auto owners, co_await user_ids(core_.names, users.owners, known, core_.soon()));
  CO_TRY(const auto readers, co_await user_ids(core_.names, users.readers, known, core_.soon()));
  CO_TRY_STATUS(change_users(*target.mutable_owners(), owners, revoke));
  CO_TRY_STATUS(change_users(*target.mutable_readers(), readers, revoke));
  if (users.all_owners) target.set_all_owners(!revoke);
  co_return target;
}

Task<Result<api::AddedTarget>> TargetsApi::add(api::NewTarget request) {
  CO_TRY(TargetRow target, target_from(request));
  CO_TRY_STATUS(check_readers(target, request.users));
  CO_TRY_STATUS(check_events_level(core_.topology));
  CO_TRY(target, co_await with_users(target, request.users, false));
  target.set_created_ms(core_.clock.wall_now().ms);

  EventTargets& targets = events_.targets();
  CO_TRY_STATUS(co_await targets.confirm(core_.soon()));
  const TargetRef old = targets.find(target.name());
  if (old && !request.replace)
    co_return fail(ErrorCode::kAlreadyExists,
                   "target " + target.name() +
                       " already exists; use --replace to change it without losing events");
  if (old) keep_from(*old, request.users, target);
  const bool new_key = target.kind() == TargetRow::WEBHOOK && target.signing_key().empty();
  CO_TRY_STATUS(complete_target(target));
  CO_TRY_STATUS(co_await targets.replace(old, target, core_.soon()));

  api::AddedTarget added{.target = shown_target(target, core_.names), .replaced = old != nullptr};
  if (new_key) added.signing_key = signing_key_text(target);
  if (const Status library = check_library(target.kind()); !library)
    added.warnings.push_back(library.error().message + "; install this library on every node");
  if (old && !old->password().empty() && target.password().empty())
    added.warnings.push_back(
        "the target no longer has a password; use --password-stdin to set one");
  co_return added;
}

Task<Result<api::Target>> TargetsApi::allow(api::TargetGrant request) {
  EventTargets& targets = events_.targets();
  CO_TRY(const TargetRef old, co_await find_target(targets, request.name, core_.soon()));
  CO_TRY_STATUS(check_readers(*old, request.users));
  CO_TRY(const TargetRow target, co_await with_users(*old, request.users, request.revoke));
  CO_TRY_STATUS(co_await targets.replace(old, target, core_.soon()));
  co_return shown_target(target, core_.names);
}

Task<Result<api::TargetTest>> TargetsApi::test(api::ByName request) {
  CO_TRY(const TargetRef target,
         co_await find_target(events_.targets(), request.name, core_.soon()));
  const WallTime now = core_.clock.wall_now();
  rows::Event event = test_event({}, fmt::format("{:016X}", now.ms), now);
  const TimePoint began = core_.clock.now();
  const SendOutcome outcome =
      co_await events_.test(target, std::move(event), core_.clock.after(kTestedWithin));
  co_return api::TargetTest{target->name(), outcome_name(outcome.kind), outcome.said,
                            ms_of(core_.clock.now() - began)};
}

Task<Status> TargetsApi::remove_rules(std::string bucket, std::string target) {
  const Buckets::SettingsChange change = [&target](auto& settings) -> Status {
    rows::EventRules all, others;
    if (!all.ParseFromString(settings[kNotificationSetting]))
      return fail(ErrorCode::kCorrupt, "cannot decode the notification rules");
    for (const auto& rule : all.rules())
      if (rule.target() != target) *others.add_rules() = rule;
    settings[kNotificationSetting] = others.SerializeAsString();
    if (others.rules().empty()) settings.erase(kNotificationSetting);
    return {};
  };
  CO_TRY(BucketRef now, co_await core_.buckets.change_settings(bucket, change, core_.soon()));
  co_return co_await events_.follow(std::move(now), core_.soon());
}

Task<Result<api::RemovedTarget>> TargetsApi::remove(api::TargetRemoval request) {
  const std::string& name = request.name;
  const TimePoint deadline = core_.soon();
  EventTargets& targets = events_.targets();
  CO_TRY(const TargetRef target, co_await find_target(targets, name, deadline));
  CO_TRY(const auto buckets, co_await core_.buckets.all(deadline));
  const TimePoint until = core_.clock.after(kRulesRemovedWithin);
  api::RemovedTarget answer{.name = name};
  for (const BucketRef& bucket : buckets) {
    if (!feeds(*bucket, name)) continue;
    if (!request.rules || core_.clock.now() >= until) {
      answer.buckets.push_back(bucket->name);
      continue;
    }
    const Status done = co_await remove_rules(bucket->name, name);
    if (!done && !done.is(ErrorCode::kNoSuchBucket))
      co_return fail(done.code(),
                     fmt::format("bucket {}: {}; the target was not removed. Try again",
                                 bucket->name, to_string(done.error())));
  }
  answer.removed = answer.buckets.empty();
  if (answer.removed) {
    CO_TRY_STATUS(co_await targets.replace(target, std::nullopt, core_.soon()));
    // A new target of this name must not inherit rejected events. An offline node may keep some.
    (void)co_await events_.forget(name, core_.soon());
  }
  co_return answer;
}

}  // namespace covey

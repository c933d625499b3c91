#include "features/events/admin/targets_api.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/reply.h"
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

Status check_readers(const TargetRow& target, const Json& wish) {
  if (target.kind() == TargetRow::QUEUE || part_of(wish, "readers").empty()) return {};
  return fail(ErrorCode::kInvalid,
              "--reader is only for a queue; --owner says whose buckets may "
              "send to " +
                  target.name());
}

Result<std::string> signing_key_from(std::string_view text) {
  if (text.starts_with(kSigningKeyPrefix)) text.remove_prefix(kSigningKeyPrefix.size());
  for (size_t bytes = kSigningKeyBytesMin; bytes <= kSigningKeyBytesMax; ++bytes)
    if (auto key = base64_decode(text, bytes)) return std::move(*key);
  return fail(ErrorCode::kInvalid,
              "--signing-key-file: a key is whsec_ and 24 to 64 bytes in base64; leave the option "
              "out to get a new one");
}

// A number that is too large stays too large, so that complete_target() refuses it.
uint32_t small_number_of(const Json& wish, const char* name) {
  return static_cast<uint32_t>(std::min<uint64_t>(number_of(wish, name), UINT32_MAX));
}

// All but the users.
Result<TargetRow> target_from(const Json& wish) {
  TargetRow target;
  target.set_name(text_of(wish, "name"));
  if (!is_target_name(target.name()))
    return fail(ErrorCode::kInvalid,
                fmt::format("a target's name has 1 to {} letters, digits, '-' and '_'",
                            kTargetNameBytesMax));
  const TargetKind* kind = find_kind(text_of(wish, "kind"));
  if (!kind)
    return fail(ErrorCode::kInvalid, "the kind of the target is missing, such as --webhook URL");
  target.set_kind(kind->number);
  const std::string format = text_of(wish, "format");
  if (!format.empty() && format != "aws" && format != "minio")
    return fail(ErrorCode::kInvalid, "--format is aws or minio");
  target.set_format(format == "minio" ? TargetRow::MINIO : TargetRow::AWS);
  const Json secrets = part_of(wish, "secrets");
  target.set_address(text_of(secrets, "address"));
  target.set_password(text_of(secrets, "password"));
  if (secrets.contains("signing_key")) {
    if (target.kind() != TargetRow::WEBHOOK)
      return fail(ErrorCode::kInvalid, "--signing-key-file is only for a webhook");
    TRY(*target.mutable_signing_key(), signing_key_from(text_of(secrets, "signing_key")));
  }
  target.set_topic(text_of(wish, "topic"));
  target.set_exchange(text_of(wish, "exchange"));
  target.set_user(text_of(wish, "user"));
  target.set_ca(text_of(wish, "ca"));
  target.set_sasl(text_of(wish, "sasl"));
  target.set_mqtt5(flag_of(wish, "mqtt5"));
  target.set_connections(small_number_of(wish, "connections"));
  target.set_timeout_ms(small_number_of(wish, "timeout_ms"));
  target.set_batch(small_number_of(wish, "batch"));
  target.set_max_length(number_of(wish, "max_length"));
  return target;
}

// What `--replace` keeps where the operator gave nothing new.
void keep_from(const TargetRow& old, const Json& wish, TargetRow& target) {
  target.set_created_ms(old.created_ms());
  if (target.kind() == TargetRow::WEBHOOK && target.signing_key().empty())
    target.set_signing_key(old.signing_key());
  if (part_of(wish, "owners").empty() && !flag_of(wish, "all_owners")) {
    *target.mutable_owners() = old.owners();
    target.set_all_owners(old.all_owners());
  }
  if (target.kind() == TargetRow::QUEUE && part_of(wish, "readers").empty())
    *target.mutable_readers() = old.readers();
}

const char* outcome_name(SendOutcome::Kind kind) {
  constexpr const char* kNames[] = {"taken", "refused", "fault", "away"};
  return kNames[static_cast<uint8_t>(kind)];
}

}  // namespace

Status check_events_level(const Topology& topology) {
  const auto layout = topology.layout();
  if (layout && layout->level >= kEventsLevel) return {};
  return fail(ErrorCode::kNotImplemented,
              "some nodes run a release that does not know events: upgrade them, then wait ten "
              "minutes");
}

Task<Result<TargetRef>> find_target(EventTargets& targets, std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await targets.confirm(deadline));
  if (TargetRef target = targets.find(name)) co_return target;
  std::vector<std::string> known;
  for (const TargetRef& one : targets.list()) known.push_back(one->name());
  const std::string meant = nearest_name(name, known);
  co_return fail(ErrorCode::kNotFound, "no target is called " + name +
                                           (meant.empty() ? "; covey event target list shows them"
                                                          : "; did you mean " + meant + "?"));
}

Json target_json(const TargetRow& target, const UserNames& names) {
  Json json;
  json["name"] = target.name();
  json["kind"] = kind_name(target.kind());
  json["format"] = target.format() == TargetRow::MINIO ? "minio" : "aws";
  json["arn"] = target_arn(target);
  json["address"] = shown_address(target);
  if (!target.topic().empty()) json["topic"] = target.topic();
  if (!target.exchange().empty()) json["exchange"] = target.exchange();
  json["created_ms"] = target.created_ms();
  json["all_owners"] = target.all_owners();
  json["owners"] = users_json(target.owners(), names);
  json["readers"] = users_json(target.readers(), names);
  return json;
}

bool feeds(const BucketState& bucket, std::string_view target) {
  if (!bucket.notifies) return false;
  const rows::EventRules rules = event_rules(bucket);
  return std::any_of(rules.rules().begin(), rules.rules().end(),
                     [target](const auto& rule) { return rule.target() == target; });
}

Task<HttpResponse> TargetsApi::answer(std::string method, std::string verb, Json wish) {
  if (method == "GET" && verb == "usable") co_return reply(200, usable(text_of(wish, "user")));
  Result<Json> done = fail(ErrorCode::kNotFound,
                           fmt::format("the admin API has no {} /v1/targets/{}", method, verb));
  if (method != "POST") co_return error_reply(done.error());
  if (verb == "add")
    done = co_await add(std::move(wish));
  else if (verb == "allow")
    done = co_await allow(std::move(wish));
  else if (verb == "test")
    done = co_await test(std::move(wish));
  else if (verb == "remove")
    done = co_await remove(std::move(wish));
  co_return done ? reply(200, *done) : error_reply(done.error());
}

Json TargetsApi::usable(const std::string& user) const {
  Json list = Json::array();
  for (const TargetRef& target : sources_.events.targets().list())
    if (may_send(*target, user))
      list.push_back({{"name", target->name()},
                      {"kind", kind_name(target->kind())},
                      {"arn", target_arn(*target)}});
  return list;
}

Task<Result<Json>> TargetsApi::add(Json wish) {
  CO_TRY(TargetRow target, target_from(wish));
  CO_TRY_STATUS(check_readers(target, wish));
  CO_TRY_STATUS(check_events_level(sources_.topology));
  const std::vector<std::string> none;
  CO_TRY(const auto owners, co_await user_ids(sources_.names, part_of(wish, "owners"), none,
                                              call_deadline(sources_.clock)));
  CO_TRY(const auto readers, co_await user_ids(sources_.names, part_of(wish, "readers"), none,
                                               call_deadline(sources_.clock)));
  CO_TRY_STATUS(change_users(*target.mutable_owners(), owners, false));
  CO_TRY_STATUS(change_users(*target.mutable_readers(), readers, false));
  target.set_all_owners(flag_of(wish, "all_owners"));
  target.set_created_ms(sources_.clock.wall_now().ms);

  EventTargets& targets = sources_.events.targets();
  CO_TRY_STATUS(co_await targets.confirm(call_deadline(sources_.clock)));
  const TargetRef old = targets.find(target.name());
  if (old && !flag_of(wish, "replace"))
    co_return fail(ErrorCode::kAlreadyExists,
                   "there is a target " + target.name() +
                       " already: add --replace to change it, which loses no events");
  if (old) keep_from(*old, wish, target);
  const bool new_key = target.kind() == TargetRow::WEBHOOK && target.signing_key().empty();
  CO_TRY_STATUS(complete_target(target));
  CO_TRY_STATUS(co_await targets.put(target, call_deadline(sources_.clock)));

  Json json = target_json(target, sources_.names);
  json["replaced"] = old != nullptr;
  if (new_key)
    json["signing_key"] = std::string(kSigningKeyPrefix) + base64_encode(target.signing_key());
  json["warnings"] = Json::array();
  if (const Status library = check_library(target.kind()); !library)
    json["warnings"].push_back(library.error().message + "; every box needs this library");
  if (old && !old->password().empty() && target.password().empty())
    json["warnings"].push_back("the target has no password any more; --password-stdin gives one");
  co_return json;
}

Task<Result<Json>> TargetsApi::allow(Json wish) {
  EventTargets& targets = sources_.events.targets();
  CO_TRY(const TargetRef old,
         co_await find_target(targets, text_of(wish, "name"), call_deadline(sources_.clock)));
  CO_TRY_STATUS(check_readers(*old, wish));
  std::vector<std::string> known(old->owners().begin(), old->owners().end());
  known.insert(known.end(), old->readers().begin(), old->readers().end());
  CO_TRY(const auto owners, co_await user_ids(sources_.names, part_of(wish, "owners"), known,
                                              call_deadline(sources_.clock)));
  CO_TRY(const auto readers, co_await user_ids(sources_.names, part_of(wish, "readers"), known,
                                               call_deadline(sources_.clock)));
  if (targets.find(old->name()) != old)
    co_return fail(ErrorCode::kConflict, "the target was changed at the same time; try again");
  TargetRow target = *old;
  const bool revoke = flag_of(wish, "revoke");
  CO_TRY_STATUS(change_users(*target.mutable_owners(), owners, revoke));
  CO_TRY_STATUS(change_users(*target.mutable_readers(), readers, revoke));
  if (flag_of(wish, "all_owners")) target.set_all_owners(!revoke);
  CO_TRY_STATUS(co_await targets.put(target, call_deadline(sources_.clock)));
  co_return target_json(target, sources_.names);
}

Task<Result<Json>> TargetsApi::test(Json wish) {
  CO_TRY(const TargetRef target,
         co_await find_target(sources_.events.targets(), text_of(wish, "name"),
                              call_deadline(sources_.clock)));
  const WallTime now = sources_.clock.wall_now();
  rows::Event event = test_event({}, fmt::format("{:016X}", now.ms), now);
  const TimePoint began = sources_.clock.now();
  const SendOutcome outcome =
      co_await sources_.events.test(target, std::move(event), sources_.clock.after(kTestedWithin));
  Json json;
  json["name"] = target->name();
  json["outcome"] = outcome_name(outcome.kind);
  json["said"] = outcome.said;
  json["took_ms"] = ms_of(sources_.clock.now() - began);
  co_return json;
}

Task<Status> TargetsApi::remove_rules(std::string bucket, std::string target) {
  CO_TRY(BucketRef now,
         co_await sources_.buckets.find(bucket, call_deadline(sources_.clock), Freshness::kNow));
  const rows::EventRules all = event_rules(*now);
  rows::EventRules others;
  for (const auto& rule : all.rules())
    if (rule.target() != target) *others.add_rules() = rule;
  std::optional<std::string> kept;
  if (others.rules_size() > 0) kept = others.SerializeAsString();
  CO_TRY(now, co_await sources_.buckets.set(bucket, kNotificationSetting, std::move(kept),
                                            call_deadline(sources_.clock)));
  co_return co_await sources_.events.follow(std::move(now), call_deadline(sources_.clock));
}

Task<Result<Json>> TargetsApi::remove(Json wish) {
  const std::string name = text_of(wish, "name");
  const TimePoint deadline = call_deadline(sources_.clock);
  EventTargets& targets = sources_.events.targets();
  CO_TRY(const TargetRef target, co_await find_target(targets, name, deadline));
  CO_TRY(const auto buckets, co_await sources_.buckets.all(deadline));
  const TimePoint until = sources_.clock.after(kRulesRemovedWithin);
  Json feeding = Json::array();
  for (const BucketRef& bucket : buckets) {
    if (!feeds(*bucket, name)) continue;
    if (!flag_of(wish, "rules") || sources_.clock.now() >= until) {
      feeding.push_back(bucket->name);
      continue;
    }
    const Status done = co_await remove_rules(bucket->name, name);
    if (!done && !done.is(ErrorCode::kNoSuchBucket))
      co_return fail(done.code(), fmt::format("bucket {}: {}; the target is still there: try again",
                                              bucket->name, to_string(done.error())));
  }
  const bool removes = feeding.empty();
  if (removes) {
    // Otherwise a new target of this name would inherit them. A node that is down may keep some.
    (void)co_await sources_.events.forget(name, call_deadline(sources_.clock));
    CO_TRY_STATUS(co_await targets.remove(name, call_deadline(sources_.clock)));
  }
  Json json;
  json["name"] = name, json["removed"] = removes, json["buckets"] = std::move(feeding);
  co_return json;
}

}  // namespace covey

#include "features/events/s3/configuration.h"

#include <fmt/format.h>

#include <set>

#include "base/async/scope.h"
#include "base/core/log.h"
#include "features/events/s3/common.h"
#include "features/events/s3/event_names.h"
#include "features/events/s3/format.h"
#include "features/events/s3/rules_document.h"
#include "features/events/s3/stream_rules.h"
#include "features/events/s3/target_arn.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// Below the 60 s after which SDKs give up and send the request again.
constexpr Duration kTestEventWithin = std::chrono::seconds(20);

// A target, and the ARN by which the client named it.
struct RuleDestination {
  TargetRef target;
  std::string arn;
  bool failed = false;  // it did not take the test event
};

// `why` is for S3 clients, so it never has a target's address.
std::unexpected<Error> bad_destination(Call& call, const std::string& arn, const std::string& why) {
  call.error_elements = {{"ArgumentName1", arn}, {"ArgumentValue1", why}};
  return s3_error(
      S3Code::kInvalidArgument,
      "Unable to validate the following destination configurations: " + arn + ". " + why);
}

Result<TargetRef> target_of_rule(Call& call, Events& events, const rows::EventRules::Rule& rule) {
  const std::string& name = rule.target();
  TargetRef target = events.targets().find(name);
  if (!target)
    return bad_destination(
        call, rule.arn(),
        fmt::format(
            "The target {0} does not exist. An operator can add it: covey event target add {0}",
            name));
  if (!may_send(*target, call.bucket->owner)) {
    OwnerWriter names(call.gateway.users());
    const std::string& owner = names.display_name(call.bucket->owner);
    return bad_destination(
        call, rule.arn(),
        fmt::format("The bucket owner is not allowed to use this target. An operator can grant "
                    "access: covey event target allow {} --owner {}",
                    name, owner.empty() ? call.bucket->owner : owner));
  }
  const std::string_view kind = parse_target_arn(rule.arn())->kind;
  if (!kind.empty() && kind != kind_name(target->kind()))
    return bad_destination(
        call, rule.arn(),
        "The ARN specifies the wrong kind of target. The correct ARN is " + target_arn(*target));
  return target;
}

// Sets the `names` of each rule. Returns the targets that are to get a test event: those of AWS's
// format that the bucket has no rule for yet.
Result<std::vector<RuleDestination>> bind_rules(Call& call, Events& events,
                                                rows::EventRules& rules) {
  std::set<std::string> known;
  const rows::EventRules before = event_rules(*call.bucket);
  for (const auto& rule : before.rules()) known.insert(rule.target());
  std::vector<RuleDestination> untested;
  for (auto& rule : *rules.mutable_rules()) {
    TRY(TargetRef target, target_of_rule(call, events, rule));
    uint32_t names = 0;
    for (const std::string& asked : rule.events()) names |= *changes_named(asked, target->format());
    rule.set_names(names);
    if (known.insert(rule.target()).second && target->format() == rows::TargetRow::AWS)
      untested.push_back({std::move(target), rule.arn()});
  }
  return untested;
}

// The target may have been added or allowed a moment ago, through another node.
Task<Result<std::vector<RuleDestination>>> bind_rules_surely(Call& call, Events& events,
                                                             rows::EventRules& rules) {
  auto bound = bind_rules(call, events, rules);
  if (bound) co_return bound;
  call.error_elements.clear();
  CO_TRY_STATUS(co_await events.targets().confirm(call.soon()));
  co_return bind_rules(call, events, rules);
}

Task<void> send_test_event(Call& call, Events& events, RuleDestination& to) {
  rows::Event event = test_event(call.bucket_name, call.request_id, call.wall_now());
  event.set_owner(call.bucket->owner);
  const TimePoint deadline = call.runtime().clock.after(kTestEventWithin);
  const SendOutcome sent = co_await events.test(to.target, std::move(event), deadline);
  to.failed = sent.kind != SendOutcome::Kind::kTaken;
  if (to.failed)
    log_info("bucket {}: target {} did not accept the test event: {}", call.bucket_name,
             to.target->name(), sent.said);
}

// To the queues among `all`, or to the others.
Task<void> send_test_events(Call& call, Events& events, std::vector<RuleDestination>& all,
                            bool queues) {
  Scope scope;
  for (RuleDestination& to : all)
    if ((to.target->kind() == rows::TargetRow::QUEUE) == queues)
      scope.spawn(send_test_event(call, events, to));
  co_await scope.join();
}

}  // namespace

ReplyTask get_event_rules(Call& call, Events& events) {
  // A client that sees a rule may rely on it, even if the PUT that stored it failed halfway.
  CO_TRY_STATUS(co_await follow_rules(call, events, call.bucket.state()));
  co_return xml_reply(show_event_rules(event_rules(*call.bucket)));
}

ReplyTask put_event_rules(Call& call, Events& events, const XmlNode& document) {
  CO_TRY(rows::EventRules rules, read_event_rules(call, document));
  std::optional<std::string> stored;
  std::vector<RuleDestination> untested;
  if (!rules.rules().empty()) {
    CO_TRY_STATUS(check_has_streams(call));
    CO_TRY(untested, co_await bind_rules_surely(call, events, rules));
    stored = rules.SerializeAsString();
    if (stored->size() > kEventRulesBytesMax)
      co_return s3_error(S3Code::kInvalidArgument,
                         fmt::format("The rules use {} bytes, but the limit per bucket is {}. Use "
                                     "fewer rules or shorter filters.",
                                     stored->size(), kEventRulesBytesMax));
  }
  if (lower(call.header_or_empty("x-amz-skip-destination-validation")) == "true") untested.clear();
  co_await send_test_events(call, events, untested, false);
  for (const RuleDestination& to : untested)
    if (to.failed)
      co_return bad_destination(call, to.arn,
                                "The target did not accept the test event. An operator can "
                                "diagnose the failure: covey event target test " +
                                    to.target->name());
  CO_TRY_STATUS(co_await keep_rules(call, events, kNotificationSetting, std::move(stored)));
  // A queue takes messages only once a rule names it. The rules hold by now, whatever comes of
  // this.
  co_await send_test_events(call, events, untested, true);
  co_return empty_reply(200);
}

}  // namespace covey

#include "features/replication/s3/configuration.h"

#include <fmt/format.h>

#include "features/events/s3/stream_rules.h"
#include "features/replication/s3/destination.h"
#include "features/replication/s3/rules_document.h"
#include "s3gw/ops/reply.h"

namespace covey {
namespace {

// The other side is asked. Below the 60 s after which SDKs give up and send the request again.
constexpr Duration kPrepareWithin = std::chrono::seconds(25);

// The link of a rule whose ARN names only a bucket.
Result<std::string> link_meant(Call& call, const LinkTable& table, std::string_view role,
                               const rows::LinkRules::Rule* earlier) {
  const std::string_view last_word = role.substr(role.find_last_of("/:") + 1);
  if (table.find(last_word)) return std::string(last_word);
  if (earlier) return earlier->link();
  std::vector<std::string> usable;
  for (const LinkRef& link : table.list())
    if (may_link(*link, call.bucket->owner) && link->name() != kImportName)
      usable.push_back(link->name());
  if (usable.size() == 1) return usable.front();
  if (usable.empty())
    return s3_error(S3Code::kInvalidRequest,
                    "No replication link is available to the bucket owner. An operator can add "
                    "one: covey link add NAME URL --key ACCESS_KEY --owner USER");
  return s3_error(
      S3Code::kInvalidRequest,
      fmt::format("Several replication links are available to the bucket owner: {}. Use a Role "
                  "that ends with the name of one of them, or specify the destination as {}.",
                  fmt::join(usable, ", "), destination_arn("LINK", "BUCKET")));
}

// The way back of an import has the key of the old store's root, and has to carry every write. So
// no client may aim it at another bucket, or take its rule away.
Status check_no_way_back(const rows::LinkRules& rules) {
  for (const auto& rule : rules.rules())
    if (rule.link() == kImportName)
      return s3_error(S3Code::kInvalidBucketState,
                      "The link `import` is reserved for import rollback, and its rules cannot be "
                      "changed. Wait until `covey import finish` has been run.");
  return {};
}

bool may_share_objects(const rows::LinkRules::Rule& a, const rows::LinkRules::Rule& b) {
  if (!a.prefix().starts_with(b.prefix()) && !b.prefix().starts_with(a.prefix())) return false;
  for (const auto& one : a.tags())
    for (const auto& other : b.tags())
      if (one.key() == other.key() && one.value() != other.value()) return false;
  return true;
}

// AWS wants every priority once. Here equal ones are refused only where they would have to decide.
Status check_priorities(const rows::LinkRules& rules) {
  auto effect = [](const rows::LinkRules::Rule& rule) {
    return std::tuple(std::string_view(rule.storage_class()), rule.existing(), rule.markers(),
                      rule.removals(), rule.replicas());
  };
  for (int i = 0; i < rules.rules_size(); ++i)
    for (int j = 0; j < i; ++j) {
      const auto &a = rules.rules(j), &b = rules.rules(i);
      if (a.priority() == b.priority() && a.link() == b.link() && !a.disabled() && !b.disabled() &&
          may_share_objects(a, b) && effect(a) != effect(b))
        return s3_error(S3Code::kInvalidRequest,
                        fmt::format("Rules {} and {} overlap and have different settings. Give one "
                                    "of them a higher Priority.",
                                    a.id(), b.id()));
    }
  return {};
}

}  // namespace

ReplyTask get_link_rules(Call& call, Events& events) {
  // A client that sees a rule may rely on it, even if the PUT that stored it failed halfway.
  CO_TRY_STATUS(co_await follow_rules(call, events, call.bucket.state()));
  const rows::LinkRules rules = link_rules(*call.bucket);
  if (rules.rules().empty()) co_return s3_error(S3Code::kReplicationConfigurationNotFoundError);
  co_return xml_reply(show_link_rules(rules));
}

ReplyTask put_link_rules(Call& call, Links& links, Events& events, const XmlNode& document) {
  const rows::LinkRules before = link_rules(*call.bucket);
  CO_TRY_STATUS(check_no_way_back(before));
  CO_TRY(rows::LinkRules rules, read_link_rules(call, document, before));
  // A link may have been added or allowed a moment ago, through another node.
  CO_TRY_STATUS(co_await links.table().confirm(call.soon()));
  for (auto& rule : *rules.mutable_rules()) {
    if (!rule.link().empty()) continue;
    const auto* earlier = earlier_rule(before, rule);
    CO_TRY(std::string link, link_meant(call, links.table(), rules.role(), earlier));
    rule.set_link(std::move(link));
  }
  CO_TRY_STATUS(check_no_way_back(rules));
  CO_TRY_STATUS(check_priorities(rules));
  const TimePoint deadline = call.runtime().clock.after(kPrepareWithin);
  auto stored = co_await links.prepare(call.bucket.state(), std::move(rules), "", deadline);
  if (stored.is(ErrorCode::kInvalid) || stored.is(ErrorCode::kTooLarge))
    co_return s3_error(S3Code::kInvalidRequest, stored.error().message);
  CO_TRY(std::optional<std::string> setting, std::move(stored));
  CO_TRY_STATUS(co_await keep_rules(call, events, kReplicationSetting, std::move(setting)));
  co_return empty_reply(200);
}

ReplyTask delete_link_rules(Call& call, Events& events) {
  CO_TRY_STATUS(check_no_way_back(link_rules(*call.bucket)));
  std::optional<std::string> none;
  CO_TRY_STATUS(co_await keep_rules(call, events, kReplicationSetting, std::move(none)));
  // AWS answers 204, which MinIO's clients take for an error.
  co_return empty_reply(call.header_or_empty("user-agent").starts_with("MinIO") ? 200 : 204);
}

Task<Status> may_suspend_versions(Call& call, Links& links) {
  CO_TRY_STATUS(co_await links.table().confirm(call.soon()));
  const rows::LinkRules rules = link_rules(*call.bucket);
  for (const auto& rule : rules.rules())
    if (const LinkRef link = links.table().find(rule.link()); link && !link->plain())
      co_return s3_error(S3Code::kInvalidBucketState,
                         "A replication configuration is present on this bucket, so you cannot "
                         "suspend its versioning. Delete the rules for the link " +
                             link->name() + " first.");
  co_return Status();
}

}  // namespace covey

// The section link.
#include <fmt/format.h>

#include "features/apply/sections/section.h"
#include "features/replication/admin/link_request.h"
#include "features/replication/core/link_table.h"
#include "features/replication/core/rules.h"

namespace covey {
namespace {

// Without what is the default.
Doc linked_bucket(const std::string& here, const std::string& there,
                  const std::set<std::string>& prefixes, bool mirror, bool only_new) {
  Doc rules = Doc::object();
  if (there != here && !there.empty()) rules["to"] = there;
  if (!prefixes.empty() && prefixes != std::set<std::string>{""}) rules["prefixes"] = prefixes;
  if (mirror) rules["mirror"] = true;
  if (only_new) rules["only_new"] = true;
  return rules;
}

// Null: `covey link add` could not have made these rules.
Doc fields_of_rules(const std::string& bucket, const std::vector<rows::LinkRules::Rule>& rules) {
  const rows::LinkRules::Rule& first = rules.front();
  std::set<std::string> prefixes;
  for (const rows::LinkRules::Rule& rule : rules) {
    if (rule.disabled() || !rule.tags().empty() || !rule.storage_class().empty() ||
        !rule.markers() || !rule.replicas() || rule.removals() != first.removals() ||
        rule.existing() != first.existing())
      return nullptr;
    prefixes.insert(rule.prefix());
  }
  return linked_bucket(bucket, first.bucket(), prefixes, first.removals(), !first.existing());
}

Doc fields_of_link(const rows::LinkRow& row) {
  return {{"address", row.address()},
          {"key", row.access_key()},
          {"secret", row.secret_key()},
          {"plain", row.plain()},
          {"region", row.region()},
          {"virtual_hosts", row.virtual_hosts()},
          {"ca", trim_space(row.ca())},
          {"users", row.users()},
          {"bandwidth", number_value(row.bytes_per_second())},
          {"hours", hours_text(row.from_minute(), row.until_minute())},
          {"first", std::vector(row.first().begin(), row.first().end())}};
}

LiveEntries read_links(Inventory& inventory) {
  LiveEntries all;
  for (const LinkRef& row : inventory.sources.links.list()) {
    if (row->name() == kImportName) continue;
    Doc fields = fields_of_link(*row), buckets = Doc::object();
    std::set<std::string> owners = inventory.users.labels_of(row->owners());
    for (const auto& [name, bucket] : inventory.buckets) {
      const auto rules = rules_for(link_rules(*bucket), row->name());
      if (rules.empty()) continue;
      if (Doc simple = fields_of_rules(name, rules); simple.is_null()) {
        inventory.left_out.push_back(
            fmt::format("the rules of bucket {} for link {}, which were set by an S3 client", name,
                        row->name()));
      } else {
        buckets[name] = std::move(simple);
        owners.erase(inventory.users.label_of(bucket->owner));  // the bucket says so already
      }
    }
    fields["paused"] = row->paused(), fields["all_owners"] = row->all_owners();
    fields["owners"] = owners, fields["buckets"] = buckets;
    all[row->name()] = {std::move(fields), row->created_ms()};
  }
  return all;
}

api::LinkChange way_request(const EntryChange& change) {
  const DayHours hours = parse_hours(change.text("hours")).value_or(DayHours());
  api::LinkChange request{
      .name = change.name, .plain = change.flag("plain"), .users = change.flag("users")};
  request.remote = {.virtual_hosts = change.flag("virtual_hosts"),
                    .priority = api::LinkPriority{change["first"].get<std::vector<std::string>>()},
                    .bytes_per_second = change.number("bandwidth"),
                    .from_minute = hours.from_minute,
                    .until_minute = hours.until_minute,
                    .key = change.text("key"),
                    .region = change.text("region"),
                    .ca = change.text("ca"),
                    .secrets = {change.text("address"), change.text("secret")}};
  return request;
}

Result<rows::LinkRow> new_link_row(const EntryChange& change) {
  rows::LinkRow row;
  row.set_name(change.name), row.set_created_ms(change.created_ms);
  row.set_paused(change.flag("paused"));
  return changed_link(std::move(row), way_request(change));
}

api::LinkChange rules_request(const std::string& link, const std::string& bucket,
                              const Doc& rules) {
  api::LinkChange request{link, {bucket + "=" + rules.value("to", bucket)}};
  request.rules = {rules.value("prefixes", std::vector<std::string>{""}),
                   rules.value("mirror", false), !rules.value("only_new", false)};
  return request;
}

Status check_link(const Inventory&, const Doc& cluster, EntryChange& change) {
  if (change.name == kImportName)
    return wrong_field("", "this name is reserved for `covey import`; choose a different name");
  if (change.is_new && cluster.at("link").size() > kLinksMax)
    return wrong_field("", "a cluster can have at most 64 replication links");
  const auto row = new_link_row(change);
  if (!row) return in_file_terms(row.error());
  change.after.update(fields_of_link(*row));
  std::set<std::string> owners = change["owners"];
  for (const auto& [name, rules] : change.after["buckets"].items()) {
    const Doc& bucket = cluster.at("bucket").at(name);
    if (bucket.at("consistency") != "strong")
      return wrong_field(
          "buckets",
          "bucket " + name + " uses `available` consistency, but replication requires `strong`");
    if (!row->plain() && bucket.at("versioning") != "on")
      return wrong_field("buckets", "bucket " + name + " requires versioning = true");
    rules =
        linked_bucket(name, rules.value("to", ""), rules.value("prefixes", std::set<std::string>()),
                      rules.value("mirror", false), rules.value("only_new", false));
    const api::LinkChange request = rules_request(change.name, name, rules);
    if (!bucket_pairs(request.buckets))
      return wrong_field("buckets", "`to` must be a bucket name without a path");
    if (const auto good = link_prefixes(request.rules.prefixes, "prefixes"); !good)
      return wrong_field("buckets", good.error().message);
    owners.erase(bucket.at("owner").get<std::string>());
  }
  change.after["owners"] = owners;
  return {};
}

// The owners of its buckets keep their right.
Task<Status> write_link_rights(const Inventory& inventory, const EntryChange& change) {
  std::set<std::string> owners;
  for (const std::string user : change["owners"]) owners.insert(inventory.users.id_of(user));
  for (const auto& [name, rules] : change["buckets"].items()) {
    CO_TRY(const BucketRef bucket,
           co_await inventory.core.buckets.find(name, inventory.core.soon()));
    owners.insert(bucket->owner);
  }
  const LinkRef now = inventory.sources.links.find(change.name);
  if (!now) co_return fail(ErrorCode::kConflict, "the link was removed concurrently");
  rows::LinkRow row = *now;
  row.set_paused(change.flag("paused")), row.set_all_owners(change.flag("all_owners"));
  row.mutable_owners()->Assign(owners.begin(), owners.end());
  co_return co_await inventory.sources.links.put(std::move(row), inventory.core.soon());
}

Task<Status> write_link(const Inventory& inventory, const EntryChange& change) {
  const Doc& before = change.before.at("buckets");
  for (const auto& [bucket, rules] : before.items()) {
    if (change["buckets"].contains(bucket)) continue;
    const api::LinkRequest request{change.name, bucket};
    CO_TRY_STATUS(co_await inventory.admin.ask(api::kRemoveLink, request));
  }
  if (change.is_new) {
    CO_TRY(rows::LinkRow row, new_link_row(change));
    CO_TRY_STATUS(co_await inventory.sources.links.put(std::move(row), inventory.core.soon()));
  } else {
    const api::LinkChange request = way_request(change);
    CO_TRY_STATUS(co_await inventory.admin.ask(api::kSetLink, request));
  }
  for (const auto& [bucket, rules] : change["buckets"].items()) {
    if (before.contains(bucket) && before.at(bucket) == rules) continue;
    const api::LinkChange request = rules_request(change.name, bucket, rules);
    CO_TRY_STATUS(co_await inventory.admin.ask(api::kAddLink, request));
  }
  co_return co_await write_link_rights(inventory, change);
}

Task<Status> remove_link(const Inventory& inventory, std::string name) {
  return outcome_of(inventory.admin.ask(api::kRemoveLink, api::LinkRequest{std::move(name)}));
}

}  // namespace

const Section kLinkSection{read_links, check_link, write_link, remove_link};

}  // namespace covey

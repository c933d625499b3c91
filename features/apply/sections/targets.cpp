// The section target.
#include "features/apply/sections/section.h"
#include "features/events/admin/targets_api.h"
#include "features/events/targets/sinks.h"

namespace covey {
namespace {

Doc fields_of_target(const rows::TargetRow& row, const UserLabels& users) {
  rows::TargetRow usual = row;
  usual.clear_connections(), usual.clear_batch(), usual.clear_timeout_ms();
  (void)complete_target(usual);  // after an error the file has more numbers than it needs
  auto unless = [](uint32_t value, uint32_t preset) {
    return number_value(value == preset ? 0 : value);
  };
  return {{"kind", kind_name(row.kind())},
          {"address", row.address()},
          {"format", row.format() == rows::TargetRow::MINIO ? "minio" : "aws"},
          {"topic", row.topic()},
          {"exchange", row.exchange()},
          {"user", row.user()},
          {"password", row.password()},
          {"signing_key", row.signing_key().empty() ? "" : signing_key_text(row)},
          {"sasl", row.sasl()},
          {"mqtt5", row.mqtt5()},
          {"ca", trim_space(row.ca())},
          {"connections", unless(row.connections(), usual.connections())},
          {"batch", unless(row.batch(), usual.batch())},
          {"max_length", number_value(row.max_length())},
          {"timeout", unless(row.timeout_ms(), usual.timeout_ms())},
          {"all_owners", row.all_owners()},
          {"owners", users.labels_of(row.owners())},
          {"readers", users.labels_of(row.readers())}};
}

// A webhook without a signing key gets a new one.
Result<rows::TargetRow> row_of_target(const EntryChange& change, const UserLabels& users) {
  api::NewTarget request{.name = change.name,
                         .kind = change.text("kind"),
                         .format = change.text("format"),
                         .topic = change.text("topic"),
                         .exchange = change.text("exchange"),
                         .user = change.text("user"),
                         .sasl = change.text("sasl"),
                         .mqtt5 = change.flag("mqtt5"),
                         .connections = change.number("connections"),
                         .batch = change.number("batch"),
                         .max_length = change.number("max_length"),
                         .timeout_ms = change.number("timeout"),
                         .ca = change.text("ca")};
  request.secrets.address = change.text("address");
  request.secrets.password = change.text("password");
  if (change["signing_key"] != "") request.secrets.signing_key = change.text("signing_key");
  TRY(rows::TargetRow row, target_from(request));
  row.set_created_ms(change.created_ms), row.set_all_owners(change.flag("all_owners"));
  for (const std::string user : change["owners"]) row.add_owners(users.id_of(user));
  for (const std::string user : change["readers"]) row.add_readers(users.id_of(user));
  TRY_STATUS(complete_target(row));
  return row;
}

LiveEntries read_targets(Inventory& inventory) {
  LiveEntries all;
  for (const TargetRef& row : inventory.sources.events.targets().list())
    all[row->name()] = {fields_of_target(*row, inventory.users), row->created_ms()};
  return all;
}

Status check_target(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  if (change.is_new && cluster.at("target").size() > kTargetsMax)
    return wrong_field("", "a cluster can have at most 64 targets");
  const bool is_queue = change["kind"] == "queue";
  if (!is_queue && !change["readers"].empty())
    return wrong_field("readers", "only a queue can have readers");
  if (is_queue == (change["address"] != ""))
    return wrong_field("address",
                       is_queue ? "a queue cannot have an address" : "address is required");
  const bool has_key = change["signing_key"] != "";
  if (!has_key && change.differs("signing_key"))
    return wrong_field("signing_key", "the signing key of a webhook cannot be removed");
  const auto row = row_of_target(change, inventory.users);
  if (!row) return in_file_terms(row.error());
  change.after = fields_of_target(*row, inventory.users);
  if (!has_key) change.after["signing_key"] = "";
  return {};
}

Task<Status> write_target(const Inventory& inventory, const EntryChange& change) {
  CO_TRY(rows::TargetRow row, row_of_target(change, inventory.users));
  EventTargets& targets = inventory.sources.events.targets();
  const TargetRef old = targets.find(row.name());
  co_return co_await targets.replace(old, std::move(row), inventory.core.soon());
}

Task<Status> remove_target(const Inventory& inventory, std::string name) {
  const api::TargetRemoval request{name};
  CO_TRY(const api::RemovedTarget answer,
         co_await inventory.admin.ask(api::kRemoveTarget, request));
  if (answer.removed) co_return Status();
  co_return fail(ErrorCode::kConflict,
                 "the target is used by event rules in these buckets: " + joined(answer.buckets));
}

}  // namespace

const Section kTargetSection{read_targets, check_target, write_target, remove_target};

}  // namespace covey

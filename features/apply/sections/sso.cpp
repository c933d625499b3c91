// The section sso.
#include "admin/sso_api.h"
#include "features/apply/sections/section.h"

namespace covey {
namespace {

LiveEntries read_sso(Inventory& inventory) {
  const SsoTable::Ref row = inventory.core.accounts.sso().provider();
  if (!row) return {};
  std::map<std::string, std::set<std::string>> groups;
  for (const rows::SsoRow::Group& group : row->groups())
    for (const std::string& arn : group.policy_arns())
      groups[group.name()].insert(policy_label(inventory.core.accounts.iam(), arn));
  LiveEntries all;
  all[""].fields = {{"issuer", row->issuer()},
                    {"client_id", row->client_id()},
                    {"client_secret", row->client_secret()},
                    {"claim", sso_claim(*row)},
                    {"scopes", std::vector(row->scopes().begin(), row->scopes().end())},
                    {"label", row->label()},
                    {"groups", groups}};
  return all;
}

Status check_sso_entry(const Inventory&, const Doc& cluster, EntryChange& change) {
  rows::SsoRow row;
  row.set_issuer(change.text("issuer")), row.set_client_id(change.text("client_id"));
  row.set_client_secret(change.text("client_secret"));
  row.set_claim(change.text("claim")), row.set_label(change.text("label"));
  for (const std::string scope : change["scopes"]) {
    if (scope.empty() || scope.find(' ') != std::string::npos)
      return wrong_field("scopes", "each scope must be a single word");
    row.add_scopes(scope);
  }
  for (const auto& [name, policies] : change.after["groups"].items()) {
    if (name.empty() || policies.empty())
      return wrong_field("groups", "each group requires a name and at least one policy");
    std::set<std::string> names;
    for (const std::string policy : policies) names.insert(short_policy_name(cluster, policy));
    policies = names;
  }
  change.after["claim"] = sso_claim(row);
  return check_sso(row);
}

Task<Status> write_sso(const Inventory& inventory, const EntryChange& change) {
  api::SsoChange request{.issuer = change.text("issuer"),
                         .client_id = change.text("client_id"),
                         .client_secret = change.text("client_secret"),
                         .claim = change.text("claim"),
                         .scopes = joined(change["scopes"], " "),
                         .label = change.text("label")};
  for (const auto& [name, policies] : change["groups"].items())
    request.groups.push_back({name, policies.get<std::vector<std::string>>()});
  return outcome_of(inventory.admin.ask(api::kSetSso, std::move(request)));
}

Task<Status> remove_sso(const Inventory& inventory, std::string) {
  return outcome_of(inventory.admin.ask(api::kRemoveSso, api::Empty()));
}

}  // namespace

const Section kSsoSection{read_sso, check_sso_entry, write_sso, remove_sso};

}  // namespace covey

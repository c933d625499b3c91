#include "admin/revocation_api.h"

#include <algorithm>

#include "base/core/text.h"

namespace covey {

RevocationApi::RevocationApi(AdminRegistry& admin, const AdminCore& core) : core_(core) {
  admin.on(api::kGetUnreachedNodes, &RevocationApi::unreached, this);
  admin.on(api::kEndAllSessions, &RevocationApi::end_all_sessions, this);
  admin.problems.emplace_back([this] { return problems(); });
}

api::UnreachedNodes RevocationApi::unreached() const {
  auto controls_access = [](const std::string& table) {
    return has_word("keys keys-disabled policies iam sso session-keys", table);
  };
  const auto layout = core_.topology.layout();
  api::UnreachedNodes found;
  for (const auto& [node, missed] : core_.accounts.tables().missed().by_node()) {
    if (std::ranges::none_of(missed.tables, controls_access)) continue;
    const GatewayNode* gateway = layout->gateway(node);
    found.nodes.push_back(gateway ? gateway->name : member_name(core_.topology, node));
  }
  std::ranges::sort(found.nodes);
  return found;
}

Task<Result<api::Empty>> RevocationApi::end_all_sessions() {
  CO_TRY_STATUS(co_await core_.accounts.session_keys().drop_all(core_.soon()));
  co_return api::Empty();
}

std::vector<Problem> RevocationApi::problems() const {
  std::vector<Problem> problems;
  for (const std::string& node : unreached().nodes) {
    Problem& problem = problems.emplace_back();
    problem.kind = "access-change-pending", problem.severity = Severity::kNote, problem.node = node;
    problem.what = "node " + node + " has not confirmed a change to access keys or permissions";
    problem.means =
        "the node may still grant revoked access until it receives the change, which is resent "
        "automatically";
  }
  return problems;
}

}  // namespace covey

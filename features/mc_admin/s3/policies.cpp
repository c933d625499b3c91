// `mc admin policy`. A policy is a managed policy of the root's account.
#include <algorithm>

#include "base/core/log.h"
#include "features/import/source/minio_json.h"
#include "features/import/source/minio_policy.h"
#include "features/mc_admin/s3/mc_call.h"
#include "s3gw/ops/text.h"
#include "store/policy/context.h"

namespace covey {
namespace {

// MinIO's own policies, by the actions that count here. Each gets its row when it is first
// attached.
constexpr std::string_view kConsoleAdmin = "consoleAdmin";
constexpr std::pair<std::string_view, std::string_view> kMcBuiltIn[] = {
    {kConsoleAdmin, "admin:* s3:*"},
    {"diagnostics", "admin:ServerInfo"},
    {"readonly", "s3:GetBucketLocation s3:GetObject"},
    {"readwrite", "s3:*"},
    {"writeonly", "s3:PutObject"},
};

// Null: it is none of them.
McJson built_in_policy(std::string_view name) {
  for (auto [known, actions] : kMcBuiltIn) {
    if (known != name) continue;
    McJson statement{{"Effect", "Allow"}, {"Resource", McJson::array({"arn:aws:s3:::*"})}};
    while (!actions.empty()) statement["Action"].push_back(take_item(actions, ' '));
    return parse_foreign(policy_document(McJson::array({statement})));
  }
  return {};
}

std::string with_cluster_actions(const std::string& document, const char* effect) {
  McJson statements = foreign_field(parse_foreign(document), "Statement");
  statements.push_back({{"Effect", effect}, {"Action", "covey:*"}, {"Resource", "*"}});
  return policy_document(statements);
}

// Whether it may deny an action of MinIO's admin API.
bool limits_administration(const McJson& statement) {
  auto is_other = [](const std::string& action) {
    return action.starts_with("s3:") || action.starts_with("sts:") || action.starts_with("kms:");
  };
  return json_text(statement, "Effect") == "Deny" &&
         (statement.contains("NotAction") ||
          !std::ranges::all_of(foreign_texts(foreign_field(statement, "Action")), is_other));
}

// The document as it was given, unless IAM has changed the policy since.
McJson shown_policy(const McCall& mc, const rows::IamRow& policy) {
  const bool as_given = policy.last_version() == 1 && !policy.document().empty();
  return parse_foreign(as_given ? policy.document()
                                : mc.accounts.iam().document(iam_arn(IamKind::kPolicy, policy)));
}

Task<Status> keep_policy(McCall& mc, std::string name, McJson given) {
  CO_TRY(std::string document, read_mc_policy(given, account_of(mc.root), name));
  if (name == kConsoleAdmin && given == built_in_policy(name))
    document = with_cluster_actions(document, "Allow");
  const IamRef known = mc.find(IamKind::kPolicy, name);
  Result<rows::IamRow> made = known ? *known : mc.make(IamKind::kPolicy, name);
  CO_TRY(rows::IamRow row, std::move(made));
  row.set_document(given.dump());
  row.clear_versions(), row.clear_last_version();
  add_policy_version(row, std::move(document), mc.call.wall_now(), true);
  if (known)
    co_return co_await mc.accounts.change(IamKind::kPolicy, std::move(row), mc.call.soon());
  co_return co_await mc.accounts.create(IamKind::kPolicy, std::move(row), mc.call.soon());
}

// Attaches or detaches policies, and returns the names of those that were not so before.
Task<Result<std::vector<std::string>>> link_policies(McCall& mc, IamRef holder,
                                                     std::vector<std::string> names, bool attach) {
  for (const std::string& name : names) {
    if (!built_in_policy(name).is_null()) continue;
    CO_TRY(const IamRef exists, mc.get(IamKind::kPolicy, name));
  }
  std::vector<std::string> changed;
  for (const std::string& name : names) {
    if ((std::ranges::count(mc.policies_of(*holder), name) > 0) == attach) continue;
    if (!mc.find(IamKind::kPolicy, name)) {
      CO_TRY_STATUS(co_await keep_policy(mc, name, built_in_policy(name)));
    }
    CO_TRY(const IamRef policy, mc.get(IamKind::kPolicy, name));
    const std::string arn = iam_arn(IamKind::kPolicy, *policy);
    Task<Status> change =
        attach ? mc.accounts.link(Iam::Link::kPolicy, holder->id(), arn, mc.call.soon())
               : mc.accounts.unlink(Iam::Link::kPolicy, holder->id(), arn, mc.call.soon());
    CO_TRY_STATUS(co_await std::move(change));
    changed.push_back(name);
  }
  co_return changed;
}

McReply change_attachments(McCall& mc, bool attach) {
  const std::string user = json_text(mc.body, "user"), group = json_text(mc.body, "group");
  if (user.empty() == group.empty()) co_return mc_invalid("Specify either a user or a group.");
  CO_TRY(IamRef holder,
         user.empty() ? mc.get(IamKind::kGroup, group) : mc.get(IamKind::kUser, user));
  std::vector<std::string> names = foreign_texts(foreign_field(mc.body, "policies"));
  CO_TRY(const auto changed, co_await link_policies(mc, holder, std::move(names), attach));
  if (changed.empty())
    co_return mc_error(ErrorCode::kInvalid, "XMinioAdminPolicyChangeAlreadyApplied",
                       "The specified policy change is already in effect.");
  McJson answer;
  answer[attach ? "policiesAttached" : "policiesDetached"] = changed;
  answer["updatedAt"] = iso8601(mc.call.wall_now());
  co_return answer;
}

}  // namespace

Result<std::string> read_mc_policy(const McJson& given, std::string_view account,
                                   std::string_view name) {
  auto malformed = [](std::string why) {
    return mc_error(ErrorCode::kInvalid, "XMinioMalformedIAMPolicy", std::move(why));
  };
  const McJson& statements = foreign_field(given, "Statement");
  if (!statements.is_array())
    return malformed("A policy must be a JSON document with a Statement list.");
  for (const McJson& statement : statements)
    if (!has_word("Allow Deny", json_text(statement, "Effect")))
      return malformed("The Effect of each statement must be Allow or Deny.");
  CarriedPolicy carried = carry_minio_policy(given.dump(), account);
  if (carried.administers_minio && name != kConsoleAdmin)
    carried.remarks.insert("admin: and kms: actions other than admin:ServerInfo are ignored");
  if (carried.document != kDenyAllOfS3 && std::ranges::any_of(statements, limits_administration)) {
    carried.document = with_cluster_actions(carried.document, "Deny");
    carried.remarks.insert("its Deny of admin: actions applies to all covey: actions");
  }
  const std::string remarks = joined({carried.remarks.begin(), carried.remarks.end()}, "; ");
  if (carried.document.empty() || carried.document == kDenyAllOfS3)
    return malformed("This policy would have no effect in Covey. " + remarks);
  // The client has no place to show it.
  if (!remarks.empty()) log_warn("policy {}: {}", foreign_name(name), remarks);
  return std::move(carried.document);
}

McReply mc_add_policy(McCall& mc) {
  CO_TRY_STATUS(co_await keep_policy(mc, mc.param("name"), mc.body));
  co_return McJson();
}

McReply mc_remove_policy(McCall& mc) {
  const std::string name = mc.param("name");
  if (!built_in_policy(name).is_null())
    co_return mc_invalid("Built-in policies cannot be removed.");
  CO_TRY(const IamRef policy, mc.get(IamKind::kPolicy, name));
  CO_TRY_STATUS(co_await mc.remove(IamKind::kPolicy, policy, "XMinioIAMPolicyInUse"));
  co_return McJson();
}

McReply mc_policy_info(McCall& mc) {
  const std::string name = mc.param("name");
  McJson info{{"PolicyName", name}, {"Policy", built_in_policy(name)}};
  if (info["Policy"].is_null() || mc.find(IamKind::kPolicy, name)) {
    CO_TRY(const IamRef policy, mc.get(IamKind::kPolicy, name));
    info["Policy"] = shown_policy(mc, *policy);
    info["CreateDate"] = iso8601({policy->created_ms()});
    info["UpdateDate"] = iso8601({std::max(policy->created_ms(), policy->updated_ms())});
  }
  co_return mc.param("v") == "2" ? info : info["Policy"];
}

McReply mc_list_policies(McCall& mc) {
  McJson policies;
  for (const auto& [name, actions] : kMcBuiltIn)
    policies[std::string(name)] = built_in_policy(name);
  for (const IamRef& policy : mc.all(IamKind::kPolicy))
    policies[mc.name_of(*policy)] = shown_policy(mc, *policy);
  co_return policies;
}

McReply mc_attach_policies(McCall& mc) { return change_attachments(mc, true); }
McReply mc_detach_policies(McCall& mc) { return change_attachments(mc, false); }

// `mc admin policy set` of releases before 2023: these policies, and no others.
McReply mc_set_policies(McCall& mc) {
  const IamKind kind = mc.param("isGroup") == "true" ? IamKind::kGroup : IamKind::kUser;
  CO_TRY(const IamRef holder, mc.get(kind, mc.param("userOrGroup")));
  const std::string list = mc.param("policyName");
  std::vector<std::string> wanted, others = mc.policies_of(*holder);
  for (std::string_view rest = list; !rest.empty();) {
    wanted.emplace_back(trim(take_item(rest, ',')));
    std::erase(others, wanted.back());
  }
  CO_TRY(const auto attached, co_await link_policies(mc, holder, wanted, true));
  CO_TRY(const auto detached, co_await link_policies(mc, holder, others, false));
  co_return McJson();
}

McReply mc_policy_entities(McCall& mc) {
  const std::vector<std::string> wanted = mc.params("policy");
  const bool by_holders = mc.call.has("user") || mc.call.has("group");
  McJson answer;
  answer["timestamp"] = iso8601(mc.call.wall_now());
  std::map<std::string, McJson> by_policy;
  for (const IamKind kind : {IamKind::kUser, IamKind::kGroup}) {
    const std::string word = kind == IamKind::kUser ? "user" : "group";
    for (const IamRef& holder : mc.all(kind)) {
      const std::string name = mc.name_of(*holder);
      const std::vector<std::string> policies = mc.policies_of(*holder);
      if (!policies.empty() && std::ranges::count(mc.params(word), name) > 0)
        answer[word + "Mappings"].push_back({{word, name}, {"policies", policies}});
      for (const std::string& policy : policies)
        if (wanted.empty() ? !by_holders : std::ranges::count(wanted, policy) > 0)
          by_policy[policy][word + "s"].push_back(name);
    }
  }
  for (auto& [policy, holders] : by_policy) {
    holders["policy"] = policy;
    answer["policyMappings"].push_back(std::move(holders));
  }
  co_return answer;
}

}  // namespace covey

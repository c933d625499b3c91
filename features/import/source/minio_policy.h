// Rewrites MinIO's policies into policies that Covey reads. Where a part is not understood, the
// result allows less and never more: such an Allow is left out, and such a Deny holds without that
// part. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace covey {

// Clauses for people, each about the policy that was rewritten.
using PolicyRemarks = std::set<std::string>;

inline constexpr std::string_view kDenyAllOfS3 =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"s3:*","Resource":"*"}]})";

struct CarriedPolicy {
  std::string document;  // empty: it says nothing that counts here
  PolicyRemarks remarks;
  bool administers_minio = false;  // it allows admin: or kms: actions
};
// The policy of a user, a group or a service account. It allows nothing in buckets whose owner has
// another account than `account`; empty: in any.
CarriedPolicy carry_minio_policy(std::string_view document, std::string_view account);

// One statement, without its principals. `unsigned_only`: it is for requests without a signature.
// nullopt: nothing of it counts here.
std::optional<nlohmann::json> carry_minio_statement(const nlohmann::json& statement,
                                                    bool unsigned_only, PolicyRemarks& remarks);

std::string policy_document(const nlohmann::json& statements);

}  // namespace covey

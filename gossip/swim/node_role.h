// What a node is for (docs/internals/adr/0028-roles.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace covey {

enum class NodeRole : uint8_t {
  kData = 0,
  kArbiter = 1,  // votes and keeps rows; keeps blocks only until the data nodes have them
  kGateway = 2,  // serves S3, and neither votes nor keeps a share
};

constexpr const char* role_name(NodeRole role) {
  return role == NodeRole::kData ? "data" : role == NodeRole::kArbiter ? "arbiter" : "gateway";
}

constexpr std::optional<NodeRole> parse_role(std::string_view name) {
  for (const NodeRole role : {NodeRole::kData, NodeRole::kArbiter, NodeRole::kGateway})
    if (name == role_name(role)) return role;
  return std::nullopt;
}

}  // namespace covey

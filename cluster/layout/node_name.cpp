#include "cluster/layout/node_name.h"

#include <algorithm>
#include <functional>

#include "base/core/nearest.h"
#include "base/core/text.h"

namespace covey {
namespace {

constexpr size_t kIdPrefixMin = 4;
constexpr size_t kNamesShownMax = 12;

// "pi2.local:3900" -> "pi2.local"; an IPv6 address stays whole.
std::string without_port(const std::string& address) {
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  bool one_colon = std::count(address.begin(), address.end(), ':') == 1;
  return one_colon ? address.substr(0, address.find(':')) : address;
}

std::string list(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < names.size() && i < kNamesShownMax; ++i)
    text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > kNamesShownMax ? text + ", ..." : text;
}

}  // namespace

Result<NamedNode> find_node(const std::vector<NamedNode>& nodes, const std::string& wanted) {
  const std::string low = lower(wanted), host = without_port(low);
  const std::string short_name = host.substr(0, host.find('.'));
  // The surest first: a name that is another one's short form means its own node.
  const std::function<bool(const NamedNode&)> rules[] = {
      [&](const NamedNode& node) { return node.name == wanted; },
      [&](const NamedNode& node) { return lower(node.name) == low; },
      [&](const NamedNode& node) {
        return low.size() >= kIdPrefixMin && node.id.hex().starts_with(low);
      },
      [&](const NamedNode& node) { return !node.host.empty() && lower(node.host) == host; },
      [&](const NamedNode& node) { return !short_name.empty() && lower(node.name) == short_name; },
  };
  std::vector<std::string> names;
  for (const auto& means : rules) {
    const NamedNode* found = nullptr;
    for (const NamedNode& node : nodes) {
      if (!means(node)) continue;
      if (!found) found = &node;
      names.push_back(node.name + " (" + node.id.hex().substr(0, 8) + ")");
    }
    if (names.size() > 1)
      return fail(ErrorCode::kInvalid, wanted + " is ambiguous and matches " + list(names) +
                                           "; specify more digits of the node ID");
    if (found) return *found;
  }
  for (const NamedNode& node : nodes) names.push_back(node.name);
  std::string meant = nearest_name(low, names);
  std::string hint = meant.empty() ? "." : "; did you mean " + meant + "?";
  return fail(ErrorCode::kNotFound,
              "unknown node " + wanted + hint + " Known nodes: " + list(names));
}

}  // namespace covey

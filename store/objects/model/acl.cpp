#include "store/objects/model/acl.h"

#include <algorithm>
#include <optional>

#include "base/core/text.h"

namespace covey {

static std::optional<unsigned> read_rights(std::string_view text) {
  const auto rights = parse_number<unsigned>(text);
  if (!rights) return std::nullopt;
  return *rights & kAclFull;
}

Acl load_acl(std::string_view stored, const std::string& owner) {
  if (stored.empty()) return {{owner, kAclFull}};
  Acl acl;
  size_t at = stored.find('\n');
  while (at != std::string_view::npos && at + 1 < stored.size()) {
    size_t end = stored.find('\n', at + 1);
    std::string_view line =
        stored.substr(at + 1, end == std::string_view::npos ? end : end - at - 1);
    at = end;
    size_t space = line.find(' ');
    if (space == std::string_view::npos) continue;
    if (auto rights = read_rights(line.substr(0, space)))
      acl.push_back({std::string(line.substr(space + 1)), *rights});
  }
  return acl;
}

bool is_public(const Acl& acl) {
  return std::any_of(acl.begin(), acl.end(), [](const AclGrant& grant) {
    return grant.grantee == kGroupAll || grant.grantee == kGroupAuthenticated;
  });
}

std::string save_acl(const Acl& acl) {
  std::string text = "acl1\n";
  for (const AclGrant& grant : acl)
    text += std::to_string(grant.rights) + " " + grant.grantee + "\n";
  return text;
}

}  // namespace covey

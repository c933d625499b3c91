// Access control lists as they are kept: with a bucket among its settings, with an object in its
// head. Who may do what is decided in s3gw/access.
// Source: AWS, "Access control list (ACL) overview", S3 user guide.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

enum AclRight : unsigned {
  kAclRead = 1,
  kAclWrite = 2,
  kAclReadAcp = 4,
  kAclWriteAcp = 8,
  kAclFull = 15,
};

struct AclGrant {
  std::string grantee;  // a user id, or one of the groups below
  unsigned rights = 0;
};
inline constexpr std::string_view kGroupAll = "group:AllUsers";
inline constexpr std::string_view kGroupAuthenticated = "group:AuthenticatedUsers";
inline constexpr std::string_view kGroupLogs = "group:LogDelivery";

using Acl = std::vector<AclGrant>;

// From its text: "acl1", then a line "rights grantee" for each grant. Empty text is "private": the
// owner has FULL_CONTROL. A line that cannot be read grants nothing.
Acl load_acl(std::string_view stored, const std::string& owner);
std::string save_acl(const Acl& acl);
// It grants something to everybody, or to everybody who has a key.
bool is_public(const Acl& acl);

}  // namespace covey

// Session: temporary credentials of a user or a role. The token of the session contains everything
// about it, sealed under a key that all nodes share (session_keys.h). So nothing is stored for a
// session, and it works on every node at once. Its secret key is derived from its access key and
// the same shared key.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/result.h"
#include "store/iam/session_keys.h"

namespace covey {

struct SessionTag {
  std::string key, value;
  bool transitive = false;  // sessions that are made with this one get the tag, too
};

struct Session {
  std::string principal;  // the id of the user or role whose rights the session has
  std::string role;       // path and name of the role, as its ARN has them; empty: a user's session
  std::string name;       // chosen by the user who assumed the role
  // The access key that requested the session, or the first one in a chain of roles. The session
  // ends with that key. Empty for a web identity.
  std::string made_with;
  uint64_t secret_version = 0;  // of that key, when it requested the session
  WallTime issued, ends;
  // These limit what the session may do: a policy document, and ARNs of managed policies. None: the
  // session may do all that the principal may.
  std::string policy;
  std::vector<std::string> policy_arns;
  // Of single sign-on: managed policies that the session has beside those of its role.
  std::vector<std::string> granted_arns;
  // Of sessions by web identity: the identity provider's claims.
  std::string provider, subject, audience;
  std::string source_identity;
  std::vector<SessionTag> tags;  // no two have keys that differ in capital letters only

  bool limited() const { return !policy.empty() || !policy_arns.empty(); }
};

struct SessionCredentials {
  std::string access_key, secret_key, token;
};

// REQUIRES: `key` ends after the session.
SessionCredentials seal_session(const Session& session, const SessionKey& key);

struct OpenedSession {
  Session session;
  std::string secret_key;
};
// Errors: kInvalid (the token is not one of Covey's, or belongs to another access key), kNotFound
// (this node does not know the session key, which may be new), kStale (the session has ended).
Result<OpenedSession> open_session(std::string_view access_key, std::string_view token,
                                   const SessionKeys& keys, WallTime now);

}  // namespace covey

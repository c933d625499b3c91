// Who has an access key: a user for good, or a session.
#include "s3gw/auth/auth.h"
#include "s3gw/errors/errors.h"
#include "store/iam/iam.h"
#include "store/iam/session.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

std::unexpected<Error> unknown_key() {
  return s3_error(S3Code::kInvalidAccessKeyId,
                  "The AWS Access Key Id you provided does not exist in our records.");
}

Identity identity_of(const AccessKey& key) {
  return {false, key.access_key, key.user_id,       key.display_name, key.create_buckets, nullptr,
          {},    key.terms,      key.secret_version};
}

bool has_ended(const AccessKey& key, WallTime now) {
  return key.terms && (key.terms->disabled || key.terms->has_expired(now));
}

// A session ends with what it rests on: its role, and the key that requested it.
Result<Identity> principal_of(const Session& session, const Users& users, const Iam& iam,
                              WallTime now) {
  const auto key = users.find(session.made_with);
  if (!session.made_with.empty() && (!key || has_ended(*key, now))) return unknown_key();
  if (key && key->secret_version > session.secret_version)
    return s3_error(S3Code::kAccessDenied,
                    "This session has ended because its access key was replaced.");
  // This node may have missed the new secret.
  if (key && key->secret_version < session.secret_version) return unknown_key();
  if (session.role.empty()) {
    if (!key || key->user_id != session.principal) return unknown_key();
    // The key has been given a policy since, which the session's policy must not replace.
    if (session.limited() && key->terms && key->terms->limits) return unknown_key();
    return identity_of(*key);
  }
  const IamRef role = iam.find(IamKind::kRole, session.role.substr(session.role.rfind('/') + 1));
  if (!role || role->id() != session.principal) return unknown_key();
  return Identity{false, {}, role->id(), role->name(), true, nullptr};
}

}  // namespace

Result<Signer> find_signer(const std::string& access_key, const std::string& token,
                           const Users& users, const AuthSettings& settings, WallTime now) {
  if (token.empty()) {
    const auto key = users.find(access_key);
    if (!key) return unknown_key();
    if (has_ended(*key, now))
      return s3_error(S3Code::kInvalidAccessKeyId, key->terms->disabled
                                                       ? "This access key is disabled."
                                                       : "This access key has expired.");
    return Signer{key->secret_key, identity_of(*key)};
  }
  if (!settings.session_keys || !settings.iam) return s3_error(S3Code::kInvalidToken);
  auto opened = open_session(access_key, token, *settings.session_keys, now);
  if (opened.is(ErrorCode::kStale)) return s3_error(S3Code::kExpiredToken);
  if (opened.is(ErrorCode::kNotFound)) return unknown_key();
  if (!opened) return s3_error(S3Code::kInvalidToken);
  TRY(Identity who, principal_of(opened->session, users, *settings.iam, now));
  who.access_key = access_key;
  who.secret_version = opened->session.secret_version;
  // Logs name the person, not the role that all of them share.
  if (!opened->session.granted_arns.empty()) who.display_name = "sso/" + opened->session.name;
  who.session = std::make_shared<const Session>(std::move(opened->session));
  return Signer{std::move(opened->secret_key), std::move(who)};
}

}  // namespace covey

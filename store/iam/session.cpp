#include "store/iam/session.h"

#include <sodium.h>

#include "base/core/check.h"
#include "proto/iam.pb.h"
#include "store/crypt/sealed_text.h"

namespace covey {
namespace {

// A token: version, name of the key, nonce, sealed SessionToken; in base64. Associated data: the
// access key.
constexpr char kVersion = 1;
// The session has tags. A release that knows none must refuse it: a policy may deny by them.
constexpr char kVersionWithTags = 2;
constexpr size_t kHeadBytes = 1 + SessionKey::kNameBytes;
constexpr size_t kTokenBytesMax = 12 * 1024;  // it has to fit into a URL
constexpr int kBase64 = sodium_base64_VARIANT_ORIGINAL;

// AWS's sign of a temporary key: tools look for it.
constexpr std::string_view kAccessKeyBegin = "ASIA";
constexpr size_t kAccessKeyRandom = 16, kSecretBytes = 30;

const unsigned char* bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string base64(std::string_view raw) {
  std::string text(sodium_base64_encoded_len(raw.size(), kBase64), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes(raw), raw.size(), kBase64);
  text.pop_back();  // it ends with a zero
  return text;
}

std::string new_access_key() {
  static constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string key(kAccessKeyBegin);
  for (size_t i = 0; i < kAccessKeyRandom; ++i)
    key.push_back(kLetters[randombytes_uniform(static_cast<uint32_t>(kLetters.size()))]);
  return key;
}

std::string secret_of(std::string_view access_key, const SessionKey& key) {
  const std::string purpose = "covey session secret 1" + std::string(access_key);
  std::string raw(kSecretBytes, '\0');
  CHECK(crypto_generichash(bytes(raw), raw.size(), bytes(purpose), purpose.size(), key.bytes.data(),
                           key.bytes.size()) == 0);
  return base64(raw);
}

std::string packed(const Session& session) {
  rows::SessionToken row;
  row.set_principal(session.principal);
  row.set_role(session.role);
  row.set_name(session.name);
  row.set_made_with(session.made_with);
  row.set_secret_version(session.secret_version);
  row.set_issued_ms(session.issued.ms);
  row.set_ends_ms(session.ends.ms);
  row.set_policy(session.policy);
  for (const std::string& arn : session.policy_arns) row.add_policy_arns(arn);
  for (const std::string& arn : session.granted_arns) row.add_granted_arns(arn);
  row.set_provider(session.provider);
  row.set_subject(session.subject);
  row.set_audience(session.audience);
  row.set_source_identity(session.source_identity);
  for (const SessionTag& tag : session.tags) {
    auto* kept = row.add_tags();
    kept->set_key(tag.key), kept->set_value(tag.value), kept->set_transitive(tag.transitive);
  }
  return row.SerializeAsString();
}

std::optional<Session> unpacked(const std::string& text) {
  rows::SessionToken row;
  if (!row.ParseFromString(text)) return std::nullopt;
  Session session;
  session.principal = row.principal();
  session.role = row.role();
  session.name = row.name();
  session.made_with = row.made_with();
  session.secret_version = row.secret_version();
  session.issued = {row.issued_ms()};
  session.ends = {row.ends_ms()};
  session.policy = row.policy();
  session.policy_arns.assign(row.policy_arns().begin(), row.policy_arns().end());
  session.granted_arns.assign(row.granted_arns().begin(), row.granted_arns().end());
  session.provider = row.provider();
  session.subject = row.subject();
  session.audience = row.audience();
  session.source_identity = row.source_identity();
  for (const auto& tag : row.tags())
    session.tags.push_back({tag.key(), tag.value(), tag.transitive()});
  return session;
}

}  // namespace

SessionCredentials seal_session(const Session& session, const SessionKey& key) {
  CHECK(session.ends.ms <= key.ends.ms);
  SessionCredentials made;
  made.access_key = new_access_key();
  made.secret_key = secret_of(made.access_key, key);
  std::string nonce(kSealingNonceBytes, '\0');
  randombytes_buf(nonce.data(), nonce.size());
  const char version = session.tags.empty() ? kVersion : kVersionWithTags;
  const std::string raw =
      version + key.name + seal_text(packed(session), made.access_key, key.bytes, std::move(nonce));
  made.token = base64(raw);
  return made;
}

Result<OpenedSession> open_session(std::string_view access_key, std::string_view token,
                                   const SessionKeys& keys, WallTime now) {
  const auto malformed = [] { return fail(ErrorCode::kInvalid, "invalid session token"); };
  if (token.size() > kTokenBytesMax) return malformed();
  std::string raw(token.size(), '\0');
  size_t size = 0;
  const bool decoded = sodium_base642bin(bytes(raw), raw.size(), token.data(), token.size(),
                                         nullptr, &size, nullptr, kBase64) == 0;
  if (!decoded || size < kHeadBytes + kSealedTextExtra ||
      (raw[0] != kVersion && raw[0] != kVersionWithTags))
    return malformed();
  raw.resize(size);
  const SessionKey* key = keys.find(std::string_view(raw).substr(1, SessionKey::kNameBytes));
  if (!key) return fail(ErrorCode::kNotFound, "the session key is unknown or has expired");
  const auto plain = open_text(std::string_view(raw).substr(kHeadBytes), access_key, key->bytes);
  if (!plain) return malformed();
  auto session = unpacked(*plain);
  if (!session) return malformed();
  if (session->ends.ms <= now.ms) return fail(ErrorCode::kStale, "the session has expired");
  return OpenedSession{std::move(*session), secret_of(access_key, *key)};
}

}  // namespace covey

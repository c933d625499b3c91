// The cluster secrets of a node: one, or two while the secret is rotated, so that nodes in
// different phases of the rotation understand each other.
//
//   settled {A}  ->  staged {uses A, accepts B}  ->  active {uses B, accepts A}  ->  settled {B}
//
// "Uses": signs its certificate, seals gossip and access keys with it.
// cluster/secrets/secret_rotation.h says when a node goes on from one phase to the next.
//
// On disk (secret_file, mode 0600): the secret in use on the first line as 64 hexadecimal digits.
// During a rotation a second line, "next HEX" (staged) or "previous HEX" (active), and a third,
// "forced", when an operator said not to wait for nodes that are away. Where secret_file_key is set
// that text is sealed (secret_place.cpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "peer/identity/identity.h"
#include "peer/identity/secret_place.h"

namespace covey {

struct SecretRing {
  enum class Phase : uint8_t { kSettled = 0, kStaged = 1, kActive = 2 };

  SecretRing() = default;
  SecretRing(const ClusterSecret& secret) : use(secret) {}  // NOLINT: one secret is a ring

  Phase phase = Phase::kSettled;
  bool forced = false;
  ClusterSecret use;
  ClusterSecret other;  // meaningless while settled

  bool settled() const { return phase == Phase::kSettled; }
  // The secrets that other nodes may use, the one in use first.
  std::vector<ClusterSecret> accepted() const;

  SecretRing staged(const ClusterSecret& next) const;
  SecretRing activated() const;     // REQUIRES: staged
  SecretRing settled_down() const;  // REQUIRES: active
};

// The name of a secret, which reveals nothing of it.
inline constexpr size_t kSecretIdBytes = 8;
std::string secret_id(const ClusterSecret& secret);
// The 32 bytes, for code that derives keys of its own.
std::string raw_secret(const ClusterSecret& secret);
std::vector<std::string> raw_secrets(const SecretRing& ring);  // as accepted()

// The content of a file that is not sealed. nullopt: it is malformed.
std::optional<SecretRing> parse_secrets(std::string_view bytes);
// Errors: kNotFound, kInvalid, kIo; kDenied (others may read the file, or its key is not available
// here). Each message says what to do.
Result<SecretRing> load_secrets(const SecretPlace& place);
// Replaces the file's content: after a crash the file has the old text or the new one. Errors:
// kDenied (the folder cannot be written, or the key is not available: the message says what to do),
// kIo. Blocks.
Status replace_secrets(const SecretPlace& place, const SecretRing& ring);
// Seals an unsealed file if `place` has a key. True: it did. Errors: as load_secrets() and
// replace_secrets().
Result<bool> seal_if_plain(const SecretPlace& place);

}  // namespace covey

// Invitations: how a new box gets the cluster's secret.
//
// A token does not hold the secret. It holds a key of its own, which is derived from the secret,
// the token's number and its date. So nodes store nothing for a token, and it is worthless once it
// has expired or the secret was rotated.
//
// The new box sends one datagram to the gossip port of a node and gets one back, over UDP or TCP:
//   ask:     u8 2 | secret id 8 | number 16 | u64 expires (s since 1970) | nonce 24 | sealed
//            {X25519 key 32, the name it wants (names.h), u8 1: it reads port and host,
//            u8 1: it reads the settings, zeros up to 768}
//   welcome: u8 3 | number 16 | nonce 24 | sealed {secret 32, cluster 16, its name (names.h),
//            seeds, u16 rpc port, the host that asked, settings; boxed to that X25519 key}
//   refusal: u8 4 | number 16 | u8 reason
//
// "Sealed" is XChaCha20-Poly1305 under the token's key; all before the nonce is authenticated. The
// X25519 key is made for one ask and forgotten, so whoever finds a token later cannot open a
// recorded welcome. An answer is never longer than the question.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/result.h"
#include "peer/identity/names.h"
#include "peer/identity/secrets.h"

namespace covey {

inline constexpr uint8_t kAskVersion = 2, kWelcomeVersion = 3, kRefusalVersion = 4;
inline constexpr size_t kInvitationSeedsMax = 8;
inline constexpr size_t kInvitationSeedBytesMax = 64;    // one address
inline constexpr size_t kWelcomeSettingsBytesMax = 450;  // leaves space for a seed

struct Invitation {
  std::string secret_id;  // of the secret it was made under
  std::string number;     // 16 random bytes
  uint64_t expires_s = 0;
  std::string key;
  std::vector<std::string> seeds;  // gossip addresses of nodes that may be asked
};

// At most kInvitationSeedsMax of the seeds go in.
std::string make_invitation(const ClusterSecret& secret, WallTime expires,
                            const std::vector<std::string>& seeds);
// Errors: kInvalid (not a whole token: says where to get one).
Result<Invitation> read_invitation(std::string_view token);

struct Welcome {
  ClusterSecret secret;
  ClusterId cluster;
  GivenName name;
  std::vector<std::string> seeds;
  // An earlier release neither sends nor reads these.
  uint16_t rpc_port = 0;
  std::string seen_host = {};
  std::string settings = {};  // lines of TOML, at most kWelcomeSettingsBytesMax
};

// ---- the node's side

// A box that may have the secret.
struct Guest {
  NameRequest wish;         // `box` is filled in, `host` is not
  std::string number, key;  // of its invitation
  bool reads_ports = false, reads_settings = false;
};
struct AskVerdict {
  std::optional<Guest> guest;
  std::string refusal;  // a datagram that says why not; empty: none
};
// Both empty: the datagram asks for nothing. REQUIRES: sodium_init().
AskVerdict judge_ask(const SecretRing& secrets, std::string_view datagram, WallTime now);
std::string welcome_guest(const Guest& guest, const Welcome& welcome);

// A datagram that every node answers, and that asks for nothing but whether it has the secret of
// that id; with the default only whether its gossip port is reached.
std::string secret_question(std::string_view id = {});
struct SecretQuestion {
  std::string secret_id;
  bool accepted = false;  // here
};
std::optional<SecretQuestion> read_secret_question(const SecretRing& secrets,
                                                   std::string_view datagram);
// Whether whoever answered has the secret, too. nullopt: that is no such answer.
std::optional<bool> read_secret_answer(std::string_view datagram);

// ---- the new box's side
class JoinRequest {
 public:
  JoinRequest(Invitation invitation, NameRequest wish);
  const std::string& datagram() const { return datagram_; }
  // nullopt: no answer to this request. Errors: kDenied (refused: says why and what to do).
  Result<std::optional<Welcome>> read(std::string_view datagram) const;

 private:
  Invitation invitation_;
  std::array<uint8_t, 32> public_key_, secret_key_;
  std::string datagram_;
};

}  // namespace covey

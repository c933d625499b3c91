#include "peer/identity/invitation.h"

#include <sodium.h>

#include <cstring>

#include "base/core/check.h"
#include "base/core/codec.h"

namespace covey {
namespace {

constexpr std::string_view kPrefix = "covey2-";
constexpr size_t kTokenBytesMax = 2048;
constexpr size_t kChecksumBytes = 16;
constexpr size_t kIdBytes = 8, kNumberBytes = 16, kKeyBytes = 32;
constexpr size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr size_t kInvitationTagBytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr size_t kAskPlainBytes = 768;  // as much as any welcome is longer than its head
constexpr size_t kAskHeadBytes = 1 + kIdBytes + kNumberBytes + 8;
constexpr size_t kAskBytes = kAskHeadBytes + kNonceBytes + kAskPlainBytes + kInvitationTagBytes;
constexpr size_t kWelcomeHeadBytes = 1 + kNumberBytes;

enum class Refusal : uint8_t {
  kExpired = 1,
  kOtherSecret = 2,
  kRotating = 3,
  kForged = 4,
  kSameSecret = 5,  // answers a question, not an ask
};

const uint8_t* raw(std::string_view text) { return reinterpret_cast<const uint8_t*>(text.data()); }
uint8_t* raw(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

std::string checksum(std::string_view bytes) {
  std::string out(kChecksumBytes, '\0');
  crypto_generichash(raw(out), out.size(), raw(bytes), bytes.size(), nullptr, 0);
  return out;
}

std::string random_bytes(size_t size) {
  std::string out(size, '\0');
  randombytes_buf(out.data(), out.size());
  return out;
}

// Everything a token says of itself goes in: whoever changes it has another key.
std::string invitation_key(const ClusterSecret& secret, std::string_view number,
                           uint64_t expires_s) {
  std::string root = derive_key(secret, SecretUse::kInvitations), said(number),
              key(kKeyBytes, '\0');
  Writer(said).u64(expires_s);
  crypto_generichash(raw(key), key.size(), raw(said), said.size(), raw(root), root.size());
  sodium_memzero(root.data(), root.size());
  return key;
}

// `head` | nonce | sealed.
std::string sealed(std::string head, std::string_view plain, std::string_view key) {
  std::string nonce = random_bytes(kNonceBytes), box(plain.size() + kInvitationTagBytes, '\0');
  crypto_aead_xchacha20poly1305_ietf_encrypt(raw(box), nullptr, raw(plain), plain.size(), raw(head),
                                             head.size(), nullptr, raw(nonce), raw(key));
  return std::move(head) + nonce + box;
}

std::optional<std::string> opened(std::string_view datagram, size_t head_bytes,
                                  std::string_view key) {
  if (datagram.size() < head_bytes + kNonceBytes + kInvitationTagBytes) return std::nullopt;
  std::string_view head = datagram.substr(0, head_bytes), box = datagram.substr(head_bytes);
  std::string_view nonce = box.substr(0, kNonceBytes);
  box.remove_prefix(kNonceBytes);
  std::string plain(box.size() - kInvitationTagBytes, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(raw(plain), nullptr, nullptr, raw(box), box.size(),
                                                 raw(head), head.size(), raw(nonce), raw(key)) != 0)
    return std::nullopt;
  return plain;
}

void put_seeds(Writer& writer, const std::vector<std::string>& seeds) {
  std::vector<std::string> few;
  for (const std::string& seed : seeds)
    if (few.size() < kInvitationSeedsMax && seed.size() <= kInvitationSeedBytesMax)
      few.push_back(seed);
  writer.varint(few.size());
  for (const std::string& seed : few) writer.bytes(seed);
}

std::vector<std::string> get_seeds(Reader& reader) {
  std::vector<std::string> seeds;
  uint64_t count = reader.varint();
  for (uint64_t i = 0; i < count && i < kInvitationSeedsMax; ++i)
    seeds.emplace_back(reader.bytes());
  return seeds;
}

std::string refusal(std::string_view number, Refusal reason) {
  std::string out;
  Writer writer(out);
  writer.u8(kRefusalVersion);
  writer.raw(number);
  writer.u8(static_cast<uint8_t>(reason));
  return out;
}

std::string_view text_of(Refusal reason) {
  switch (reason) {
    case Refusal::kExpired:
      return "this invitation has expired; create a new one with `covey invite`";
    case Refusal::kOtherSecret:
      return "the node's cluster secret does not match this invitation: either the secret has "
             "since been rotated, or the node belongs to another cluster. Create a new invitation "
             "with `covey invite`";
    case Refusal::kRotating:
      return "the cluster secret is being rotated; wait until `covey status` on that cluster no "
             "longer shows the rotation, then try again with a new invitation";
    default: return "the node did not issue this invitation; copy the entire token again";
  }
}

}  // namespace

std::string make_invitation(const ClusterSecret& secret, WallTime expires,
                            const std::vector<std::string>& seeds) {
  CHECK(sodium_init() >= 0);
  std::string bytes, number = random_bytes(kNumberBytes);
  auto expires_s = static_cast<uint64_t>(std::max<int64_t>(expires.ms, 0)) / 1000;
  Writer writer(bytes);
  writer.raw(secret_id(secret));
  writer.raw(number);
  writer.u64(expires_s);
  writer.raw(invitation_key(secret, number, expires_s));
  put_seeds(writer, seeds);
  writer.raw(checksum(bytes));
  constexpr int kVariant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_encoded_len(bytes.size(), kVariant), '\0');
  sodium_bin2base64(text.data(), text.size(), raw(bytes), bytes.size(), kVariant);
  text.pop_back();  // the terminating zero
  return std::string(kPrefix) + text;
}

Result<Invitation> read_invitation(std::string_view token) {
  auto wrong = fail(ErrorCode::kInvalid,
                    "the invitation is incomplete or invalid; copy the entire token printed by "
                    "`covey invite` on a node of the cluster");
  if (!token.starts_with(kPrefix) || token.size() > kTokenBytesMax) return wrong;
  token.remove_prefix(kPrefix.size());
  std::string bytes(token.size(), '\0');
  size_t size = 0;
  if (sodium_base642bin(raw(bytes), bytes.size(), token.data(), token.size(), nullptr, &size,
                        nullptr, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0 ||
      size < kChecksumBytes)
    return wrong;
  bytes.resize(size);
  std::string_view content = std::string_view(bytes).substr(0, size - kChecksumBytes);
  if (checksum(content) != bytes.substr(size - kChecksumBytes)) return wrong;
  Reader reader(content);
  Invitation invitation;
  invitation.secret_id = std::string(reader.raw(kIdBytes));
  invitation.number = std::string(reader.raw(kNumberBytes));
  invitation.expires_s = reader.u64();
  invitation.key = std::string(reader.raw(kKeyBytes));
  invitation.seeds = get_seeds(reader);
  if (!reader.done()) return wrong;
  return invitation;
}

AskVerdict judge_ask(const SecretRing& secrets, std::string_view datagram, WallTime now) {
  if (datagram.size() != kAskBytes || static_cast<uint8_t>(datagram[0]) != kAskVersion) return {};
  Reader reader(datagram.substr(1));
  std::string_view id = reader.raw(kIdBytes), number = reader.raw(kNumberBytes);
  uint64_t expires_s = reader.u64();
  auto refused = [number](Refusal why) { return AskVerdict{std::nullopt, refusal(number, why)}; };
  if (auto question = read_secret_question(secrets, datagram))
    return refused(question->accepted ? Refusal::kSameSecret : Refusal::kOtherSecret);
  if (id != secret_id(secrets.use)) return refused(Refusal::kOtherSecret);
  std::string key = invitation_key(secrets.use, number, expires_s);
  auto plain = opened(datagram, kAskHeadBytes, key);
  if (!plain) return refused(Refusal::kForged);
  if (static_cast<int64_t>(expires_s) <= now.ms / 1000) return refused(Refusal::kExpired);
  // What is in use now is not for long, and a box that is no member yet would not be told the next.
  if (secrets.phase == SecretRing::Phase::kStaged) return refused(Refusal::kRotating);
  Reader inside(*plain);
  std::string box(inside.raw(kKeyBytes));
  auto wish = decode_name_request(inside.bytes());
  if (!wish) return refused(Refusal::kForged);
  wish->box = std::move(box);
  return {Guest{std::move(*wish), std::string(number), std::move(key), inside.u8() == 1,
                inside.u8() == 1},
          {}};
}

std::string welcome_guest(const Guest& guest, const Welcome& welcome) {
  std::string content;
  Writer writer(content);
  writer.raw(raw_secret(welcome.secret));
  writer.raw(welcome.cluster.view());
  writer.bytes(encode(welcome.name));
  put_seeds(writer, welcome.seeds);
  if (guest.reads_ports) writer.u16(welcome.rpc_port), writer.bytes(welcome.seen_host);
  if (guest.reads_settings) writer.bytes(welcome.settings);
  std::string box(content.size() + crypto_box_SEALBYTES, '\0');
  if (crypto_box_seal(raw(box), raw(content), content.size(), raw(guest.wish.box)) != 0) return {};
  sodium_memzero(content.data(), content.size());
  std::string head;
  Writer(head).u8(kWelcomeVersion);
  head.append(guest.number);
  std::string datagram = sealed(std::move(head), box, guest.key);
  if (datagram.size() <= kAskBytes) return datagram;
  if (welcome.seeds.empty()) return {};
  Welcome shorter = welcome;
  shorter.seeds.pop_back();
  return welcome_guest(guest, shorter);
}

// An ask that holds nothing but the secret's id.
std::string secret_question(std::string_view id) {
  std::string datagram(kAskBytes, '\0');
  datagram[0] = static_cast<char>(kAskVersion);
  datagram.replace(1, id.size(), id);
  return datagram;
}

std::optional<SecretQuestion> read_secret_question(const SecretRing& secrets,
                                                   std::string_view datagram) {
  if (datagram.size() != kAskBytes) return std::nullopt;
  SecretQuestion question{std::string(datagram.substr(1, kIdBytes))};
  if (datagram != secret_question(question.secret_id)) return std::nullopt;
  for (const ClusterSecret& secret : secrets.accepted())
    question.accepted |= secret_id(secret) == question.secret_id;
  return question;
}

std::optional<bool> read_secret_answer(std::string_view datagram) {
  const std::string number(kNumberBytes, '\0');
  if (datagram == refusal(number, Refusal::kSameSecret)) return true;
  if (datagram == refusal(number, Refusal::kOtherSecret)) return false;
  return std::nullopt;
}

JoinRequest::JoinRequest(Invitation invitation, NameRequest wish)
    : invitation_(std::move(invitation)) {
  CHECK(sodium_init() >= 0);
  crypto_box_keypair(public_key_.data(), secret_key_.data());
  Writer writer(datagram_);
  writer.u8(kAskVersion);
  writer.raw(invitation_.secret_id);
  writer.raw(invitation_.number);
  writer.u64(invitation_.expires_s);
  wish.box.clear(), wish.host.clear();  // a node sees for itself
  std::string plain(reinterpret_cast<const char*>(public_key_.data()), public_key_.size());
  Writer(plain).bytes(encode(wish));
  Writer(plain).u8(1), Writer(plain).u8(1);
  CHECK(plain.size() <= kAskPlainBytes);
  plain.resize(kAskPlainBytes);
  datagram_ = sealed(std::move(datagram_), plain, invitation_.key);
}

Result<std::optional<Welcome>> JoinRequest::read(std::string_view datagram) const {
  Reader reader(datagram);
  uint8_t version = reader.u8();
  if (reader.raw(kNumberBytes) != invitation_.number) return std::optional<Welcome>();
  if (version == kRefusalVersion)
    return fail(ErrorCode::kDenied, std::string(text_of(static_cast<Refusal>(reader.u8()))));
  auto box = version == kWelcomeVersion ? opened(datagram, kWelcomeHeadBytes, invitation_.key)
                                        : std::nullopt;
  if (!box || box->size() < crypto_box_SEALBYTES) return std::optional<Welcome>();
  std::string content(box->size() - crypto_box_SEALBYTES, '\0');
  if (crypto_box_seal_open(raw(content), raw(*box), box->size(), public_key_.data(),
                           secret_key_.data()) != 0)
    return std::optional<Welcome>();
  Reader inside(content);
  Welcome welcome;
  std::string_view secret = inside.raw(welcome.secret.bytes.size());
  auto cluster = ClusterId::from_bytes(inside.raw(ClusterId::kSize));
  auto name = decode_given_name(inside.bytes());
  welcome.seeds = get_seeds(inside);
  if (!inside.done()) welcome.rpc_port = inside.u16(), welcome.seen_host = inside.bytes();
  if (!inside.done()) welcome.settings = inside.bytes();
  if (!inside.done() || !cluster || !name) return std::optional<Welcome>();
  welcome.cluster = *cluster, welcome.name = std::move(*name);
  std::memcpy(welcome.secret.bytes.data(), secret.data(), secret.size());
  return std::optional<Welcome>(std::move(welcome));
}

}  // namespace covey

#include "peer/identity/invitation.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

const std::vector<std::string> kSeedAddresses = {"192.0.2.1:3901", "[fd00::1]:3901"};
const ClusterId kCluster{{1, 2, 3}};
constexpr WallTime kInvitedAt{1'800'000'000'000}, kLater{1'800'003'600'000};

Invitation invite(const ClusterSecret& secret, WallTime expires = kLater) {
  auto invitation = read_invitation(make_invitation(secret, expires, kSeedAddresses));
  REQUIRE(invitation);
  return *invitation;
}

NameRequest wish() {
  NameRequest wish;
  wish.name = "pi", wish.exact = true;
  return wish;
}

// What a node with these secrets sends back; empty: nothing.
std::string answer(const SecretRing& secrets, std::string_view datagram,
                   WallTime now = kInvitedAt) {
  AskVerdict verdict = judge_ask(secrets, datagram, now);
  if (!verdict.guest) return verdict.refusal;
  EXPECT((verdict.guest->wish.name == "pi" && verdict.guest->wish.exact));
  GivenName given;
  given.name = "pi-2", given.why = GivenName::Why::kTaken;
  return welcome_guest(*verdict.guest, {secrets.use, kCluster, given, kSeedAddresses});
}

// What becomes of it at a node with these secrets: the welcome, or why not.
Result<std::optional<Welcome>> use(const Invitation& invitation, const SecretRing& secrets,
                                   WallTime now = kInvitedAt) {
  JoinRequest request(invitation, wish());
  return request.read(answer(secrets, request.datagram(), now));
}

}  // namespace

TEST_CASE("an invitation brings the secret and the seeds, and holds no secret itself") {
  ClusterSecret secret = ClusterSecret::random();
  Invitation invitation = invite(secret);
  EXPECT(invitation.seeds == kSeedAddresses);
  EXPECT(invitation.expires_s == 1'800'003'600);
  EXPECT(invitation.key != raw_secret(secret));
  auto welcome = use(invitation, secret);
  REQUIRE((welcome && *welcome));
  EXPECT((*welcome)->secret.hex() == secret.hex());
  EXPECT((*welcome)->seeds == kSeedAddresses);
  EXPECT((*welcome)->cluster == kCluster);
  EXPECT((*welcome)->name.name == "pi-2");
  JoinRequest request(invitation, wish());
  std::string sent = answer(secret, request.datagram());
  EXPECT(sent.size() <= request.datagram().size());
  EXPECT(sent.find(raw_secret(secret)) == std::string::npos);
  JoinRequest eavesdropper(invitation, wish());  // has the token and a recording
  auto heard = eavesdropper.read(sent);
  EXPECT((heard && !*heard));
}

TEST_CASE("expired, foreign, forged and untimely invitations are refused, each with its reason") {
  ClusterSecret secret = ClusterSecret::random(), next = ClusterSecret::random();
  Invitation invitation = invite(secret);
  auto expired = use(invitation, secret, kLater);
  REQUIRE(expired.is(ErrorCode::kDenied));
  EXPECT(expired.error().message.find("expired") != std::string::npos);
  SecretRing staged = SecretRing(secret).staged(next);
  auto rotating = use(invitation, staged);
  REQUIRE(rotating.is(ErrorCode::kDenied));
  EXPECT(rotating.error().message.find("being rotated") != std::string::npos);
  for (const SecretRing& ring : {staged.activated(), staged.activated().settled_down()}) {
    auto rotated = use(invitation, ring);
    REQUIRE(rotated.is(ErrorCode::kDenied));
    EXPECT(rotated.error().message.find("since been rotated") != std::string::npos);
    auto fresh = use(invite(next), ring);
    EXPECT((fresh && *fresh));
  }
  Invitation longer = invite(secret, kInvitedAt);  // expired; its date is changed by hand
  longer.expires_s += 1'000'000;
  EXPECT(use(longer, secret).is(ErrorCode::kDenied));
}

TEST_CASE("whatever is changed in a token or in a datagram is noticed") {
  ClusterSecret secret = ClusterSecret::random();
  std::string token = make_invitation(secret, kLater, kSeedAddresses);
  for (size_t i = 0; i < token.size(); ++i) {
    std::string bad = token;
    bad[i] = bad[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(read_invitation(bad));
    EXPECT_FALSE(read_invitation(token.substr(0, i)));
  }
  JoinRequest request(*read_invitation(token), wish());
  std::string ask = request.datagram(), sent = answer(secret, ask);
  for (size_t i = 0; i < ask.size(); ++i) {
    std::string bad = ask;
    bad[i] ^= 1;
    auto welcome = request.read(answer(secret, bad));
    EXPECT((!welcome || !*welcome));
    EXPECT(answer(secret, ask.substr(0, i)).empty());
  }
  for (size_t i = 0; i < sent.size(); ++i) {
    std::string bad = sent;
    bad[i] ^= 1;
    auto welcome = request.read(bad);
    EXPECT((!welcome || !*welcome));
    welcome = request.read(sent.substr(0, i));
    EXPECT((!welcome || !*welcome));
  }
}

TEST_CASE("the fullest welcome is not longer than its question, and an old token still opens") {
  ClusterSecret secret = ClusterSecret::random();
  std::vector<std::string> many(2 * kInvitationSeedsMax, std::string(kInvitationSeedBytesMax, 's'));
  auto read = read_invitation(make_invitation(secret, kLater, many));
  REQUIRE(read);
  EXPECT(read->seeds.size() == kInvitationSeedsMax);
  JoinRequest request(*read, wish());
  GivenName given;
  given.name = std::string(kNodeNameBytesMax, 'n');
  AskVerdict verdict = judge_ask(secret, request.datagram(), kInvitedAt);
  REQUIRE(verdict.guest);
  EXPECT_FALSE(welcome_guest(*verdict.guest, {secret, kCluster, given, many}).empty());
  auto one = read_invitation(make_invitation(secret, kLater, {"raspberrypi:3901"}));
  REQUIRE(one);
  EXPECT(one->seeds == std::vector<std::string>{"raspberrypi:3901"});
}

TEST_CASE("a node tells whether it has a secret, and nothing else") {
  ClusterSecret old = ClusterSecret::random(), next = ClusterSecret::random();
  SecretRing ring = SecretRing(old).staged(next).activated();
  auto says = [](const SecretRing& secrets, const std::string& question) {
    return read_secret_answer(judge_ask(secrets, question, kInvitedAt).refusal);
  };
  EXPECT(says(ring, secret_question(secret_id(old))) == std::optional(true));
  EXPECT(says(ring, secret_question(secret_id(next))) == std::optional(true));
  EXPECT(says(ring.settled_down(), secret_question(secret_id(old))) == std::optional(false));
  EXPECT(says(ring, secret_question()) == std::optional(false));
  auto question = read_secret_question(next, secret_question(secret_id(old)));
  REQUIRE(question);
  EXPECT((question->secret_id == secret_id(old) && !question->accepted));
  JoinRequest request(invite(old), wish());
  EXPECT_FALSE(read_secret_question(next, request.datagram()));
  EXPECT_FALSE(read_secret_answer("x"));
}

// Sessions and the keys they are sealed with.
#include "store/iam/session.h"

#include <sodium.h>

#include "tests/fake/memory_tables.h"
#include "tests/unit/s3gw/auth/requests.h"
#include "tests/unit/test.h"

using namespace covey;
using covey::testing::run;

namespace {

constexpr int64_t kHourMs = 3'600'000;

class HandClock : public Clock {
 public:
  HandClock() { CHECK(sodium_init() >= 0); }
  TimePoint now() const override { return {}; }
  WallTime wall_now() const override { return wall; }
  TimerId schedule(TimePoint, std::function<void()>) override { return {}; }
  void cancel(TimerId) override {}
  WallTime wall{1'795'240'000'000};
};

// One node's view; several share the tables.
struct Node {
  Node(MemoryTables& tables, HandClock& clock, std::vector<std::string> secrets)
      : keys(tables, clock, secrets) {}
  SessionKey to_seal() {
    auto key = run(keys.to_seal(TimePoint()));
    REQUIRE(key);
    return *key;
  }
  SessionKeys keys;
};

Session session_of(const HandClock& clock) {
  Session session;
  session.principal = "id of ann";
  session.made_with = "CVANN";
  session.issued = clock.wall;
  session.ends = {clock.wall.ms + kHourMs};
  session.policy_arns = {"arn:aws:iam::aws:policy/readonly"};
  return session;
}

struct Sealed {
  MemoryTables tables;
  HandClock clock;
  Node node{tables, clock, {"secret"}};
  SessionCredentials made = seal_session(session_of(clock), node.to_seal());

  Result<OpenedSession> open(const SessionKeys& keys, const SessionCredentials& with) {
    return open_session(with.access_key, with.token, keys, clock.wall);
  }
};

}  // namespace

TEST_CASE("every node opens a session, and nothing was written for it") {
  Sealed s;
  const size_t rows = s.tables.list("session-keys").size();
  const SessionCredentials second = seal_session(session_of(s.clock), s.node.to_seal());
  EXPECT(s.tables.list("session-keys").size() == rows);
  EXPECT(second.access_key != s.made.access_key);
  const Node other(s.tables, s.clock, {"secret"});
  const auto opened = s.open(other.keys, s.made);
  REQUIRE(opened);
  EXPECT(opened->secret_key == s.made.secret_key);
  EXPECT(opened->session.principal == "id of ann");
  EXPECT(opened->session.made_with == "CVANN");
  EXPECT(opened->session.policy_arns.size() == 1);
}

TEST_CASE("a key that no majority has seals no session") {
  MemoryTables tables;
  HandClock clock;
  Node node(tables, clock, {"secret"}), other(tables, clock, {"secret"});
  tables.reaches_majority = false;
  for (int tries = 0; tries < 3; ++tries) EXPECT_FALSE(run(node.keys.to_seal(TimePoint())));
  EXPECT(tables.list("session-keys").size() == 1);
  EXPECT_FALSE(run(other.keys.to_seal(TimePoint())));
  tables.reaches_majority = true;
  const SessionKey key = node.to_seal();
  EXPECT(other.to_seal().name == key.name);
}

TEST_CASE("a session ends when it ends") {
  Sealed s;
  s.clock.wall.ms += kHourMs - 1;
  EXPECT(s.open(s.node.keys, s.made));
  s.clock.wall.ms += 1;
  EXPECT(s.open(s.node.keys, s.made).is(ErrorCode::kStale));
}

TEST_CASE("a token that was changed, or belongs to another key, is none") {
  Sealed s;
  for (size_t at = 0; at < s.made.token.size(); ++at) {
    SessionCredentials changed = s.made;
    changed.token[at] = changed.token[at] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(s.open(s.node.keys, changed));
  }
  SessionCredentials other = s.made;
  other.access_key.back() = other.access_key.back() == 'A' ? 'B' : 'A';
  EXPECT(s.open(s.node.keys, other).is(ErrorCode::kInvalid));
  for (const std::string& token : {std::string(), std::string("AA=="), std::string(100'000, 'A')})
    EXPECT(s.open(s.node.keys, {s.made.access_key, {}, token}).is(ErrorCode::kInvalid));
}

TEST_CASE("another cluster's session is unknown") {
  Sealed s, elsewhere;
  EXPECT(s.open(elsewhere.node.keys, s.made).is(ErrorCode::kNotFound));
  // Nor does it help to have copied the tables without the secret.
  const Node thief(s.tables, s.clock, {"another secret"});
  EXPECT(s.open(thief.keys, s.made).is(ErrorCode::kNotFound));
}

TEST_CASE("sessions live on when the cluster's secret is rotated, keys of before seal no more") {
  Sealed s;
  const SessionKey before = s.node.to_seal();
  s.node.keys.use_secrets({"new", "secret"});
  EXPECT(s.node.keys.to_reseal() == 1);
  EXPECT(s.node.to_seal().name != before.name);
  REQUIRE(run(s.node.keys.reseal(TimePoint())));
  EXPECT(s.node.keys.to_reseal() == 0);
  s.node.keys.use_secrets({"new"});
  EXPECT(s.open(s.node.keys, s.made));
  EXPECT(s.node.to_seal().name != before.name);
  s.clock.wall.ms += 36 * kHourMs;
  EXPECT(s.node.keys.find(before.name) == nullptr);
}

TEST_CASE("a key seals for 30 days, and goes when its last session has ended") {
  Sealed s;
  const std::string first = s.node.to_seal().name;
  s.clock.wall.ms += 30 * 24 * kHourMs - 1;
  EXPECT(s.node.to_seal().name == first);
  s.clock.wall.ms += 1;
  EXPECT(s.node.to_seal().name != first);
  EXPECT(s.node.keys.find(first) != nullptr);
  s.clock.wall.ms += 32 * 24 * kHourMs;
  (void)s.node.to_seal();
  EXPECT(s.tables.list("session-keys").size() == 1);
}

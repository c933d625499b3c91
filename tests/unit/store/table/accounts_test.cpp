// Accounts on real control stores: revocations, concurrent changes and the floor.
#include "store/objects/users/accounts.h"

#include <sodium.h>

#include "proto/protocol.h"
#include "store/objects/users/key_terms.h"
#include "tests/unit/store/sync/sync_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

// The first `members` nodes are members, and the others are not.
struct AccountNodes : SyncCluster {
  explicit AccountNodes(size_t count = 3, size_t members = 3, uint32_t level = kClusterLevel)
      : SyncCluster(count, 1, members), accounts(count) {
    CHECK(sodium_init() >= 0);
    layout = *state;
    layout.current.members.resize(members);
    layout.level = level;
    for (size_t i = 0; i < count; ++i) adopt(i, layout), reopen(i);
  }
  ~AccountNodes() { settle(); }

  void settle() {
    loop.run(late.join());
    for (auto& one : all) loop.run(one->peers->idle());
  }
  // Reads the node's tables from its disk, as a restart does.
  void reopen(size_t i) {
    settle();
    auto& node = *nodes[i]->now;
    accounts[i] =
        std::make_unique<Accounts>(node.runtime, late, *node.kv, *node.peers, *nodes[i]->topology);
    CHECK(accounts[i]->open({std::string(32, 's')}).has_value());
  }
  void isolate(size_t i) {
    settle();
    for (auto& other : nodes)
      if (other != nodes[i]) net.cut_both(nodes[i]->id, other->id);
  }
  ControlStore& tables(size_t i) { return accounts[i]->tables(); }
  bool pull(size_t to, size_t from) {
    return loop.run(tables(to).sync_with(nodes[from]->id)).has_value();
  }
  void converge() {
    net.heal();
    for (int round = 0; round < 2; ++round)
      for (size_t i = 0; i < nodes.size(); ++i) {
        const Status done = loop.run(tables(i).job().pass(late));
        REQUIRE((done ? "" : to_string(done.error())) == "");
      }
  }

  Status create(size_t i, std::string name, std::string secret = "first-secret") {
    const AccessKey key{name, secret, "owner", "owner", true, nodes[i]->host->clock.wall_now()};
    return loop.run(accounts[i]->create_key(key, soon()));
  }
  Task<Status> changing(size_t i, std::string name, std::string secret) {
    AccessKey key = *accounts[i]->users().find(name);
    key.secret_key = std::move(secret);
    co_return co_await accounts[i]->change_key(key, soon());
  }
  Status change(size_t i, std::string name, std::string secret) {
    return loop.run(changing(i, name, secret));
  }
  Status remove(size_t i, std::string name) {
    return loop.run(accounts[i]->delete_key(name, soon()));
  }
  Status set_disabled(size_t i, std::string name, bool disabled) {
    return loop.run(accounts[i]->set_key_disabled(name, disabled, soon()));
  }
  // The secret that the node accepts for the key.
  std::string secret(size_t i, std::string name) {
    const std::optional<AccessKey> key = accounts[i]->users().find(name);
    return !key ? "none" : terms_of(*key).disabled ? "disabled" : key->secret_key;
  }
  void expect_everywhere(std::string name, std::string wanted) {
    for (size_t i = 0; i < nodes.size(); ++i) EXPECT(secret(i, name) == wanted);
  }
  // Erases all tombstones that node `i` has now.
  void erase_tombstones(size_t i) {
    tables(i).limits.tombstones = 1;
    for (int64_t before = -1; before != tables(i).floor_ms();) {
      before = tables(i).floor_ms();
      REQUIRE(loop.run(tables(i).raise_floor(soon())));
    }
  }

  LayoutState layout;
  Scope late;
  std::vector<std::unique_ptr<Accounts>> accounts;
};

std::string allowing(const std::string& action) {
  return R"({"Statement":[{"Effect":"Allow","Resource":"*","Action":")" + action + "\"}]}";
}

Task<void> note_outcome(Task<Status> task, Status& outcome) { outcome = co_await std::move(task); }

}  // namespace

TEST_CASE("accounts: a deletion at a disconnected node wins over a later change") {
  AccountNodes c;
  REQUIRE(c.create(0, "key"));
  c.isolate(2);
  EXPECT(c.remove(2, "key").is(ErrorCode::kUnavailable));
  EXPECT(c.secret(2, "key") == "none");
  REQUIRE(c.change(0, "key", "second-secret"));
  SUBCASE("above the floor") {}
  SUBCASE("below the floor") {
    REQUIRE(c.create(0, "other"));
    REQUIRE(c.remove(0, "other"));
    c.erase_tombstones(0);
  }
  c.converge();
  c.expect_everywhere("key", "none");
}

TEST_CASE("accounts: disabling a key at a disconnected node keeps a concurrent new secret") {
  AccountNodes c;
  REQUIRE(c.create(0, "key"));
  c.isolate(2);
  REQUIRE(c.change(0, "key", "second-secret"));
  EXPECT(c.set_disabled(2, "key", true).is(ErrorCode::kUnavailable));
  EXPECT(c.secret(2, "key") == "disabled");
  REQUIRE(c.change(0, "key", "third-secret"));
  SUBCASE("above the floor") {}
  SUBCASE("below the floor, after a restart") {
    c.loop.run_for(1s);
    REQUIRE(c.create(0, "other"));
    REQUIRE(c.remove(0, "other"));
    c.erase_tombstones(0);
    c.reopen(2);
  }
  c.converge();
  c.expect_everywhere("key", "disabled");
  REQUIRE(c.set_disabled(1, "key", false));
  c.expect_everywhere("key", "third-secret");
}

TEST_CASE("accounts: a node that returns from below the floor does not disable a key again") {
  AccountNodes c;
  REQUIRE(c.create(0, "key"));
  REQUIRE(c.set_disabled(2, "key", true));
  c.isolate(2);
  REQUIRE(c.set_disabled(0, "key", false));
  c.erase_tombstones(0);
  c.reopen(2);
  c.converge();
  c.expect_everywhere("key", "first-secret");
}

TEST_CASE("accounts: repeating or editing a grant does not undo its concurrent removal") {
  AccountNodes c;
  REQUIRE(c.loop.run(c.accounts[0]->put_policy("bob", "own", allowing("s3:GetObject"), c.soon())));
  c.isolate(2);
  EXPECT_FALSE(c.loop.run(c.accounts[2]->remove_policy("bob", "own", c.soon())));
  c.loop.run_for(1s);
  for (const char* action : {"s3:GetObject", "s3:PutObject"})
    REQUIRE(c.loop.run(c.accounts[0]->put_policy("bob", "own", allowing(action), c.soon())));
  c.converge();
  for (const auto& node : c.accounts) EXPECT_FALSE(node->policies().document("bob", "own"));
}

TEST_CASE("accounts: a new user inherits no permissions from an earlier user of the same ID") {
  AccountNodes c;
  Accounts& accounts = *c.accounts[0];
  REQUIRE(c.create(0, "key"));
  REQUIRE(c.loop.run(accounts.put_policy("owner", "all", allowing("s3:*"), c.soon())));
  REQUIRE(c.remove(0, "key"));
  rows::IamRow user = accounts.new_entity(IamKind::kUser, "successor");
  user.set_id("owner");
  REQUIRE(c.loop.run(accounts.create(IamKind::kUser, user, c.soon())));
  EXPECT_FALSE(accounts.policies().document("owner", "all"));
}

TEST_CASE("accounts: a revocation that exceeds one message reaches every node") {
  AccountNodes c;
  std::vector<ControlWrite> writes;
  for (int n = 0; n < 100; ++n)
    writes.push_back({"large", std::to_string(n), std::string(60'000, 'x')});
  REQUIRE(c.loop.run(c.tables(0).write_all(writes, c.soon())));
  for (size_t i = 0; i < 3; ++i) EXPECT(c.tables(i).list("large").size() == writes.size());
}

TEST_CASE("accounts: a deletion at an outdated node with a slow clock still deletes") {
  AccountNodes c;
  c.nodes[2]->host->clock.jump_wall(-1h);
  REQUIRE(c.create(0, "key"));
  c.isolate(2);
  REQUIRE(c.remove(0, "key"));
  REQUIRE(c.create(0, "key", "second-secret"));
  c.net.heal();
  REQUIRE(c.remove(2, "key"));
  c.expect_everywhere("key", "none");
}

TEST_CASE("accounts: a deletion wins over a simultaneous change at every level") {
  for (const uint32_t level : {kAccountsLevel - 1, kAccountsLevel}) {
    for (int round = 0; round < 100; ++round) {
      AccountNodes c(3, 3, level);
      REQUIRE(c.create(0, "key"));
      c.net.cut_both(c.nodes[0]->id, c.nodes[1]->id);
      c.nodes[1]->host->clock.jump_wall(1h);
      Status changed;
      Scope editor;
      editor.spawn(note_outcome(c.changing(1, "key", "first-secret"), changed));
      c.loop.run_for(std::chrono::microseconds(round * round * round * 4));
      REQUIRE(c.remove(0, "key"));
      c.loop.run(editor.join());
      c.converge();
      c.expect_everywhere("key", "none");
    }
  }
}

TEST_CASE("accounts: the lock of a crashed node does not delay a revocation") {
  AccountNodes c;
  REQUIRE(c.create(0, "key"));
  REQUIRE(c.loop.run(c.tables(1).put(ControlLock::kClaimsTable, c.nodes[1]->id.hex(),
                                     ControlLock::name_of(kKeyTable, "key"), c.soon())));
  EXPECT(c.change(0, "key", "second-secret").is(ErrorCode::kOverloaded));
  const TimePoint began = c.loop.now();
  EXPECT(c.set_disabled(0, "key", true));
  EXPECT(c.remove(0, "key"));
  EXPECT(c.loop.now() - began < 1s);
  c.expect_everywhere("key", "none");
}

TEST_CASE("accounts: a change that reached no majority does not undo a later one") {
  AccountNodes c;
  REQUIRE(c.create(0, "key"));
  // Its clock runs ahead once it has the lock, and it is cut off when it writes.
  ControlGuard jump{{}, [&c] { return c.nodes[2]->host->clock.jump_wall(1h), Status(); }};
  c.tables(2).on_change(kKeyTable, [&c](std::string_view) {
    for (size_t i : {0, 1})
      if (c.secret(i, "key") == "first-secret") c.net.cut_both(c.nodes[2]->id, c.nodes[i]->id);
  });
  const std::optional<std::string> row = c.tables(2).get(kKeyTable, "key");
  EXPECT_FALSE(c.loop.run(c.tables(2).replace_if({kKeyTable, "key", row}, row, jump, c.soon())));
  c.loop.run_for(ControlLock::kClaimLifetime);
  REQUIRE(c.change(0, "key", "second-secret"));
  c.converge();
  c.expect_everywhere("key", "second-secret");
}

TEST_CASE("accounts: simultaneous requests create one user of a name") {
  for (int round = 0; round < 20; ++round) {
    AccountNodes c;
    if (round % 2 == 1) c.net.cut_both(c.nodes[0]->id, c.nodes[1]->id);
    std::vector<Status> outcomes(6);
    Scope creators;
    for (size_t i = 0; i < outcomes.size(); ++i) {
      Accounts& at = *c.accounts[i % 3];
      const rows::IamRow user = at.new_entity(IamKind::kUser, i % 2 ? "Ann" : "ann");
      creators.spawn(note_outcome(at.create(IamKind::kUser, user, c.soon(15)), outcomes[i]));
      c.loop.run_for(std::chrono::milliseconds(round));
    }
    c.loop.run(creators.join());
    c.converge();
    EXPECT(std::ranges::count_if(outcomes, &Status::has_value) == 1);
    EXPECT(c.accounts[2]->all_users().size() == 1);
  }
}

TEST_CASE("accounts: a key or policy for a user who was just deleted is not kept") {
  AccountNodes c;
  const rows::IamRow user = c.accounts[0]->new_entity(IamKind::kUser, "ann");
  REQUIRE(c.loop.run(c.accounts[0]->create(IamKind::kUser, user, c.soon())));
  c.isolate(2);
  REQUIRE(c.loop.run(c.tables(0).remove(kIamTable, iam_key(IamKind::kUser, user.id()), c.soon())));
  c.net.heal();
  Accounts& late = *c.accounts[2];
  Status done;
  SUBCASE("a key") { done = c.loop.run(late.create_key(late.new_key(user.id()), c.soon())); }
  SUBCASE("a policy") {
    done = c.loop.run(
        late.put_policy(user.id(), "all", std::string(ready_made_policy("admin")), c.soon()));
  }
  EXPECT(done.is(ErrorCode::kNotFound));
  EXPECT(c.accounts[0]->all_users().empty());
  EXPECT(c.tables(0).list(kPolicyTable).empty());
}

TEST_CASE("accounts: a copy does not overwrite a row that has changed since it was read") {
  AccountNodes c;
  c.isolate(2);
  REQUIRE(c.loop.run(c.accounts[0]->set_disabled("ann", true, c.soon())));
  c.net.heal();
  const ControlWrite copy{kPolicyTable, policy_row("ann", kDisabledPolicies[0]), "{}"};
  EXPECT(
      c.loop.run(c.accounts[2]->copy_row(copy, std::nullopt, c.soon())).is(ErrorCode::kConflict));
  EXPECT(c.tables(0).get(copy.table, copy.key) != copy.value);
}

TEST_CASE("accounts: a slow clock does not revive ended sessions") {
  AccountNodes c;
  REQUIRE(c.loop.run(c.accounts[0]->end_sessions("ann", c.soon())));
  const auto first = c.accounts[0]->policies().document("ann", kRevocationPolicy);
  EXPECT(check_user_document(*first));
  c.nodes[1]->host->clock.jump_wall(-1h);
  REQUIRE(c.loop.run(c.accounts[1]->end_sessions("ann", c.soon())));
  EXPECT(c.accounts[0]->policies().document("ann", kRevocationPolicy) == first);
}

TEST_CASE("accounts: a node that returns from below the floor revives no key") {
  AccountNodes c(4, 3);
  size_t away = 3;
  SUBCASE("a member") { away = 2; }
  SUBCASE("a gateway") { c.layout.gateways.push_back({c.nodes[3]->id, "gateway"}); }
  SUBCASE("a removed node") {}
  for (size_t i = 0; i < 4; ++i) c.adopt(i, c.layout);
  for (const char* name : {"deleted", "kept", "recreated"}) REQUIRE(c.create(0, name));
  c.converge();
  c.isolate(away);
  for (const char* name : {"deleted", "recreated"}) REQUIRE(c.remove(0, name));
  c.erase_tombstones(0);
  REQUIRE(c.create(0, "recreated", "second-secret"));
  REQUIRE(c.pull(1, 0));
  for (size_t i : {0, 1}) {
    c.reopen(i);
    EXPECT_FALSE(c.tables(i).has_tombstone(kKeyTable, "deleted"));
  }
  EXPECT(c.secret(away, "deleted") == "first-secret");
  c.net.heal();
  REQUIRE(c.pull(0, away));
  EXPECT(c.secret(0, "deleted") == "none");
  c.converge();
  c.reopen(away);
  c.expect_everywhere("deleted", "none");
  c.expect_everywhere("kept", "first-secret");
  c.expect_everywhere("recreated", "second-secret");
}

TEST_CASE("accounts: a floor is adopted over many pages") {
  AccountNodes c;
  const std::string large(40'000, 'x');
  auto put = [&](int i) {
    return c.loop.run(c.tables(0).put("applied", std::to_string(i), large, c.soon()));
  };
  for (int i = 0; i < 60; ++i) REQUIRE(put(i));
  c.isolate(2);
  for (int i = 60; i < 90; ++i) REQUIRE(put(i));
  for (int i = 0; i < 90; i += 3)
    REQUIRE(c.loop.run(c.tables(0).remove("applied", std::to_string(i), c.soon())));
  c.erase_tombstones(0);
  c.converge();
  REQUIRE(put(90));
  c.isolate(2);
  REQUIRE(put(91));
  c.converge();
  for (size_t i = 0; i < 3; ++i) {
    c.reopen(i);
    EXPECT(c.tables(i).list("applied").size() == 62);
  }
}

TEST_CASE("accounts: a row below a floor that is being raised is not acknowledged") {
  AccountNodes c;
  c.nodes[2]->host->clock.jump_wall(-1h);
  c.isolate(2);
  REQUIRE(c.create(0, "key"));
  REQUIRE(c.remove(0, "key"));
  c.erase_tombstones(0);
  c.net.heal();
  EXPECT_FALSE(c.loop.run(c.tables(2).put(kPolicyTable, "ann/any", "{}", c.soon())));
  c.converge();
  REQUIRE(c.loop.run(c.tables(2).put(kPolicyTable, "ann/any", "{}", c.soon())));
  c.converge();
  EXPECT(c.tables(0).get(kPolicyTable, "ann/any") == "{}");
}

TEST_CASE("accounts: a push from a higher floor does not enable a deleted key") {
  AccountNodes c(4, 3);
  for (const char* name : {"earlier", "key"}) REQUIRE(c.create(0, name));
  REQUIRE(c.set_disabled(0, "key", true));
  c.isolate(2);
  for (const char* name : {"earlier", "key"}) REQUIRE(c.remove(0, name));
  // The floor is the median of three tombstones: that of the key, just below its disabling row's.
  c.tables(0).limits.tombstones = 1;
  REQUIRE(c.loop.run(c.tables(0).raise_floor(c.soon())));
  c.net.heal();
  REQUIRE(c.loop.run(c.tables(3).job().pass(c.late)));  // a node that is no member pushes
  EXPECT(c.secret(2, "key") == "none");
}

TEST_CASE("accounts: nothing is erased while older nodes may run") {
  AccountNodes c(3, 3, kAccountsLevel - 1);
  REQUIRE(c.create(0, "key"));
  REQUIRE(c.remove(0, "key"));
  c.erase_tombstones(0);
  EXPECT(c.tables(0).has_tombstone(kKeyTable, "key"));
}

TEST_CASE("accounts: at the row limit only creation fails") {
  AccountNodes c;
  for (const char* name : {"changed", "disabled", "deleted"}) REQUIRE(c.create(0, name));
  for (size_t i = 0; i < 3; ++i) c.tables(i).limits.rows = c.tables(i).row_count();
  EXPECT(c.create(1, "another").is(ErrorCode::kTooLarge));
  EXPECT(c.change(1, "changed", "second-secret"));
  EXPECT(c.set_disabled(2, "disabled", true));
  EXPECT(c.remove(2, "deleted"));
  c.expect_everywhere("changed", "second-secret");
  c.expect_everywhere("disabled", "disabled");
  c.expect_everywhere("deleted", "none");
}

TEST_CASE("accounts: 150000 keys are created and deleted" * doctest::skip()) {
  AccountNodes c(1, 1);
  Accounts& accounts = *c.accounts[0];
  Jobs jobs(c.loop);
  Scope scope;
  jobs.start(scope, accounts.tables().job());
  size_t most_rows = 0;
  for (int i = 0; i < 150'000; ++i) {
    // As a CI job does it: each key has a user and a policy of its own.
    AccessKey key = KeyUsers::generate("job", c.loop.wall_now());
    set_terms(key, {.policy = std::string(ready_made_policy("readonly"))});
    REQUIRE(c.loop.run(accounts.create_key(key, c.soon())));
    REQUIRE(c.remove(0, key.access_key));
    most_rows = std::max(most_rows, accounts.tables().row_count());
  }
  scope.request_stop();
  c.loop.run(scope.join());
  EXPECT(most_rows < 2 * ControlLimits().tombstones);
  c.reopen(0);
  EXPECT(c.tables(0).row_count() <= most_rows);
  EXPECT(c.create(0, "another"));
}

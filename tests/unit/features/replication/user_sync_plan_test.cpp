#include "features/replication/users/plan.h"

#include "proto/iam.pb.h"
#include "proto/user_sync.pb.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

using PlanRow = std::pair<SyncedKey, std::string>;
using Keys = std::vector<std::string>;

PlanRow key(const std::string& access_key, const std::string& id, const std::string& name,
            const std::string& secret = "secret") {
  rows::SyncedAccessKey row;
  row.set_user_id(id), row.set_name(name), row.set_secret_key(secret);
  return {{kSyncedKeys, access_key}, row.SerializeAsString()};
}
PlanRow named(const std::string& kind, const std::string& name, const std::string& id) {
  rows::IamRow row;
  row.set_id(id), row.set_name(name);
  return {{kSyncedIam, kind + " " + name}, row.SerializeAsString()};
}
PlanRow policy(const std::string& id, const std::string& text = "{}") {
  return {{kSyncedPolicies, id + "/p"}, text};
}
PlanRow member(const std::string& group, const std::string& id) {
  return {{kSyncedIam, "in " + group + " " + id}, "1"};
}
PlanRow attached(const std::string& name, const std::string& id) {
  return {{kSyncedIam, "has arn:aws:iam::1:policy/" + name + " " + id}, "1"};
}

// A cluster that carries its plans out.
struct Follower {
  SyncedRows rows;
  PrimaryMarks marks;
  std::string link_user = "link";
  Keys order;  // of the last writes
  std::string clashes;

  explicit Follower(std::vector<PlanRow> own = {}) {
    for (const PlanRow& row : own) make(row);
  }
  void make(const PlanRow& row) { rows[row.first] = {row.second, ""}; }
  void follow(std::vector<PlanRow> all, const std::string& primary = "home",
              std::string origin = "") {
    SyncedRows brought;
    for (const PlanRow& row : all)
      brought[row.first] = {row.second, origin.empty() ? primary : origin};
    const UserSyncPlan plan = plan_user_sync({"self", primary, link_user, rows, marks, brought});
    order.clear(), clashes.clear();
    for (const std::string& clash : plan.clashes) clashes += clash + "\n";
    for (const auto& step : plan.steps)
      for (const UserSyncWrite& write : step) {
        order.push_back((write.row ? "+" : "-") + write.key.second);
        if (write.row)
          rows[write.key] = *write.row, marks[write.key] = {primary, write.row->origin};
        else
          rows.erase(write.key), marks.erase(write.key);
      }
  }
  bool tells(std::string_view text) const { return clashes.find(text) != std::string::npos; }
};

}  // namespace

TEST_CASE("a key comes after its policies and goes before them") {
  Follower there;
  there.follow({key("K", "1", "ann"), policy("1")});
  EXPECT(there.order == Keys{"+1/p", "+K"});
  there.follow({key("K", "1", "ann"), policy("1")});
  EXPECT(there.order.empty());
  there.follow({key("K", "1", "ann", "another"), policy("1")});
  EXPECT(there.order == Keys{"+K"});
  there.follow({});
  EXPECT(there.order == Keys{"-K", "-1/p"});
  EXPECT(there.clashes.empty());
}

TEST_CASE("only what came from this home is removed") {
  Follower there({key("OWN", "1", "ann"), policy("1")});
  there.follow({key("A", "2", "bob")}, "first");
  there.follow({key("B", "3", "carl")}, "second");
  there.follow({}, "first");
  EXPECT(there.order == Keys{"-A"});
  EXPECT(there.rows.size() == 3);
}

TEST_CASE("an own user is not replaced") {
  Follower there({key("OWN", "1", "Ann")});
  SUBCASE("by name") {
    there.follow({key("K", "2", "ann"), policy("2")});
    EXPECT(there.tells("user ann: a different user on the target has this name"));
  }
  SUBCASE("by id") {
    there.follow({key("K", "1", "bob"), policy("1")});
    EXPECT(there.tells("user bob: its ID is already in use"));
  }
  SUBCASE("by access key") {
    there.follow({key("OWN", "2", "bob")});
    EXPECT(there.tells("access key OWN of user bob"));
  }
  SUBCASE("and an equal one is no clash") {
    there.follow({key("OWN", "1", "Ann")});
    EXPECT(there.clashes.empty());
    there.follow({});
  }
  EXPECT(there.order.empty());
}

TEST_CASE("a user of the home stays when an own one takes the name later") {
  Follower there;
  there.follow({key("K", "1", "ann")});
  there.make(key("OWN", "2", "ann"));
  there.follow({key("K", "1", "ann"), policy("1")});
  EXPECT(there.order == Keys{"+1/p"});
}

TEST_CASE("the link's key stays, even if it came from the home") {
  Follower there;
  there.follow({key("K", "1", "ann"), policy("1")});
  there.link_user = "1";
  there.follow({key("K", "2", "bob")});
  EXPECT(there.order.empty());
  there.follow({});
  EXPECT(there.order.empty());
}

TEST_CASE("who would lack a policy is left out") {
  Follower there({named("policy", "limits", "own")});
  const std::vector<PlanRow> free = {key("A", "1", "ann"), key("B", "2", "bob"),
                                     named("group", "staff", "g"), member("staff", "1")};
  there.follow(free);
  std::vector<PlanRow> limited = free;
  limited.insert(limited.end(), {named("policy", "limits", "p"), attached("Limits", "g")});
  there.follow(limited);
  EXPECT(there.order == Keys{"-A", "-group staff", "-in staff 1"});
  EXPECT(there.tells("policy limits: the name is already in use"));
  EXPECT(there.tells("user ann: it depends on the conflicting group staff"));
  there.rows.erase({kSyncedIam, "policy limits"});
  there.follow(limited);
  EXPECT(there.rows.size() == limited.size());
  EXPECT(there.clashes.empty());
}

TEST_CASE("a user of the home joins no own group") {
  Follower there({named("group", "admins", "own")});
  there.follow({key("K", "1", "ann"), member("admins", "1")});
  EXPECT(there.order == Keys{"+K"});
}

TEST_CASE("a key that was made here keeps the policies of a deleted user") {
  Follower there;
  there.follow({key("K", "1", "ann"), policy("1")});
  there.make(key("OWN", "1", "ann"));
  there.follow({key("K", "1", "ann"), policy("1", "changed")});
  EXPECT(there.order == Keys{"+1/p"});
  there.follow({});
  EXPECT(there.order == Keys{"-K"});
  EXPECT(there.tells("user ann: it was not deleted because it has a key"));
  there.rows.erase({kSyncedKeys, "OWN"});
  there.follow({});
  EXPECT(there.order == Keys{"-1/p"});
}

TEST_CASE("a deleted row does not come back round a ring of homes") {
  Follower there;
  there.follow({key("K", "1", "ann")}, "third", "self");
  EXPECT(there.order.empty());
}

TEST_CASE("rows that are not known are not written") {
  Follower there;
  PlanRow misnamed = named("group", "staff", "g");
  misnamed.first.second = "group other";
  there.follow({{{"links", "x"}, "y"}, {{kSyncedKeys, "K"}, "\xff"}, misnamed});
  EXPECT(there.order.empty());
  EXPECT(there.tells("the target does not support a record in table links"));
}

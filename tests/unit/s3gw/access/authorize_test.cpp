#include "s3gw/access/authorize.h"

#include "store/iam/session.h"
#include "store/policy/names.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

Asker user(std::string id) { return {{false, "key of " + id, id, id, true}, nullptr, {}}; }
const Asker kAnybody;

BucketState bucket() {
  BucketState bucket;
  bucket.name = "b";
  bucket.owner = "ann";
  bucket.acl = load_acl("", "ann");
  return bucket;
}

Decision ask(const Asker& asker, const Action* action, const BucketState& bucket,
             const ObjectFacts* object = nullptr) {
  return decide(asker, {action, "k", {}}, bucket, object);
}
bool may(const Asker& asker, const Action* action, const BucketState& bucket,
         const ObjectFacts* object = nullptr) {
  return ask(asker, action, bucket, object).allowed();
}

// Statements without what all of them have.
std::string document(const std::string& statements) {
  return R"({"Version":"2012-10-17","Statement":[)" + statements + "]}";
}
void set_policy(BucketState& bucket, const std::string& statements) {
  bucket.settings["policy"] = document(statements);
  parse_settings(bucket);
  REQUIRE(bucket.policy->readable());
}
void give(Asker& asker, const std::string& name, const std::string& text) {
  PolicySet all = asker.policies ? *asker.policies : PolicySet();
  all.emplace(name, Policy::stored(text));
  asker.policies = std::make_shared<const PolicySet>(std::move(all));
}

constexpr const Action *kGet = s3_action("s3:GetObject"), *kPut = s3_action("s3:PutObject"),
                       *kList = s3_action("s3:ListBucket"), *kCors = s3_action("s3:PutBucketCORS"),
                       *kPutPolicy = s3_action("s3:PutBucketPolicy");
constexpr const char* kDenyAll =
    R"({"Sid":"Closed","Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*"})";
constexpr const char* kAllowAll =
    R"({"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*"})";

}  // namespace

TEST_CASE("a private bucket is its owner's alone") {
  const BucketState b = bucket();
  const ObjectFacts object{"ann", "", {}};
  for (const Action& action : kActions) {
    EXPECT(may(user("ann"), &action, b, &object));
    EXPECT_FALSE(may(user("bob"), &action, b, &object));
    EXPECT_FALSE(may(kAnybody, &action, b, &object));
  }
}

TEST_CASE("grants of covey bucket allow") {
  BucketState b = bucket();
  b.grants["reader"].read = true;
  b.grants["writer"].write = true;
  b.grants["second"].owner = true;
  EXPECT(may(user("reader"), kGet, b));
  EXPECT(may(user("reader"), kList, b));
  EXPECT_FALSE(may(user("reader"), kPut, b));
  EXPECT(may(user("writer"), kPut, b));
  EXPECT_FALSE(may(user("writer"), kList, b));
  EXPECT_FALSE(may(user("writer"), kCors, b));
  EXPECT(may(user("second"), kCors, b));
}

TEST_CASE("ACLs: the bucket's for the bucket, the object's for the object") {
  BucketState b = bucket();
  b.acl.push_back({std::string(kGroupAll), kAclRead});
  EXPECT(may(kAnybody, kList, b));
  EXPECT(ask(kAnybody, kGet, b).verdict == Decision::Verdict::kByObject);
  const ObjectFacts closed{"bob", "", {}},
      open{"bob", save_acl({{std::string(kGroupAll), kAclRead}}), {}};
  EXPECT_FALSE(may(kAnybody, kGet, b, &closed));
  EXPECT(may(kAnybody, kGet, b, &open));
  EXPECT(may(user("bob"), s3_action("s3:PutObjectAcl"), b, &closed));

  SUBCASE("not where the bucket's owner owns all objects") {
    b.ownership = Ownership::kBucketOwnerEnforced;
    EXPECT_FALSE(may(kAnybody, kList, b));
    EXPECT_FALSE(may(kAnybody, kGet, b, &open));
    EXPECT_FALSE(may(user("bob"), kGet, b, &closed));
  }
  SUBCASE("nor what they give to everybody, where that is ignored") {
    b.public_access.ignore_acls = true;
    EXPECT_FALSE(may(user("eve"), kGet, b, &open));
    b.acl.push_back({"eve", kAclRead});
    EXPECT(may(user("eve"), kList, b));
  }
}

TEST_CASE("settings that cannot be read allow nothing") {
  BucketState b = bucket();
  b.settings["ownershipControls"] = "SomethingNew";
  b.settings["publicAccessBlock"] = "BlockPublicAcls,SomethingNew,";
  parse_settings(b);
  EXPECT(b.ownership == Ownership::kBucketOwnerEnforced);
  EXPECT(b.public_access.ignore_acls);
  b.settings["publicAccessBlock"] = ",";
  parse_settings(b);
  EXPECT_FALSE(b.public_access.ignore_acls);
  b.settings["policy"] = "{";
  parse_settings(b);
  EXPECT_FALSE(may(user("ann"), kGet, b));
  EXPECT(may(user("ann"), kPutPolicy, b));
}

TEST_CASE("a bucket's policy: what it denies is denied, whoever allows it") {
  BucketState b = bucket();
  b.grants["bob"].read = true;
  b.acl.push_back({std::string(kGroupAll), kAclRead});
  set_policy(b, kDenyAll);
  for (const Asker& asker : {user("ann"), user("bob"), kAnybody}) {
    EXPECT_FALSE(may(asker, kList, b));
    EXPECT_FALSE(may(asker, kGet, b));
  }
  EXPECT(full_reason(ask(user("bob"), kGet, b)) ==
         "explicit deny in the bucket policy, statement 1 (Closed)");

  // Or nobody could open it any more.
  for (const char* name : {"s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy"})
    for (const Action& action : kActions)
      if (action.name == name) {
        EXPECT(may(user("ann"), &action, b));
        EXPECT_FALSE(may(user("bob"), &action, b));
      }
}

TEST_CASE("a bucket's policy: what it allows is allowed") {
  BucketState b = bucket();
  set_policy(b, kAllowAll);
  EXPECT(may(kAnybody, kGet, b));
  EXPECT(may(user("bob"), kCors, b));
  EXPECT(full_reason(ask(user("bob"), kGet, b)) == "the bucket's policy, statement 1");

  SUBCASE("but not to others while it is public and the bucket restricted") {
    b.public_access.restrict_buckets = true;
    b.acl.push_back({std::string(kGroupAll), kAclRead});
    b.grants["carl"].read = true;
    EXPECT_FALSE(may(kAnybody, kGet, b));
    EXPECT_FALSE(may(user("bob"), kList, b));
    EXPECT(may(user("carl"), kGet, b));
    EXPECT(may(user("ann"), kGet, b));
  }
}

TEST_CASE("nobody but its owner gives a bucket's policy away") {
  BucketState b = bucket();
  b.grants["second"].owner = true;
  b.acl.push_back({"friend", kAclFull});
  set_policy(b, kAllowAll);
  for (const Action& action : kActions) {
    if (action.open_to != OpenTo::kNobody) continue;
    EXPECT(may(user("ann"), &action, b));
    for (const Asker& other : {user("second"), user("friend"), user("bob"), kAnybody})
      EXPECT(ask(other, &action, b).reason == kOwnersAlone);
    Asker let = user("bob");
    give(let, "admin", std::string(ready_made_policy("admin")));
    EXPECT(may(let, &action, b));
    // What binds a session is not loosened by a bucket.
    let.limits = std::make_shared<const PolicySet>();
    EXPECT_FALSE(may(let, &action, b));
  }
  set_policy(b, kDenyAll);
  EXPECT_FALSE(ask(user("bob"), kPutPolicy, b).reason == kOwnersAlone);
}

TEST_CASE("who does not sign changes nobody's rights") {
  BucketState b = bucket();
  b.acl.push_back({std::string(kGroupAll), kAclFull});
  set_policy(b, kAllowAll);
  for (const char* name :
       {"s3:PutBucketAcl", "s3:PutBucketOwnershipControls", "s3:PutBucketPublicAccessBlock"})
    for (const Action& action : kActions)
      if (action.name == name) {
        EXPECT_FALSE(may(kAnybody, &action, b));
        EXPECT(may(user("bob"), &action, b));
      }
  EXPECT(may(kAnybody, kPut, b));
}

TEST_CASE("what an object is given as it is made") {
  BucketState b = bucket();
  b.grants["writer"].write = true;
  b.acl.push_back({"uploader", kAclWrite});
  auto gives = [&b](const Asker& asker, const Action* action) {
    return decide(asker, {action, "k", {}, true}, b, nullptr).allowed();
  };
  const Action *acl = s3_action("s3:PutObjectAcl"), *retain = s3_action("s3:PutObjectRetention"),
               *hold = s3_action("s3:PutObjectLegalHold");
  for (const char* id : {"writer", "uploader"}) EXPECT(gives(user(id), acl));
  // An ACL lets somebody upload; that nobody can delete it any more is another right.
  for (const Action* lock : {retain, hold}) {
    EXPECT(gives(user("writer"), lock));
    EXPECT_FALSE(gives(user("uploader"), lock));
  }
  Asker bound = user("bob");
  give(bound, "writeonly", std::string(ready_made_policy("writeonly")));
  EXPECT(gives(bound, kPut));
  for (const Action* more : {acl, retain, hold, s3_action("s3:PutObjectTagging")})
    EXPECT_FALSE(gives(bound, more));
}

TEST_CASE("the object's tags are asked for where they decide") {
  BucketState b = bucket();
  set_policy(b,
             R"({"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:PutObjectTagging"],
      "Resource":"arn:aws:s3:::b/*",
      "Condition":{"StringEquals":{"s3:ExistingObjectTag/open":"yes"}}})");
  const ObjectFacts open{"ann", "", {{"open", "yes"}}}, closed{"ann", "", {{"open", "no"}}};
  const Action* tagging = s3_action("s3:PutObjectTagging");
  EXPECT(ask(user("bob"), kGet, b).verdict == Decision::Verdict::kByObject);
  EXPECT(ask(user("bob"), tagging, b).verdict == Decision::Verdict::kByObject);
  EXPECT(may(user("bob"), kGet, b, &open));
  EXPECT(may(user("bob"), tagging, b, &open));
  EXPECT_FALSE(may(user("bob"), kGet, b, &closed));
  EXPECT_FALSE(may(user("bob"), tagging, b, &closed));
  EXPECT(ask(user("bob"), kPut, b).verdict == Decision::Verdict::kDenied);
}

TEST_CASE("policies of users") {
  const BucketState b = bucket();
  const ObjectFacts anns{"ann", "", {}}, bobs{"bob", "", {}};
  Asker bob = user("bob");

  SUBCASE("readonly reads every bucket") {
    give(bob, "readonly", std::string(ready_made_policy("readonly")));
    EXPECT(may(bob, kGet, b));
    EXPECT(may(bob, kList, b));
    EXPECT_FALSE(may(bob, kPut, b));
    EXPECT(full_reason(ask(bob, kGet, b)) == "a policy of the user: readonly, statement 1");
    EXPECT(decide_alone(bob, *s3_action("s3:ListAllMyBuckets"), "").allowed());
    EXPECT_FALSE(decide_alone(bob, *s3_action("s3:CreateBucket"), "new").allowed());
  }
  SUBCASE("readonly writes nothing, not even in the user's own bucket") {
    Asker ann = user("ann");
    give(ann, "readonly", std::string(ready_made_policy("readonly")));
    EXPECT(may(ann, kGet, b));
    EXPECT_FALSE(may(ann, kPut, b));
    EXPECT_FALSE(may(ann, kPutPolicy, b));
    EXPECT_FALSE(may(ann, s3_action("s3:PutObjectAcl"), b, &anns));
  }
  SUBCASE("writeonly does not read back what it wrote") {
    give(bob, "writeonly", std::string(ready_made_policy("writeonly")));
    EXPECT(may(bob, kPut, b));
    EXPECT_FALSE(may(bob, kGet, b, &bobs));
    EXPECT_FALSE(may(bob, s3_action("s3:DeleteObject"), b));
  }
  SUBCASE("readwrite has all of the objects, admin all") {
    give(bob, "readwrite", std::string(ready_made_policy("readwrite")));
    EXPECT(may(bob, kPut, b));
    EXPECT(may(bob, s3_action("s3:DeleteObject"), b));
    EXPECT_FALSE(may(bob, kPutPolicy, b));
    EXPECT_FALSE(may(bob, kCors, b));
    give(bob, "admin", std::string(ready_made_policy("admin")));
    for (const Action& action : kActions) EXPECT(may(bob, &action, b, &anns));
  }
  SUBCASE("one that only denies takes away and gives nothing") {
    const char* no_deleting = R"({"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"})";
    Asker ann = user("ann");
    give(ann, "careful", document(no_deleting));
    give(bob, "careful", document(no_deleting));
    EXPECT(may(ann, kPut, b));
    EXPECT_FALSE(may(ann, s3_action("s3:DeleteObject"), b));
    EXPECT_FALSE(may(bob, kPut, b));
    EXPECT(decide_alone(ann, *s3_action("s3:CreateBucket"), "new").allowed());
  }
  SUBCASE("what cannot be read denies") {
    give(bob, "admin", std::string(ready_made_policy("admin")));
    give(bob, "broken", "{");
    EXPECT_FALSE(may(bob, kGet, b));
  }
  SUBCASE("a bucket's policy can deny what they allow, and allow more") {
    BucketState other = bucket();
    give(bob, "readonly", std::string(ready_made_policy("readonly")));
    set_policy(other, kDenyAll);
    EXPECT_FALSE(may(bob, kGet, other));
    set_policy(other, kAllowAll);
    EXPECT(may(bob, kPut, other));
  }
}

TEST_CASE("policies know every action that is asked for") {
  for (const Action& action : kActions)
    for (std::string_view name : {action.name, action.version_name}) {
      if (name.empty()) continue;
      const std::string text =
          document(R"({"Effect":"Allow","Action":")" + std::string(name) + R"(","Resource":"*"})");
      auto policy = Policy::read(text);
      REQUIRE(policy);
      CAPTURE(name);
      EXPECT(check_user_policy(*policy));
    }
}

// ---- sessions

namespace {

Asker role_session(const std::string& policies) {
  Asker asker = user("id of backup");
  auto session = std::make_shared<Session>();
  session->role = "jobs/backup", session->name = "nightly";
  session->issued = {1'000'000};
  asker.who.session = std::move(session);
  asker.context.set("aws:tokenissuetime", "1970-01-01T00:16:40Z");
  if (!policies.empty()) give(asker, "p", document(policies));
  return asker;
}
void limit_to(Asker& asker, const std::string& statements) {
  PolicySet limits;
  limits.emplace("the session's policy", Policy::stored(document(statements)));
  asker.limits = std::make_shared<const PolicySet>(std::move(limits));
}
constexpr const char* kLetGet = R"({"Effect":"Allow","Action":"s3:GetObject","Resource":"*"})";
constexpr const char* kLetAll = R"({"Effect":"Allow","Action":"*","Resource":"*"})";

}  // namespace

TEST_CASE("a role may do what its policies allow, and owning is no right for it") {
  BucketState b = bucket();
  b.owner = "id of backup";
  EXPECT_FALSE(may(role_session(""), kGet, b));
  EXPECT(may(role_session(kLetGet), kGet, b));
  EXPECT_FALSE(may(role_session(kLetGet), kPut, b));
  EXPECT_FALSE(decide_alone(role_session(""), *s3_action("s3:CreateBucket"), "new").allowed());
}

TEST_CASE("a session's policy only takes away") {
  const BucketState b = bucket();
  Asker ann = user("ann"), bob = user("bob");
  limit_to(ann, kLetGet), limit_to(bob, kLetAll);
  EXPECT(may(ann, kGet, b));  // ann's own bucket
  EXPECT_FALSE(may(ann, kPut, b));
  EXPECT_FALSE(may(ann, kPutPolicy, b));
  EXPECT_FALSE(may(bob, kGet, b));
  EXPECT_FALSE(decide_alone(ann, *s3_action("s3:CreateBucket"), "new").allowed());
  limit_to(ann,
           std::string(kLetAll) + R"(,{"Effect":"Deny","Action":"s3:PutObject","Resource":"*"})");
  EXPECT(may(ann, kGet, b));
  EXPECT_FALSE(may(ann, kPut, b));
  EXPECT(decide_alone(ann, *s3_action("s3:CreateBucket"), "new").allowed());
}

TEST_CASE("what was issued before a time is revoked") {
  const BucketState b = bucket();
  const std::string before = R"(,{"Effect":"Deny","Action":"*","Resource":"*",)"
                             R"("Condition":{"DateLessThan":{"aws:TokenIssueTime":"1970-01-01T00:)";
  EXPECT_FALSE(may(role_session(kLetAll + before + R"(16:41Z"}}})"), kGet, b));
  EXPECT(may(role_session(kLetAll + before + R"(16:40Z"}}})"), kGet, b));
}

TEST_CASE("other services are used by policy alone") {
  Asker ann = user("ann");
  EXPECT_FALSE(decide_service(ann, "iam:CreateUser", "*").allowed());
  EXPECT_FALSE(decide_service(kAnybody, "iam:CreateUser", "*").allowed());
  give(ann, "admin", std::string(ready_made_policy("admin")));
  EXPECT(decide_service(ann, "iam:CreateUser", "*").allowed());
  limit_to(ann, kLetGet);
  EXPECT_FALSE(decide_service(ann, "iam:CreateUser", "*").allowed());
}

TEST_CASE("a bucket's policy may mean one session of a role") {
  BucketState b = bucket();
  const std::string account = account_of("id of backup");
  auto let = [&](const std::string& who) {
    set_policy(
        b,
        R"({"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Principal":{"AWS":"arn:aws:)" +
            who + "\"}}");
    return may(role_session(""), kGet, b);
  };
  EXPECT(let("iam::" + account + ":role/jobs/backup"));
  EXPECT(let("sts::" + account + ":assumed-role/backup/nightly"));
  EXPECT_FALSE(let("sts::" + account + ":assumed-role/backup/daily"));
  EXPECT_FALSE(let("iam::" + account_of("another") + ":role/jobs/backup"));
  // What the session was bound to limits what the role has, not what is given to the session.
  Asker bound = role_session("");
  limit_to(bound, R"({"Effect":"Allow","Action":"s3:PutObject","Resource":"*"})");
  let("sts::" + account + ":assumed-role/backup/nightly");
  EXPECT(may(bound, kGet, b));
  limit_to(bound, R"({"Effect":"Deny","Action":"s3:GetObject","Resource":"*"})");
  EXPECT_FALSE(may(bound, kGet, b));
  limit_to(bound, R"({"Effect":"Allow","Action":"s3:PutObject","Resource":"*"})");
  let("iam::" + account + ":role/jobs/backup");
  EXPECT_FALSE(may(bound, kGet, b));
}

#include "s3gw/access/replication.h"

#include "store/policy/policy.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr Replicating kVersions = Replicating::kObject, kRemovals = Replicating::kDelete;

std::string statement_of(const std::string& effect, const std::string& action,
                         const std::string& resource = "*", const std::string& more = "") {
  return R"({"Effect":")" + effect + R"(","Action":")" + action + R"(","Resource":")" + resource +
         "\"" + more + "}";
}

std::string policy_of(const std::string& statements) {
  return R"({"Version":"2012-10-17","Statement":[)" + statements + "]}";
}

Asker sender(const std::string& id, const std::string& statements = "") {
  Asker asker{{false, "key", id, id, true}, nullptr, {}};
  if (statements.empty()) return asker;
  auto policy = Policy::read(policy_of(statements));
  REQUIRE(policy);
  asker.policies = std::make_shared<const PolicySet>(PolicySet{{"p", std::move(*policy)}});
  return asker;
}

BucketState anns_bucket(const std::string& statements = "") {
  BucketState bucket;
  bucket.name = "b", bucket.owner = "ann";
  if (!statements.empty()) bucket.settings["policy"] = policy_of(statements);
  parse_settings(bucket);
  return bucket;
}

bool brings(const Asker& asker, Replicating what, const BucketState& bucket,
            std::string_view key = "k") {
  return decide_replication(asker, what, key, bucket).allowed();
}

bool brings_some(const Asker& asker, const BucketState& bucket) {
  return decide_some_replication(asker, kVersions, bucket).allowed();
}

constexpr const char* kForEverybody = R"(,"Principal":"*")";

}  // namespace

TEST_CASE("replicating is the owner's, and no writer's") {
  BucketState b = anns_bucket();
  b.grants["writer"] = {true, true, false};
  b.grants["second"].owner = true;
  b.acl.push_back({std::string(kGroupAll), kAclFull});
  for (Replicating what : {kVersions, kRemovals}) {
    EXPECT(brings(sender("ann"), what, b));
    EXPECT(brings(sender("second"), what, b));
    EXPECT_FALSE(brings(sender("writer"), what, b));
    EXPECT_FALSE(brings(sender("bob"), what, b));
    EXPECT_FALSE(
        brings(Asker(), what, anns_bucket(statement_of("Allow", "s3:*", "*", kForEverybody))));
  }
}

TEST_CASE("a right to replicate that is not named bypasses no Deny") {
  const BucketState b = anns_bucket();
  const std::string all = statement_of("Allow", "s3:*") + ",";
  const Asker keeper = sender("bob", all + statement_of("Deny", "s3:DeleteObjectVersion"));
  EXPECT(brings(keeper, kVersions, b));
  EXPECT_FALSE(brings(keeper, kRemovals, b));
  EXPECT_FALSE(brings(sender("bob", all + statement_of("Deny", "s3:PutObject")), kVersions, b));

  const Asker bound = sender("bob", all + statement_of("Deny", "s3:BypassGovernanceRetention"));
  BucketState locked = b;
  locked.lock.enabled = true;
  for (Replicating what : {kVersions, kRemovals}) {
    EXPECT(brings(bound, what, b));
    EXPECT_FALSE(brings(bound, what, locked));
  }
}

TEST_CASE("a right to replicate that is named holds in a bucket that is closed to writers") {
  const BucketState closed = anns_bucket(statement_of("Deny", "s3:PutObject", "*", kForEverybody));
  const std::string named = statement_of("Allow", "s3:ReplicateObject", "arn:aws:s3:::b/in/*");
  EXPECT_FALSE(brings(sender("ann"), kVersions, closed));
  EXPECT(brings(sender("link", named), kVersions, closed, "in/k"));
  EXPECT_FALSE(brings(sender("link", named), kRemovals, closed, "in/k"));
  const Asker wide = sender("link", statement_of("Allow", "s3:*") + "," + named);
  EXPECT(brings(wide, kVersions, closed, "in/k"));
  EXPECT_FALSE(brings(wide, kVersions, closed, "out/k"));
  const auto denied = anns_bucket(statement_of("Deny", "s3:Replicate*", "*", kForEverybody));
  EXPECT_FALSE(brings(wide, kVersions, denied, "in/k"));
}

TEST_CASE("the right to replicate some key") {
  const BucketState b = anns_bucket();
  auto with = [](const char* resource) {
    return sender("link", statement_of("Allow", "s3:ReplicateObject", resource));
  };
  for (const char* resource :
       {"*", "arn:aws:s3:::b/*", "arn:aws:s3:::b/in/*.jpg", "arn:aws:s3:::b/one",
        "arn:aws:s3:::*/a?", "arn:aws:s3:::b*.jpg", "arn:aws:s3:::b/${aws:username}/*"}) {
    CAPTURE(resource);
    EXPECT(brings_some(with(resource), b));
  }
  for (const char* resource : {"arn:aws:s3:::b", "arn:aws:s3:::b2/*", "arn:aws:s3:::c*"}) {
    CAPTURE(resource);
    EXPECT_FALSE(brings_some(with(resource), b));
  }
  EXPECT_FALSE(brings_some(sender("bob", statement_of("Allow", "s3:PutObject")), b));
  EXPECT_FALSE(
      brings_some(with("*"), anns_bucket(statement_of("Deny", "s3:*", "*", kForEverybody))));
}

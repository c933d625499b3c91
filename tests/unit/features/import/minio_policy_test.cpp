// What a real MinIO does not store, or what must differ from it: tests/imports compares the rest.
#include "features/import/source/minio_policy.h"

#include "features/import/source/bucket_settings_lifecycle.h"
#include "features/import/source/bucket_settings_policy.h"
#include "store/objects/model/lifecycle.h"
#include "store/policy/policy.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

using Said = Policy::Ruling::Answer;

Said said_by(const std::string& document, std::string_view action,
             std::string_view resource = "arn:aws:s3:::b/k", std::string_view owner = "root") {
  if (document.empty()) return Said::kNothing;
  const RequestContext context;
  const std::map<std::string, std::string> tags;
  const PolicyQuestion question{
      {false, "id", "alice"}, action, resource, owner, {}, context, &tags, true};
  return Policy::stored(document).ask(question).answer;
}

CarriedPolicy carried(const std::string& statements) {
  return carry_minio_policy(R"({"Statement":[)" + statements + "]}", account_of("root"));
}

std::string reading(const std::string& effect, const std::string& more) {
  return R"({"Effect":")" + effect + R"(","Action":"s3:GetObject","Resource":"arn:aws:s3:::b/*",)" +
         more + "}";
}

TEST_CASE("what is not understood allows nothing, and denies") {
  for (const char* part : {R"("Condition":{"StringEquals":{"aws:groups":["staff"]}})",
                           R"("Condition":{"StringEquals":{"aws:principaltype":["User"]}})",
                           R"("Condition":{"Tomorrow":{"aws:username":["alice"]}})",
                           R"("Condition":{"ForAllValues:StringNotEquals":{"aws:username":["x"]}})",
                           R"("Condition":{"IpAddress":{"aws:SourceIp":["nowhere"]}})",
                           R"("NotResource":"arn:aws:s3:::b/k")", R"("Unless":1)"}) {
    CAPTURE(part);
    const CarriedPolicy allows = carried(reading("Allow", part)),
                        denies = carried(reading("Deny", part));
    EXPECT(said_by(allows.document, "s3:GetObject") == Said::kNothing);
    EXPECT(said_by(denies.document, "s3:GetObject") == Said::kDeny);
    EXPECT(said_by(denies.document, "s3:PutObject") == Said::kNothing);
    EXPECT((allows.remarks.size() == 1 && denies.remarks.size() == 1));
  }
  for (const char* document : {"", "null", "[]", R"({"Statement":5})", R"({"Statement":[5]})"})
    EXPECT(said_by(carry_minio_policy(document, {}).document, "s3:GetObject") == Said::kDeny);
}

TEST_CASE("no wildcard reaches beyond S3, or beyond the root's buckets") {
  for (const char* statement :
       {R"({"Effect":"Allow","Action":["*","covey:*","iam:*"],"Resource":"*"})",
        R"({"Effect":"Allow","NotAction":"s3:PutObject","NotResource":"arn:aws:s3:::x"})"}) {
    const std::string document = carried(statement).document;
    EXPECT(said_by(document, "s3:GetObject") == Said::kAllow);
    EXPECT(said_by(document, "s3:GetObject", "arn:aws:s3:::b/k", "another") == Said::kNothing);
    for (const char* action :
         {"iam:CreateUser", "covey:ManageUsers", "sts:AssumeRole", "sqs:ReceiveMessage"})
      EXPECT(said_by(document, action, "*") == Said::kNothing);
  }
}

TEST_CASE("a variable that MinIO does not fill in stays text") {
  const std::string document = carried(R"({"Effect":"Allow","Action":"s3:GetObject","Resource":
      ["arn:aws:s3:::b/${aws:PrincipalTag/x, 'k'}","arn:aws:s3:::b/${open"]})")
                                   .document;
  EXPECT(said_by(document, "s3:GetObject") == Said::kNothing);
  EXPECT(said_by(document, "s3:GetObject", "arn:aws:s3:::b/${open") == Said::kAllow);
}

TEST_CASE("a policy that grows too large keeps its denials") {
  std::string statements;
  for (int i = 0; i < 200; ++i) statements += reading("Allow", R"("Sid":"s")") + ",";
  const CarriedPolicy policy =
      carried(statements + R"({"Effect":"Deny","Action":"s3:PutObject","Resource":"*"})");
  EXPECT(said_by(policy.document, "s3:GetObject") == Said::kAllow);
  EXPECT(said_by(policy.document, "s3:PutObject") == Said::kDeny);
  EXPECT(policy.remarks.size() == 1);
}

TEST_CASE("a bucket's policy that loses a denial allows nothing") {
  const std::string open = reading("Allow", R"("Principal":"*")");
  auto carry = [&open](const std::string& more, bool minio) {
    std::vector<std::string> notes;
    const std::string document = R"({"Statement":[)" + open + "," + reading("Deny", more) + "]}";
    const auto kept = carry_bucket_policy({"b", document, minio}, notes);
    EXPECT_FALSE(notes.empty());
    return said_by(kept.value_or(""), "s3:GetObject");
  };
  EXPECT(carry(R"("NotPrincipal":{"AWS":"arn:aws:iam::123456789012:root"})", false) ==
         Said::kNothing);
  EXPECT(carry(R"("Principal":{"AWS":"arn:aws:iam::123456789012:root"})", false) == Said::kNothing);
  EXPECT(carry(R"("Principal":"*","Condition":{"Bool":{"aws:Tomorrow":"true"}})", false) ==
         Said::kDeny);
  EXPECT(carry(R"("Principal":"*","Condition":{"StringEquals":{"aws:Referer":""}})", true) ==
         Said::kDeny);
  EXPECT(carry(R"("Principal":{"AWS":["alice"]})", true) == Said::kAllow);
}

TEST_CASE("a lifecycle rule never deletes more than it did") {
  const auto document = parse_xml(
      "<LifecycleConfiguration>"
      "<Rule><Status>Enabled</Status><Prefix>a/</Prefix><Filter><Tag><Key>k</Key><Value>v</Value></"
      "Tag></Filter>"
      "<Transition><Days>1</Days><StorageClass>WARM</StorageClass></Transition>"
      "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration><Expiration><Days>5</Days></"
      "Expiration></Rule>"
      "<Rule><ID>odd</ID><Status>Enabled</Status><Filter><Suffix>.tmp</Suffix></"
      "Filter><Expiration><Days>1</Days></Expiration></Rule>"
      "<Rule><ID>many</ID><Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>1</"
      "NoncurrentDays>"
      "<NewerNoncurrentVersions>500</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>"
      "</LifecycleConfiguration>");
  std::vector<std::string> notes;
  const auto kept = carry_lifecycle(*document, true, notes);
  REQUIRE(kept);
  const Lifecycle lifecycle = load_lifecycle(*kept);
  REQUIRE(lifecycle.rules.size() == 1);
  const LifecycleRule& rule = lifecycle.rules.front();
  EXPECT((rule.filter.prefix == "a/" && rule.filter.tags.size() == 1 && rule.expire_days == 5u));
  EXPECT(rule.transitions.empty());
  EXPECT(notes.size() == 4);
  EXPECT(carry_lifecycle(*document, true, notes) == kept);
}

}  // namespace
}  // namespace covey

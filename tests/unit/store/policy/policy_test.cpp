#include "store/policy/policy.h"

#include "base/core/limits.h"
#include "store/policy/json_fault.h"
#include "store/policy/names.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

using PolicyAnswer = Policy::Ruling::Answer;

std::string statement(std::string_view resource) {
  return R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"*",)"
         R"("Resource":")" +
         std::string(resource) + R"("}})";
}

Policy::Ruling ask(const Policy& policy, std::string_view resource) {
  const RequestContext context;
  return policy.ask({{}, "s3:GetObject", resource, "ann", std::nullopt, context, nullptr});
}

}  // namespace

TEST_CASE("a document that cannot be read denies") {
  for (const char* document : {"", "{", "{}", R"({"Statement":[{"Effect":"Maybe"}]})"}) {
    const Policy policy = Policy::stored(document);
    EXPECT_FALSE(policy.readable());
    EXPECT(ask(policy, "arn:aws:s3:::b/k").answer == PolicyAnswer::kDeny);
  }
}

TEST_CASE("what is wrong with JSON is said with its place") {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"{}", ""},
      {"{\"a\": [1, 2,\n ]}", ": line 2, column 2: trailing comma before the closing bracket"},
      {"{\"a\": 1,}", ": line 1, column 9: trailing comma before the closing bracket"},
      {"{\n\n  // all\n}", ": line 3, column 3: comments are not allowed in JSON"},
      {"{\"\u00fc\": /* x */ 1}", ": line 1, column 7: comments are not allowed in JSON"},
      {"{'a': 1}", ": line 1, column 2: names and strings must be in double quotes"},
      {"{\"a\": [1", ": line 1, column 9: unexpected end of document"},
      {"{\"a\": 1 \"b\": 2}", ": line 1, column 9: unexpected \"b\""},
      {"{\"a\": yes}", ": line 1, column 7: unexpected yes"},
  };
  for (const auto& [text, fault] : cases) EXPECT(json_fault(text) == fault);
}

TEST_CASE("a document has 20 KiB at most") {
  const std::string most = statement("*");
  const std::string room(kPolicyBytesMax - most.size(), ' ');
  EXPECT(Policy::read(most + room));
  auto larger = Policy::read(most + room + " ");
  REQUIRE_FALSE(larger);
  EXPECT(larger.error().message == "Policy exceeds the maximum allowed document size.");
}

TEST_CASE("nested too deeply, and still an answer") {
  const std::string deep(kPolicyBytesMax / 2, '[');
  EXPECT_FALSE(Policy::read(R"({"Statement":)" + deep + std::string(deep.size() - 20, ']') + "}"));
  EXPECT_FALSE(Policy::read(deep));
}

// One request with a thousand keys must not keep a node from all others.
TEST_CASE("what takes too long to compare denies") {
  std::string slow = "arn:aws:s3:::b/";
  for (int i = 0; i < 30; ++i) slow += "*" + std::string(512, 'a') + "b";
  auto policy = Policy::read(statement(slow));
  REQUIRE(policy);
  const Policy::Ruling ruling = ask(*policy, "arn:aws:s3:::b/" + std::string(1024, 'a'));
  EXPECT(ruling.answer == PolicyAnswer::kDeny);
  EXPECT(ruling.by == nullptr);
  EXPECT(ask(*policy, "arn:aws:s3:::b/a").answer == PolicyAnswer::kNothing);
}

TEST_CASE("accounts: 12 digits, the same for ever") {
  EXPECT(account_of("123456789012") == "123456789012");
  const std::string account = account_of("0d3f1c");
  EXPECT(account.size() == 12);
  EXPECT(account == account_of("0d3f1c"));
  EXPECT(account != account_of("0d3f1d"));
  EXPECT(user_arn("123456789012", "ann") == "arn:aws:iam::123456789012:user/ann");
}

TEST_CASE("who may take a role") {
  const std::string provider = "arn:aws:iam::1:oidc-provider/issuer.example/id";
  auto ask_trust = [&](const std::string& statement, bool web) {
    const auto trust =
        Policy::read_trust(R"({"Version":"2012-10-17","Statement":)" + statement + "}");
    REQUIRE(trust);
    RequestContext context;
    context.claims["issuer.example/id:sub"] = {"job"};
    PolicyUser who{web, "444455556666", "bob"};
    if (web) who.provider = provider;
    const char* action = web ? "sts:AssumeRoleWithWebIdentity" : "sts:AssumeRole";
    return trust->ask({who, action, "arn:aws:iam::2:role/r", "", std::nullopt, context, nullptr})
               .answer == PolicyAnswer::kAllow;
  };
  const std::string begin = R"({"Effect":"Allow","Action":"sts:*","Principal":)";
  EXPECT(ask_trust(begin + R"({"AWS":"444455556666"}})", false));
  EXPECT_FALSE(ask_trust(begin + R"({"AWS":"111122223333"}})", false));
  EXPECT(ask_trust(begin + R"("*"})", false));
  EXPECT_FALSE(ask_trust(begin + R"("*"})", true));
  const std::string federated = begin + R"({"Federated":")" + provider + "\"}";
  EXPECT(ask_trust(federated + "}", true));
  EXPECT_FALSE(ask_trust(federated + "}", false));
  const std::string condition = R"(,"Condition":{"StringEquals":{"Issuer.Example/id:sub":")";
  EXPECT(ask_trust(federated + condition + "job\"}}}", true));
  EXPECT_FALSE(ask_trust(federated + condition + "other\"}}}", true));

  for (const char* bad : {
           R"({"Statement":{"Effect":"Allow","Action":"sts:AssumeRole"}})",
           R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject"}})",
           R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"*"}})",
           R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"sts:*","Resource":"*"}})",
       })
    EXPECT_FALSE(Policy::read_trust(bad));
}

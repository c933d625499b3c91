#include "remote/kms/vault_token.h"

#include <fmt/format.h>

#include <fstream>
#include <map>

#include "remote/kms/kms_client.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

const std::string kFile = "vault_token_test.token";

// A token as Vault has it, whose API begins at `base`.
struct Vault {
  SimLoop loop;
  std::string base = "https://vault/v1";
  TimePoint ends;  // 0: never
  Duration period = 30min;
  bool renewable = true, away = false;
  TimePoint longest;  // no renewal goes beyond it; 0: there is none
  int renewed = 0;
  VaultToken token{loop, "https://vault/v1/team/transit", kFile,
                   [this](WebQuestion question) { return answer(std::move(question)); }};

  Vault() {
    std::ofstream(kFile) << "token\n";
    ends = loop.now() + period;
  }
  ~Vault() { (void)std::remove(kFile.c_str()); }

  bool valid() const { return ends.ns == 0 || loop.now() < ends; }
  Task<Result<WebAnswer>> answer(WebQuestion question) {
    if (away) co_return fail(ErrorCode::kUnavailable, "no connection");
    const std::string what = question.url.substr(question.url.rfind('/') + 1);
    const std::string denied = R"({"errors":["permission denied"]})";
    if (!valid() || question.url != base + "/auth/token/" + what)
      co_return WebAnswer{403, "", denied};
    if (what == "lookup-self")
      co_return WebAnswer{200, "", fmt::format(R"({{"data":{{"ttl":{}}}}})", left())};
    if (!renewable) co_return WebAnswer{400, "", R"({"errors":["lease is not renewable"]})"};
    ++renewed;
    ends = loop.now() + period;
    if (longest.ns != 0) ends = std::min(ends, longest);
    co_return WebAnswer{200, "", fmt::format(R"({{"auth":{{"lease_duration":{}}}}})", left())};
  }
  int64_t left() const { return ends.ns == 0 ? 0 : (ends - loop.now()) / 1s; }

  void pass(Duration d) {
    for (const TimePoint end = loop.now() + d; loop.now() < end; loop.run_for(10s))
      loop.run(token.renew());
  }
  std::string trouble() const { return token.trouble() ? token.trouble()->why : ""; }
};

}  // namespace

TEST_CASE_FIXTURE(Vault, "a token is renewed for as long as the node runs, however short it is") {
  pass(24h);
  EXPECT(valid());
  EXPECT(trouble() == "");
  EXPECT(renewed > 24);
  EXPECT(renewed < 24 * 2 * 4);
}

TEST_CASE_FIXTURE(Vault, "the API is found before the path of the engine, and in a namespace") {
  SUBCASE("the path has a slash") { base = "https://vault/v1"; }
  SUBCASE("a namespace") { base = "https://vault/v1/team"; }
  pass(2h);
  EXPECT(valid());
  EXPECT(trouble() == "");
}

TEST_CASE_FIXTURE(Vault, "a token that cannot be renewed is told before it ends, and so is why") {
  SUBCASE("not at all") {
    renewable = false;
    ends = loop.now() + 24h;
    pass(1h);
    EXPECT(trouble().find("lease is not renewable") != std::string::npos);
  }
  SUBCASE("not beyond its longest life") {
    longest = loop.now() + 4h;
    pass(3h);
    EXPECT(trouble() == "");
    pass(50min);
    EXPECT(trouble().find("it has reached its maximum TTL") != std::string::npos);
  }
  EXPECT(valid());
  EXPECT(trouble().starts_with("expires in "));
  pass(24h);
  EXPECT(trouble().find("permission denied") != std::string::npos);
  // An operator puts a new one there.
  renewable = true, longest = {}, ends = loop.now() + 1min;
  std::ofstream(kFile) << "another\n";
  pass(1min);
  EXPECT(trouble() == "");
}

TEST_CASE_FIXTURE(Vault, "a token that never ends needs no renewal") {
  renewable = false, ends = {};
  pass(2h);
  EXPECT(trouble() == "");
}

TEST_CASE_FIXTURE(Vault, "a service that is away is asked again soon") {
  away = true;
  pass(1min);
  REQUIRE(token.trouble().has_value());
  EXPECT(token.trouble()->away);
  away = false;
  pass(20s);
  EXPECT(trouble() == "");
}

TEST_CASE("a redirection is followed to another node of the same service, and nowhere else") {
  const std::string url = "https://vault1:8200/v1/transit/decrypt/photos";
  auto to = [&](const std::string& location) {
    auto next = redirected(url, location);
    return next ? *next : "not followed";
  };
  EXPECT(to("https://vault2:8200/v1/transit/decrypt/photos") ==
         "https://vault2:8200/v1/transit/decrypt/photos");
  for (const char* location :
       {"http://vault2:8200/v1/transit/decrypt/photos", "https://vault2:8200/login",
        "https://vault1:8200/v1/transit/decrypt/photos", "/v1/transit/decrypt/photos", ""})
    EXPECT(to(location) == "not followed");
}

#include "cluster/secrets/secret_doubt.h"

#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {
const Address kOther{"192.168.1.1", 3901}, kStranger{"192.168.1.9", 3901};
const TimePoint kDoubtNow = TimePoint() + 1000s;
}  // namespace

TEST_CASE("a node that is told so knows that its secret is outdated, until somebody hears it") {
  SecretDoubt doubt;
  doubt.answered(kOther, false, kDoubtNow);
  EXPECT(doubt.problems("pi3", true, kDoubtNow).empty());  // it did not ask
  doubt.ask({kOther});
  doubt.answered(kStranger, false, kDoubtNow);
  EXPECT(doubt.problems("pi3", true, kDoubtNow).empty());
  doubt.answered(kOther, false, kDoubtNow);
  auto problems = doubt.problems("pi3", true, kDoubtNow);
  REQUIRE(problems.size() == 1);
  EXPECT((problems[0].kind == kOutdatedSecret && problems[0].node == "pi3"));
  EXPECT(problems[0].what.find("outdated") != std::string::npos);
  EXPECT(doubt.problems("pi3", false, kDoubtNow)[0].what.find(kOther.str()) != std::string::npos);
  EXPECT(doubt.problems("pi3", true, kDoubtNow + 60s).empty());  // nobody says so any more
  doubt.ask({});
  EXPECT(doubt.problems("pi3", true, kDoubtNow).empty());
}

TEST_CASE("the others know that a member runs with an outdated secret") {
  SecretDoubt doubt;
  NodeId member;
  member.bytes[0] = 7;
  doubt.asked_by(member, kDoubtNow);
  auto problems = doubt.problems("pi1", true, kDoubtNow);
  REQUIRE(problems.size() == 1);
  EXPECT(problems[0].node != "pi1");
  EXPECT(problems[0].next.front() == "create an invitation: covey invite");
  EXPECT(doubt.problems("pi1", true, kDoubtNow + 60s).empty());
}

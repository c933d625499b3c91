#include "cluster/layout/own_address.h"

#include "tests/unit/test.h"

using namespace covey;

using Hosts = std::vector<std::string>;

TEST_CASE("an `advertise` that this box had and has no more is not told") {
  OwnAddress own("192.168.1.7", "");
  EXPECT_FALSE(own.look({"127.0.0.1", "192.168.1.7"}));
  EXPECT(own.advertised() == "192.168.1.7");
  EXPECT(own.kept() == "192.168.1.7");
  EXPECT(own.look({"127.0.0.1", "10.0.0.3"}));
  EXPECT(own.advertised().empty());
  EXPECT(own.outdated());
  // The old router is back.
  EXPECT(own.look({"127.0.0.1", "192.168.1.7"}));
  EXPECT(own.advertised() == "192.168.1.7");

  // Likewise when the box was off meanwhile.
  OwnAddress again("192.168.1.7", own.kept());
  EXPECT(again.look({"10.0.0.3"}));
  EXPECT(again.outdated());
}

TEST_CASE("an `advertise` that the box never had is that of a router, and stays") {
  OwnAddress own("203.0.113.9", "192.168.1.7");
  EXPECT_FALSE(own.look({"127.0.0.1", "192.168.1.7"}));
  EXPECT(own.advertised() == "203.0.113.9");
  EXPECT(own.kept() == "192.168.1.7");
  EXPECT_FALSE(OwnAddress().look({"10.0.0.3"}));
}

TEST_CASE("a box without a network learns nothing about its address") {
  for (const Hosts& now : {Hosts{}, Hosts{"127.0.0.1", "::1"}}) {
    OwnAddress own("192.168.1.7", "192.168.1.7");
    EXPECT_FALSE(own.look(now));
    EXPECT(own.advertised() == "192.168.1.7");
  }
}

#include "config/own_addresses.h"

#include "base/os/interfaces.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

std::vector<std::string> own(const std::string& settings) {
  auto config = parse_config(settings, "covey.toml");
  REQUIRE(config);
  auto found = own_addresses(*config);
  std::vector<std::string> texts;
  for (const Address& one : found ? *found : std::vector<Address>()) texts.push_back(one.str());
  return texts;
}
using AddressTexts = std::vector<std::string>;

}  // namespace

TEST_CASE("what the operator advertises comes first, then where the node listens") {
  EXPECT(own("gossip_listen = \"127.0.0.1:4901\"") == AddressTexts{"127.0.0.1:4901"});
  EXPECT(own("gossip_listen = \"127.0.0.1:4901\"\nadvertise = \"203.0.113.7\"") ==
         AddressTexts{"203.0.113.7:4901", "127.0.0.1:4901"});
  EXPECT(own("advertise = \"203.0.113.7\"").front() == "203.0.113.7:3901");
}

TEST_CASE("a node that listens on all addresses tells those that others may reach") {
  auto all = interface_addresses();
  REQUIRE(all);
  AddressTexts useful = useful_addresses(*all, false, 4);
  for (std::string& host : useful) host += ":3901";
  EXPECT(own("") == useful);
}

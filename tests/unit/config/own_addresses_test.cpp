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
  AddressTexts useful = useful_addresses(*all, 4);
  for (std::string& host : useful) host = Address{host, 3901}.str();
  EXPECT(own("") == useful);
}

TEST_CASE("advertise takes names, and several") {
  EXPECT(own("gossip_listen = \"[::1]:1\"\nadvertise = [\"covey.example.net\", \"2001:db8::7\"]") ==
         AddressTexts{"covey.example.net:1", "[2001:db8::7]:1", "[::1]:1"});
  for (const std::string bad :
       {"\"\"", "[]", "7", "\"192.168.1\"", "\"192.168.1.300\"", "\"box:3901\"", "\"http://box\"",
        "\"a b\"", "[\"a\", \"b\", \"c\", \"d\", \"e\"]"})
    EXPECT(parse_config("advertise = " + bad, "covey.toml").is(ErrorCode::kInvalid));
}

TEST_CASE("the listeners that a node adds take no port that a setting names") {
  const Address s3{"0.0.0.0", 3900};
  EXPECT(relay_address(Config()) == Address{"0.0.0.0", 3901});
  EXPECT(ipv6_twin(Config(), s3) == Address{"::", 3900});
  EXPECT(!ipv6_twin(Config(), {"127.0.0.1", 3900}));
  const Config shared =
      parse_config("rpc_listen = \"0.0.0.0:3901\"\nconsole_listen = \"[::]:3900\"", "covey.toml")
          .value();
  EXPECT((!relay_address(shared) && !ipv6_twin(shared, s3)));
}

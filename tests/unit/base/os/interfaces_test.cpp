#include "base/os/interfaces.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {
using Hosts = std::vector<std::string>;
const std::vector<InterfaceAddress> kBox = {
    {"lo", "127.0.0.1"},         {"lo", "::1"},          {"wlan0", "fe80::1"},
    {"wlan0", "2001:db8::7"},    {"wlan0", "fd00::7"},   {"wlan0", "192.168.1.7"},
    {"eth0", "169.254.3.4"},     {"eth1", "10.0.0.7"},   {"docker0", "172.17.0.1"},
    {"br-5f2c01", "172.18.0.1"}, {"veth12", "10.9.9.9"}, {"virbr0", "192.168.122.1"},
};
}  // namespace

TEST_CASE("others are told what they may reach, IPv4 first") {
  EXPECT(useful_addresses(kBox, 9) == Hosts{"192.168.1.7", "10.0.0.7", "2001:db8::7", "fd00::7"});
  EXPECT(useful_addresses(kBox, 2) == Hosts{"192.168.1.7", "10.0.0.7"});
  EXPECT(useful_addresses(kBox, 3) == Hosts{"192.168.1.7", "10.0.0.7", "2001:db8::7"});
}

TEST_CASE("a bridge that a real network hangs on counts; link-local ones where there is no other") {
  EXPECT(useful_addresses({{"br0", "192.168.1.7"}, {"br0", "192.168.1.7"}}, 9) ==
         Hosts{"192.168.1.7"});
  EXPECT(useful_addresses({{"lo", "127.0.0.1"}, {"eth0", "169.254.3.4"}, {"eth0", "fe80::2"}}, 9) ==
         Hosts{"169.254.3.4"});
  EXPECT(useful_addresses({}, 9).empty());
}

TEST_CASE("whoever calls everybody reaches the networks of the box, not those of its containers") {
  const std::vector<InterfaceAddress> box = {{"lo", "127.0.0.1"},
                                             {"wlan0", "fd00::7"},
                                             {"wlan0", "192.168.1.7", "192.168.1.255"},
                                             {"eth0", "192.168.1.8", "192.168.1.255"},
                                             {"eth1", "169.254.3.4", "169.254.255.255"},
                                             {"wg0", "10.9.0.1"},
                                             {"docker0", "172.17.0.1", "172.17.255.255"}};
  EXPECT(broadcast_addresses(box, "0.0.0.0") == Hosts{"192.168.1.255", "169.254.255.255"});
  EXPECT(broadcast_addresses(box, "::") == Hosts{"192.168.1.255", "169.254.255.255"});
  EXPECT(broadcast_addresses(box, "192.168.1.7") == Hosts{"192.168.1.255"});
  EXPECT(broadcast_addresses(box, "127.0.0.1").empty());
  EXPECT(broadcast_addresses({}, "0.0.0.0").empty());
}

TEST_CASE("a network without IPv4 is reached by multicast") {
  const std::vector<InterfaceAddress> box = {
      {"lo", "::1"},       {"eth0", "2001:db8::7"}, {"eth0", "fd00::7"},
      {"eth1", "fe80::1"}, {"wlan0", "fd01::7"},    {"wlan0", "10.0.0.7", "10.0.0.255"}};
  EXPECT(broadcast_addresses(box, "0.0.0.0") == Hosts{"ff02::1%eth0", "10.0.0.255"});
  EXPECT(broadcast_addresses(box, "::1").empty());
}

TEST_CASE("this machine has an address of its own, if only the loopback") {
  auto all = interface_addresses();
  REQUIRE(all);
  EXPECT_FALSE(all->empty());
}

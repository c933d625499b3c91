#include "peer/identity/names.h"

#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;
using Why = GivenName::Why;

namespace {

NodeId peer_id(int n) {
  NodeId out;
  out.bytes[0] = static_cast<uint8_t>(n);
  return out;
}
NameRequest box_wish(std::string box, std::string name, bool exact = false) {
  NameRequest out;
  out.name = std::move(name), out.exact = exact;
  out.host = "192.168.1." + box, out.box = std::move(box);
  return out;
}
const TimePoint kNamesNow = TimePoint() + 1000s;
const std::vector<NameHolder> kPis = {{peer_id(1), "raspberrypi", "192.168.1.1", std::nullopt},
                                      {peer_id(2), "raspberrypi-2", "192.168.1.2", 40s},
                                      {peer_id(3), "nuc", "192.168.1.3", 3h}};

}  // namespace

TEST_CASE("every box gets a name that nobody has, also those that ask at the same time") {
  Names names(15min);
  EXPECT(names.give(box_wish("7", "attic"), kPis, kNamesNow).why == Why::kFree);
  GivenName third = names.give(box_wish("8", "raspberrypi"), kPis, kNamesNow);
  EXPECT(third.why == Why::kTaken);
  EXPECT(third.name == "raspberrypi-3");
  EXPECT(names.give(box_wish("9", "RaspberryPi"), kPis, kNamesNow).name == "RaspberryPi-4");
  EXPECT(names.give(box_wish("8", "raspberrypi"), kPis, kNamesNow).name ==
         "raspberrypi-3");  // asked twice
  EXPECT(names.give(box_wish("10", "attic"), kPis, kNamesNow).name == "attic-2");
  // Boxes that never came do not keep theirs for ever.
  EXPECT(names.give(box_wish("11", "attic"), kPis, kNamesNow + kNameKeptFor).name == "attic");
}

TEST_CASE("a silent node keeps its name, but for a box that stands in its place") {
  Names names(15min);
  EXPECT(names.give(box_wish("7", "raspberrypi-2"), kPis, kNamesNow).name == "raspberrypi-3");
  GivenName again =
      names.give(box_wish("2", "raspberrypi-2"), kPis, kNamesNow);  // from its address
  EXPECT(again.why == Why::kHeir);
  EXPECT(again.name == "raspberrypi-2");
  EXPECT(again.silent_s == 40);
  // Elsewhere the old name has to be asked for, and the node to be silent for long.
  EXPECT(names.give(box_wish("8", "nuc"), kPis, kNamesNow).name == "nuc-2");
  EXPECT(names.give(box_wish("9", "nuc", true), kPis, kNamesNow).why == Why::kHeir);
}

TEST_CASE("who wants one name only is told the next free one, which is not kept for it") {
  Names names(15min);
  for (int turn = 0; turn < 2; ++turn) {
    GivenName told = names.give(box_wish("7", "raspberrypi", true), kPis, kNamesNow);
    EXPECT(told.why == Why::kTaken);
    EXPECT(told.name == "raspberrypi-3");
  }
  EXPECT(names.give(box_wish("8", "raspberrypi-3", true), kPis, kNamesNow).why == Why::kFree);
}

TEST_CASE("a node that is invited again keeps its name") {
  Names names(15min);
  NameRequest back = box_wish("7", "raspberrypi-2");
  back.node = peer_id(2);
  GivenName same = names.give(back, kPis, kNamesNow);
  EXPECT(same.why == Why::kFree);
  EXPECT(same.name == "raspberrypi-2");
}

TEST_CASE("a box that was a node elsewhere is the same one when it asks again") {
  Names names(15min);
  NameRequest first = box_wish("7", "attic"), again = box_wish("8", "attic");
  first.node = again.node = peer_id(9);
  EXPECT(names.give(first, kPis, kNamesNow).name == "attic");
  EXPECT(names.give(again, kPis, kNamesNow).name == "attic");
  again.name = "cellar";
  EXPECT(names.give(again, kPis, kNamesNow).name == "cellar");
  EXPECT(names.give(box_wish("10", "attic"), kPis, kNamesNow).name == "attic");  // it is free again
}

TEST_CASE("names are never longer than they may be, and their messages survive their byte form") {
  Names names(15min);
  std::string longest(kNodeNameBytesMax, 'x');
  std::vector<NameHolder> holders = {{peer_id(1), longest, "h", std::nullopt}};
  GivenName given = names.give(box_wish("1", longest), holders, kNamesNow);
  EXPECT(given.name == std::string(kNodeNameBytesMax - 2, 'x') + "-2");
  auto back = decode_given_name(encode(given));
  REQUIRE(back);
  EXPECT(back->name == given.name);
  EXPECT(back->why == given.why);
  NameRequest asked = box_wish("1", "pi", true);
  asked.node = peer_id(4);
  auto read = decode_name_request(encode(asked));
  REQUIRE(read);
  EXPECT(
      (read->name == "pi" && read->exact && read->node == peer_id(4) && read->host == asked.host));
  EXPECT_FALSE(decode_name_request(encode(asked).substr(1)));
  EXPECT_FALSE(decode_given_name("x"));
}

TEST_CASE("another box behind the same router takes a silent member's place only by --name") {
  std::vector<NameHolder> holders = kPis;
  holders[1].behind_router = true;
  EXPECT(Names(15min).give(box_wish("2", "raspberrypi-2"), holders, kNamesNow).why == Why::kTaken);
  EXPECT(Names(15min).give(box_wish("2", "raspberrypi-2", true), holders, kNamesNow).why ==
         Why::kHeir);
}

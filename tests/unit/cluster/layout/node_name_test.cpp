#include "cluster/layout/node_name.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

NodeId named_id(char first) {
  return NodeId::from_hex(std::string(NodeId::kSize * 2, first)).value();
}

const std::vector<NamedNode> kNodes = {{named_id('a'), "pi1", "192.0.2.1"},
                                       {named_id('b'), "Pi2", "pi2.home.arpa"},
                                       {named_id('c'), "pi3", "2001:db8::3"},
                                       {named_id('d'), "pi3.attic", ""}};

std::string found(const std::string& wanted) {
  auto node = find_node(kNodes, wanted);
  return node ? node->name : std::string(error_name(node.code())) + ": " + node.error().message;
}

}  // namespace

TEST_CASE("a node is found by whatever people call it") {
  for (const char* name :
       {"pi2", "PI2", "pi2.local", "pi2.home.arpa", "pi2.home.arpa:3901", "bbbb"})
    EXPECT(found(name) == "Pi2");
  EXPECT(found("192.0.2.1:3902") == "pi1");
  EXPECT(found("[2001:db8::3]:3901") == "pi3");
  EXPECT(found("pi3.attic") == "pi3.attic");  // not pi3 in a domain
}

TEST_CASE("what nobody is called is refused, with the nearest name") {
  EXPECT(found("pi") ==
         "not_found: unknown node pi; did you mean pi1? Known nodes: pi1, Pi2, pi3, pi3.attic");
  EXPECT(found("server").starts_with("not_found: unknown node server. Known nodes: "));
  EXPECT(found("").starts_with("not_found"));
}

#include "store/crypt/cipher_choice.h"

#include "store/crypt/aes_instructions.h"
#include "tests/fake/memory_tables.h"
#include "tests/fake/one_node.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr CipherKind kAes = CipherKind::kAes256Gcm, kChaCha = CipherKind::kXChaCha20Poly1305;
constexpr NodeId kNucId{{1}}, kPiId{{2}};

// Nodes that share their tables and their layout.
struct Boxes {
  struct Box : OneNode {
    NodeId self() const override { return id; }
    std::shared_ptr<const LayoutState> layout() const override { return state; }
    NodeId id;
    std::shared_ptr<const LayoutState> state;
    std::optional<CipherKind> used;
    std::optional<CipherChoice> choice;
  };
  SimLoop loop;
  Scope scope;
  MemoryTables tables;
  std::shared_ptr<LayoutState> state = std::make_shared<LayoutState>();
  std::vector<std::unique_ptr<Box>> boxes;

  Boxes() { state->current.members = {{.id = kNucId, .name = "nuc"}, {.id = kPiId, .name = "pi"}}; }
  Box& start(NodeId id, CipherChoice::Options options) {
    Box& box = *boxes.emplace_back(std::make_unique<Box>());
    box.id = id, box.state = state;
    box.choice.emplace(loop, scope, tables, box, options,
                       [&box](CipherKind kind) { box.used = kind; });
    box.choice->start();
    return box;
  }
};

TEST_CASE_FIXTURE(Boxes, "one node without AES gives ChaCha20 to all, but for a setting") {
  Box& nuc = start(kNucId, {});
  Box& set = start(NodeId{{3}}, {.set = kAes});
  EXPECT(nuc.used == kAes);
  tables.reaches_majority = false;
  Box& pi = start(kPiId, {.has_aes = false});
  EXPECT(nuc.used == kChaCha);
  EXPECT(nuc.choice->explain() ==
         "xchacha20-poly1305, because pi does not support AES instructions");
  EXPECT(pi.used == kChaCha);
  EXPECT(pi.choice->explain() ==
         "xchacha20-poly1305, because this node does not support AES instructions");
  EXPECT(set.used == kAes);
  EXPECT(set.choice->explain() ==
         "aes-256-gcm, as configured by the `encryption` setting; pi does not support AES "
         "instructions");
}

TEST_CASE_FIXTURE(Boxes, "a node without AES counts while it is a data node or a gateway") {
  Box& pi = start(kPiId, {.has_aes = false});
  Box& nuc = start(kNucId, {});
  const auto cipher_in = [&](const LayoutState& layout) {
    pi.choice->choose(layout), nuc.choice->choose(layout);
    EXPECT(pi.used == kChaCha);
    return nuc.used;
  };
  LayoutState layout = *state;
  EXPECT(cipher_in(layout) == kChaCha);
  layout.current.members[1].arbiter = true;
  EXPECT(cipher_in(layout) == kAes);
  layout.next = state->current;
  EXPECT(cipher_in(layout) == kChaCha);
  layout.next->members.pop_back();
  EXPECT(cipher_in(layout) == kAes);
  layout.gateways.push_back({kPiId, "pi"});
  EXPECT(cipher_in(layout) == kChaCha);
}

TEST_CASE_FIXTURE(Boxes, "a node that has moved to a box with AES takes its row back") {
  REQUIRE(loop.run(tables.put("without-aes", kPiId.hex(), "", loop.now())).has_value());
  Box& nuc = start(kNucId, {});
  EXPECT(nuc.used == kChaCha);
  start(kPiId, {});
  EXPECT(nuc.used == kAes);
}

TEST_CASE("OpenSSL says whether it does AES in software") {
  EXPECT_FALSE(openssl_lacks_aes("OPENSSL_ia32cap=0xfffa32034f8bffff:0x18d19e2ffb"));
  EXPECT(openssl_lacks_aes("OPENSSL_ia32cap=0xfdfa32034f8bffff:0x0 env:~0x200000000000000"));
  EXPECT(openssl_lacks_aes("OPENSSL_ia32cap=0xfffa32014f8bffff:0x0 env:~0x200000000"));
  EXPECT_FALSE(openssl_lacks_aes("OPENSSL_armcap=0xbd"));
  EXPECT(openssl_lacks_aes("OPENSSL_armcap=0x81"));
  EXPECT_FALSE(openssl_lacks_aes("OPENSSL_armcap=0x"));
  EXPECT_FALSE(openssl_lacks_aes(""));
}

}  // namespace
}  // namespace covey

// The layout register alone: whoever proposes, under loss, one chain comes out.
#include "cluster/layout/layout_register.h"

#include "tests/unit/test.h"

#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

// The address sanitizer takes minutes for 30.
#ifdef __SANITIZE_ADDRESS__
constexpr uint64_t kSeeds = 10;
#else
constexpr uint64_t kSeeds = 30;
#endif

TEST_CASE("members that remove each other at the same time never fork the layout") {
  size_t changes = 0;
  for (uint64_t seed = 200; seed < 200 + kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    world.start(0, false);
    for (int n = 1; n < 5; ++n) world.start(n, true);
    REQUIRE(world.run_until_settled(5));
    std::map<uint32_t, LayoutState> chain;
    bool forked = false;
    for (int n = 0; n < 5; ++n)
      world.at(n).on_adopt([&](const LayoutState& state) {
        auto [at, fresh] = chain.emplace(state.epoch, state);
        forked = forked || at->second != state;
      });
    world.loss = 0.04;
    Scope scope;
    auto remove = [](Cluster& cluster, std::string name) -> Task<void> {
      LayoutEdit wish;
      wish.remove.push_back(std::move(name));
      wish.accepted = true;
      (void)co_await cluster.planner().apply(std::move(wish));
    };
    for (int n = 0; n < 5; ++n) scope.spawn(remove(world.at(n), "n" + std::to_string((n + 1) % 5)));
    world.loop.run(scope.join());
    world.loss = 0;
    world.loop.run_for(60s);
    EXPECT_FALSE(forked);
    changes += chain.size();
  }
  EXPECT(changes > kSeeds / 3);
}

TEST_CASE("layout messages survive their byte form; damaged ones are refused") {
  LayoutRequest request{LayoutAsk::kAccept, "base", {7, World::id(3)}, "value"};
  std::string bytes = encode(request);
  auto back = decode_layout_request(bytes);
  REQUIRE(back);
  EXPECT(back->ask == LayoutAsk::kAccept);
  EXPECT(back->ballot == request.ballot);
  EXPECT(back->value == "value");
  for (size_t cut = 0; cut < bytes.size(); ++cut)
    EXPECT_FALSE(decode_layout_request(bytes.substr(0, cut)));
}

TEST_CASE("a ballot for a layout is promised only once") {
  World world(1);
  world.start(0, false);
  REQUIRE(world.run_until_settled(1));
  LayoutState next = *world.at(0).layout();
  const std::string base = encode_layout_state(next);
  ++next.epoch;
  for (const LayoutAnswer expected : {LayoutAnswer::kYes, LayoutAnswer::kNo}) {
    PeerMessage prepare;
    prepare.head = encode(
        LayoutRequest{LayoutAsk::kPrepare, base, {7, World::id(0)}, encode_layout_state(next)});
    const auto reply =
        world.loop.run(world.layout_service(0).serve(World::id(0), std::move(prepare)));
    EXPECT(decode_layout_reply(reply.value().head).value().answer == expected);
  }
}

TEST_CASE("a layout that a majority has accepted is chosen, whatever is proposed next") {
  World world(1);
  world.start(0, false);
  for (int n = 1; n < 4; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(4));
  LayoutState accepted = *world.at(0).layout();
  const std::string base = encode_layout_state(accepted);
  ++accepted.epoch;
  // Its proposer stops before any node learns that it was chosen.
  for (int n = 0; n < 3; ++n) {
    PeerMessage accept;
    accept.head = encode(
        LayoutRequest{LayoutAsk::kAccept, base, {7, World::id(3)}, encode_layout_state(accepted)});
    REQUIRE(world.loop.run(world.layout_service(n).serve(World::id(3), std::move(accept))));
  }
  LayoutEdit edit;
  edit.remove.emplace_back("n3");
  edit.accepted = true;
  EXPECT(world.loop.run(world.at(0).planner().apply(std::move(edit))).is(ErrorCode::kConflict));
  EXPECT(*world.at(0).layout() == accepted);
}

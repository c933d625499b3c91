// Scenarios of three replicas, message by message: what a client is told of a write whose outcome
// its holder does not know.
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "tests/unit/store/register/three.h"

using namespace covey;

namespace {

struct Outcome {
  std::optional<Result<std::string>> answer;  // of the write of 1 through A
  int read_meanwhile = 0;
  int read_after = 0;
};

// A's Accept reaches B twice. The first copy is taken and its answer is lost; the second comes
// after B has promised more to C, and is refused. So all of A's Accepts seem refused, yet A and B
// had the row, a reader saw it, and C wrote over it without looking.
Outcome doubled_accept() {
  Three three;
  three.holds(Three::kA);
  three.holds(Three::kC);
  int answers_to_a = 0;
  three.fate = [&](int from, int to, bool reply, Verb verb) -> Delays {
    if (from == Three::kC && to == Three::kA && three.at_ms() < 900) return lost();
    if (from == Three::kA && !reply && verb == Verb::kAccept && three.at_ms() < 900) {
      if (to == Three::kC) return in_ms(1000);
      return std::vector<Duration>{milliseconds(1), milliseconds(1000)};
    }
    bool to_accept = reply && from == Three::kB && to == Three::kA &&
                     three.last_verb[{three.node(to).id(), three.node(from).id()}] == Verb::kAccept;
    if (to_accept && ++answers_to_a == 1) return lost();
    return in_ms(1);
  };
  three.begin();
  Outcome out;
  Scope scope;
  scope.spawn(three.write_into(Three::kA, NumberTable::create(1), &out.answer));
  three.loop.run_for(milliseconds(100));
  out.read_meanwhile = three.read(Three::kA);
  three.loop.run_for(milliseconds(100));
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(2))).has_value());
  EXPECT(three.loop.run_until([&] { return out.answer.has_value(); }, std::chrono::seconds(10)));
  out.read_after = three.read(Three::kA);
  three.loop.run(scope.join());
  return out;
}

// A's row lies on A alone, and B and C refuse it for good. B's row under a higher ballot lies on B
// alone: it hides A's from whoever hears B, but not from whoever hears A and C.
Outcome hidden_by_an_unchosen_row() {
  Three three;
  three.holds(Three::kA);
  three.holds(Three::kB);
  three.fate = [&](int from, int to, bool reply, Verb verb) -> Delays {
    if (!reply && verb == Verb::kAccept && from == Three::kB) return lost();
    if (from == Three::kB && to == Three::kA && three.at_ms() < 290) return lost();
    if (!reply && verb == Verb::kAccept && from == Three::kA && three.at_ms() < 200)
      return in_ms(300);
    // A learns from itself and B.
    if (!reply && verb == Verb::kLearn && from == Three::kA && to == Three::kC &&
        three.at_ms() > 200)
      return lost();
    return in_ms(1);
  };
  three.begin();
  Outcome out;
  Scope scope;
  scope.spawn(three.write_into(Three::kA, NumberTable::create(1), &out.answer));
  three.loop.run_for(milliseconds(100));
  std::optional<Result<std::string>> other;
  scope.spawn(three.write_into(Three::kB, NumberTable::put(2), &other));
  EXPECT(three.loop.run_until([&] { return out.answer.has_value(); }, std::chrono::seconds(10)));
  three.node(Three::kB).crash();
  three.fate = nullptr;
  three.net.script = nullptr;
  out.read_after = three.read(Three::kC);
  three.loop.run(scope.join());
  return out;
}

void restart(Three& three, int name) {
  three.node(name).crash();
  three.loop.run(three.node(name).start());
}

// A holds the partition and is cut off; B and C have been started again since they took its last
// row; C takes over and writes the key. Then the links heal, and A knows nothing of it.
void overtaken(Three& three) {
  three.holds(Three::kA);
  three.holds(Three::kC);
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::put(1))).has_value());
  three.loop.run_for(milliseconds(100));
  restart(three, Three::kB);
  restart(three, Three::kC);
  three.fate = [](int from, int to, bool, Verb) -> Delays {
    if (from == Three::kA || to == Three::kA) return lost();
    return in_ms(1);
  };
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(2))).has_value());
  three.loop.run_for(milliseconds(5000));
  three.fate = nullptr;
}

// C proposes to A twice, as the network doubles it. The first copy is executed, A's answer is lost
// and A starts again; then the second copy comes, and A knows nothing of the first.
Outcome proposal_that_meets_a_restart() {
  Three three;
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(1))).has_value());
  three.fate = [&](int from, int to, bool reply, Verb verb) -> Delays {
    if (!reply && verb == Verb::kPropose && three.at_ms() < 100)
      return std::vector<Duration>{milliseconds(1), milliseconds(200)};
    const bool answers = reply && from == Three::kA && to == Three::kC;
    if (answers && three.at_ms() < 100) return lost();
    return in_ms(1);
  };
  three.begin();
  Outcome out;
  Scope scope;
  scope.spawn(three.write_into(Three::kC, NumberTable::compare_and_set(1, 2), &out.answer));
  three.loop.run_for(milliseconds(100));
  out.read_meanwhile = three.read(Three::kB);
  restart(three, Three::kA);
  EXPECT(three.loop.run_until([&] { return out.answer.has_value(); }, std::chrono::seconds(10)));
  out.read_after = three.read(Three::kA);
  three.loop.run(scope.join());
  return out;
}

// C's proposal of 2 reaches A only when C has long given up, and B has written 3 since. A has
// promised B's ballot by then, so it would take the partition over again.
Outcome late_proposal(uint32_t level, Mutation two = NumberTable::put(2)) {
  Three three;
  three.layout->level = level;
  three.table.repeats = true;
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(1))).has_value());
  three.fate = [&](int from, int to, bool reply, Verb verb) -> Delays {
    if (!reply && verb == Verb::kPropose && to == Three::kA && three.at_ms() < 100)
      return in_ms(3000);
    if (three.at_ms() < 2000 && (from == Three::kA || to == Three::kA)) return lost();
    return in_ms(1);
  };
  three.begin();
  Outcome out;
  Scope scope;
  scope.spawn(three.write_into(Three::kC, std::move(two), &out.answer));
  three.loop.run_for(milliseconds(2100));
  out.read_meanwhile = three.read(Three::kB);
  three.holds(Three::kB);
  EXPECT(three.loop.run(three.write(Three::kB, NumberTable::put(3))).has_value());
  three.loop.run_for(milliseconds(5000));
  out.read_after = three.read(Three::kB);
  three.loop.run(scope.join());
  return out;
}

}  // namespace

TEST_CASE("a write whose holder fell silent is done by the next one, and only once") {
  for (const Mutation& two : {NumberTable::put(2), NumberTable::compare_and_set(1, 2)}) {
    Outcome out = late_proposal(kSlowLinesLevel, two);
    EXPECT(out.answer->has_value());
    EXPECT(out.read_meanwhile == 2);
    EXPECT(out.read_after == 3);
  }
  const Outcome refused = late_proposal(kSlowLinesLevel, NumberTable::create(2));
  EXPECT(refused.answer->is(ErrorCode::kPreconditionFailed));
  EXPECT(late_proposal(kSlowLinesLevel - 1).answer->is(ErrorCode::kUnknownOutcome));
}

TEST_CASE("what a gateway wrote while it held the partition leaves no later write in doubt") {
  Three three;
  three.layout->level = kSlowLinesLevel;
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(1))).has_value());
  three.holds(Three::kC);
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(2))).has_value());
  three.loop.run_for(milliseconds(100));
  three.node(Three::kC).topology.dead.clear();
  three.fate = [](int from, int to, bool, Verb) -> Delays {
    return from == Three::kA || to == Three::kA ? lost() : in_ms(1);
  };
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(4))).has_value());
  EXPECT(three.read(Three::kB) == 4);
}

TEST_CASE("a write whose answer was lost is not done again over a later one") {
  Three three;
  three.layout->level = kSlowLinesLevel;
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::put(1))).has_value());
  three.fate = [&](int from, int to, bool reply, Verb) -> Delays {
    if (reply && from == Three::kA && to == Three::kC) return lost();
    return in_ms(1);
  };
  std::optional<Result<std::string>> answer;
  Scope scope;
  scope.spawn(three.write_into(Three::kC, NumberTable::put(2), &answer));
  three.loop.run_for(milliseconds(100));
  EXPECT(three.read(Three::kB) == 2);
  three.holds(Three::kB);
  EXPECT(three.loop.run(three.write(Three::kB, NumberTable::put(4))).has_value());
  three.loop.run(scope.join());
  EXPECT(answer->is(ErrorCode::kUnknownOutcome));
  EXPECT(three.read(Three::kB) == 4);
}

TEST_CASE("sites that are 800 ms apart still write and read") {
  Three three;
  three.layout->level = kSlowLinesLevel;
  for (auto& node : three.nodes) node->topology.delay = milliseconds(800);
  three.fate = [](int, int, bool, Verb) -> Delays { return in_ms(400); };
  three.loop.run_for(milliseconds(2000));
  EXPECT(three.loop.run(three.write(Three::kC, NumberTable::create(1))).has_value());
  EXPECT(three.loop.run(three.write(Three::kB, NumberTable::put(2))).has_value());
  EXPECT(three.read(Three::kC) == 2);
}

TEST_CASE("what a holder did before it started again is not held against the write") {
  Outcome out = proposal_that_meets_a_restart();
  EXPECT(out.read_meanwhile == 2);
  EXPECT(out.read_after == 2);
  EXPECT(out.answer->is(ErrorCode::kUnknownOutcome));
}

TEST_CASE("a holder that was overtaken while it was cut off writes at once") {
  Three three;
  overtaken(three);
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::put(3))).has_value());
  EXPECT(three.read(Three::kB) == 3);
}

TEST_CASE("a holder that reads what another wrote holds the partition no longer") {
  Three three;
  overtaken(three);
  // What they passed over is forgotten, so that they could not say that they never took A's row.
  restart(three, Three::kB);
  restart(three, Three::kC);
  EXPECT(three.read(Three::kA) == 2);
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::put(3))).has_value());
  EXPECT(three.read(Three::kB) == 3);
}

TEST_CASE("a write answered 'not written' stays unwritten, whoever reads next") {
  Outcome out = hidden_by_an_unchosen_row();
  EXPECT(out.answer->is(ErrorCode::kConflict));
  EXPECT(out.read_after == 2);
}

#ifdef COVEY_SEEDED_BUGS
TEST_CASE("these scenarios show the bugs that they are there for") {
  covey::seeded_bug = "register-look-up-beneath-unchosen";
  Outcome hidden = hidden_by_an_unchosen_row();
  EXPECT(hidden.answer->is(ErrorCode::kConflict));
  EXPECT(hidden.read_after == 1);  // 'not written', and yet there
  covey::seeded_bug = "register-refusal-is-absence";
  Outcome doubled = doubled_accept();
  EXPECT(doubled.answer->is(ErrorCode::kConflict));
  EXPECT(doubled.read_meanwhile == 1);
  covey::seeded_bug = "register-proposal-anew";
  Outcome anew = proposal_that_meets_a_restart();
  EXPECT(anew.read_after == 2);
  EXPECT(anew.answer->is(ErrorCode::kPreconditionFailed));  // by its own write
  covey::seeded_bug = "register-proposal-unbound";
  EXPECT(late_proposal(kSlowLinesLevel).read_after == 2);  // a second time
  covey::seeded_bug = "";
}
#endif

TEST_CASE("a write that was refused everywhere else may still have been chosen before") {
  Outcome out = doubled_accept();
  EXPECT(out.read_meanwhile == 1);
  EXPECT(out.read_after == 2);
  EXPECT(out.answer->is(ErrorCode::kUnknownOutcome));
}

TEST_CASE("a holder that missed a fence hears of it with the first write that the others refuse") {
  Three three;
  three.holds(Three::kA);
  three.fate = [](int, int to, bool reply, Verb verb) -> Delays {
    return !reply && verb == Verb::kFence && to == Three::kA ? lost() : in_ms(1);
  };
  Fence fence;
  fence.bucket.bytes[0] = 1;
  fence.generation = 1;
  Mutation first = NumberTable::put(3), old = NumberTable::put(1);
  first.fence = old.fence = fence;
  REQUIRE(three.loop.run(three.write(Three::kA, first)).has_value());
  fence.generation = 2;
  auto& b = *three.node(Three::kB).now->service;
  REQUIRE(three.loop.run(b.fence(0, fence, three.loop.after(milliseconds(1000)))).has_value());
  three.begin();
  EXPECT_FALSE(three.loop.run(three.write(Three::kA, old)).has_value());
  EXPECT(three.loop.run(three.write(Three::kA, old)).is(ErrorCode::kStale));
  EXPECT(three.at_ms() < 1000);
  Mutation fresh = NumberTable::put(2);
  fresh.fence = fence;
  EXPECT(three.loop.run(three.write(Three::kA, fresh)).has_value());
  EXPECT(three.read(Three::kA) == 2);
}

TEST_CASE("a holder that missed a fence before its first write to the bucket takes no old row") {
  Three three;
  three.holds(Three::kA);
  const auto before = three.read(Three::kA);
  three.fate = [](int, int to, bool reply, Verb verb) -> Delays {
    return !reply && verb == Verb::kFence && to == Three::kA ? lost() : in_ms(1);
  };
  Fence fence;
  fence.bucket.bytes[0] = 1;
  fence.generation = 2;
  auto& b = *three.node(Three::kB).now->service;
  REQUIRE(three.loop.run(b.fence(0, fence, three.loop.after(milliseconds(1000)))).has_value());
  Mutation old = NumberTable::put(7);
  old.fence = fence;
  old.fence.generation = 1;
  EXPECT(three.loop.run(three.write(Three::kA, old)).is(ErrorCode::kStale));
  EXPECT(three.read(Three::kA) == before);
}

TEST_CASE("fences wait for a journal that is behind") {
  Three three;
  three.dies(Three::kC);
  size_t raised = 0;
  const auto raise = [](Three& all, int bucket, size_t& good) -> Task<void> {
    Fence fence;
    fence.bucket.bytes[0] = 1;
    fence.bucket.bytes[1] = static_cast<uint8_t>(bucket);
    fence.bucket.bytes[2] = static_cast<uint8_t>(bucket >> 8);
    fence.generation = 2;
    auto& service = *all.node(Three::kA).now->service;
    const Status done = co_await service.fence(0, fence, all.loop.after(std::chrono::seconds(60)));
    good += done.has_value();
  };
  constexpr int kBuckets = 8000;  // more than the journal's files hold
  Scope scope;
  for (int i = 0; i < kBuckets; ++i) scope.spawn(raise(three, i, raised));
  three.loop.run(scope.join());
  EXPECT(raised == kBuckets);
}

TEST_CASE("a fence that no quorum confirmed in time still reaches every replica") {
  Three three;
  three.holds(Three::kA);
  bool down = true;
  three.fate = [&down](int, int, bool reply, Verb verb) -> Delays {
    return down && !reply && verb == Verb::kFence ? lost() : in_ms(1);
  };
  Fence fence;
  fence.bucket.bytes[0] = 1;
  fence.generation = 2;
  auto& b = *three.node(Three::kB).now->service;
  EXPECT(three.loop.run(b.fence(0, fence, three.loop.after(milliseconds(1000))))
             .is(ErrorCode::kUnavailable));
  down = false;
  three.loop.run_for(std::chrono::seconds(10));
  Mutation old = NumberTable::put(1);
  old.fence = fence;
  old.fence.generation = 1;
  EXPECT(three.loop.run(three.write(Three::kA, old)).is(ErrorCode::kStale));
}

TEST_CASE("two nodes that take each other for dead both get their writes done on slow disks") {
  for (const int sync_ms : {10, 30, 100}) {
    CAPTURE(sync_ms);
    Three three;
    for (auto& node : three.nodes) node->host.disk.faults.sync_latency = milliseconds(sync_ms);
    three.holds(Three::kA), three.holds(Three::kB);
    for (int round = 0; round < 20; ++round) {
      std::optional<Result<std::string>> at_a, at_b;
      Scope writes;
      writes.spawn(three.write_into(Three::kA, NumberTable::put(1), &at_a));
      writes.spawn(three.write_into(Three::kB, NumberTable::put(2), &at_b));
      three.loop.run(writes.join());
      for (const auto& written : {*at_a, *at_b}) EXPECT(!written.is(ErrorCode::kUnavailable));
    }
  }
}

TEST_CASE("a promise survives a power cut") {
  covey::Three three;
  auto& node = three.node(covey::Three::kA);
  covey::PrepareRequest prepare;
  prepare.epoch = 1, prepare.ballot = {1, 5, 7, 1};
  EXPECT(three.loop.run(node.now->service->replica().answer(prepare)).answer ==
         covey::Answer::kYes);
  node.crash();
  three.loop.run(node.start());
  --prepare.ballot.counter;
  EXPECT(three.loop.run(node.now->service->replica().answer(prepare)).answer ==
         covey::Answer::kNack);
}

// What an outbox hands out, and how far its cursor may move.
#include "features/events/core/outbox.h"

#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

Rank at_seq(uint64_t seq) { return {{1, 1, 1, 1}, seq}; }

struct OutboxFixture {
  // Each is a thing, whose key is its first letter. They get the next positions.
  void add(std::vector<std::string> things) {
    std::vector<PlacedEvent> page;
    for (std::string& thing : things) {
      PlacedEvent& one = page.emplace_back();
      one.position = at_seq(++last);
      one.event.set_key(thing.substr(0, 1));
      one.event.mutable_change()->set_sequencer(sortable(one.position));
      one.event.mutable_change()->set_time_ms(time.wall.ms);
      one.change_key = std::move(thing);
    }
    box.add_page(std::move(page), at_seq(last), time.now);
  }
  void pass(Duration span) { time.now = time.now + span, time.wall.ms += ms_of(span); }
  // Their positions.
  static std::vector<uint64_t> seqs(const std::vector<Outbox::Handed>& handed) {
    std::vector<uint64_t> all;
    for (const Outbox::Handed& one : handed)
      all.push_back(from_sortable(one.event.change().sequencer()).seq);
    return all;
  }
  // Sends all that is due, with one outcome for all.
  std::vector<uint64_t> send(SendOutcome::Kind kind) {
    const std::vector<Outbox::Handed> handed = box.to_send(SIZE_MAX, time);
    for (const Outbox::Handed& one : handed) box.sent(one.id, {kind, "said"}, time);
    return seqs(handed);
  }
  std::vector<Outbox::Row> save() {
    std::vector<Outbox::Row> written = box.to_store(SIZE_MAX, time.now);
    for (const Outbox::Row& row : written) box.stored(row.id);
    return written;
  }
  rows::TargetReport report() const {
    rows::TargetReport figures;
    box.report(figures, time);
    return figures;
  }

  Outbox box{at_seq(0), 100};
  OutboxTime time{{1'000'000'000}, {1'000'000}};
  uint64_t last = 0;
};

using Seqs = std::vector<uint64_t>;
using Outcome = SendOutcome::Kind;

}  // namespace

TEST_CASE_FIXTURE(OutboxFixture, "the cursor stays below the first event that was not taken") {
  add({"a", "b", "c"});
  const auto handed = box.to_send(3, time);
  EXPECT(box.sent(handed[1].id, {Outcome::kTaken, {}}, time));
  EXPECT(box.sent(handed[2].id, {Outcome::kTaken, {}}, time));
  EXPECT_FALSE(box.sent(handed[0].id, {Outcome::kAway, {}}, time));
  EXPECT(box.cursor() == at_seq(0));
  EXPECT(save().empty());  // a target that is away costs no waiting row
  EXPECT(send(Outcome::kTaken) == Seqs{1});
  EXPECT(box.cursor() == at_seq(3));
}

TEST_CASE_FIXTURE(OutboxFixture, "one event of a key is under way at a time") {
  add({"a1", "a2", "b1"});
  const auto first = box.to_send(9, time);
  EXPECT(seqs(first) == Seqs{1, 3});
  EXPECT(box.to_send(9, time).empty());
  box.sent(first[0].id, {Outcome::kAway, {}}, time);
  EXPECT(send(Outcome::kTaken) == Seqs{1});
  EXPECT(send(Outcome::kTaken) == Seqs{2});
}

TEST_CASE_FIXTURE(OutboxFixture, "an event that is dropped on its way is not overtaken") {
  add({"a1", "a2"});
  const auto first = box.to_send(1, time);
  box.skip_to(at_seq(1), false);
  EXPECT(send(Outcome::kTaken).empty());
  box.sent(first.at(0).id, {Outcome::kTaken, ""}, time);
  EXPECT(send(Outcome::kTaken) == Seqs{2});
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "an event that is dropped while it is set aside takes its row along") {
  add({"a"});
  send(Outcome::kRefused);
  REQUIRE(box.to_store(9, time.now).size() == 1);  // and the answer is lost
  box.skip_to(at_seq(1), false);
  EXPECT(box.to_remove().size() == 1);
}

TEST_CASE_FIXTURE(OutboxFixture, "a refused event is set aside, and in the end given up") {
  add({"a"});
  send(Outcome::kRefused);
  add({"b"});
  EXPECT(send(Outcome::kTaken) == Seqs{2});
  EXPECT(box.cursor() == at_seq(0));  // until its waiting row is stored
  EXPECT(save().size() == 1);
  EXPECT(box.cursor() == at_seq(2));
  EXPECT(report().refused() == 1);
  pass(5s);
  EXPECT(send(Outcome::kRefused) == Seqs{1});
  pass(kGiveUpAfter);
  EXPECT(send(Outcome::kTaken).empty());
  EXPECT(report().given_up() == 1);
  EXPECT(report().aside(0).key() == "a");
  box.retry(time);
  EXPECT(send(Outcome::kTaken) == Seqs{1});
  EXPECT(box.to_remove().size() == 1);
}

TEST_CASE_FIXTURE(OutboxFixture, "an event on which the target always fails steps aside") {
  add({"a1", "a2"});
  for (int i = 0; i < 5; ++i) EXPECT(send(Outcome::kFault) == Seqs{1});
  EXPECT(send(Outcome::kTaken) == Seqs{2});
}

TEST_CASE_FIXTURE(OutboxFixture, "a refused event never follows a later one of its thing") {
  add({"a"});
  send(Outcome::kRefused);
  save();
  add({"a"});
  EXPECT(box.to_remove().size() == 1);
  EXPECT(send(Outcome::kTaken) == Seqs{2});
  pass(2h);
  EXPECT(send(Outcome::kTaken).empty());
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "a message that a reader holds for long moves to the next holder") {
  add({"a", "b"});
  const auto held = box.receive(2, 30s, time);
  EXPECT(box.receive(2, 30s, time).empty());
  EXPECT(box.finish(held[1].id));
  EXPECT(save().empty());
  pass(10s);
  const std::vector<Outbox::Row> written = save();
  REQUIRE(written.size() == 1);
  EXPECT(box.cursor() == at_seq(2));

  Outbox next(box.cursor(), 900);
  next.load({{written[0].change_key, written[0].row}});
  EXPECT_FALSE(next.finish(held[0].id));
  const auto again = next.receive(2, 30s, time);
  EXPECT(seqs(again) == Seqs{1});
  EXPECT(again[0].tries == 2);

  box.load({});  // the first holder is back, and the message was deleted meanwhile
  EXPECT(box.empty());
}

TEST_CASE_FIXTURE(OutboxFixture, "an outbox from which nothing is taken keeps few events") {
  std::vector<std::string> things;
  for (size_t i = 0; i < kOutboxPage; ++i) things.push_back("k" + std::to_string(i));
  add(things);
  EXPECT(box.room(time) == 0);
  EXPECT(report().waiting() == 16);
  EXPECT(box.read() == at_seq(16));  // the rest is read again
}

TEST_CASE_FIXTURE(OutboxFixture, "after another holder, what was not handed out is read again") {
  add({"a", "b", "c"});
  const auto held = box.receive(1, 30s, time);
  box.load({});
  EXPECT(box.room(time) > 0);
  EXPECT(box.read() == at_seq(1));
  EXPECT(send(Outcome::kTaken).empty());
  EXPECT(box.finish(held.at(0).id));
}

TEST_CASE_FIXTURE(OutboxFixture, "an event that another holder has set aside keeps its row") {
  add({"a"});
  rows::WaitingRow row;
  row.mutable_event()->mutable_change()->set_sequencer(sortable(at_seq(1)));
  box.load({{"a", row}});
  (void)box.room(time);
  box.skip_to(at_seq(1), true);  // that holder's cursor arrives late
  box.load({{"a", row}});
  EXPECT(send(Outcome::kTaken) == Seqs{1});
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "an event whose row is gone is read again after the stored cursor") {
  add({"a", "b"});
  EXPECT(send(Outcome::kRefused) == Seqs{1, 2});
  REQUIRE(save().size() == 2);
  box.skip_to(at_seq(1), true);
  box.load({});
  EXPECT(box.empty());
  EXPECT(box.cursor() == at_seq(1));
  last = 1;
  add({"b"});
  EXPECT(send(Outcome::kTaken) == Seqs{2});
}

TEST_CASE_FIXTURE(OutboxFixture, "an outbox that is full of held messages takes no more") {
  for (size_t room = box.room(time); room > 0; room = box.room(time)) {
    std::vector<std::string> things;
    for (size_t i = 0; i < room; ++i) things.push_back("k" + std::to_string(last + i));
    add(things);
    box.receive(room, 1h, time);
  }
  EXPECT(report().in_flight() == kOutboxEventsMax);
  pass(kGiveUpAfter + 1s);
  EXPECT(box.room(time) == 0);  // what was given up stays, until an operator decides
  EXPECT_FALSE(box.has_due(time));
  box.forget(time);
  EXPECT(box.room(time) > 0);
}

TEST_CASE_FIXTURE(OutboxFixture, "a change that comes twice keeps its waiting row") {
  add({"a"});
  PlacedEvent again{at_seq(2), "a", box.receive(1, 30s, time).at(0).event};
  box.add_page({again}, at_seq(2), time.now);
  EXPECT(box.receive(1, 30s, time).size() == 1);
  pass(10s);
  EXPECT(save().size() == 2);
  pass(20s);
  const auto held = box.receive(2, 30s, time);
  REQUIRE(held.size() == 1);
  EXPECT(box.to_remove().empty());
  EXPECT(box.finish(held[0].id));
  EXPECT(box.to_remove().size() == 1);
}

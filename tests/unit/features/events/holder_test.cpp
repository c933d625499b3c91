// The rules of the event stream (docs/internals/protocol.md), message by message. Each scenario
// returns what a subscriber hears, and has the seeded bug that leaves its rule out.
#include <algorithm>

#include "base/core/seeded_bug.h"
#include "features/events/core/backlog.h"
#include "features/events/core/page_events.h"
#include "features/events/core/tables.h"
#include "proto/protocol.h"
#include "store/objects/tables/change_rows.h"
#include "store/objects/tables/keys.h"
#include "tests/unit/store/register/three.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

using Heard = std::vector<std::string>;

struct TablesOfStream {
  std::vector<const RegisterTable*> all() const {
    std::vector<const RegisterTable*> tables = stream.all();
    tables.push_back(&heads), tables.push_back(&versions);
    return tables;
  }
  SimLoop unused;
  GarbageClock garbage{unused, 1};
  HeadTable heads{garbage};
  VersionTable versions{garbage, heads};
  EventTables stream;
};

// One key without versions, and one subscriber. A is the first holder.
struct Fed : TablesOfStream, Three {
  Fed() : Three(TablesOfStream::all()) { subscribe(1); }
  // What follows is about this bucket.
  void subscribe(uint8_t bucket) {
    name.bucket.bytes.fill(bucket);
    key.key = shard_prefix(name.bucket, 0) + "k";
    rows::EventStreamRow wanted;
    wanted.set_generation(1);
    wanted.add_subscribers()->set_name("s");
    Mutation follow = stream_mutation(rng, rows::StreamMutation::FOLLOW, wanted);
    REQUIRE(loop.run(at(kA).mutate(name.key(), std::move(follow), soon())));
    loop.run_for(100ms);
  }
  ~Fed() { loop.run(scope.join()); }

  RegisterService& at(int who) { return *node(who).now->service; }
  TimePoint soon() { return loop.after(5s); }
  static Mutation put_of(const std::string& etag, char kind = kBlind) {
    rows::HeadRow row;
    row.set_version(std::string(VersionId::kSize, etag[0])), row.set_etag(etag);
    rows::HeadMutation want;
    want.set_row(row.SerializeAsString());
    Mutation mutation;
    mutation.body = encode_mutation(kind, want);
    return mutation;
  }
  void put(int who, const std::string& etag) { REQUIRE(loop.run(write(who, put_of(etag)))); }
  // Its outcome is not awaited.
  void begin_put(int who, const std::string& etag) {
    scope.spawn(write_into(who, put_of(etag), &answer));
    loop.run_for(10ms);
  }
  // Requests for which `is_lost(to, verb)` holds never arrive.
  void lose(std::function<bool(int to, Verb verb)> is_lost) {
    fate = [is_lost](int, int to, bool reply, Verb verb) -> Delays {
      return !reply && is_lost(to, verb) ? lost() : in_ms(1);
    };
  }
  // The write reaches A's disk only, and A restarts.
  void leave_in_doubt(const std::string& etag) { leave_in_doubt(put_of(etag)); }
  void leave_in_doubt(Mutation mutation) {
    lose([](int, Verb verb) { return verb == Verb::kAccept; });
    scope.spawn(write_into(kA, std::move(mutation), &answer));
    loop.run_for(10ms);
    node(kA).crash();
    loop.run(scope.join());
    loop.run(node(kA).start());
    fate = nullptr;
  }
  std::string standing(int who) {
    auto got = loop.run(at(who).read(key, false, Fence{}, soon()));
    REQUIRE(got);
    return got->row ? parse_head(*got->row).value().etag() : "";
  }

  // As a worker does: all pages, then the cursor.
  Task<Status> tell_by(int who) {
    EventStreamHolder& holder = at(who).streams();
    CO_TRY(Ballot ballot, co_await holder.hold(0, soon()));
    Rank cursor = stream_facts(holder.row(name)).floor;
    for (bool more = true; more;) {
      CO_TRY(ChangePage page,
             co_await holder.page(name, ballot, cursor, one_only ? 1 : 100, soon()));
      CO_TRY(auto events,
             co_await events_of(at(who), 0, page, node(who).now->runtime.clock, soon()));
      for (const PlacedEvent& one : events) {
        const rows::ChangeRow& change = one.event.change();
        const std::string state = change.etag().empty() ? "gone" : change.etag();
        if (heard.empty() || heard.back() != state) heard.push_back(state);
        sequencers.insert(change.sequencer());
        ++events_heard;
      }
      cursor = page.reach, more = page.more && !one_only;
    }
    rows::EventStreamRow named;
    named.add_subscribers()->set_name("s");
    named.mutable_subscribers(0)->set_cursor(sortable(cursor));
    Mutation advance = stream_mutation(rng, rows::StreamMutation::ADVANCE, named);
    advance.under = ballot;
    co_return co_await outcome_of(holder.write(name.key(), std::move(advance), soon()));
  }
  Task<void> try_to_tell(int who) { (void)co_await tell_by(who); }
  void tell(int who) {
    holds(who);
    Status told = fail(ErrorCode::kStale);
    for (int tries = 0; !told && tries < 3; ++tries) told = loop.run(tell_by(who));
    EXPECT(told);
    loop.run_for(100ms);
  }
  // The replica forgets what the cursor has passed.
  void trim(int who, uint64_t limit_bytes = UINT64_MAX) {
    Backlog backlog(node(who).now->runtime, *node(who).now->kv, at(who), limit_bytes);
    REQUIRE(loop.run(backlog.job().pass(scope)));
  }
  RegisterKey change_row() const { return {TableId::kChanges, 0, change_key({key.key})}; }

  StreamName name;
  bool one_only = false;  // tell() ends after one position
  Heard heard;            // an event that repeats the one before it is left out
  std::set<std::string> sequencers;
  size_t events_heard = 0;
  std::optional<Result<std::string>> answer;
  Scope scope;
};

// The holder dies, and the next one had missed the write.
Heard acknowledged_by_two() {
  Fed f;
  f.lose([](int to, Verb verb) { return to == Fed::kB && verb == Verb::kAccept; });
  f.put(Fed::kA, "x");
  f.dies(Fed::kA);
  f.fate = nullptr;
  f.tell(Fed::kB);
  return f.heard;
}

Heard written_by_the_next_holder() {
  Fed f;
  f.dies(Fed::kA);
  f.put(Fed::kB, "x");
  f.holds(Fed::kC);
  (void)f.loop.run(f.at(Fed::kC).streams().hold(0, f.soon()));
  auto page = f.loop.run(
      f.at(Fed::kC).streams().page(f.name, *f.at(Fed::kC).streams().held(0), {}, 9, f.soon()));
  return Heard(page.value().changes.size(), "x");
}

// The write is never chosen.
Heard under_way() {
  Fed f;
  f.lose([](int, Verb verb) { return verb == Verb::kAccept; });
  f.begin_put(Fed::kA, "x");
  f.scope.spawn(f.try_to_tell(Fed::kA));
  f.loop.run_for(100ms);
  f.dies(Fed::kA);
  f.fate = nullptr;
  EXPECT(f.standing(Fed::kB).empty());
  return f.heard;
}

// y is sent while the page waits for x.
Heard written_while_the_page_waits() {
  Fed f;
  f.fate = [](int, int, bool, Verb) -> Delays { return in_ms(20); };
  f.begin_put(Fed::kA, "x");
  f.scope.spawn(f.try_to_tell(Fed::kA));
  f.key.key += "2";
  f.put(Fed::kA, "y");
  f.loop.run(f.scope.join());
  f.tell(Fed::kA);
  return f.heard;
}

// B hears of x from A, which then dies. If B has told x, x must stand.
Heard in_doubt_when_told() {
  Fed f;
  f.leave_in_doubt("x");
  f.lose([](int to, Verb verb) { return to == Fed::kC && verb != Verb::kPrepare; });
  f.tell(Fed::kB);
  f.dies(Fed::kA);
  f.fate = nullptr;
  f.heard.push_back("stands: " + f.standing(Fed::kB));
  return f.heard;
}

// x is on A and B, and y of the same key on A only. Two other keys are written in between. C reads
// one page with A, which then dies.
Heard beneath_a_write_in_doubt() {
  Fed f;
  f.lose([](int to, Verb verb) { return to == Fed::kC && verb == Verb::kAccept; });
  f.put(Fed::kA, "x");
  f.fate = nullptr;
  for (const char* other : {"o", "p"}) {
    f.key.key.back() = other[0];
    f.put(Fed::kA, other);
  }
  f.key.key.back() = 'k';
  f.leave_in_doubt("y");
  f.lose([](int to, Verb verb) {
    return verb == Verb::kLearnPositions ? to == Fed::kB : to == Fed::kA && verb != Verb::kPrepare;
  });
  f.one_only = true;
  f.tell(Fed::kC);
  f.dies(Fed::kA);
  f.fate = nullptr, f.one_only = false;
  f.tell(Fed::kC);
  return Heard(std::min<size_t>(std::count(f.heard.begin(), f.heard.end(), "x"), 1), "x");
}

// The cursor passes x while only A has it, and A hears of that. Then x takes effect.
Heard settled_behind_the_cursor() {
  Fed f;
  f.leave_in_doubt("x");
  f.lose([](int to, Verb verb) { return to == Fed::kA && verb == Verb::kLearnPositions; });
  f.tell(Fed::kB);
  EXPECT(f.heard.empty());
  f.trim(Fed::kA);
  f.dies(Fed::kC);
  f.fate = nullptr;
  EXPECT(f.standing(Fed::kA) == "x");
  f.tell(Fed::kA);
  EXPECT(f.sequencers.size() <= 1);
  return f.heard;
}

enum class Then { kSettled, kRemovedAgain, kSettledAfterItsChange };

// The removal of the past version x reaches only A. A later head passes it, and so does the cursor.
// x may be gone afterwards only if that is told.
Heard removed_behind_a_later_head(Then then) {
  Fed f;
  for (const char* etag : {"x", "y"})
    REQUIRE(f.loop.run(f.write(Fed::kA, Fed::put_of(etag, kVersioned))));
  f.tell(Fed::kA);
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::REMOVE);
  want.mutable_target()->set_order(1);
  want.mutable_target()->set_version(std::string(VersionId::kSize, 'x'));
  Mutation removal;
  removal.body = encode_mutation(kVersioned, want);
  f.leave_in_doubt(removal);
  bool learns_from_a = false;
  f.lose([&learns_from_a](int to, Verb verb) {
    if (learns_from_a && (verb == Verb::kLearn || verb == Verb::kLearnPositions))
      return to == Fed::kC;
    const bool is_write =
        verb == Verb::kPrepare || verb == Verb::kAccept || verb == Verb::kCommitted;
    return verb == Verb::kSettle || (to == Fed::kA && !is_write);
  });
  f.holds(Fed::kB);
  REQUIRE(f.loop.run(f.write(Fed::kB, Fed::put_of("z", kVersioned))));
  learns_from_a = then == Then::kSettledAfterItsChange;
  f.tell(Fed::kB);
  f.trim(Fed::kA);
  f.dies(Fed::kC);
  f.fate = nullptr;
  const RegisterKey past{TableId::kVersions, 0, version_key(f.key.key, 1)};
  if (then == Then::kRemovedAgain)
    EXPECT(f.loop.run(f.write(Fed::kA, removal)).is(ErrorCode::kNoSuchVersion));
  else
    REQUIRE(f.loop.run(f.at(Fed::kA).settle_key(past, Rank{}, f.soon())));
  const bool stands =
      f.loop.run(f.at(Fed::kB).read(past, false, Fence{}, f.soon()))->row.has_value();
  f.tell(Fed::kA);
  f.heard.push_back(stands ? "x stands" : "no x");
  return f.heard;
}

// C has not promised B's ballot when B asks for positions. Then it takes A's write.
Heard accepted_after_the_page() {
  Fed f;
  f.fate = [](int from, int to, bool reply, Verb verb) -> Delays {
    if (reply) return in_ms(1);
    if (from == Fed::kA && verb == Verb::kAccept) return to == Fed::kC ? in_ms(500) : lost();
    if (from == Fed::kB && to == Fed::kC && verb != Verb::kLearnPositions) return lost();
    return to == Fed::kA && verb == Verb::kLearnPositions ? lost() : in_ms(1);
  };
  f.begin_put(Fed::kA, "x");
  f.holds(Fed::kB);
  f.scope.spawn(f.try_to_tell(Fed::kB));
  f.loop.run(f.scope.join());
  EXPECT(f.answer.value().has_value());
  f.fate = nullptr;
  f.tell(Fed::kB);
  return f.heard;
}

// A missed y, and still has the row of x when the others have forgotten both.
size_t events_after_all_was_told() {
  Fed f;
  f.put(Fed::kA, "x");
  f.lose([](int to, Verb) { return to == Fed::kA; });
  f.holds(Fed::kB);
  f.put(Fed::kB, "y");
  f.tell(Fed::kB);
  f.trim(Fed::kB), f.trim(Fed::kC);
  f.dies(Fed::kC);
  f.holds(Fed::kB);
  f.fate = nullptr;
  const size_t before = f.events_heard;
  EXPECT(f.loop.run(f.at(Fed::kB).settle_key(f.change_row(), Rank{}, f.soon())));
  f.tell(Fed::kB);
  return f.events_heard - before;
}

// w is acknowledged and not told yet. The row of x, which never stands, is settled over that of w.
Heard row_without_its_head() {
  Fed f;
  f.put(Fed::kA, "w");
  f.leave_in_doubt("x");
  f.holds(Fed::kB);
  f.lose([](int to, Verb) { return to == Fed::kA; });
  const Ballot ballot = f.loop.run(f.at(Fed::kB).streams().hold(0, f.soon())).value();
  EXPECT(f.loop.run(f.at(Fed::kB).settle_key(f.key, Rank{ballot, 0}, f.soon())));
  f.dies(Fed::kC);
  f.holds(Fed::kB);
  f.fate = nullptr;
  f.tell(Fed::kB);
  EXPECT(f.standing(Fed::kB) == "w");
  return f.heard;
}

// The row is written again while it waits, and comes at both positions.
size_t sequencers_of_one_write() {
  Fed f;
  f.put(Fed::kA, "x");
  f.tell(Fed::kA);
  f.put(Fed::kA, "y");
  const Rank sent = f.loop.run(f.at(Fed::kA).read(f.key, false, Fence{}, f.soon())).value().rank;
  EXPECT(f.loop.run(f.at(Fed::kA).settle_key(f.change_row(), sent, f.soon())));
  f.tell(Fed::kA);
  return f.sequencers.count(sortable(sent));
}

}  // namespace

#ifndef COVEY_SEEDED_BUGS

TEST_CASE("the next holder tells what it had missed") {
  EXPECT(acknowledged_by_two() == Heard{"x"});
}
TEST_CASE("the next holder records, too") { EXPECT(written_by_the_next_holder() == Heard{"x"}); }
TEST_CASE("a write under way is not told") { EXPECT(under_way().empty()); }
TEST_CASE("a page does not reach beyond what it has read") {
  EXPECT(written_while_the_page_waits() == Heard{"x", "y"});
}
TEST_CASE("a change in doubt is settled before it is told") {
  EXPECT(in_doubt_when_told() == Heard{"x", "stands: x"});
}
TEST_CASE("a write in doubt does not hide the position before it") {
  EXPECT(beneath_a_write_in_doubt() == Heard{"x"});
}
TEST_CASE("a write that takes effect behind the cursor is told") {
  EXPECT(settled_behind_the_cursor() == Heard{"x"});
}
TEST_CASE("a removal that takes effect behind a later head is told") {
  for (const Then then : {Then::kSettled, Then::kRemovedAgain})
    EXPECT(removed_behind_a_later_head(then) == Heard{"x", "y", "z", "gone", "no x"});
}
// Its change row is written again, so it has two positions.
TEST_CASE("a removal in doubt is settled before its change is judged") {
  EXPECT(removed_behind_a_later_head(Then::kSettledAfterItsChange) ==
         Heard{"x", "y", "gone", "z", "gone", "no x"});
}
TEST_CASE("a replica that has not promised does not count for a page") {
  EXPECT(accepted_after_the_page() == Heard{"x"});
}
TEST_CASE("a change that was told does not come back") { EXPECT(events_after_all_was_told() == 0); }
TEST_CASE("a change row without its head tells what stands") {
  EXPECT(row_without_its_head() == Heard{"w"});
}
TEST_CASE("a change keeps its sequencer") { EXPECT(sequencers_of_one_write() == 1); }

TEST_CASE("changes that were settled are told over a slow line, page by page") {
  Fed f;
  const std::string prefix = f.key.key;
  for (int i = 0; i < 40; ++i) {
    f.key.key = prefix + std::to_string(i);
    f.put(Fed::kA, "x");
    const Rank above = f.at(Fed::kA).streams().last_rank(0);
    REQUIRE(f.loop.run(f.at(Fed::kA).settle_key(f.change_row(), above, f.soon())));
  }
  f.fate = [](int, int, bool, Verb) -> Delays { return in_ms(200); };
  f.tell(Fed::kA);
  EXPECT(f.sequencers.size() == 40);
}

TEST_CASE("a full backlog spares the small streams") {
  Fed f;
  f.put(Fed::kA, "x");
  const StreamName small = f.name;
  f.subscribe(2);
  for (int i = 0; i < 40; ++i) f.key.key += "k", f.put(Fed::kA, "x");
  f.loop.run_for(20s);
  f.trim(Fed::kA, 1);
  auto dropped = [&f](const StreamName& stream) {
    return parse_stream(f.at(Fed::kA).streams().row(stream)).value().subscribers(0).dropped();
  };
  EXPECT(dropped(f.name) > 0);
  EXPECT(dropped(small) == 0);
}

#else

namespace {

template <class Scenario>
auto with_bug(std::string_view bug, Scenario scenario) {
  seeded_bug = bug;
  auto result = scenario();
  seeded_bug = {};
  return result;
}

}  // namespace

TEST_CASE("each scenario of the stream shows its bug") {
  EXPECT(with_bug("feed-lonely", acknowledged_by_two).empty());
  EXPECT(with_bug("feed-unlearnt", written_by_the_next_holder).empty());
  EXPECT(with_bug("feed-open", under_way) == Heard{"x"});
  EXPECT(with_bug("feed-late", written_while_the_page_waits) == Heard{"x"});
  EXPECT(with_bug("feed-hasty", in_doubt_when_told) == Heard{"x", "stands: "});
  EXPECT(with_bug("feed-moved", beneath_a_write_in_doubt).empty());
  EXPECT(with_bug("feed-doubt", settled_behind_the_cursor).empty());
  EXPECT(with_bug("feed-kept", settled_behind_the_cursor).empty());
  const Heard untold{"x", "y", "z", "no x"};
  EXPECT(with_bug("feed-companion-alone",
                  std::bind_front(removed_behind_a_later_head, Then::kSettled)) == untold);
  EXPECT(with_bug("feed-companion-unsettled",
                  std::bind_front(removed_behind_a_later_head, Then::kSettledAfterItsChange)) ==
         untold);
  EXPECT(with_bug("feed-unpromised", accepted_after_the_page).empty());
  EXPECT(with_bug("feed-revived", events_after_all_was_told) > 0);
  EXPECT(with_bug("feed-stands-above", row_without_its_head) == Heard{"x"});
  EXPECT(with_bug("feed-renamed", sequencers_of_one_write) == 0);
}

#endif

TEST_CASE("a page waits for a guarded write that the holder has not stored yet") {
  Fed f;
  f.layout->level = kOneRoundTripLevel;
  f.net.one_way = [](const NodeId&, const NodeId&) { return 50ms; };
  for (auto& one : f.nodes) {
    one->topology.delay = 100ms;
    for (size_t i = 0; i < f.nodes.size(); ++i) one->topology.sites[f.nodes[i]->id()] = i;
  }
  REQUIRE(f.loop.run(f.tell_by(Fed::kA)));
  f.scope.spawn(f.write_into(Fed::kA, Fed::put_of("x", kConditional), &f.answer));
  f.loop.run_for(10ms);
  REQUIRE(f.loop.run(f.tell_by(Fed::kA)));
  f.loop.run(f.scope.join());
  f.tell(Fed::kA);
  EXPECT(f.heard == Heard{"x"});
}

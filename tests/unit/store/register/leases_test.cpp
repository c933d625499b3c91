// Read leases (protocol.md, "Read leases"): A holds the partition and grants C a lease. Each story
// returns whether C stayed right. The seeded build shows that it does not without the story's rule.
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "tests/unit/store/register/three.h"

namespace covey {
namespace {

constexpr int kOld = 1, kNew = 2;

struct Leased : Three {
  // Without `lease`, C has not read yet.
  explicit Leased(bool lease = true) {
    layout->level = kLocalReadsLevel;
    fence.bucket.bytes[0] = 1, fence.generation = 1;
    leases().set_enabled(true);
    put(kA, kOld);
    loop.run_for(milliseconds(100));
    if (lease) take_lease(), EXPECT(alone() == kOld);
  }
  ~Leased() { loop.run(writes.join()); }

  RegisterService& at(int name) { return *node(name).now->service; }
  ReadLeases& leases() { return at(kC).local_reads().leases(); }
  TimePoint soon() const { return loop.after(milliseconds(5000)); }
  void put(int name, int value) { EXPECT(loop.run(write(name, NumberTable::put(value)))); }
  void begin_put(int value) {
    writes.spawn(write_into(kA, NumberTable::put(value), &written));
    loop.run_for(milliseconds(60));
  }
  // What C answers without a quorum; 0: the key is missing. nullopt: nothing.
  std::optional<int> alone() {
    const Reply reply = leases().read(key, Want::kRow, fence);
    if (reply.answer != Answer::kYes) return std::nullopt;
    return reply.present && !reply.entry.tombstone ? std::stoi(reply.entry.row) : 0;
  }
  // Reads have to outnumber the recent writes.
  void take_lease() {
    for (int reads = 0; reads < 10; ++reads) (void)alone();
    loop.run_for(milliseconds(50));
  }
  void cut_off() {
    for (const int name : {kA, kB}) net.cut_both(node(name).id(), node(kC).id());
  }
  void lose(std::vector<Verb> verbs) {
    fate = [verbs = std::move(verbs)](int, int to, bool reply, Verb verb) {
      return to == kC && !reply && std::ranges::count(verbs, verb) > 0 ? Delays(lost()) : Delays();
    };
  }
  // As from a holder that reaches C alone.
  void tell_c(Verb verb) {
    PrepareRequest prepare;
    AcceptRequest accept;
    prepare.key = accept.key = key;
    prepare.ballot = {1, 100, 0, 0};
    accept.entry.rank = {prepare.ballot, 1}, accept.entry.row = std::to_string(kNew);
    const Request& request = verb == Verb::kAccept ? static_cast<Request&>(accept) : prepare;
    EXPECT(said_yes(loop.run(at(kC).replica().answer(request))));
  }
  void begin_change_without_c() {
    auto joint = std::make_shared<LayoutState>(*layout);
    ++joint->epoch, joint->next = joint->current;
    for (const int name : {kA, kB}) loop.run(node(name).adopt(joint));
  }

  Fence fence;
  Scope writes;
  std::optional<Result<std::string>> written;
};

bool cut_off_from_a_write() {
  Leased t;
  t.cut_off();
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

// C is told to forget, so the write does not wait for its lease.
bool missed_an_accept() {
  Leased t;
  t.lose({Verb::kAccept});
  t.begin();
  t.put(Three::kA, kNew);
  EXPECT(t.at_ms() < 200);
  t.take_lease();
  return t.alone() != kOld;
}

bool refused_an_accept() {
  Leased t;
  t.tell_c(Verb::kPrepare);
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

bool has_a_row_in_doubt() {
  Leased t;
  t.tell_c(Verb::kAccept);
  return t.alone() != kNew;
}

bool renewed_after_a_gap() {
  Leased t;
  t.cut_off();
  t.loop.run_for(kLeaseTime);
  t.put(Three::kA, kNew);
  t.loop.run_for(milliseconds(100));
  t.net.heal();
  t.loop.run_for(2 * kRenewEvery);
  EXPECT(t.leases().held() == 1);
  return t.alone() != kOld;
}

bool the_grantor_restarted() {
  Leased t;
  t.cut_off();
  t.node(Three::kA).crash();
  t.loop.run(t.node(Three::kA).start());
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

bool grants_arrived_late() {
  Leased t;
  bool is_cut = false;
  t.fate = [&is_cut](int from, int to, bool reply, Verb) -> Delays {
    if (to == Three::kC) return reply ? in_ms(700) : lost();
    return from == Three::kC && is_cut ? Delays(lost()) : Delays();
  };
  t.loop.run_for(kLeaseTime);
  EXPECT(t.alone() == kOld);
  is_cut = true;
  t.put(Three::kA, kNew);
  t.fate = nullptr;
  return t.alone() != kOld;
}

// The message that gave an earlier lease back arrives during the next one.
bool a_release_arrived_late() {
  Leased t;
  t.fate = [](int, int, bool, Verb) { return Delays(in_ms(1000)); };
  t.leases().drop_all();
  t.loop.run_for(milliseconds(10));
  t.fate = nullptr;
  t.take_lease();
  t.loop.run_for(milliseconds(900));
  t.cut_off();
  t.loop.run_for(milliseconds(100));
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

// A has taken the lease back, and does not hear that C wants the next one.
bool a_grant_arrived_after_the_release() {
  Leased t;
  t.fate = [](int, int to, bool, Verb) { return to == Three::kC ? Delays(in_ms(800)) : Delays(); };
  t.loop.run_for(kRenewEvery);
  t.fate = nullptr;
  t.leases().drop_all();
  t.loop.run_for(milliseconds(10));
  t.fate = [](int, int to, bool reply, Verb verb) {
    const bool is_lost = verb == (to == Three::kC ? Verb::kAccept : Verb::kLease);
    return !reply && is_lost ? Delays(lost()) : Delays();
  };
  t.take_lease();
  t.loop.run_for(milliseconds(800));
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

bool a_write_came_before_the_grant() {
  Leased t(false);
  t.fate = [](int, int to, bool reply, Verb verb) -> Delays {
    if (!reply && verb == Verb::kLease) return in_ms(500);
    return to == Three::kC && !reply ? Delays(lost()) : Delays();
  };
  t.take_lease();
  t.put(Three::kA, kNew);
  t.loop.run_for(milliseconds(600));
  EXPECT(t.leases().held() == 1);
  return t.alone() != kOld;
}

// A and B have the row, and its writer still waits for C. `sees` tells a client of the row.
bool another_client_saw_it(const std::function<bool(Leased&)>& sees) {
  Leased t;
  t.cut_off();
  t.begin_put(kNew);
  EXPECT(sees(t));
  return t.alone() != kOld;
}
bool a_reader_saw_it() {
  return another_client_saw_it([](Leased& t) { return t.read(Three::kB) == kNew; });
}
bool a_listing_saw_it() {
  return another_client_saw_it([](Leased& t) {
    const RangeQuery query{.table = t.key.table, .limit = 10};
    return t.loop.run(t.at(Three::kB).range(query, t.soon())).value().items.at(0).row == "2";
  });
}
bool a_condition_saw_it() {
  return another_client_saw_it([](Leased& t) {
    t.holds(Three::kB);
    const auto swapped = t.loop.run(t.write(Three::kB, NumberTable::compare_and_set(kOld, 4)));
    return swapped.is(ErrorCode::kPreconditionFailed);
  });
}

// A takes the row before it grants, and so names nobody. B takes it after C's question.
bool the_lease_began_amid_a_write() {
  Leased t(false);
  t.fate = [](int, int to, bool reply, Verb verb) -> Delays {
    if (reply || verb != Verb::kAccept) return {};
    return to == Three::kB ? in_ms(300) : lost();
  };
  t.begin_put(kNew);
  t.take_lease();
  t.loop.run(t.writes.join());
  return t.alone() != kOld;
}

bool a_confirmation_arrived_after_forget() {
  Leased t;
  t.leases().forget(0);
  t.fate = [](int, int to, bool reply, Verb verb) -> Delays {
    if (to != Three::kC) return {};
    return reply ? Delays(in_ms(400)) : verb == Verb::kAccept ? Delays(lost()) : Delays();
  };
  t.take_lease();
  t.put(Three::kA, kNew);
  t.loop.run_for(milliseconds(300));
  return t.alone() != kOld;
}

bool a_deleted_row_arrived_late() {
  Leased t(false);
  t.key.key = "deleted";
  t.fate = [](int, int to, bool, Verb) { return to == Three::kC ? Delays(in_ms(1000)) : Delays(); };
  t.put(Three::kA, kOld);
  t.loop.run_for(milliseconds(100));
  t.lose({Verb::kAccept, Verb::kCommitted});
  EXPECT(t.loop.run(t.write(Three::kA, NumberTable::remove())));
  t.take_lease();
  t.loop.run_for(milliseconds(1000));
  return t.alone() != kOld;
}

bool missed_a_fence(bool under_lease) {
  Leased t(under_lease);
  t.lose({Verb::kFence});
  EXPECT(t.loop.run(t.at(Three::kA).fence(0, {t.fence.bucket, 2}, t.soon())));
  t.take_lease();
  return !t.alone();
}
bool missed_a_fence_under_the_lease() { return missed_a_fence(true); }
bool missed_a_fence_before_the_lease() { return missed_a_fence(false); }

bool only_a_later_generation_was_confirmed() {
  Leased t(false);
  t.lose({Verb::kFence});
  t.fence.generation = 2;
  EXPECT(t.loop.run(t.at(Three::kA).fence(0, t.fence, t.soon())));
  t.take_lease();
  EXPECT(t.alone() == kOld);
  t.fence.generation = 1;
  return !t.alone();
}

// B sees that A and itself have the row.
bool a_gateway_at_a_third_site_wrote() {
  Leased t;
  t.net.one_way = [](const NodeId&, const NodeId&) { return milliseconds(20); };
  for (auto& one : t.nodes)
    for (size_t i = 0; i < t.nodes.size(); ++i) one->topology.sites[t.nodes[i]->id()] = i;
  t.put(Three::kB, kOld);
  t.loop.run_for(milliseconds(200));
  EXPECT(t.alone() == kOld);
  t.cut_off();
  t.put(Three::kB, kNew);
  return t.alone() != kOld;
}

bool missed_a_joint_layout() {
  Leased t;
  t.cut_off();
  t.begin_change_without_c();
  t.put(Three::kA, kNew);
  return t.alone() != kOld;
}

bool the_partition_was_settled() {
  Leased t;
  t.cut_off();
  t.begin_change_without_c();
  EXPECT(t.loop.run(t.at(Three::kA).local_reads().outlast_leases(0, t.soon())));
  return !t.alone();
}

struct Story {
  const char* bug;
  bool (*stays_right)();
};
constexpr std::array kStories{
    Story{"lease-not-named", cut_off_from_a_write},
    Story{"lease-revoked-at-once", cut_off_from_a_write},
    Story{"lease-unconfirmed", missed_an_accept},
    Story{"lease-refusal-counts", refused_an_accept},
    Story{"lease-in-doubt", has_a_row_in_doubt},
    Story{"lease-keeps-confirmed", renewed_after_a_gap},
    Story{"lease-grantor-forgets", the_grantor_restarted},
    Story{"lease-revoke-after-restart", the_grantor_restarted},
    Story{"lease-counts-from-arrival", grants_arrived_late},
    Story{"lease-late-request", a_release_arrived_late},
    Story{"lease-grant-after-drop", a_grant_arrived_after_the_release},
    Story{"lease-asked-before", a_write_came_before_the_grant},
    Story{"lease-plain-read", a_reader_saw_it},
    Story{"lease-committed-early", a_reader_saw_it},
    Story{"lease-plain-listing", a_listing_saw_it},
    Story{"lease-learnt-on-majority", a_condition_saw_it},
    Story{"lease-any-majority", the_lease_began_amid_a_write},
    Story{"lease-keeps-question", a_confirmation_arrived_after_forget},
    Story{"lease-tombstone-is-missing", a_deleted_row_arrived_late},
    Story{"lease-fence-on-majority", missed_a_fence_under_the_lease},
    Story{"lease-fence-unconfirmed", missed_a_fence_before_the_lease},
    Story{"lease-any-generation", only_a_later_generation_was_confirmed},
    Story{"lease-early-answer", a_gateway_at_a_third_site_wrote},
    Story{"lease-epoch-forgets-grants", missed_a_joint_layout},
    Story{"lease-outlives-layout", the_partition_was_settled},
};

}  // namespace

#ifdef COVEY_SEEDED_BUGS

TEST_CASE("each seeded bug of read leases gives a wrong answer") {
  for (const Story& story : kStories) {
    seeded_bug = story.bug;
    CAPTURE(seeded_bug);
    EXPECT_FALSE(story.stays_right());
  }
  seeded_bug = {};
}

#else

TEST_CASE("a lease holder never answers with an old row") {
  for (const Story& story : kStories) {
    CAPTURE(std::string_view(story.bug));
    EXPECT(story.stays_right());
  }
}

TEST_CASE("a node that only its grantor hears delays one write, and then gets no lease") {
  Leased t;
  t.lose({Verb::kAccept, Verb::kForget});
  t.put(Three::kA, kNew);
  t.loop.run_for(kLeaseBar / 2);
  t.take_lease();
  EXPECT(t.leases().held() == 0);
  t.begin();
  t.put(Three::kA, 4);
  EXPECT(t.at_ms() < 50);
  t.loop.run_for(kLeaseBar / 2 + kRenewEvery);
  EXPECT(t.leases().held() == 1);
}

TEST_CASE("only the first start after a grant names all replicas") {
  Leased t;
  t.dies(Three::kC);
  for (const bool waits : {true, false}) {
    t.node(Three::kA).crash();
    t.loop.run(t.node(Three::kA).start());
    t.begin();
    t.put(Three::kA, kNew);
    EXPECT((t.at_ms() > 1000) == waits);
    t.loop.run_for(kLeaseTime);
  }
}

TEST_CASE("a listing is confirmed page by page, around the rows that the lease holder lacks") {
  Leased t(false);
  for (size_t i = 0; i < 2 * kConfirmRows + 500; ++i) {
    t.key.key = std::to_string(10'000 + i);
    t.lose(i == 1500 ? std::vector{Verb::kAccept} : std::vector<Verb>{});
    t.put(Three::kA, kOld);
  }
  t.loop.run_for(kLeaseTime);
  const RangeQuery all{
      .table = t.key.table, .limit = 5000, .fence = t.fence, .mode = ReadMode::kLocal};
  EXPECT(!said_yes(t.loop.run(t.leases().range(RangeReader::request_of(all)))));
  t.loop.run_for(milliseconds(100));
  for (const char* key : {"10000", "11499", "11501", "12499"})
    t.key.key = key, EXPECT(t.alone() == kOld);
  t.key.key = "11500";
  EXPECT(!t.alone());
  const auto page = t.loop.run(t.at(Three::kC).range(all, t.soon()));
  EXPECT(page.value().items.size() == 2 * kConfirmRows + 501);
}

TEST_CASE("confirmed ranges join, and have a limit") {
  KeyRanges ranges;
  ranges.add("b", "d"), ranges.add("f", "h");
  EXPECT(ranges.reach("a") == "a");
  EXPECT(ranges.reach("b") == "d");
  EXPECT(ranges.reach("e") == "e");
  EXPECT(ranges.next("d", "z") == "f");
  EXPECT(ranges.next("d", "e") == "e");
  ranges.add("d", "f");
  EXPECT(ranges.reach("c") == "h");
  for (size_t i = 0; i < kConfirmedBytesMax / 10; ++i)
    ranges.add("x" + std::to_string(i) + "-a", "x" + std::to_string(i) + "-b");
  EXPECT(ranges.reach("c") == "c");
}

#endif

}  // namespace covey

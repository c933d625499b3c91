// What clusters make of tags and locks that they changed without knowing of each other.
#include "store/objects/versions/merge.h"

#include "store/objects/linked/foreign_version.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr uint64_t kMarkX = 1, kMarkY = 2;

void retain(rows::HeadRow& version, Retention mode, int64_t until_ms, uint64_t mark) {
  say_lock(version, Aspect::kRetention, to_message(ObjectLock{mode, {until_ms}}), mark);
}
void hold(rows::HeadRow& version, bool on, uint64_t mark) {
  say_lock(version, Aspect::kLegalHold, to_message(ObjectLock{.legal_hold = on}), mark);
}
bool held(const rows::HeadRow& version) {
  return from_message(version.lock()).legal_hold.value_or(false);
}
bool merge_all(rows::HeadRow& mine, const rows::HeadRow& theirs) {
  bool changed = false;
  for (Aspect aspect : kMergedAspects) changed = merge_aspect(mine, theirs, aspect) || changed;
  return changed;
}

void change_at_random(rows::HeadRow& version, uint64_t mark, Rng& rng) {
  const uint64_t what = rng.below(3);
  if (what == 0) hold(version, rng.below(2) == 0, mark);
  const ObjectLock next{static_cast<Retention>(rng.below(3)),
                        {1 + static_cast<int64_t>(rng.below(9))}};
  if (what == 1 && may_retain(version, to_message(next), {0, true}))
    retain(version, next.mode, next.until.ms, mark);
  if (what != 2) return;
  (*version.mutable_tags())["t"] = std::to_string(rng.below(100));
  version.set_tags_stamp(next_stamp(version.tags_stamp(), mark));
}

}  // namespace

TEST_CASE("a release ends the holds that it has seen, and no other") {
  rows::HeadRow x, y;
  hold(x, true, kMarkX);
  merge_all(y, x);
  hold(y, false, kMarkY);
  rows::HeadRow released = x;
  merge_all(released, y);
  EXPECT(!held(released));
  hold(x, true, kMarkX);  // again, and Y does not know
  merge_all(x, y), merge_all(y, x);
  EXPECT(held(x));
  EXPECT(held(y));
}

TEST_CASE("retentions that know nothing of each other both bind") {
  rows::HeadRow x, y;
  retain(x, Retention::kCompliance, 10, kMarkX);
  retain(y, Retention::kGovernance, 20, kMarkY);
  merge_all(x, y);
  EXPECT(x.lock().until_ms() == 20);
  EXPECT(!may_remove(x, {5, true}));
  EXPECT(!may_remove(x, {15, false}));
  EXPECT(may_remove(x, {15, true}));  // governance does not become compliance
}

TEST_CASE("a cluster whose clock is ahead cannot end compliance elsewhere") {
  rows::HeadRow x, y;
  retain(x, Retention::kCompliance, 10, kMarkX);
  merge_all(y, x);
  retain(x, Retention::kNone, 0, kMarkX);
  merge_all(y, x);
  EXPECT(from_message(y.lock()).mode == Retention::kCompliance);
  EXPECT(!may_remove(y, {5, true}));
  EXPECT(may_remove(y, {10, false}));
}

TEST_CASE("only a lock that the removal has not seen outweighs it") {
  rows::HeadRow x;
  *x.mutable_lock() = to_message(ObjectLock{Retention::kGovernance, {10}});
  rows::HeadRow y = x;
  const rows::HeadRow grave = grave_of(x, 1);
  EXPECT(!outweighs(y, grave));
  hold(y, false, kMarkY);
  EXPECT(!outweighs(y, grave));
  retain(y, Retention::kGovernance, 11, kMarkY);
  EXPECT(outweighs(y, grave));
  EXPECT(!outweighs(y, grave_of(y, 1)));
}

TEST_CASE("three clusters agree after any changes and merges, and then fall silent") {
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    SimRng rng(seed);
    std::vector<rows::HeadRow> sites(3);
    if (seed % 2 == 0)
      for (rows::HeadRow& one : sites)
        *one.mutable_lock() = to_message(ObjectLock{Retention::kGovernance, {5}, true});
    std::vector<rows::HeadRow> sent = sites;  // they may come late
    for (int step = 0; step < 12; ++step) {
      const uint64_t at = rng.below(3);
      if (rng.below(2) == 0) change_at_random(sites[at], at + 1, rng);
      merge_all(sites[rng.below(3)], sent[rng.below(sent.size())]);
      sent.push_back(brief_version(sites[at]));
    }
    merge_all(sites[1], sites[0]), merge_all(sites[1], sites[2]);
    merge_all(sites[0], sites[1]), merge_all(sites[2], sites[1]);
    for (rows::HeadRow& one : sites) {
      REQUIRE(one.lock().SerializeAsString() == sites[0].lock().SerializeAsString());
      for (const rows::HeadRow& other : sites) REQUIRE(!merge_all(one, other));
      for (const rows::HeadRow& late : sent) REQUIRE(!merge_all(one, late));
    }
  }
}

TEST_CASE("a version of another cluster brings nothing that names data here") {
  BucketState bucket;
  bucket.owner = "here";
  rows::HeadRow sent;
  sent.set_version(std::string(VersionId::kSize, 'v')), sent.set_owner("there");
  sent.add_extents()->set_version("somebody else's blocks");
  sent.add_chunk_offset(0), sent.set_inline_body(true), sent.set_removed_ms(1);
  const rows::HeadRow taken = admit_version(bucket, sent).value();
  EXPECT(taken.id() == sent.version());
  EXPECT(taken.owner() == "here");
  EXPECT(taken.extents().empty());
  EXPECT(taken.chunk_offset().empty());
  EXPECT((!taken.inline_body() && taken.removed_ms() == 0 && taken.version().empty()));

  const std::vector<std::function<void(rows::HeadRow&)>> faults = {
      [](rows::HeadRow& row) { row.set_version("short"); },
      [](rows::HeadRow& row) { row.set_order(UINT64_MAX); },
      [](rows::HeadRow& row) { row.set_etag("\"quoted\""); },
      [](rows::HeadRow& row) { row.set_modified_ms(-1); },
      [](rows::HeadRow& row) { row.set_tags_stamp(UINT64_MAX); },
      [](rows::HeadRow& row) { row.mutable_lock()->set_hold(2); },  // the bucket has no lock
      [](rows::HeadRow& row) { row.mutable_checksum()->set_algorithm("x: y"); },
      [](rows::HeadRow& row) { (*row.mutable_headers())["set-cookie"] = "a"; },
      [](rows::HeadRow& row) { (*row.mutable_user_metadata())["a\r\nb"] = "c"; }};
  for (const auto& spoil : faults) {
    rows::HeadRow bad = sent;
    spoil(bad);
    EXPECT(admit_version(bucket, bad).is(ErrorCode::kInvalid));
  }
}

// The names of an import: ids, order, and what a later pass or a later node makes of them.
#include "tests/unit/features/import/fixture.h"

using namespace covey;

TEST_CASE_FIXTURE(ImportFixture,
                  "versions keep their ids, dates and order, whatever the dates say") {
  const std::string like_ours(48, 'a'), without_order(32, 'b');
  old->write("k", "first", "1", 5000);
  old->write("k", "", "null", 5000);
  old->write("k", like_ours, "3", 4000);
  old->write("k", without_order, "", 4000).listed.deletion = true;
  old->write("k", "la/st+=", "5", 9000).tags["colour"] = "red";
  old->write("other", "first", "6", 1);
  pass();
  EXPECT((b->import.closed && b->created.ms == 1234 && b->owner == "root"));
  for (const size_t limit : {1, 2, 1000}) EXPECT(versions(limit) == old_versions());
  EXPECT(info("k", like_ours)->modified.ms == 4000);
  EXPECT(info("k", "null")->size == 4);
  EXPECT(info("k", without_order).is(ErrorCode::kDeleteMarker));
  EXPECT(info("k", "unknown").is(ErrorCode::kNoSuchVersion));
  EXPECT((info("k")->tags.at("colour") == "red" && !info("k")->replica));
  EXPECT(get("k").value() == "5");
  EXPECT(differences(rows::ImportState::FOLLOWING).empty());

  const std::string own = put("k", "new").value().version_id;
  EXPECT(versions().front() == "k " + own);
  const auto gone = loop.run(store->remove({b, "k", "root", "first"}, later()));
  EXPECT(gone->version_id == "first");
  EXPECT(info("k", "first").is(ErrorCode::kNoSuchVersion));
  EXPECT(info("other", "first"));
}

TEST_CASE_FIXTURE(ImportFixture, "a listing goes on behind an old id that was removed") {
  for (const char* id : {"1", "2", "3"}) old->write("k", id, "x", 1);
  pass();
  REQUIRE(loop.run(store->remove({b, "k", "root", "2"}, later())));
  ListVersionsRequest request{b};
  request.key_marker = "k", request.version_marker = "2";
  const ListVersionsResult page = loop.run(store->list_versions(request, later())).value();
  EXPECT((page.versions.size() == 1 && page.versions[0].version_id == "1"));
}

TEST_CASE_FIXTURE(ImportFixture, "a key that is heard of is asked for its tags") {
  old->write("k", "v", "x", 1);
  pass();
  old->keys["k"][0].tags["new"] = "yes";
  runner->follower.add({"old", "k"});
  REQUIRE(loop.run(runner->names.take_changes()));
  EXPECT(info("k")->tags.size() == 1);
}

TEST_CASE_FIXTURE(ImportFixture, "after going back, a version that may be the last copy stays") {
  old->bucket_settings.clear();
  old->write("k", "", "old", 1), old->write("other", "", "old", 1);
  pass();
  runner->ledger.state.set_opened_ms(1);
  b = loop.run(store->buckets().set("old", "versioning", "Enabled", later())).value();
  const std::string own = put("k", "mine").value().version_id;
  REQUIRE(loop.run(runner->claims.set_closed("old", true)));
  REQUIRE(loop.run(runner->claims.remove("old")));
  EXPECT(versions() == Texts{"k " + own, "k null"});
}

TEST_CASE_FIXTURE(ImportFixture, "a later pass writes only what has changed") {
  for (const char* key : {"a", "b", "c", "d"})
    for (int i = 0; i < 3; ++i) old->write(key, fmt::format("v{}", i), sample(5000), 100);
  pass();
  REQUIRE(get("a"));
  old->keys["a"].erase(old->keys["a"].begin() + 1);
  old->keys["b"].erase(old->keys["b"].begin());
  old->keys.erase("c");
  old->write("d", "v3", "x", 50);
  old->describes = 0;
  pass();
  EXPECT(versions() == old_versions());
  EXPECT(old->describes == 1);
  EXPECT(info("c", "v0").is(ErrorCode::kNoSuchVersion));
  EXPECT(far_versions() == 6);  // the body of "a" has stayed

  // A version that comes late finds no room between two of one date.
  const auto late = old->write("spare", "late", "y", 100);
  old->keys.erase("spare");
  old->keys["b"].insert(old->keys["b"].begin() + 1, late);
  pass();
  EXPECT(versions() == old_versions());
}

TEST_CASE_FIXTURE(ImportFixture,
                  "tags follow where the listing tells, and else in a thorough pass") {
  old->write("told", "v", sample(5000), 1).listed.details = "1";
  old->write("untold", "v", "small", 1);
  pass();
  REQUIRE(get("told"));
  for (auto& [key, versions] : old->keys) versions[0].tags["new"] = "yes";
  old->keys["told"][0].listed.details = "2";
  pass();
  EXPECT((info("told")->tags.size() == 1 && info("untold")->tags.empty()));
  EXPECT(differences(rows::ImportState::FOLLOWING) ==
         Texts{"untold: the metadata, tags or locks differ"});
  pass(true);
  EXPECT(info("untold")->tags.size() == 1);
  EXPECT((far_versions() == 0 && get("untold").value() == "small"));
}

TEST_CASE_FIXTURE(ImportFixture, "a store that lists in another order loses no key") {
  old->bucket_settings.clear();
  old->backwards = true, old->page_keys = 3;
  for (int i = 10; i < 30; ++i) old->write(std::to_string(i), "", "body", i);
  pass();
  old->keys.erase("11"), old->keys.erase("29");
  old->write("20", "", "other", 99);
  old->describes = 0;
  pass();
  EXPECT(versions() == old_versions());
  EXPECT((old->describes == 1 && runner->ledger.state.names().versions() == 18));
  EXPECT(get("20").value() == "other");
  EXPECT(differences(rows::ImportState::FOLLOWING).empty());
}

TEST_CASE_FIXTURE(ImportFixture, "many more keys here than on one page there") {
  old->bucket_settings.clear();
  for (int i = 10'000; i < 14'500; ++i) old->write(std::to_string(i), "", "", 1);
  pass();
  std::erase_if(old->keys, [](const auto& one) { return one.first.substr(2) != "400"; });
  old->write("z", "", "", 1);
  pass();
  EXPECT(versions() == old_versions());
  EXPECT(runner->ledger.state.names().versions() == 6);
}

TEST_CASE_FIXTURE(ImportFixture, "a bucket gets its versions during the import") {
  old->bucket_settings.clear();
  old->write("k", "", sample(5000), 1);
  pass();
  old->bucket_settings = {{"versioning", "Enabled"}, {"lifecycle", "rules"}};
  old->write("k", "v", "new", 2);
  pass();
  EXPECT(versions() == Texts{"k v", "k null"});
  EXPECT(!b->settings.contains("lifecycle"));
  REQUIRE(loop.run(runner->claims.use_held_back("old")));
  EXPECT(runner->claims.all().at("old")->settings.at("lifecycle") == "rules");
}

TEST_CASE_FIXTURE(ImportFixture, "what cannot come is named, and the rest comes") {
  old->write("k", "plain", "1", 1);
  old->write("k", "secret", "2", 2).secret = true;
  old->write("bad id", "a b", "3", 3);
  old->write("\xff", "v", "4", 4);
  old->write(std::string(1025, 'x'), "v", "5", 5);
  pass();
  EXPECT(versions() == Texts{"k plain"});
  EXPECT(runner->ledger.state.failed() == 4);
  EXPECT(runner->ledger.state.some_failed(1).error() == "it is under SSE-C");
  EXPECT(differences(rows::ImportState::FOLLOWING).size() == 4);
  std::erase_if(old->keys, [](const auto& one) { return one.first != "k"; });
  old->keys["k"][0].secret = false;
  pass();
  EXPECT((runner->ledger.state.failed() == 0 && versions().size() == 2));
}

TEST_CASE_FIXTURE(ImportFixture, "the next node fences the last one out, and clears its doubts") {
  old->write("k", "v", "1", 1);
  pass();
  const OpenBucket as_before = *runner->claims.find("old");
  const uint64_t order = info("k")->order;
  rows::ImportState& state = runner->ledger.state;
  state.set_intent_bucket("old");
  state.add_intents()->set_key("k"), state.mutable_intents(0)->set_order(order);
  REQUIRE(loop.run(runner->ledger.save()));
  const std::unique_ptr<Runner> last = std::exchange(runner, std::make_unique<Runner>(*this));
  EXPECT(loop.run(last->ledger.save()).is(ErrorCode::kPreconditionFailed));
  EXPECT(loop.run(last->claims.set_closed("old", false)).is(ErrorCode::kCancelled));
  EXPECT(loop.run(store->imported().discard(as_before, "k", order, std::nullopt, later()))
             .is(ErrorCode::kCancelled));
  old->describes = 0;
  REQUIRE(loop.run(runner->names.take_changes()));
  EXPECT((old->describes == 1 && versions() == Texts{"k v"}));
  EXPECT(runner->ledger.state.intents().empty());
}

TEST_CASE_FIXTURE(ImportFixture, "a cancelled import keeps what clients have written") {
  old->write("k", "v", "1", 1);
  pass();
  const std::string own = put("k", "mine").value().version_id;
  REQUIRE(loop.run(runner->claims.remove("old")));
  b = loop.run(store->buckets().find("old", later(), Freshness::kNow)).value();
  EXPECT((b->import.id.empty() && versions() == Texts{"k " + own}));
}

TEST_CASE_FIXTURE(ImportFixture, "after the switch the check knows what clients have done") {
  for (const char* key : {"kept", "removed", "written", "late", "lost", "rotten"})
    old->write(key, "v", "body", 1);
  pass();
  b = loop.run(store->buckets().set("old", kLinkedSetting, "1", later())).value();
  REQUIRE(loop.run(store->remove({b, "removed", "root", "v"}, later())));
  REQUIRE(put("written", "new"));
  old->write("late", "w", "straggler", 2);
  old->keys.erase("lost");
  old->keys["rotten"][0].body = "b0dy";
  EXPECT(differences(rows::ImportState::OPEN) ==
         Texts{"rotten: the data differs", "late: missing from this cluster",
               "lost: missing from the source store",
               "removed: deleted in this cluster but still present in the source store",
               "written: written to this cluster, but the source store has a different object"});
  old->write("removed", "m", "", 2).listed.deletion = true;
  old->write("written", "w", "new", 2);
  EXPECT(differences(rows::ImportState::OPEN).size() == 3);
}

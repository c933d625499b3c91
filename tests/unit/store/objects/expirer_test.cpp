// Rules at work, on a store of one node: real registers over rows in memory, on simulated time.
#include "store/objects/lifecycle/expirer.h"

#include <ctime>

#include "store/register/entry.h"
#include "tests/unit/store/objects/stored_fixture.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

LifecycleRule rule_for(std::string prefix) {
  LifecycleRule rule;
  rule.id = "r";
  rule.enabled = true;
  rule.filter.prefix = std::move(prefix);
  return rule;
}

struct ExpirerFixture : StoredFixture {
  std::unique_ptr<Expirer> expirer =
      std::make_unique<Expirer>(runtime, *kv, *registers, *store, topology);

  void set_rules(std::vector<LifecycleRule> rules) {
    Lifecycle lifecycle;
    lifecycle.rules = std::move(rules);
    std::optional<std::string> kept;
    if (!lifecycle.rules.empty()) kept = save_lifecycle(lifecycle);
    b = loop.run(store->buckets().set("b", "lifecycle", kept, later())).value();
  }
  void keep_versions() {
    b = loop.run(store->buckets().set("b", "versioning", "Enabled", later())).value();
  }
  // Of all keys, the newest first: "marker", or the storage class.
  std::vector<std::string> versions() {
    ListVersionsRequest request;
    request.bucket = b;
    const ListVersionsResult listed = loop.run(store->list_versions(request, later())).value();
    std::vector<std::string> all;
    for (const ListedVersion& one : listed.versions)
      all.push_back(one.deletion ? "marker" : one.object.storage_class);
    return all;
  }
  void pass() {
    Status done = loop.run(expirer->pass(scope));
    if (!done) INFO(to_string(done.error()));
    REQUIRE(done.has_value());
  }
  // The keys that are left, with a space behind each.
  std::string keys() {
    ListRequest request;
    request.bucket = b;
    const ListResult listed = loop.run(store->list(request, later())).value();
    std::string names;
    for (const ListedObject& one : listed.objects) names += one.key + " ";
    return names;
  }
};

double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

}  // namespace

TEST_CASE_FIXTURE(ExpirerFixture, "objects go when the days of their rule have passed") {
  LifecycleRule rule = rule_for("logs/");
  rule.expire_days = 1;
  set_rules({rule});
  put("logs/a"), put("other");
  pass();
  EXPECT(keys() == "logs/a other ");
  loop.run(loop.sleep(36h));
  put("logs/b");
  loop.run(loop.sleep(12h));  // 48 hours: a is due for sure, b is not
  pass();
  EXPECT(keys() == "logs/b other ");
  EXPECT(expirer->progress().removed == 1);
}

TEST_CASE_FIXTURE(ExpirerFixture, "rules are gone through once a day, and when they change") {
  LifecycleRule rule = rule_for("");
  rule.expire_days = 1;
  set_rules({rule});
  put("a");
  pass();
  const uint64_t seen = expirer->progress().seen;
  EXPECT(seen == 1);
  pass();
  EXPECT(expirer->progress().seen == seen);
  rule.expire_days = 2;
  set_rules({rule});
  pass();
  EXPECT(expirer->progress().seen == seen + 1);
  loop.run(loop.sleep(24h));
  pass();
  EXPECT(expirer->progress().seen == seen + 2);
  expirer->behind = [](PartitionId) { return true; };
  loop.run(loop.sleep(48h));
  pass();
  EXPECT(keys() == "a ");  // this node may lack newer rows
}

TEST_CASE_FIXTURE(ExpirerFixture, "rules that are taken back while they are at work end at once") {
  constexpr int kObjects = 500;
  LifecycleRule rule = rule_for("");
  rule.expire_date = WallTime{0};
  for (int i = 0; i < kObjects; ++i) put("k" + std::to_string(i));
  set_rules({rule});
  auto at_work = [](Expirer& expirer, Scope& scope) -> Task<void> {
    (void)co_await expirer.pass(scope);
  };
  scope.spawn(at_work(*expirer, scope));
  while (expirer->progress().removed == 0) loop.run(loop.sleep(1ms));
  set_rules({});
  const std::string left = keys();
  REQUIRE_FALSE(left.empty());
  loop.run(loop.sleep(1min));
  EXPECT(keys() == left);
}

TEST_CASE_FIXTURE(ExpirerFixture, "an object is removed as it was seen, or not at all") {
  put("a", {{"tmp", "yes"}, {"x", "y"}});
  GetRequest request;
  request.bucket = b, request.key = "a";
  const VersionId seen = loop.run(store->head(request, later())).value().info.version;
  auto remove = [&](VersionId version) {
    DeleteRequest wish;
    wish.bucket = b, wish.key = "a";
    wish.conditions.if_version = version;
    wish.conditions.if_tags = {{"tmp", "yes"}};
    return loop.run(store->remove(std::move(wish), later()));
  };
  REQUIRE(loop.run(store->set_tags(b, "a", {}, {{"tmp", "no"}}, later())).has_value());
  EXPECT(remove(seen).is(ErrorCode::kPreconditionFailed));
  put("a", {{"tmp", "yes"}});
  EXPECT(remove(seen).is(ErrorCode::kPreconditionFailed));
  EXPECT(keys() == "a ");
  const VersionId now = loop.run(store->head(request, later())).value().info.version;
  EXPECT(remove(now).has_value());
  EXPECT(keys().empty());
}

TEST_CASE_FIXTURE(ExpirerFixture, "uploads that nobody finished are aborted") {
  LifecycleRule rule = rule_for("big/");
  rule.abort_uploads_days = 2;
  set_rules({rule});
  for (const char* key : {"big/a", "other"}) {
    CreateUploadRequest create;
    create.bucket = b, create.key = key;
    REQUIRE(loop.run(store->uploads().create(std::move(create), later())).has_value());
  }
  auto uploads = [this] {
    ListUploadsRequest request;
    request.bucket = b;
    return loop.run(store->uploads().list(request, later())).value().uploads;
  };
  loop.run(loop.sleep(24h));
  pass();
  EXPECT(uploads().size() == 2);
  loop.run(loop.sleep(48h));
  pass();
  REQUIRE(uploads().size() == 1);
  EXPECT(uploads()[0].key == "other");
  EXPECT(expirer->progress().aborted == 1);
}

TEST_CASE_FIXTURE(ExpirerFixture, "more uploads than one step reads are all aborted") {
  LifecycleRule rule = rule_for("");
  rule.abort_uploads_days = 1;
  set_rules({rule});
  for (int i = 0; i < 600; ++i) start_upload("one key, so one shard");
  loop.run(loop.sleep(72h));
  pass();
  EXPECT(expirer->progress().aborted == 600);
}

TEST_CASE_FIXTURE(ExpirerFixture, "a transition changes the storage class and nothing else") {
  LifecycleRule rule = rule_for("");
  rule.transitions.push_back({"STANDARD_IA", 0, {}, 0});
  set_rules({rule});
  put("a", {{"k", "v"}});
  GetRequest request;
  request.bucket = b, request.key = "a";
  const ObjectInfo before = loop.run(store->head(request, later())).value().info;
  loop.run(loop.sleep(24h));
  pass();
  pass();  // nothing is left to do
  EXPECT(expirer->progress().moved == 1);
  const ObjectInfo after = loop.run(store->head(request, later())).value().info;
  EXPECT(after.storage_class == "STANDARD_IA");
  EXPECT(after.version == before.version);
  EXPECT(after.modified == before.modified);
  EXPECT(after.tags == before.tags);
}

TEST_CASE_FIXTURE(ExpirerFixture, "what expires in a bucket with versions leaves them behind") {
  using All = std::vector<std::string>;
  put("a");
  keep_versions();
  put("a");
  LifecycleRule rule = rule_for("");
  rule.expire_days = 1;
  set_rules({rule});
  loop.run(loop.sleep(48h));
  pass();
  EXPECT(versions() == All{"marker", "", ""});
  EXPECT(keys().empty());
  rule.expire_past_days = 1;
  set_rules({rule});
  pass();  // the first one has been past for two days
  EXPECT(versions() == All{"marker", ""});
  loop.run(loop.sleep(48h));
  pass();
  EXPECT(versions() == All{"marker"});
  pass();
  EXPECT(versions().empty());
}

TEST_CASE_FIXTURE(ExpirerFixture, "of very many versions the newest stay") {
  constexpr int kVersions = 300;  // several pages
  keep_versions();
  for (int i = 0; i <= kVersions; ++i) put("many"), put("z");
  REQUIRE(loop.run(store->remove({b, "z", "owner"}, later())).has_value());
  loop.run(loop.sleep(48h));
  LifecycleRule rule = rule_for("many");
  rule.expire_past_days = 1, rule.keep_past = 70;
  set_rules({rule});
  pass();
  EXPECT(versions().size() == 1 + 70 + (kVersions + 2));
  EXPECT(expirer->progress().removed == kVersions - 70);
  rule = rule_for("z");
  rule.past_transitions.push_back({"GLACIER_IR", 1, {}, 299});
  set_rules({rule});
  pass();
  const std::vector<std::string> all = versions();
  EXPECT(std::count(all.begin(), all.end(), "GLACIER_IR") == 2);
  EXPECT(all.back() == "GLACIER_IR");
}

// A bucket with 1,000,000 objects is worked through within a minute of CPU time. Machines and
// sanitizers differ, so the yardstick is what it takes here to write the rows.
TEST_CASE_FIXTURE(ExpirerFixture, "a pass costs no more than some writes of each row") {
  constexpr size_t kObjects = 100'000;
  constexpr double kWritesMax = 20;
  put("a");
  const RegisterKey first = head_key(b->space, "a");
  Entry entry = decode_entry(kv->get(register_store_key(first)).value()->bytes).value();
  rows::HeadRow head;
  REQUIRE(head.ParseFromString(entry.row));
  head.set_inline_body(false);
  WriteBatch batch;
  double began = cpu_seconds();
  for (size_t i = 0; i < kObjects; ++i) {
    head.set_version(std::string(host.rng.id<VersionId>().view()));
    entry.row = head.SerializeAsString();
    const std::string key = (i % 2 == 0 ? "old/" : "new/") + std::to_string(i);
    batch.put(register_store_key(head_key(b->space, key)), encode_entry(entry));
    if (i % 1000 != 999) continue;
    REQUIRE(loop.run(kv->write(std::exchange(batch, {}))).has_value());
    REQUIRE(loop.run(kv->fold()).has_value());
  }
  const double written = cpu_seconds() - began;
  LifecycleRule rule = rule_for("");
  rule.expire_days = 30;
  set_rules({rule});
  began = cpu_seconds();
  pass();
  const double looked = cpu_seconds() - began;
  EXPECT(expirer->progress().seen == kObjects + 1);
  rule = rule_for("old/");
  rule.expire_date = WallTime{0};
  set_rules({rule});
  began = cpu_seconds();
  pass();
  const double removed = cpu_seconds() - began;
  EXPECT(expirer->progress().removed == kObjects / 2);
  DOCTEST_MESSAGE("CPU seconds: ", written, " to write ", kObjects, " rows, ", looked,
                  " to look at them, ", removed, " to remove half of them");
  EXPECT(looked + removed < kWritesMax * written);
}

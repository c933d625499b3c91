// Two buckets, x and y, and a line between them: what a carrier and a receiver make of each change.
// tests/sim/cluster has the same under faults.
#include "features/replication/core/cluster_carrier.h"
#include "features/replication/core/receiver.h"
#include "store/objects/tables/keys.h"
#include "tests/unit/store/objects/fixture.h"

using namespace covey;

namespace {

using Kind = SendOutcome::Kind;
constexpr uint64_t kSmallPiece = 8192;

struct Sites : ObjectsFixture {
  class Line final : public LinkLine {
   public:
    explicit Line(Sites& sites) : sites_(sites) {}
    Task<Result<std::string>> post(std::string bucket, std::unique_ptr<BodyReader> body,
                                   uint64_t bytes) override {
      std::string all;
      while (true) {
        CO_TRY(Blob piece, co_await body->next());
        if (piece.empty()) break;
        all.append(piece.view());
      }
      EXPECT(all.size() == bytes);
      if (sites_.bytes + bytes > sites_.breaks_at) co_return fail(ErrorCode::kUnavailable, "down");
      sites_.bytes += bytes;
      sites_.requests.push_back(all);
      co_return co_await sites_.serve(std::move(bucket), std::move(all));
    }
    void interrupt() override {}

   private:
    Sites& sites_;
  };

  Sites() {
    for (const char* name : {"x", "y"}) {
      NewBucket wanted{name, std::string("owner of ") + name, "us-east-1"};
      wanted.settings = {
          {"versioning", "Enabled"}, {"object-lock", "Enabled"}, {kLinkedSetting, "1"}};
      REQUIRE(loop.run(store->buckets().create(std::move(wanted), later())));
    }
    rule.set_link("l"), rule.set_existing(true), rule.set_markers(true);
    rule.set_removals(true), rule.set_replicas(true);
  }
  BucketRef site(const std::string& name) {
    return loop.run(store->buckets().find(name, later(), Freshness::kNow)).value();
  }
  Task<Result<std::string>> serve(std::string bucket, std::string request) {
    CO_TRY(BucketRef at, co_await store->buckets().find(bucket, later()));
    TextBody body(std::move(request));
    co_return co_await receiver.serve(at, body, rights, later());
  }
  Destination to(const std::string& from) {
    rows::LinkRules rules;
    rule.set_bucket(from == "x" ? "y" : "x");
    *rules.add_rules() = rule;
    return Destination(rules, "l");
  }
  // All versions of the key.
  Carried send(const std::string& from) {
    return loop.run(carrier->carry(site(from), to(from), {{"k"}})).at(0);
  }
  void agree() {
    for (const char* from : {"x", "y", "x"}) REQUIRE(send(from).outcome.kind == Kind::kTaken);
    EXPECT(versions("x") == versions("y"));
    EXPECT(differences("x").empty());
  }
  std::vector<std::string> differences(const std::string& from) {
    std::vector<std::string> all;
    std::string next;
    do {
      const CheckPage page = loop.run(carrier->check(site(from), to(from), next)).value();
      for (const CheckPage::Difference& one : page.differences) all.push_back(one.what);
      next = page.next;
    } while (!next.empty());
    return all;
  }

  std::string write(const std::string& at, std::string body) {
    b = site(at);
    return put("k", std::move(body)).value().version_id;
  }
  Result<DeleteResult> drop(const std::string& at, std::optional<std::string> version,
                            bool bypass = false) {
    return loop.run(
        store->remove({site(at), "k", "owner", std::move(version), {}, bypass}, later()));
  }
  void lock(const std::string& at, const std::string& version, ObjectLock lock) {
    REQUIRE(loop.run(store->set_lock({site(at), "k", version, lock}, later())));
  }
  ObjectInfo info(const std::string& at, const std::string& version) {
    return loop.run(store->head({site(at), "k", version}, later())).value().info;
  }
  // Newest first: id, date and ETag.
  std::vector<std::string> versions(const std::string& at) {
    std::vector<std::string> all;
    const auto page = loop.run(store->list_versions({site(at)}, later())).value();
    for (const ListedVersion& one : page.versions)
      all.push_back(one.version_id + " " + std::to_string(one.object.modified.ms) +
                    one.object.etag);
    return all;
  }
  std::string body(const std::string& at) {
    b = site(at);
    return get("k").value_or("none");
  }
  WallTime in_an_hour() { return {host.clock.wall_now().ms + 3'600'000}; }

  Throttle throttle{host.runtime()};
  Receiver receiver{*store, {}};
  LinkRights rights = [](LinkRight, std::string_view) { return true; };
  std::unique_ptr<Carrier> carrier = cluster_carrier(
      std::make_unique<Line>(*this), {host.runtime(), *store, throttle, kSmallPiece});
  rows::LinkRules::Rule rule;
  uint64_t bytes = 0, breaks_at = UINT64_MAX;
  std::vector<std::string> requests;
};

}  // namespace

TEST_CASE_FIXTURE(Sites, "both sides write one key, and list the same") {
  write("x", "1"), write("y", sample(5000)), write("x", ""), write("y", sample(100'000));
  REQUIRE(drop("x", std::nullopt));
  EXPECT(differences("x").size() == 5);
  agree();
  EXPECT(versions("x").size() == 5);
  EXPECT(body("x") == body("y"));
  const std::string last = write("y", "last");
  agree();
  EXPECT(body("x") == "last");
  EXPECT((info("x", last).replica && !info("y", last).replica));
  EXPECT(info("x", last).owner == "owner of x");
  bytes = 0;
  agree();
  EXPECT(bytes < 5000);  // no body goes twice
}

TEST_CASE_FIXTURE(Sites, "a large body goes on where the line broke") {
  const std::string large = sample(50 * kSmallPiece + 100), id = write("x", large);
  int breaks = 0;
  for (breaks_at = 100'000; send("x").outcome.kind == Kind::kAway; breaks_at += 100'000) {
    REQUIRE(++breaks < 10);
    EXPECT(versions("y").empty());
  }
  EXPECT(breaks == 4);
  EXPECT(bytes < large.size() * 102 / 100);
  EXPECT(body("y") == large);
  EXPECT(loop.run(store->uploads().list({site("y")}, later())).value().uploads.empty());
}

TEST_CASE_FIXTURE(Sites, "clients cannot put their bytes into a transfer") {
  write("x", sample(10 * kSmallPiece));
  breaks_at = 3 * kSmallPiece;
  REQUIRE(send("x").outcome.kind == Kind::kAway);
  const UploadId id =
      loop.run(store->uploads().list({site("y")}, later())).value().uploads.at(0).id;
  TextBody other(std::string(kSmallPiece, 'o'));
  EXPECT(loop.run(store->uploads().put_part({site("y"), "k", id, 1}, other, later()))
             .is(ErrorCode::kNoSuchUpload));
  EXPECT(loop.run(store->uploads().complete({site("y"), "k", id, {{1, ""}}}, later()))
             .is(ErrorCode::kNoSuchUpload));
  EXPECT(loop.run(store->uploads().abort(site("y"), "k", id, later())));
  breaks_at = UINT64_MAX;
  agree();
}

TEST_CASE_FIXTURE(Sites, "a request that comes again does not bring a removed version back") {
  const std::string id = write("x", "v");
  agree();
  const std::vector<std::string> late = requests;
  REQUIRE(drop("y", id));
  EXPECT(differences("x") == std::vector<std::string>{"deleted at the destination"});
  agree();
  for (const std::string& request : late) REQUIRE(loop.run(serve("y", request)));
  EXPECT(versions("y").empty());
  EXPECT(versions("x").empty());
}

TEST_CASE_FIXTURE(Sites, "a removal may overtake its version") {
  const std::string id = write("x", "v");
  // Another bucket gets the requests, so that they can come to y later.
  REQUIRE(loop.run(store->buckets().set("b", "versioning", "Enabled", later())));
  rows::LinkRules rules;
  *rules.add_rules() = rule;
  rules.mutable_rules(0)->set_bucket("b");
  loop.run(carrier->carry(site("x"), Destination(rules, "l"), {{"k"}}));
  REQUIRE(versions("b").size() == 1);
  const std::vector<std::string> late = requests;
  REQUIRE(drop("x", id));
  agree();
  for (const std::string& request : late) REQUIRE(loop.run(serve("y", request)));
  EXPECT(versions("y").empty());
}

TEST_CASE_FIXTURE(Sites, "a lock brings back what the other side has removed") {
  const std::string data = sample(20'000), id = write("x", data);
  agree();
  REQUIRE(drop("x", id));
  lock("y", id, {.legal_hold = true});
  agree();
  EXPECT(body("x") == data);
  EXPECT(drop("x", id).is(ErrorCode::kDenied));
  lock("x", id, {.legal_hold = false});
  REQUIRE(drop("x", id));
  agree();
  EXPECT(versions("y").empty());
}

TEST_CASE_FIXTURE(Sites, "a removal that a lock refuses makes the links send the version again") {
  const std::string id = write("x", "v");
  agree();
  REQUIRE(drop("x", id));
  lock("y", id, {.legal_hold = true});
  const RegisterKey head = head_key(site("y")->space, "k");
  const Rank locked = loop.run(registers.read(head, false, {}, later())).value().rank;
  send("x");
  EXPECT(locked < loop.run(registers.read(head, false, {}, later())).value().rank);
}

TEST_CASE_FIXTURE(Sites, "a grave changes when the lock that outweighed it has ended") {
  auto grave = [this](uint64_t order) {
    return loop.run(store->linked().find(site("x"), "k", order, later())).value().grave.value();
  };
  const std::string id = write("x", "v");
  agree();
  const uint64_t order = info("x", id).order;
  REQUIRE(drop("x", id));
  lock("y", id, {.legal_hold = true});
  send("x");
  lock("y", id, {.legal_hold = false});
  REQUIRE(versions("y").size() == 1);
  REQUIRE(!grave(order).has_holds());
  send("y");
  EXPECT(grave(order).has_holds());  // only a change makes a link send it again
  agree();
  EXPECT(versions("y").empty());
}

TEST_CASE_FIXTURE(Sites,
                  "a version that a lock brings back has the tags that it was removed with") {
  const std::string id = write("x", "v");
  agree();
  REQUIRE(loop.run(store->set_tags(site("x"), "k", id, {{"t", "last"}}, later())));
  REQUIRE(drop("x", id));
  lock("y", id, {.legal_hold = true});
  agree();
  EXPECT(info("x", id).tags == info("y", id).tags);
  EXPECT(info("x", id).tags.contains("t"));
}

TEST_CASE_FIXTURE(Sites, "who bypasses governance has decided for both sides") {
  const std::string id = write("x", "v");
  lock("x", id, {Retention::kGovernance, in_an_hour()});
  agree();
  EXPECT(drop("y", id).is(ErrorCode::kDenied));
  REQUIRE(drop("x", id, true));
  agree();
  EXPECT(versions("y").empty());
}

TEST_CASE_FIXTURE(Sites, "a copy keeps no link state of its source") {
  REQUIRE(loop.run(store->buckets().set("y", "object-lock", "Enabled COMPLIANCE 1 days", later())));
  const std::string id = write("x", "v");
  agree();
  CopyRequest request;
  request.source_bucket = request.bucket = site("y");
  request.source_key = request.key = "k";
  const ObjectInfo copy = loop.run(store->copy(std::move(request), later())).value();
  EXPECT((!copy.replica && copy.version_id != id));
  EXPECT(
      !loop.run(store->linked().current(site("y"), "k", later())).value()->has_default_retention());
  agree();
  EXPECT(versions("x").size() == 2);
}

TEST_CASE_FIXTURE(Sites, "the tags that have seen more changes win") {
  const std::string id = write("x", "v");
  agree();
  auto tag = [&](const char* at, const char* value) {
    REQUIRE(loop.run(store->set_tags(site(at), "k", id, {{"t", value}}, later())));
  };
  tag("x", "1"), tag("x", "2"), tag("y", "3");
  EXPECT(differences("y") == std::vector<std::string>{"tags differ"});
  agree();
  EXPECT(info("y", id).tags.at("t") == "2");
  tag("y", "4");
  agree();
  EXPECT(info("x", id).tags.at("t") == "4");
}

TEST_CASE_FIXTURE(Sites, "an object from before versions stays the version null") {
  REQUIRE(put("k", "old"));
  REQUIRE(loop.run(store->buckets().set("b", "versioning", "Enabled", later())));
  write("b", "new");
  REQUIRE(send("b").outcome.kind == Kind::kTaken);  // to x
  EXPECT(versions("x") == versions("b"));
  EXPECT(info("x", "null").size == 3);
}

TEST_CASE_FIXTURE(Sites, "two objects from before versions are a conflict, and both stay") {
  REQUIRE(put("k", "of b"));
  b = loop.run(store->buckets().create({"c", "owner", "us-east-1"}, later())).value();
  REQUIRE(put("k", "of c", {}, "another"));
  for (const char* name : {"b", "c"})
    REQUIRE(loop.run(store->buckets().set(name, "versioning", "Enabled", later())));
  REQUIRE(send("b").outcome.kind == Kind::kTaken);
  EXPECT(send("c").outcome.kind == Kind::kRefused);
  EXPECT(body("x") == "of b");
}

TEST_CASE_FIXTURE(Sites, "a default retention binds where a version arrives, and only there") {
  std::string mode;
  SUBCASE("compliance") { mode = "COMPLIANCE"; }
  SUBCASE("governance") { mode = "GOVERNANCE"; }
  REQUIRE(
      loop.run(store->buckets().set("y", "object-lock", "Enabled " + mode + " 1 days", later())));
  const std::string early = write("x", "1"), late = write("x", "2");
  for (const char* from : {"x", "y"}) REQUIRE(send(from).outcome.kind == Kind::kTaken);
  EXPECT(retention_name(info("y", early).lock.mode) == mode);
  EXPECT(info("x", early).lock.empty());
  lock("x", early, {Retention::kGovernance, in_an_hour(), {}});
  REQUIRE(drop("x", early, true));
  for (const char* from : {"x", "y"}) REQUIRE(send(from).outcome.kind == Kind::kTaken);
  EXPECT((versions("x").size() == 1 && versions("y").size() == 2));
  EXPECT((differences("x").empty() && differences("y").empty()));

  registers.wall_clocks[0].ms = in_an_hour().ms + ms_of(std::chrono::hours(24));
  REQUIRE(drop("x", late));
  agree();
  EXPECT(versions("y").empty());
}

TEST_CASE_FIXTURE(Sites, "a lock brings back a version that a default retention has kept") {
  REQUIRE(loop.run(store->buckets().set("y", "object-lock", "Enabled COMPLIANCE 1 days", later())));
  const std::string id = write("x", "v");
  send("x");
  REQUIRE(drop("x", id));
  send("x");
  lock("y", id, {Retention::kNone, {}, true});
  agree();
  EXPECT(body("x") == "v");
}

TEST_CASE_FIXTURE(Sites, "an offer that lacks a change from here makes the links send that again") {
  rows::LinkRules rules;
  *rules.add_rules() = rule;
  REQUIRE(
      loop.run(store->buckets().set("y", kReplicationSetting, rules.SerializeAsString(), later())));
  const std::string id = write("x", "v");
  send("x");
  auto rank = [this] {
    return loop.run(registers.read(head_key(site("y")->space, "k"), false, {}, later()))
        .value()
        .rank;
  };
  lock("y", id, {Retention::kCompliance, in_an_hour(), {}});
  const Rank locked = rank();
  send("x");
  EXPECT(locked < rank());
  agree();
  const Rank agreed = rank();
  send("x");
  EXPECT(rank() == agreed);
}

TEST_CASE_FIXTURE(Sites, "a backup only notes a removal") {
  REQUIRE(loop.run(store->buckets().set("y", kKeepRemovedSetting, "1000", later())));
  const std::string id = write("x", "v"), marker = drop("x", std::nullopt).value().version_id;
  send("x");
  REQUIRE(drop("x", marker));
  REQUIRE(drop("x", id));
  REQUIRE(send("x").outcome.kind == Kind::kTaken);
  EXPECT(body("y") == "v");
  EXPECT(loop.run(store->linked().current(site("y"), "k", later())).value()->removed_ms() != 0);
  EXPECT(differences("x").empty());
}

TEST_CASE_FIXTURE(Sites, "a backup tells a late offer from a version that is back at its source") {
  REQUIRE(loop.run(store->buckets().set("y", kKeepRemovedSetting, "1000", later())));
  auto is_noted = [this] {
    return loop.run(store->linked().current(site("y"), "k", later())).value()->removed_ms() != 0;
  };
  const std::string id = write("x", "v");
  send("x");
  const std::vector<std::string> late = requests;
  REQUIRE(drop("x", id));
  send("x");
  for (const std::string& request : late) REQUIRE(loop.run(serve("y", request)));
  EXPECT(is_noted());
  rows::HeadRow restored = *loop.run(store->linked().current(site("y"), "k", later())).value();
  restored.set_arrived_ms(in_an_hour().ms);
  REQUIRE(loop.run(store->linked().offer(site("y"), "k", restored, later())));
  EXPECT(!is_noted());
}

TEST_CASE_FIXTURE(Sites, "a key without the right to delete removes nothing") {
  const std::string id = write("x", "v");
  agree();
  rights = [](LinkRight right, std::string_view) { return right != LinkRight::kDelete; };
  REQUIRE(drop("x", id));
  const Carried result = send("x");
  EXPECT(result.outcome.kind == Kind::kRefused);
  EXPECT(result.outcome.said.find("s3:ReplicateDelete") != std::string::npos);
  EXPECT(body("y") == "v");
}

TEST_CASE_FIXTURE(Sites, "a request that is cut or made up is refused") {
  write("x", "v");
  send("x");
  const std::string whole = requests.back();
  for (const std::string& bad : {std::string(), whole.substr(0, whole.size() - 1), whole + "x",
                                 std::string("\xff\xff\xff\xff")})
    EXPECT(loop.run(serve("y", bad)).is(ErrorCode::kInvalid));
}

TEST_CASE_FIXTURE(Sites, "a small request cannot take much memory, or name a key that S3 cannot") {
  auto post = [this](const rows::LinkCall& call) {
    return loop.run(
        serve("y", std::string(loop.run(link_request(call, nullptr, 0).body->next())->view())));
  };
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::TELL);
  rows::LinkItem& item = *call.add_items();
  item.mutable_version()->set_version(std::string(VersionId::kSize, 'v'));
  for (const std::string& key : {std::string("k"), std::string("a\0b", 3), std::string("\xff")}) {
    item.set_key(key);
    rows::LinkAnswer answer;
    REQUIRE(answer.ParseFromString(post(call).value()));
    EXPECT(answer.verdicts(0).kind() ==
           (key == "k" ? rows::LinkVerdict::WANTED : rows::LinkVerdict::REFUSED));
  }
  for (int i = 0; i < 100'000; ++i) item.mutable_version()->add_extents();
  EXPECT(post(call).is(ErrorCode::kInvalid));
}

TEST_CASE_FIXTURE(Sites, "a backup hears of a release with the removal, and sends nothing back") {
  REQUIRE(loop.run(store->buckets().set("y", kKeepRemovedSetting, "1000", later())));
  const std::string id = write("x", "v");
  lock("x", id, {.legal_hold = true});
  send("x");
  lock("x", id, {.legal_hold = false});
  REQUIRE(drop("x", id));
  send("x");
  EXPECT(info("y", id).lock.legal_hold == false);
  requests.clear();
  send("y");
  EXPECT(requests.empty());
}

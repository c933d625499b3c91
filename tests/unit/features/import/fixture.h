// An old store with one bucket "old" in memory, and the parts of an import over one node's store.
// tests/sim/cluster has whole imports under faults.
#pragma once

#include <fmt/core.h>

#include <algorithm>

#include "features/import/core/final_check.h"
#include "features/import/core/names.h"
#include "features/import/core/state_table.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/model/digest.h"
#include "tests/unit/store/objects/fixture.h"

namespace covey {

class OneBucketStore final : public OldStore {
 public:
  struct Version {
    OldVersion listed;
    std::string body;
    std::vector<uint64_t> parts;
    std::map<std::string, std::string> tags;
    bool secret = false;  // as under SSE-C
  };
  explicit OneBucketStore(Clock& clock) : clock_(clock) {}

  std::map<std::string, std::vector<Version>> keys;  // the current version first
  OldSettings bucket_settings{{"versioning", "Enabled"}};
  size_t page_keys = 1000;
  bool backwards = false;  // it lists the keys in falling order
  std::string unlisted;    // a key that only the listing of current objects shows
  OldCount counted;
  Duration silent_for{0};
  size_t opens = 0, opens_allowed = SIZE_MAX, describes = 0;

  Version& write(const std::string& key, std::string id, std::string body, int64_t ms,
                 std::vector<uint64_t> parts = {}) {
    Version version{{std::move(id), false, body.size(), md5(body), {ms}}, body, parts};
    std::string md5s;
    for (size_t at = 0; const uint64_t size : parts)
      md5s += digest(DigestKind::kMd5, body.substr(at, size)), at += size;
    if (!parts.empty()) version.listed.etag = fmt::format("{}-{}", md5(md5s), parts.size());
    std::vector<Version>& all = keys[key];
    std::erase_if(all, [&](const Version& one) { return one.listed.id == version.listed.id; });
    return *all.insert(all.begin(), std::move(version));
  }

  Task<Result<std::vector<OldBucket>>> buckets() override {
    co_return std::vector<OldBucket>(1, OldBucket{"old", {1234}});
  }
  Task<Result<OldSettings>> settings(std::string) override { co_return bucket_settings; }
  Task<Status> bring_users() override { co_return Status(); }
  Task<Result<OldPage>> list(std::string, bool versions, std::string cursor, size_t) override {
    std::vector<OldKey> all;
    for (const auto& [key, kept] : keys)
      if (!versions || key != unlisted) all.push_back(listed(key));
    if (backwards) std::reverse(all.begin(), all.end());
    OldPage page;
    size_t at = cursor.empty() ? 0 : std::stoul(cursor);
    for (; at < all.size() && page.keys.size() < page_keys; ++at) page.keys.push_back(all[at]);
    if (at < all.size()) page.next = std::to_string(at);
    co_return page;
  }
  Task<Result<OldKey>> look_up(std::string, bool, std::string key) override {
    co_return key == unlisted ? OldKey() : listed(key);
  }
  Task<Result<OldCount>> count(std::string) override { co_return counted; }
  Task<Result<OldObject>> describe(OldName name, bool with_body) override {
    ++describes;
    CO_TRY(const Version* version, find(name));
    OldObject object;
    object.row.mutable_tags()->insert(version->tags.begin(), version->tags.end());
    object.row.set_parts(static_cast<uint32_t>(version->parts.size()));
    if (with_body) object.body = version->body;
    co_return object;
  }
  Task<Result<std::unique_ptr<BodyReader>>> open(OldName name, uint64_t first,
                                                 uint64_t length) override {
    co_await clock_.sleep(silent_for + std::chrono::milliseconds(1));
    if (opens >= opens_allowed) co_return fail(ErrorCode::kUnavailable, "away");
    ++opens;
    CO_TRY(const Version* version, find(name));
    co_return memory_body_reader(Blob::copy(version->body.substr(first, length)));
  }
  Task<Result<std::vector<uint64_t>>> part_sizes(OldName name, uint32_t) override {
    CO_TRY(const Version* version, find(name));
    co_return version->parts;
  }
  Task<Result<std::unique_ptr<OldChanges>>> follow() override {
    co_return fail(ErrorCode::kNotImplemented);
  }
  void interrupt() override {}

 private:
  static std::string md5(const std::string& bytes) {
    return hex_encode(digest(DigestKind::kMd5, bytes));
  }
  OldKey listed(const std::string& key) const {
    OldKey one{key, {}, {}};
    if (const auto known = keys.find(key); known != keys.end())
      for (const Version& version : known->second) one.versions.push_back(version.listed);
    return one;
  }
  Result<const Version*> find(const OldName& name) const {
    const std::string id = name.version == "null" ? "" : name.version;
    if (const auto known = keys.find(name.key); known != keys.end())
      for (const Version& version : known->second) {
        if ((version.listed.id != id && !name.version.empty()) || version.listed.etag != name.etag)
          continue;
        if (version.secret) return fail(ErrorCode::kInvalid, "it is under SSE-C");
        return &version;
      }
    return fail(ErrorCode::kStale, "it has changed");
  }

  Clock& clock_;
};

struct ImportFixture : ObjectsFixture {
  // What one node has while it runs the import.
  struct Runner {
    explicit Runner(ImportFixture& of)
        : ledger(of.host.runtime(), of.registers, import_state_key(of.topology, "1d")),
          pacer(of.host.runtime(), of.scope, of.settings),
          term{of.host.runtime(), of.scope, *of.store, of.settings,
               of.import,         of.old,   ledger,    pacer} {
      REQUIRE(of.loop.run(ledger.take({})));
      REQUIRE(of.loop.run(claims.claim_all()));
    }
    ImportLedger ledger;
    ImportPacer pacer;
    ImportTerm term;
    BucketClaims claims{term};
    OldFollower follower{term};
    NameCopier names{term, claims, follower};
  };

  ImportFixture() {
    registers.add_table(states);
    import->set_id("1d"), import->set_owner("root");
    store->far().old_store = [this](const BucketState&) { return old; };
    runner = std::make_unique<Runner>(*this);
  }
  ~ImportFixture() { loop.run(scope.join()); }

  void pass(bool thorough = false) {
    REQUIRE(loop.run(runner->claims.follow_old_store()));
    runner->names.begin_pass(thorough);
    REQUIRE(loop.run(runner->names.end_pass()));
    runner->names.report();
    b = loop.run(store->buckets().find("old", later(), Freshness::kNow)).value();
  }
  // "key id" of each version, as a listing in pages of `limit` shows them.
  std::vector<std::string> versions(size_t limit = 1000) {
    std::vector<std::string> all;
    ListVersionsRequest request{b};
    request.limit = limit;
    while (true) {
      const ListVersionsResult page = loop.run(store->list_versions(request, later())).value();
      for (const ListedVersion& one : page.versions)
        all.push_back(one.object.key + " " + one.version_id);
      if (!page.truncated) return all;
      request.key_marker = page.next_key, request.version_marker = page.next_version;
    }
  }
  std::vector<std::string> old_versions() const {
    std::vector<std::string> all;
    for (const auto& [key, versions] : old->keys)
      for (const auto& one : versions)
        all.push_back(key + " " + (one.listed.id.empty() ? "null" : one.listed.id));
    return all;
  }
  Result<ObjectInfo> info(std::string key, std::optional<std::string> version = std::nullopt) {
    TRY(GetResult got, loop.run(store->head({b, std::move(key), std::move(version)}, later())));
    return got.info;
  }
  size_t far_versions() {
    const auto all = loop.run(store->list_versions({b}, later())).value().versions;
    return static_cast<size_t>(
        std::count_if(all.begin(), all.end(), [](const auto& one) { return one.far; }));
  }
  std::vector<ImportCheck> check_steps(rows::ImportState::Phase phase, ImportCheck::Depth depth) {
    CheckedImport checked{host.runtime(), *store, *old, {import, {}}, nullptr, depth};
    checked.status.state.set_phase(phase);
    std::vector<ImportCheck> steps;
    do {
      const std::string cursor = steps.empty() ? "" : steps.back().next;
      steps.push_back(loop.run(check_import(checked, cursor)).value());
    } while (!steps.back().next.empty());
    return steps;
  }
  std::vector<std::string> differences(rows::ImportState::Phase phase,
                                       ImportCheck::Depth depth = ImportCheck::Depth::kSample) {
    std::vector<std::string> all;
    for (const ImportCheck& step : check_steps(phase, depth))
      for (const auto& one : step.differences) all.push_back(one.key + ": " + one.what);
    return all;
  }
  // What `finish` would say after the switch.
  std::string refusal_to_finish() {
    CheckedImport checked{host.runtime(), *store, *old, {import, runner->ledger.state}};
    checked.status.state.set_phase(rows::ImportState::OPEN);
    FinalCheck check;
    while (!check.is_done()) REQUIRE(loop.run(check.step(checked)));
    return check.refusal();
  }

  ImportStateTable states;
  ImportSettings settings;
  std::shared_ptr<rows::ImportRow> import = std::make_shared<rows::ImportRow>();
  std::shared_ptr<OneBucketStore> old = std::make_shared<OneBucketStore>(host.clock);
  std::unique_ptr<Runner> runner;
};

using Texts = std::vector<std::string>;

}  // namespace covey

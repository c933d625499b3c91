#include "tests/sim/cluster/import_clients.h"

#include <algorithm>

#include "features/import/core/imports.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kImportedDeadline = 10s;
constexpr Duration kImportedThinkMax = 500ms;
constexpr size_t kImportedOperations = 12;
constexpr const char* kImportDeedNames[] = {"old", "write", "remove", "tag"};

TimePoint imported_deadline(const ImportClients::At& at) {
  return at->clock().after(kImportedDeadline);
}

template <class Answer>
Result<std::string> id_in(const Result<Answer>& answer) {
  if (!answer) return std::unexpected<Error>(answer.error());
  return answer->version_id.empty() ? kOldNull : answer->version_id;
}

SiteVersion shown_as(ObjectInfo info) {
  if (info.version_id.empty()) info.version_id = kOldNull;
  return {std::move(info), false};
}

Task<void> discard(Task<Status> task) { (void)co_await std::move(task); }

bool is_no_object(const Error& error) {
  return error.code == ErrorCode::kNoSuchKey || error.code == ErrorCode::kNoSuchVersion;
}

}  // namespace

Task<void> ImportClients::run(Scope& scope) {
  for (size_t i = 0; i < kImportedOperations; ++i) {
    const auto think = static_cast<int64_t>(rng_.below(kImportedThinkMax.count()));
    const bool go_on = co_await scope.sleep(world_.loop, Duration(think));
    if (!go_on) break;
    At at = world_.pick(rng_);
    if (!at) continue;
    auto bucket = co_await open(at, fmt::format("old-{}", rng_.below(log_.buckets().size())));
    if (!bucket || !at->serving()) continue;
    co_await operate(at, std::move(*bucket), kOldKeys[rng_.below(std::size(kOldKeys))]);
  }
}

// As the gateway does.
Task<Result<OpenBucket>> ImportClients::open(At at, std::string name) {
  CO_TRY(BucketRef bucket, co_await at->objects().buckets().find(name, imported_deadline(at)));
  if (!at->serving()) co_return fail(ErrorCode::kUnavailable, "the node has ended");
  if (bucket->import.closed) {
    CO_TRY(bucket, co_await at->imports().wait_until_open(bucket));
  }
  OpenBucket::Permit permit = [](const BucketState& now) -> Status {
    if (now.import.closed) return fail(ErrorCode::kUnavailable, "the bucket is closed");
    return {};
  };
  co_return OpenBucket(std::move(bucket), std::move(permit));
}

// An id of the old store, or none.
std::optional<std::string> ImportClients::pick_id(const ImportedKey& key) {
  const KeptBucket& bucket = log_.buckets().at(key.first);
  const auto found = bucket.keys.find(key.second);
  if (bucket.versioning == Versioning::kNever || found == bucket.keys.end() || rng_.chance(0.3))
    return std::nullopt;
  return found->second[rng_.below(found->second.size())].id;
}

Task<void> ImportClients::operate(At at, OpenBucket bucket, std::string key) {
  GetRequest request;
  request.bucket = bucket, request.key = key, request.version = pick_id({bucket->name, key});
  const std::optional<std::string> id = request.version;
  const uint64_t shape = rng_.below(10), first = rng_.below(3 * kInlineBytesMax);
  if (shape < 2) request.range = RangeSpec{first, first + rng_.below(20'000), {}};
  if (shape == 2) request.range = RangeSpec{{}, {}, 1 + first};
  if (shape == 3 || shape == 4) request.part_number = static_cast<uint32_t>(1 + rng_.below(2));
  const uint64_t dice = rng_.below(world_.knobs.import.only_readers ? 50 : 100);
  if (dice < 40) {
    (void)co_await read(at, std::move(request));
    co_return;
  }
  if (dice < 50) {
    (void)co_await list(at, bucket.state(), key);
    co_return;
  }
  if (dice < 58) co_return co_await copy(at, bucket, key);
  // A reader makes the body come just now.
  Scope reader;
  if (rng_.chance(0.5)) reader.spawn(discard(read(at, std::move(request))));
  const auto pause = static_cast<int64_t>(rng_.below(kImportedThinkMax.count() / 4));
  co_await world_.loop.sleep(Duration(pause));
  if (at->serving() && dice < 74) co_await put(at, bucket, key);
  if (at->serving() && dice >= 74 && dice < 88) co_await remove(at, bucket, key, id);
  if (at->serving() && dice >= 88) co_await set_tag(at, bucket, key, id);
  co_await reader.join();
}

void ImportClients::judge(const ImportedKey& key, const std::string& wrong) {
  if (!wrong.empty())
    world_.complain(fmt::format("import: {}/{}: {}", key.first, key.second, wrong));
}

// ---- reading

Task<Result<SiteListing>> ImportClients::list(At at, BucketRef bucket, std::string key) {
  ImportLog::Asked asked{{bucket->name, key}, world_.loop.now().ns};
  ListVersionsRequest request;
  request.bucket = bucket, request.prefix = key;
  // Pages are no snapshot, but the judge asks only for what held all the time.
  if (!log_.has_writes() && rng_.chance(0.3)) request.limit = 1 + rng_.below(2);
  std::vector<ListedVersion> versions;
  for (bool more = true; more;) {
    CO_TRY(ListVersionsResult page,
           co_await at->objects().list_versions(request, imported_deadline(at)));
    if (!request.key_marker.empty() && log_.has_writes()) co_return fail(ErrorCode::kConflict);
    versions.insert(versions.end(), page.versions.begin(), page.versions.end());
    more = page.truncated;
    request.key_marker = page.next_key, request.version_marker = page.next_version;
  }
  SiteListing listing;
  for (const ListedVersion& one : versions) {
    SiteVersion& shown = listing.emplace_back();
    shown.marker = one.deletion, shown.info.modified = one.object.modified;
    if (!one.deletion) {
      GetRequest ask;
      ask.bucket = bucket, ask.key = key, ask.version = one.version_id;
      CO_TRY(GetResult got, co_await at->objects().head(std::move(ask), imported_deadline(at)));
      if (got.info.etag != one.object.etag || got.info.modified != one.object.modified)
        co_return fail(ErrorCode::kConflict, "a version is not the one that was listed");
      shown.info = std::move(got.info);
    }
    shown.info.version_id = one.version_id;
  }
  if (at->dead()) co_return fail(ErrorCode::kUnavailable, "the node has died");
  judge(asked.key, log_.of_listing(asked, listing));
  co_return listing;
}

Task<Status> ImportClients::read(At at, GetRequest request) {
  ImportLog::Asked asked{{request.bucket->name, request.key}, world_.loop.now().ns};
  const std::optional<std::string> id = request.version;
  const uint32_t part = request.part_number;
  auto got = co_await at->objects().get(std::move(request), imported_deadline(at));
  if (at->dead()) co_return fail(ErrorCode::kUnavailable, "the node has died");
  world_.trace.line(
      "import: n{} reads {}/{} {:.50}: {}", at->number(), asked.key.first, asked.key.second,
      id.value_or(""),
      got ? fmt::format("write {}", linked_write(got->info)) : to_string(got.error()));
  if (!got && is_no_object(got.error()))
    judge(asked.key, id ? log_.of_missing(asked, *id) : log_.of_current(asked, nullptr));
  if (!got && (is_no_object(got.error()) || got.is(ErrorCode::kDeleteMarker))) co_return Status();
  if (!got) co_return std::unexpected<Error>(got.error());
  const SiteVersion shown = shown_as(got->info);
  if (id && *id != shown.info.version_id) judge(asked.key, "a read names another version");
  judge(asked.key, id ? log_.of_version(asked, shown) : log_.of_current(asked, &shown));
  const ImportDeed* made = log_.made(asked.key, linked_write(shown.info));
  if (!made || got->refused) co_return Status();
  const Status same = co_await read_body(std::move(*got), made->version, part);
  if (same.is(ErrorCode::kBadDigest) && !at->dead())
    judge(asked.key, fmt::format("write {} {}", made->version.write, same.error().message));
  co_return same;
}

// Errors: kBadDigest (these are not the right bytes), and those of the reader.
Task<Status> ImportClients::read_body(GetResult got, KeptVersion version, uint32_t part) {
  // A small body comes with its name, as one piece.
  const bool has_parts = version.multipart && version.size() > kInlineBytesMax;
  if (part > 0 && has_parts && world_.knobs.import.part_sizes) {
    uint64_t first = 0;
    for (size_t i = 0; i + 1 < part && i < version.body.size(); ++i) first += version.body[i].bytes;
    if (part > version.body.size() || got.length != version.body[part - 1].bytes ||
        (got.length > 0 && got.first != first))
      co_return fail(ErrorCode::kBadDigest, fmt::format("has another part {}", part));
  }
  uint64_t done = 0;
  while (got.body) {
    CO_TRY(Blob piece, co_await got.body->next());
    if (piece.empty()) break;
    if (piece.view() != version.bytes(got.first + done, piece.size()))
      co_return fail(ErrorCode::kBadDigest, "has wrong bytes");
    done += piece.size();
  }
  if (done != got.length || (!got.partial && done != version.size()))
    co_return fail(ErrorCode::kBadDigest, "has a body of the wrong length");
  co_return Status();
}

// ---- writing

void ImportClients::record(const At& at, const ImportedKey& key, ImportDeed& deed,
                           Result<std::string> answer) {
  if (at->dead()) answer = fail(ErrorCode::kUnknownOutcome, "the node has died");
  if (answer) deed.returned_ns = world_.loop.now().ns;
  if (answer && deed.version.id.empty()) deed.version.id = *answer;
  deed.without_effect = !answer && (had_no_effect(answer.code()) || is_no_object(answer.error()) ||
                                    answer.is(ErrorCode::kDeleteMarker));
  world_.trace.line("import: n{}: {} {}/{} {:.50} [{} {}], asked at {:.4f}: {}", at->number(),
                    kImportDeedNames[static_cast<size_t>(deed.kind)], key.first, key.second,
                    deed.version.id, deed.version.write, deed.version.tag,
                    static_cast<double>(deed.called_ns) / 1e9,
                    answer ? "ok" : to_string(answer.error()));
}

ImportDeed ImportClients::new_write(const BucketState& bucket) {
  ImportDeed deed;
  deed.called_ns = world_.loop.now().ns;
  if (log_.buckets().at(bucket.name).versioning == Versioning::kEnabled) deed.version.id.clear();
  return deed;
}

Task<void> ImportClients::put(At at, OpenBucket bucket, std::string key) {
  const ImportedKey name{bucket->name, key};
  ImportDeed& deed = log_.add(name, new_write(*bucket));
  deed.version.write = ++last_number_;
  const Chunk chunk{deed.version.write, 0, rng_.below(3 * kInlineBytesMax)};
  deed.version.body.push_back(chunk);
  PutRequest request;
  request.bucket = bucket, request.key = key, request.attributes.owner = "owner";
  request.attributes.user_metadata["w"] = std::to_string(chunk.write);
  ChunkSource body(chunk);
  auto done = co_await at->objects().put(std::move(request), body, imported_deadline(at));
  record(at, name, deed, id_in(done));
}

// Of an object of the old store, from any bucket.
Task<void> ImportClients::copy(At at, OpenBucket bucket, std::string key) {
  const std::string source = fmt::format("old-{}", rng_.below(log_.buckets().size()));
  const KeptBucket& old = log_.buckets().at(source);
  const auto found = old.keys.find(kOldKeys[rng_.below(std::size(kOldKeys))]);
  if (found == old.keys.end()) co_return;
  const KeptVersion& version = found->second[rng_.below(found->second.size())];
  auto from = co_await open(at, source);
  if (!from || version.marker || !at->serving()) co_return;
  const ImportedKey name{bucket->name, key};
  ImportDeed& deed = log_.add(name, new_write(*bucket));
  deed.version.write = ++last_number_, deed.version.body = version.body;
  CopyRequest request;
  request.source_bucket = std::move(*from), request.source_key = found->first;
  if (old.versioning != Versioning::kNever) request.source_version = version.id;
  request.source_conditions.if_match.push_back(version.etag);
  request.bucket = bucket, request.key = key, request.owner = "owner";
  request.replace.emplace().user_metadata["w"] = std::to_string(deed.version.write);
  request.replace->owner = "owner";
  request.replace_tags.emplace();
  ++copies_;
  auto done = co_await at->objects().copy(std::move(request), imported_deadline(at));
  record(at, name, deed, id_in(done));
}

Task<void> ImportClients::remove(At at, OpenBucket bucket, std::string key,
                                 std::optional<std::string> id) {
  const ImportedKey name{bucket->name, key};
  const KeptBucket& old = log_.buckets().at(bucket->name);
  ImportDeed& deed = log_.add(name, new_write(*bucket));
  deed.version.marker = !id && old.versioning != Versioning::kNever;
  if (!deed.version.marker) deed.kind = ImportDeed::Kind::kRemove;
  if (id) deed.version.id = *id;
  DeleteRequest request;
  request.bucket = bucket, request.key = key, request.owner = "owner", request.version = id;
  auto done = co_await at->objects().remove(std::move(request), imported_deadline(at));
  record(at, name, deed, id_in(done));
  if (!done || !id || at->dead()) co_return;
  for (const KeptVersion& one : old.keys.at(key))
    if (one.id == *id && (one.lock.mode != Retention::kNone || one.lock.legal_hold == true))
      judge(name, fmt::format("write {} is locked, and was removed", one.write));
}

Task<void> ImportClients::set_tag(At at, OpenBucket bucket, std::string key,
                                  std::optional<std::string> id) {
  if (!id && bucket->has_versions()) co_return;
  const ImportedKey name{bucket->name, key};
  ImportDeed& deed = log_.add(name, new_write(*bucket));
  deed.kind = ImportDeed::Kind::kTags, deed.version.id = id.value_or(kOldNull);
  std::map<std::string, std::string> tags;
  tags["t"] = deed.version.tag = fmt::format("t{}", ++last_number_);
  auto done =
      co_await at->objects().set_tags(bucket, key, id, std::move(tags), imported_deadline(at));
  record(at, name, deed, id_in(done));
}

}  // namespace covey::sim

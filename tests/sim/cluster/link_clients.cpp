#include "tests/sim/cluster/link_clients.h"

#include <algorithm>

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kSiteDeadline = 10s;
constexpr size_t kSiteOperations = 14;
constexpr size_t kKeysInDoubt = 6;
constexpr size_t kSeedTriesMax = 50;
constexpr size_t kNewestPicked = 2;
constexpr const char* kDeedNames[] = {"write", "marker", "remove", "tags",
                                      "acl",   "retain", "hold",   "release"};

TimePoint site_deadline(const LinkClients::At& at) { return at->clock().after(kSiteDeadline); }

template <class Answer>
Result<std::string> version_in(const Result<Answer>& answer) {
  if (!answer) return std::unexpected<Error>(answer.error());
  return answer->version_id.empty() ? kNullVersion : answer->version_id;
}

}  // namespace

// A version needs time to reach the other sites before clients there can take it up.
Duration LinkClients::think_max() const {
  return std::max<Duration>(world_.knobs.think_max, 600ms);
}

Task<void> LinkClients::run() {
  for (size_t i = 0; i < kSiteOperations; ++i) {
    const auto think = static_cast<uint64_t>(think_max().count());
    co_await world_.loop.sleep(Duration(static_cast<int64_t>(rng_.below(think))));
    At at = world_.pick(rng_);
    if (!at) continue;
    LinkDeed deed;
    deed.site = world_.knobs.links.one_writer ? 0 : rng_.below(sites_.size());
    deed.key = kLinkedKeys[rng_.chance(0.5) ? 0 : rng_.below(std::size(kLinkedKeys))];
    co_await operate(std::move(at), std::move(deed));
  }
}

Task<void> LinkClients::write(At at, std::string key) {
  LinkDeed deed;
  deed.key = std::move(key), deed.called_ns = world_.loop.now().ns;
  co_await put(std::move(at), std::move(deed));
}

Task<void> LinkClients::seed(At at) {
  for (const char* key : kLinkedKeys) {
    LinkDeed deed;
    deed.key = key, deed.called_ns = world_.loop.now().ns;
    const ObjectAttributes attributes = new_write(deed);
    const Chunk chunk{deed.write, 0, 1 + body_bytes()};
    bodies_[deed.write].push_back(chunk);
    for (size_t tries = 0; deed.site < 2 && tries < kSeedTriesMax; ++tries) {
      PutRequest request;
      request.bucket = sites_[deed.site], request.key = key, request.attributes = attributes;
      ChunkSource body(chunk);
      auto done = co_await at->objects().put(std::move(request), body, site_deadline(at));
      if (!done) continue;  // the next try hides this one
      record(at, deed, version_in(done));
      ++deed.site;
    }
    if (deed.site < 2) world_.complain("links: the sites cannot be seeded");
  }
}

// A holder that has just written a key writes it again without asking anybody first. Cut off, it
// keeps that row to itself. No client writes these keys later, which would hide the row.
Task<void> LinkClients::leave_doubts(At at) {
  for (size_t i = 0; i < kKeysInDoubt; ++i) co_await write(at, fmt::format("e/{}", i));
  world_.trace.line("links: n{} is cut off", at->number());
  for (auto& other : world_.nodes)
    if (other->id != at->id()) world_.net.cut_both(at->id(), other->id);
  Scope writes;
  for (size_t i = 0; i < kKeysInDoubt; ++i) writes.spawn(write(at, fmt::format("e/{}", i)));
  co_await writes.join();
}

Task<void> LinkClients::operate(At at, LinkDeed deed) {
  const uint64_t dice = rng_.below(world_.knobs.links.lock ? 130 : 90);
  deed.called_ns = world_.loop.now().ns;
  if (dice < 22) co_return co_await put(at, std::move(deed));
  if (dice < 27) co_return co_await upload(at, std::move(deed));
  if (dice < 34) {
    deed.kind = LinkDeed::Kind::kMarker;
    co_return co_await remove(at, std::move(deed));
  }
  auto picked = co_await pick_version(at, deed.site, deed.key);
  deed.called_ns = world_.loop.now().ns;
  if (picked.is(ErrorCode::kNoSuchKey)) co_return co_await put(at, std::move(deed));
  if (!picked || at->dead()) co_return;
  deed.saw = picked->info;
  if (dice < 40 && !picked->marker) co_return co_await copy(at, std::move(deed));
  // Until the bucket has versions, "null" is one object after the other.
  if (!sites_[deed.site]->has_versions()) co_return;
  deed.version = picked->info.version_id;
  if (dice < 62 || picked->marker) {
    Scope rival;
    if (world_.knobs.links.onward_only && !picked->marker && rng_.chance(0.5))
      rival.spawn(lock_at_other_site(at, deed));
    deed.kind = LinkDeed::Kind::kRemove;
    deed.bypass = world_.knobs.links.lock && rng_.chance(0.6);
    if (world_.knobs.links.retains && !picked->marker) {
      GetRequest there;
      there.bucket = sites_.back(), there.key = deed.key, there.version = deed.version;
      auto found = co_await at->objects().head(std::move(there), site_deadline(at));
      // The log does not know the retention that a write with an unknown outcome has brought.
      deed.was_at_last_site = found.has_value() && picked->info.lock.mode == Retention::kNone;
    }
    co_await remove(at, std::move(deed));
    co_return co_await rival.join();
  }
  if (dice < 90) co_return co_await change_detail(at, std::move(deed));
  co_await change_lock(at, std::move(deed));
}

void LinkClients::record(const At& at, LinkDeed deed, Result<std::string> answer) {
  if (at->dead()) answer = fail(ErrorCode::kUnknownOutcome, "the node has died");
  deed.acknowledged = answer.has_value();
  if (answer) deed.returned_ns = world_.loop.now().ns;
  if (answer && deed.version.empty()) deed.version = *answer;
  world_.trace.line("links: site {} at n{}: {} {} {} [{} {} {} {} {} {}{}], asked at {:.4f}: {}",
                    deed.site, at->number(), kDeedNames[static_cast<size_t>(deed.kind)], deed.key,
                    deed.version, deed.write, deed.tag, deed.acl, retention_name(deed.lock.mode),
                    deed.lock.until.ms,
                    deed.lock.legal_hold.value_or(false) ? "hold"
                    : deed.wanted                        ? kWantedTag
                                                         : "",
                    deed.bypass ? " bypass" : "", static_cast<double>(deed.called_ns) / 1e9,
                    answer ? "ok" : to_string(answer.error()));
  if (answer || !had_no_effect(answer.code())) log_.add(std::move(deed));
}

// ---- new versions

// In some months, so that none ends, whatever the faults do to clocks.
ObjectLock LinkClients::new_retention() {
  ObjectLock lock;
  lock.mode = rng_.chance(0.3) ? Retention::kCompliance : Retention::kGovernance;
  const auto days = static_cast<int64_t>(300 + rng_.below(60));
  lock.until = {world_.loop.wall_now().ms + ms_of(24h * days) + ++last_number_};
  return lock;
}

void LinkClients::add_wanted_tag(LinkDeed& deed, std::map<std::string, std::string>& tags) {
  deed.wanted = world_.knobs.links.by_tag && rng_.chance(0.5);
  if (deed.wanted) tags[kWantedTag] = "1";
}

ObjectAttributes LinkClients::new_write(LinkDeed& deed) {
  ObjectAttributes attributes;
  deed.write = ++last_number_;
  attributes.owner = "owner";
  attributes.user_metadata["w"] = std::to_string(deed.write);
  if (rng_.chance(0.3)) attributes.headers["content-type"] = fmt::format("text/{}", deed.write);
  if (rng_.chance(0.3)) attributes.tags["t"] = deed.tag = fmt::format("t{}", deed.write);
  add_wanted_tag(deed, attributes.tags);
  if (rng_.chance(0.2)) attributes.acl = deed.acl = fmt::format("a{}", deed.write);
  const bool locks = sites_[deed.site]->lock.enabled;
  if (locks && rng_.chance(0.15)) deed.lock = new_retention();
  if (locks && rng_.chance(0.05)) deed.lock.legal_hold = true;
  attributes.lock = deed.lock;
  return attributes;
}

size_t LinkClients::body_bytes() {
  if (rng_.chance(world_.knobs.huge / 2)) return kBlockBytes + rng_.below(kBlockBytes);
  if (rng_.chance(0.35)) return kInlineBytesMax + 1 + rng_.below(50'000);
  if (rng_.chance(0.15)) return kInlineBytesMax - rng_.below(40);  // its head gets a tail
  return rng_.chance(0.05) ? 0 : rng_.below(kInlineBytesMax + 1);
}

Task<void> LinkClients::put(At at, LinkDeed deed) {
  PutRequest request;
  request.bucket = sites_[deed.site], request.key = deed.key;
  request.attributes = new_write(deed);
  const Chunk chunk{deed.write, 0, body_bytes()};
  bodies_[deed.write].push_back(chunk);
  ChunkSource body(chunk);
  auto done = co_await at->objects().put(std::move(request), body, site_deadline(at));
  record(at, std::move(deed), version_in(done));
}

Task<void> LinkClients::upload(At at, LinkDeed deed) {
  CreateUploadRequest begin;
  begin.bucket = sites_[deed.site], begin.key = deed.key;
  begin.attributes = new_write(deed);
  auto begun = co_await at->objects().uploads().create(std::move(begin), site_deadline(at));
  if (!begun) co_return;
  CompleteRequest end;
  end.bucket = sites_[deed.site], end.key = deed.key, end.upload = begun->id;
  const uint32_t parts = rng_.chance(world_.knobs.huge) ? 2 : 1;
  for (uint32_t number = 1; number <= parts; ++number) {
    const Chunk chunk{deed.write, number, number < parts ? kPartBytesMin + 7 : 1 + body_bytes()};
    bodies_[deed.write].push_back(chunk);
    UploadPartRequest part;
    part.bucket = end.bucket, part.key = deed.key, part.upload = begun->id, part.number = number;
    ChunkSource body(chunk);
    auto stored =
        co_await at->objects().uploads().put_part(std::move(part), body, site_deadline(at));
    if (!stored) co_return;
    end.parts.push_back({number, chunk_etag(chunk)});
  }
  auto done = co_await at->objects().uploads().complete(std::move(end), site_deadline(at));
  // A Complete that failed may still be finished by whoever finds it.
  if (!done) done = fail(ErrorCode::kUnknownOutcome, to_string(done.error()));
  record(at, std::move(deed), version_in(done));
}

Task<void> LinkClients::copy(At at, LinkDeed deed) {
  CopyRequest request;
  request.source_bucket = request.bucket = sites_[deed.site];
  request.source_key = deed.key, request.source_version = deed.saw.version_id;
  request.source_conditions.if_match.push_back(deed.saw.etag);
  request.key = deed.key = kLinkedKeys[rng_.below(std::size(kLinkedKeys))];
  request.replace = new_write(deed);
  request.replace_tags = request.replace->tags;
  request.owner = "owner", request.acl = deed.acl, request.lock = deed.lock;
  bodies_[deed.write] = bodies_[linked_write(deed.saw)];
  ++copies_;
  auto done = co_await at->objects().copy(std::move(request), site_deadline(at));
  record(at, std::move(deed), version_in(done));
}

// ---- versions that stand

// A delete marker, if the deed names no version.
Task<void> LinkClients::remove(At at, LinkDeed deed) {
  DeleteRequest request;
  request.bucket = sites_[deed.site], request.key = deed.key, request.owner = "owner";
  if (!deed.version.empty()) request.version = deed.version;
  request.bypass = deed.bypass;
  auto done = co_await at->objects().remove(std::move(request), site_deadline(at));
  record(at, std::move(deed), version_in(done));
}

Task<void> LinkClients::change_detail(At at, LinkDeed deed) {
  Result<ObjectInfo> done = fail(ErrorCode::kInvalid);
  const std::optional<std::string> version = deed.version;
  if (rng_.chance(0.65)) {
    deed.kind = LinkDeed::Kind::kTags;
    std::map<std::string, std::string> tags;
    tags["t"] = deed.tag = fmt::format("t{}", ++last_number_);
    add_wanted_tag(deed, tags);
    done = co_await at->objects().set_tags(sites_[deed.site], deed.key, version, std::move(tags),
                                           site_deadline(at));
  } else {
    deed.kind = LinkDeed::Kind::kAcl;
    deed.acl = fmt::format("a{}", ++last_number_);
    done = co_await at->objects().set_acl(sites_[deed.site], deed.key, version, deed.acl,
                                          site_deadline(at));
  }
  record(at, std::move(deed), version_in(done));
}

Task<void> LinkClients::change_lock(At at, LinkDeed deed) {
  if (rng_.chance(0.55)) {
    deed.kind = LinkDeed::Kind::kRetain;
    const bool lifts = deed.saw.lock.mode != Retention::kNone && rng_.chance(0.3);
    if (!lifts) deed.lock = new_retention();
    deed.bypass = lifts || rng_.chance(0.3);
  } else {
    deed.lock.legal_hold = rng_.chance(deed.saw.lock.legal_hold.value_or(false) ? 0.2 : 0.8);
    deed.kind = *deed.lock.legal_hold ? LinkDeed::Kind::kHold : LinkDeed::Kind::kRelease;
  }
  LockRequest request{sites_[deed.site], deed.key, deed.version, deed.lock, deed.bypass};
  auto done = co_await at->objects().set_lock(std::move(request), site_deadline(at));
  record(at, std::move(deed), version_in(done));
}

// Without removals on the way back, a lock's own change row does not bring its version back.
// REQUIRES: there are two sites.
Task<void> LinkClients::lock_at_other_site(At at, LinkDeed deed) {
  deed.site = 1 - deed.site;
  deed.saw = ObjectInfo();
  co_await change_lock(std::move(at), std::move(deed));
}

// ---- reading

Task<Result<SiteVersion>> LinkClients::describe(At at, size_t site, ListedVersion listed) {
  SiteVersion version;
  version.marker = listed.deletion;
  version.info.key = listed.object.key, version.info.modified = listed.object.modified;
  if (!listed.deletion) {
    GetRequest request;
    request.bucket = sites_[site], request.key = listed.object.key;
    request.version = listed.version_id;
    CO_TRY(GetResult got, co_await at->objects().head(std::move(request), site_deadline(at)));
    version.info = std::move(got.info);
  }
  version.info.version_id = listed.version_id;
  co_return version;
}

// Errors: kNoSuchKey if the key has no version.
Task<Result<SiteVersion>> LinkClients::pick_version(At at, size_t site, std::string key) {
  ListVersionsRequest request;
  request.bucket = sites_[site], request.prefix = std::move(key);
  if (rng_.chance(0.8)) request.limit = kNewestPicked;
  CO_TRY(ListVersionsResult found,
         co_await at->objects().list_versions(std::move(request), site_deadline(at)));
  if (found.versions.empty()) co_return fail(ErrorCode::kNoSuchKey);
  const size_t which = rng_.below(found.versions.size());
  co_return co_await describe(at, site, found.versions[which]);
}

Task<Result<SiteListing>> LinkClients::list(At at, size_t site) {
  ListVersionsRequest request;
  request.bucket = sites_[site];
  CO_TRY(ListVersionsResult found,
         co_await at->objects().list_versions(std::move(request), site_deadline(at)));
  CHECK(!found.truncated);
  SiteListing listing;
  for (const ListedVersion& one : found.versions) {
    CO_TRY(SiteVersion version, co_await describe(at, site, one));
    listing.push_back(std::move(version));
  }
  co_return listing;
}

Task<std::string> LinkClients::examine(At at, size_t site, SiteVersion version) {
  if (version.marker) co_return std::string();
  const ObjectInfo& info = version.info;
  const bool may_have_ended = world_.knobs.links.retains && log_.may_lose_versions(site);
  if (!may_have_ended && !info.lock.empty() &&
      (info.lock.mode != Retention::kNone || *info.lock.legal_hold)) {
    DeleteRequest removal;
    removal.bucket = sites_[site], removal.key = info.key, removal.version = info.version_id;
    removal.bypass = info.lock.mode != Retention::kGovernance || log_.complies(info, site);
    auto done = co_await at->objects().remove(std::move(removal), site_deadline(at));
    if (done) co_return "is locked, and can be removed";
  }
  GetRequest request;
  request.bucket = sites_[site], request.key = info.key, request.version = info.version_id;
  auto got = co_await at->objects().get(std::move(request), site_deadline(at));
  // It has gone since the listing. The next listing shows whether it was free to go.
  if (got.is(ErrorCode::kNoSuchVersion) && log_.may_lose_versions(site)) co_return std::string();
  if (!got) co_return "cannot be read: " + to_string(got.error());
  ChunkCheck check(bodies_[linked_write(info)]);
  while (true) {
    auto piece = co_await got->body->next();
    if (!piece) co_return "has a body that cannot be read: " + to_string(piece.error());
    if (piece->empty()) break;
    if (!check.take(piece->view())) co_return "has wrong bytes";
  }
  co_return check.complete() ? std::string() : "has a body that ends early";
}

}  // namespace covey::sim

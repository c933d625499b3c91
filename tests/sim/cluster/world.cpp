#include "tests/sim/cluster/world.h"

#include <algorithm>
#include <set>

#include "store/table/local_reads_setting.h"
#include "tests/sim/cluster/accounts_load.h"
#include "tests/sim/cluster/at_rest.h"
#include "tests/sim/cluster/available_load.h"
#include "tests/sim/cluster/client.h"
#include "tests/sim/cluster/disks.h"
#include "tests/sim/cluster/endangered.h"
#include "tests/sim/cluster/erasure_load.h"
#include "tests/sim/cluster/events_load.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/import_load.h"
#include "tests/sim/cluster/links_load.h"
#include "tests/sim/cluster/operator.h"
#include "tests/sim/cluster/recovery.h"
#include "tests/sim/cluster/restore_load.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/sizes.h"
#include "tests/sim/cluster/two_dead.h"
#include "tests/sim/cluster/versions_load.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kFormWithin = 3min;
constexpr Duration kWorkWithin = 60min;
constexpr Duration kHealWithin = 5min;
constexpr Duration kEchoes = 2s;
constexpr Duration kSettle = 10s;
constexpr Duration kFoldPaceHealed = 40ms;
constexpr Duration kConvergeWithin = 3min;
constexpr uint64_t kWatchEvery = 16;  // steps of the loop
constexpr uint64_t kEndangeredEvery = 64 * kWatchEvery;
// A change waits for members that are away, and starts anew when it was taken back.
constexpr Duration kChangeWithin = 15min;
constexpr Duration kChangeLook = 1s;
constexpr size_t kAccountOperators = 3;
constexpr uint64_t kSmallBacklogBytes = 2 * kKiB;

void make_gateway(SimNode& node, uint64_t cache_bytes) {
  node.in_service = true;
  node.config.role = NodeRole::kGateway;
  node.config.cache_bytes = cache_bytes;
  if (cache_bytes > 0) node.config.cache_dir = "/cache";
}

// The checks look at rows, too, between the turns of the loop.
void look_up_blocked(World& world, const std::string& row) {
  if (!world.loop.is_in_turn()) return;
  ++world.counts.blocked;
  if (world.forbids_blocking) world.complain("the loop waits for the cold row " + hex_encode(row));
}

}  // namespace

World::World(uint64_t the_seed, const std::string& only, Trace::Print print)
    : seed(the_seed),
      knobs(Knobs::draw(the_seed, only)),
      rng(the_seed),
      trace(loop, print),
      net(loop, rng.split("net")),
      wires(net),
      disks(std::make_unique<Disks>(*this, SimRng(the_seed).split("disks"))) {
  seed_sodium(seed);
  trace.line("seed {}: {}", seed, knobs.describe());
  net.on_arrival(
      [this](const NodeId& from, const NodeId& to, uint8_t service, std::string_view head) {
        trace.message(machine_of(from), machine_of(to), service, head);
      });
  net.on_sealed = [this] {
    if (!knobs.encrypt) complain("a block that is not encrypted travels without TLS");
  };
  net.one_way = [this](const NodeId& from, const NodeId& to) {
    const bool same = machine_of(from) % knobs.sites == machine_of(to) % knobs.sites;
    return same ? Duration(0) : knobs.between_sites * (net.relays(from, to) ? 2 : 1);
  };
  wires.is_hidden = [this](const NodeId& from, const NodeId& to) {
    const size_t site = machine_of(to) % knobs.sites;
    return knobs.nat && site != 0 && site != machine_of(from) % knobs.sites;
  };
  net.relays = [this](const NodeId& a, const NodeId& b) -> std::optional<std::vector<NodeId>> {
    if (!wires.is_hidden(a, b) || !wires.is_hidden(b, a)) return std::nullopt;
    std::vector<NodeId> at_site_0;
    for (size_t i = 0; i < nodes.size(); i += knobs.sites) at_site_0.push_back(nodes[i]->id);
    return at_site_0;
  };
  for (size_t i = 0; i < knobs.machines; ++i) {
    SimNode::Place place{i, knobs.machines, knobs.zones, knobs.partitions};
    nodes.push_back(std::make_unique<SimNode>(net, wires, rng, trace, place));
    nodes.back()->in_service = nodes.back()->wanted = i < knobs.nodes;
    if (i == knobs.roles.arbiter) nodes.back()->config.role = NodeRole::kArbiter;
    if (i == knobs.roles.gateway) make_gateway(*nodes.back(), knobs.roles.cache_bytes);
    for (size_t peer = 1; i == 0 && knobs.peers && peer < knobs.nodes; ++peer)
      nodes.back()->founding_peers.push_back(fmt::format("n{}", peer));
    // Boxes that are bought later come with the newest.
    if (i >= knobs.nodes && knobs.has(Fault::kUpgrade)) nodes.back()->release = kSimNewestRelease;
    if (knobs.reclaim) nodes.back()->config.reclaim_delay = knobs.reclaim_delay;
    nodes.back()->fold_pace = knobs.fold_pace;
    nodes.back()->compresses = knobs.compresses;
    nodes.back()->seek_max = knobs.seek_max;
    nodes.back()->on_blocked = [this](const std::string& row) { look_up_blocked(*this, row); };
    nodes.back()->journal_file_bytes = knobs.journal_file_bytes;
    // A batch may take a quarter of a journal file, and may hold the bodies of two versions.
    nodes.back()->carried_bytes_max = std::min<size_t>(24 * kKiB, knobs.journal_file_bytes / 10);
    nodes.back()->resync_every = knobs.resync_every;
    nodes.back()->sync_sizes = knobs.sync_sizes;
    nodes.back()->sync_turn = knobs.sync_turn;
    if (knobs.large_from) nodes.back()->large_from = *knobs.large_from;
    nodes.back()->audit_pause = knobs.audit_pause;
    nodes.back()->dead_run_rows = knobs.dead_run_rows;
    nodes.back()->reclaim_pause = knobs.reclaim_pause;
    nodes.back()->links = knobs.links.settings;
    nodes.back()->imports = knobs.import.settings;
    nodes.back()->config.upload_expiry = knobs.upload_expiry;
    nodes.back()->config.memory_cap_bytes = knobs.memory_cap_bytes;
    nodes.back()->config.repair_bandwidth = knobs.repair_bandwidth;
    if (knobs.scrub_minutes > 0) {
      const uint32_t minute = local_minute(loop.wall_now());
      nodes.back()->config.scrub_interval = knobs.scrub_interval;
      nodes.back()->config.scrub_hours = {minute, (minute + knobs.scrub_minutes) % (24 * 60)};
    }
    // The loops are not simulated, but with them the store reads whole blocks.
    nodes.back()->config.gateway_loops = nodes.size() == 3 ? 1 : 0;
    if (knobs.small_backlog) nodes.back()->config.event_backlog_bytes = kSmallBacklogBytes;
    nodes.back()->has_aes = i != knobs.without_aes;
    if (!knobs.encrypt) nodes.back()->config.encryption = "off";
    if (knobs.erasure.drawn) nodes.back()->erasure_pause = knobs.erasure.pause;
    nodes.back()->erasure_lead_bytes = knobs.erasure.lead_bytes;
    if (knobs.erasure.crowded) nodes.back()->evict_below_percent = 101;
    if (knobs.erasure.slow_dirs) {
      nodes.back()->config.data_dirs.emplace_back("/data/slow");
      nodes.back()->config.slow_dirs = {1};
    } else if (i == knobs.victim && knobs.has(Fault::kDeadDisk)) {
      nodes.back()->config.data_dirs.emplace_back("/data/second");
    }
    nodes.back()->balances = knobs.balances;
    nodes.back()->on_trouble = [this](const std::string& what) { complain(what); };
    nodes.back()->on_layout = [this](const LayoutState& state) { adopted(state); };
  }
  static const char* kNames[] = {"a", "d/1", "d/2", "d/e/3", "m", "z", "d", "~"};
  for (size_t i = 0; i < knobs.keys; ++i) keys.push_back(kNames[i % std::size(kNames)]);
}

World::~World() = default;

// As soon as any node has adopted it, the victim may get blocks that nobody else gets; and while it
// is on its way there it looks at what it has once, and then the others let go of theirs.
void World::adopted(const LayoutState& state) {
  if (state.epoch < epoch_) return;
  epoch_ = state.epoch;
  auto only = [this](const Layout& layout) {
    return layout.members.size() == 1 && machine_of(layout.members[0].id) == knobs.victim;
  };
  only_victim_ = only(state.current) || (state.next && only(*state.next));
  if (only_victim_) nodes[knobs.victim]->host.disk.faults.misdirect_writes = 0;
}

void World::complain(const std::string& what) {
  if (good_ || trace.prints())
    std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), what.c_str());
  trace.line("VIOLATION: {}", what);
  good_ = false;
}

std::shared_ptr<Incarnation> World::pick(SimRng& from) {
  std::vector<std::shared_ptr<Incarnation>> serving;
  for (auto& node : nodes)
    if (node->in_service && node->serving()) serving.push_back(node->now());
  if (serving.empty()) return nullptr;
  return serving[from.below(serving.size())];
}

// What an object says of itself must fit what was written.
void World::saw_object(const std::string& key, const ObjectInfo& info, int id) {
  if (!history.known(id)) return complain("an object names no write: " + key);
  WriteRecord& write = history.write(id);
  if (write.copy && write.etag.empty()) write.etag = info.etag;
  if (write.key != key) complain("the object of " + write.key + " stands at " + key);
  if (write.etag != info.etag)
    complain(fmt::format("write {} has ETag {} and {}", id, write.etag, info.etag));
  history.saw(key, info.etag);
}

bool World::cut_off(const Incarnation& at) const {
  std::vector<NodeId> reached{at.id()};
  for (size_t i = 0; i < reached.size(); ++i) {
    for (const auto& node : nodes) {
      bool fresh = std::find(reached.begin(), reached.end(), node->id) == reached.end();
      if (fresh && net.linked(reached[i], node->id)) reached.push_back(node->id);
    }
  }
  auto state = at.cluster().layout();
  for (PartitionId p = 0; p < state->current.partitions(); ++p)
    if (replica_sets(*state, p).quorum(reached)) return false;
  return true;
}

std::vector<SimNode*> World::in_service() const {
  std::vector<SimNode*> some;
  for (auto& node : nodes)
    if (node->in_service) some.push_back(node.get());
  CHECK(!some.empty());
  return some;
}

bool World::run() {
  if (form()) {
    if (knobs.import.drawn) {
      import_ = std::make_unique<ImportLoad>(*this, SimRng(seed).split("old store"));
      import_->start();
    }
    Operator admin(*this, rng.split("operator"));
    Scope changes;
    changes.spawn(admin.run(changes));
    if (!knobs.changes.empty()) changes.spawn(admin.keep(changes));
    ErasureLoad erasure(*this, SimRng(seed).split("classes"));
    if (knobs.erasure.drawn) changes.spawn(erasure.run(changes));
    work(true);
    if (import_) import_->calm();
    bool healthy = heal();
    if (healthy && !knobs.changes.empty()) {
      work(false);
      end_changes(admin);
    }
    changes.request_stop();
    bool ended = loop.run_until([&] { return changes.running() == 0; }, kWorkWithin);
    CHECK(ended);
    if (healthy && good_) last_checks(erasure);
  }
  if (import_) import_->stop();
  if (events_) events_->stop();
  if (links_) links_->stop();
  for (auto& node : nodes) loop.run(node->end());
  loop.run_until_idle();
  for (const auto& node : nodes) {
    counts.power_cuts += node->power_cuts, counts.kills += node->kills;
    counts.leased_reads += node->leased_reads;
    counts.misdirected += node->host.disk.misdirected();
    counts.bad_copies += node->bad_copies, counts.fetched_copies += node->fetched_copies;
  }
  check_histories();
  trace.line("hash {:016x}", trace.hash());
  return good_;
}

bool World::formed() const {
  for (SimNode* node : in_service()) {
    if (!node->serving()) return false;
    auto state = node->now()->cluster().layout();
    if (state->joint() || state->current.members.size() != knobs.nodes) return false;
    if (knobs.roles.gateway && state->gateways.empty()) return false;
  }
  return true;
}

bool World::form() {
  for (SimNode* node : in_service()) node->start();
  if (!run_until_joined(*this, [this] { return formed(); }, kFormWithin)) {
    complain("the cluster does not form");
    return false;
  }
  if (knobs.begins_tolerant && !tolerate_two(*this, kFormWithin)) {
    complain("the cluster cannot be set to tolerate two failures");
    return false;
  }
  trace.line("formed");
  Incarnation& first = *nodes[0]->now();
  if (knobs.local_reads) {
    ControlTables& tables = first.storage().accounts().tables();
    (void)loop.run(switch_local_reads(tables, true, first.clock().after(10s)));  // it will spread
  }
  if (with_accounts)
    accounts_ = std::make_unique<AccountsLoad>(*this, SimRng(seed).split("accounts"));
  NewBucket wanted{kSimBucket, "owner", "us-east-1"};
  if (knobs.stale_reads) wanted.settings[kStaleReadsSetting] = "1";
  auto made =
      loop.run(first.objects().buckets().create(std::move(wanted), first.clock().after(10s)));
  if (!made) complain("no bucket can be made: " + to_string(made.error()));
  if (made) bucket = *made;
  if (made && knobs.restore) {
    restore_ = std::make_unique<RestoreLoad>(*this, SimRng(seed).split("ruin"));
    const Status there = loop.run(restore_->set_up());
    if (!there) complain("no bucket can be ruined: " + to_string(there.error()));
    if (!there) return false;
  }
  if (made && knobs.versions) {
    versions_ = std::make_unique<VersionsLoad>(*this, rng.split("versions"));
    Status there = loop.run(versions_->make_bucket());
    if (!there) complain("no bucket with versions can be made: " + to_string(there.error()));
  }
  if (good_ && knobs.links.sites > 0) {
    links_ = std::make_unique<LinksLoad>(*this, SimRng(seed).split("sites"));
    Status there = loop.run(links_->set_up());
    if (!there) complain("no sites can be linked: " + to_string(there.error()));
    if (!there) return false;
    links_->start();
  }
  if (good_ && knobs.events) {
    events_ =
        std::make_unique<EventsLoad>(*this, versions_.get(), links_.get(), rng.split("events"));
    Status there = loop.run(events_->set_up());
    if (!there) complain("no bucket can be subscribed to: " + to_string(there.error()));
    events_->start();
  }
  if (!made || !knobs.available) return made.has_value();
  available_ = std::make_unique<AvailableLoad>(*this, rng.split("available"));
  Status there = loop.run(available_->make_bucket());
  if (!there) complain("no available bucket can be made: " + to_string(there.error()));
  return there.has_value();
}

void World::work(bool with_faults) {
  std::vector<std::unique_ptr<Client>> clients;
  Scope scope;
  for (size_t i = 0; i < knobs.clients; ++i) {
    clients.push_back(std::make_unique<Client>(*this, i, rng.split("client")));
    scope.spawn(clients.back()->run());
  }
  for (size_t i = 0; available_ && i < knobs.clients; ++i) scope.spawn(available_->run());
  for (size_t i = 0; versions_ && i < knobs.clients; ++i) scope.spawn(versions_->run());
  for (size_t i = 0; accounts_ && i < kAccountOperators; ++i) scope.spawn(accounts_->run());
  if (restore_) scope.spawn(restore_->run());
  if (links_) links_->spawn_clients(scope);
  if (import_) import_->spawn_clients(scope);
  Faults trouble(*this, rng.split("faults"));
  Scope faults;
  if (with_faults) faults.spawn(trouble.run(faults));
  only_stalls = knobs.only_stalls && with_faults;
  auto done = [&] {
    watch();
    return scope.running() == 0;
  };
  bool ended = loop.run_until(done, kWorkWithin);
  CHECK(ended);  // each operation has a deadline
  only_stalls = false;
  faults.request_stop();
  ended = loop.run_until([&] { return faults.running() == 0; }, kWorkWithin);
  CHECK(ended);
}

void World::look_for_newer_rows(SimNode& node) {
  if (node.release == kSimNewestRelease || !node.serving()) return;
  // A fault calls this within a turn, but it is no look-up of the node's.
  const bool forbade = std::exchange(forbids_blocking, false);
  const auto blocked = counts.blocked;
  auto rows = node.now()->kv().scan(table_begin(TableId::kHeads), table_end(TableId::kHeads));
  while (rows->valid() && rows->value().find(kNewerMark) == std::string_view::npos) rows->next();
  if (rows->valid()) complain(fmt::format("n{} has a row of a newer release", node.number));
  forbids_blocking = forbade, counts.blocked = blocked;
}

void World::end_upgrade() {
  if (!knobs.has(Fault::kUpgrade)) return;
  for (auto& node : nodes) {
    look_for_newer_rows(*node);
    if (node->release == kSimNewestRelease) continue;
    node->crash(SimNode::Crash::kProcess);
    node->release = kSimNewestRelease;
  }
}

bool World::risen() const {
  std::vector<SimNode*> up = in_service();
  return std::all_of(up.begin(), up.end(), [](SimNode* node) {
    return node->serving() && node->now()->cluster().layout()->level == kSimNewestRelease;
  });
}

bool World::heal() {
  net.heal();
  end_upgrade();
  net.faults = SimNetworkFaults{};
  for (auto& node : nodes) {
    node->host.disk.faults = SimDiskFaults{};
    node->host.disk.crash_after(UINT64_MAX);
    node->fold_pace = std::min(node->fold_pace, kFoldPaceHealed);
    if (node->off() && node->in_service) node->start();
  }
  disks->mend();
  // A write that had failed before may be heard of only now, and its node stops: it is started once
  // more.
  const TimePoint echoes_until = std::max(loop.now(), stall_ends.value_or(loop.now())) + kEchoes;
  std::set<SimNode*> again;
  auto healthy = [this, echoes_until, &again] {
    std::vector<SimNode*> up = in_service();
    for (SimNode* node : up)
      if (node->off() && loop.now() < echoes_until && again.insert(node).second) node->start();
    return std::all_of(up.begin(), up.end(), [](SimNode* node) { return node->serving(); });
  };
  if (!loop.run_until(healthy, kHealWithin)) {
    complain("a node does not serve after the faults ended");
    return false;
  }
  trace.line("healed");
  if (knobs.has(Fault::kUpgrade) &&
      !loop.run_until([&] { return healthy() && risen(); }, kHealWithin)) {
    complain("every node runs the new release, and the cluster does not go on to its level");
    return false;
  }
  // Nobody asks for anything now, so that what each node does by itself is seen.
  for (const TimePoint until = std::max(loop.after(kSettle), echoes_until); loop.now() < until;
       loop.run_for(1s)) {
    look_for_endangered();
    (void)healthy();
  }
  return true;
}

void World::end_changes(const Operator& admin) {
  TimePoint until = loop.after(kChangeWithin);
  while (!admin.conforms() && loop.now() < until) loop.run_for(kChangeLook);
  trace.line("the layout is as wanted: {}", admin.conforms());
  if (!admin.conforms()) complain("a change of the layout does not end: " + admin.why_not());
}

Task<void> World::look_at_everything() {
  Client last(*this, 99, rng.split("last"));
  for (SimNode* node : in_service()) {
    std::shared_ptr<Incarnation> at = node->now();
    if (!at) co_return complain("a node went down after the faults had ended");
    for (const std::string& key : keys) {
      bool read = co_await last.read(at, key, false);
      if (!read) complain("a key cannot be read after the faults ended: " + key);
    }
    bool listed = co_await last.list(at, "", 3);
    if (!listed) complain("the bucket cannot be listed after the faults ended");
    bool written = co_await last.put(at, keys[0], KeyOp::Kind::kPut);
    if (!written) complain("a key cannot be written after the faults ended");
  }
}

void World::look_for_endangered() {
  std::string wrong = good_ ? endangered(*this) : std::string();
  if (good_ && wrong.empty()) wrong = misjudged(*this);
  if (!wrong.empty()) complain(wrong);
}

void World::watch() {
  if (++steps_ % kWatchEvery != 0) return;
  if (accounts_) accounts_->watch();
  if (steps_ % kEndangeredEvery == 0) look_for_endangered();
  for (auto& node : nodes) {
    if (!node->serving()) continue;
    for (const Level& one : node->now()->levels()) {
      uint64_t& most = counts.most[one.name];
      most = std::max(most, one.used);
      if (one.used > one.limit)
        complain(fmt::format("n{} has {} of {}, at most {} are allowed", node->number, one.used,
                             one.name, one.limit));
    }
  }
}

void World::check_conditions_allowed() {
  std::string wrong;
  TimePoint until = loop.after(kConvergeWithin);
  loop.run(available_->check(wrong));
  while (!wrong.empty() && loop.now() < until) {
    loop.run_for(5s);
    loop.run(available_->check(wrong));
  }
  trace.line("available: {} acknowledged, {}", available_->acknowledged(), wrong);
  if (!wrong.empty()) complain("available bucket: " + wrong);
}

void World::check_versions() {
  const std::string wrong = loop.run(versions_->check(pick(rng)));
  if (!wrong.empty()) complain("versions: " + wrong);
}

// Uploads may still expire.
void World::check_sizes() {
  std::set<BucketId> with_versions;
  if (import_) with_versions = import_->with_versions();
  if (restore_) with_versions.insert(restore_->bucket());
  if (versions_) with_versions.insert(versions_->bucket());
  for (size_t i = 0; links_ && i < links_->sites().size(); ++i)
    with_versions.insert(links_->sites()[i]->id);
  std::string wrong = "?";
  for (TimePoint until = loop.after(kConvergeWithin); !wrong.empty() && loop.now() < until;) {
    loop.run_for(1s);
    wrong = loop.run(missized(pick(rng), with_versions, loop.after(kSettle)));
  }
  if (!wrong.empty()) complain("what buckets hold: " + wrong);
}

void World::last_checks(ErasureLoad& erasure) {
  if (import_) import_->check();
  loop.run(look_at_everything());
  if (good_ && accounts_) accounts_->check();
  if (good_ && restore_) restore_->check();
  if (good_ && links_) links_->check();
  if (good_) AtRest(*this).converge();
  if (good_) AtRest(*this).agree_on_cipher();
  if (good_ && available_) check_conditions_allowed();
  if (good_ && versions_) check_versions();
  if (good_ && events_) events_->check();
  if (good_ && links_) links_->check_rest();
  if (knobs.reclaim && good_) {
    AtRest(*this).reclaim(history.copies() + (links_ ? links_->copies() : 0) +
                          (import_ ? import_->copies() : 0) + (restore_ ? restore_->copies() : 0));
    loop.run(look_at_everything());
    if (good_ && versions_) check_versions();
    if (good_ && links_) links_->check();
    if (good_ && import_) import_->check();
    if (good_ && restore_) restore_->check();
  }
  if (good_) AtRest(*this).scrub();
  if (good_ && knobs.erasure.drawn) {
    erasure.check();
    loop.run(look_at_everything());
    const bool is_wide = in_service().front()->now()->cluster().layout()->current.tolerance == 2;
    if (good_ && knobs.two_dead && !is_wide) erasure.undo_all();
  }
  if (good_ && knobs.disks_leave) disks->leave_and_return();
  if (good_) check_sizes();
  if (good_ && knobs.two_dead && !TwoDead(*this).run()) return;
  if (good_ && knobs.two_dead && links_) links_->check();
  if (good_ && knobs.two_dead && import_) import_->check();
  if (good_ && knobs.lose_majority && knobs.erasure.drawn) erasure.undo_all();
  if (good_ && knobs.lose_majority) MajorityLoss(*this).run();
  if (good_ && accounts_) accounts_->check();
  loop.run_for(kSettle);
  AtRest(*this).check_idle();
  if (good_ && links_) links_->check_aged();
}

void World::check_histories() {
  for (auto& [key, ops] : history.ops()) {
    if (history.linearizable(key)) continue;
    complain("the history of " + key + " is not linearizable");
    std::vector<KeyOp> sorted = ops;
    std::stable_sort(sorted.begin(), sorted.end(),
                     [](auto& a, auto& b) { return a.called_ns < b.called_ns; });
    for (const KeyOp& op : sorted) trace.line("  {}", op.describe());
  }
}

}  // namespace covey::sim

#include "tests/sim/cluster/knobs.h"

#include <fmt/format.h>

#include <algorithm>

namespace covey::sim {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using namespace std::chrono_literals;

constexpr const char* kNames[] = {
    "power",      "power-hard",     "power-later",   "power-all", "kill",      "restart",
    "cut",        "cut-one-way",    "clog",          "slow-disk", "bad-write", "bad-sync",
    "bad-read",   "full-disk",      "bit-flip",      "misdirect", "cut-file",  "rot",
    "clock-jump", "clock-drift",    "other-release", "upgrade",   "disk-away", "older-disk",
    "stall",      "no-descriptors", "dead-disk"};
static_assert(std::size(kNames) == static_cast<size_t>(Fault::kCount));

constexpr const char* kChanges[] = {"join",    "drain",        "return",   "remove-dead",
                                    "replace", "zone",         "capacity", "revert",
                                    "role",    "self-healing", "tolerate"};
static_assert(std::size(kChanges) == static_cast<size_t>(Change::kCount));

SimNetworkFaults draw_network(SimRng& rng) {
  SimNetworkFaults network;
  network.delay_max = rng.chance(0.5) ? milliseconds(2) : milliseconds(2 + rng.below(60));
  if (rng.chance(0.3)) network.loss = 0.01 * static_cast<double>(1 + rng.below(8));
  if (rng.chance(0.3)) network.duplicate = 0.1;
  if (rng.chance(0.3)) network.straggle = 0.05;
  network.straggle_max = milliseconds(300 + rng.below(5000));
  return network;
}

// Damages copies of blocks.
bool is_silent(Fault fault) {
  return fault == Fault::kBitFlip || fault == Fault::kMisdirect || fault == Fault::kCutFile ||
         fault == Fault::kDiskAway || fault == Fault::kOlderDisk || fault == Fault::kDeadDisk;
}

// Silent damage needs another good copy.
bool possible(Fault fault, const Knobs& knobs) {
  bool silent = is_silent(fault);
  // Who has rot is replaced, and that takes three copies.
  if (fault == Fault::kRot) return knobs.nodes >= 3;
  bool link = fault == Fault::kCut || fault == Fault::kCutOneWay || fault == Fault::kClog ||
              fault == Fault::kOtherRelease;
  return knobs.nodes > 1 || (!silent && !link);
}

size_t draw_nodes(SimRng& rng) {
  uint64_t dice = rng.below(100);
  if (dice < 70) return 3;
  return dice < 78 ? 1 : dice < 84 ? 2 : dice < 90 ? 4 : 5;
}

// A third of all seeds changes the layout, and then takes longer.
void draw_changes(SimRng rng, const std::string& only, Knobs& knobs) {
  auto named = std::find(std::begin(kChanges), std::end(kChanges), only);
  bool one = named != std::end(kChanges), drawn = rng.chance(0.35);
  if (one || only == "layout") drawn = true;
  if (!one && !only.empty() && only != "layout") return;
  if (!drawn) return;
  for (size_t i = 0, count = 1 + rng.below(4); i < count; ++i) {
    auto which = static_cast<Change>(rng.below(static_cast<uint64_t>(Change::kRole)));
    if (one) which = static_cast<Change>(named - std::begin(kChanges));
    // Before anything else there is nothing to return from or to take back.
    bool second = which == Change::kReturn || which == Change::kRevert;
    if (i == 0 && second) knobs.changes.push_back(rng.chance(0.5) ? Change::kDrain : Change::kJoin);
    knobs.changes.push_back(which);
  }
  knobs.machines = knobs.nodes + 1 + rng.below(2);
  knobs.operations = 15 + rng.below(15);
  knobs.think_max = milliseconds(300 + rng.below(4000));
  // Most begin while the clients are at work, whose faults last half of the time.
  auto busy = knobs.think_max * static_cast<int64_t>(knobs.operations) / 2;
  knobs.change_pause_max = 2 * busy / static_cast<int64_t>(knobs.changes.size());
}

void draw_sync(uint64_t seed, Knobs& knobs) {
  SimRng rows = SimRng(seed).split("unsettled");
  if (rows.chance(0.25)) knobs.sync_sizes.unsettled_rows = 1 + rows.below(4);
  if (rows.chance(0.25)) {
    knobs.sync_sizes.page_rows = 2 + rows.below(15);
    knobs.sync_turn = milliseconds(2 + rows.below(30));
  }
  SimRng logs = SimRng(seed).split("logs");
  if (logs.chance(0.5)) return;
  knobs.large_from = logs.chance(0.7) ? 0 : 1 + logs.below(3);
  if (logs.chance(0.7)) knobs.sync_sizes.log_page_bytes = 16 + logs.below(200);
  if (logs.chance(0.2)) knobs.audit_pause = std::chrono::seconds(10 + logs.below(50));
}

// What the stores of all nodes have in common.
void draw_store(SimRng rng, Knobs& knobs) {
  if (rng.chance(0.25)) {
    knobs.journal_file_bytes = 32 * kKiB;
    knobs.fold_pace = milliseconds(200 + rng.below(4000));
  }
  if (rng.chance(0.5)) knobs.reclaim_pause = milliseconds(300);
  if (rng.chance(0.3)) knobs.upload_expiry = std::chrono::seconds(20);
}

void draw_events(SimRng rng, const std::string& only, Knobs& knobs) {
  knobs.events = rng.chance(0.5) || only == "events";
  knobs.watched = knobs.events && rng.chance(0.2);
  knobs.small_backlog = knobs.events && rng.chance(0.1);
}

void draw_links(SimRng rng, const std::string& only, Knobs& knobs) {
  if (!rng.chance(0.4) && only != "links") return;
  LinkKnobs& links = knobs.links;
  links.sites = rng.chance(0.25) ? 3 : 2;
  links.both_ways = rng.chance(0.6);
  links.removals = rng.chance(links.both_ways ? 0.9 : 0.7);
  links.backup = !links.both_ways && links.removals && rng.chance(0.25);
  links.one_writer = !links.both_ways && rng.chance(0.5);
  links.lock = rng.chance(0.6);
  links.late = rng.chance(0.4);
  links.null_versions = links.late && rng.chance(0.5);
  // Clocks that jump by an hour would end a short grave before a late request has arrived.
  links.short_graves = rng.chance(0.25) && !knobs.has(Fault::kClockJump);
  links.first = rng.chance(0.2);
  if (rng.chance(0.2)) links.bytes_per_second = (knobs.huge > 0 ? 1000 : 50) * kKiB;
  if (rng.chance(0.15)) knobs.small_backlog = true;
  if (links.short_graves) links.settings.grave_time = kShortGraveTime;
  links.settings.tidy_pause = std::chrono::seconds(5);
  if (rng.chance(0.5)) links.settings.behind_after = std::chrono::seconds(1);
  if (knobs.huge == 0 && rng.chance(0.8)) links.settings.piece_bytes = 12 * kKiB;
  links.onward_only = links.sites == 2 && links.both_ways && links.removals && rng.chance(0.3);
  links.lock |= links.onward_only;
  // No subscriber hears of a write from before its subscription.
  links.old_doubts = !links.late && !knobs.events && knobs.nodes >= 3 && rng.chance(0.3);
  links.retains = links.one_writer && links.removals && links.lock && rng.chance(0.7);
  links.by_tag =
      links.one_writer && links.sites == 2 && !links.lock && !links.late && rng.chance(0.8);
  links.seeded = !links.null_versions && !links.by_tag && rng.chance(0.3);
}

void draw_import(SimRng rng, const std::string& only, Knobs& knobs) {
  ImportKnobs& import = knobs.import;
  import.drawn = rng.chance(0.2) || only == "import";
  if (!import.drawn) return;
  for (bool* each : {&import.follow, &import.odd_ids, &import.odd_dates, &import.new_settings,
                     &import.fast, &import.early_clients})
    *each = rng.chance(0.5);
  import.details = rng.chance(0.7), import.part_sizes = rng.chance(0.7);
  import.unsorted = rng.chance(0.3);
  if (rng.chance(0.6)) import.page_keys = 1 + rng.below(3);
  import.way_back = rng.chance(0.6);
  if (rng.chance(0.1)) import.end = ImportKnobs::End::kCancel;
  if (import.way_back && rng.chance(0.25)) import.end = ImportKnobs::End::kBack;
  import.pauses = rng.chance(0.3);
  if (rng.chance(0.5)) import.bytes_per_second = (knobs.huge > 0 ? 200 : 10) * kKiB;
  // The pieces of a body are kept as an upload, which has to outlast their coming. It expires at
  // the next look of a node whose clock is years ahead, as with `versions`.
  if (knobs.versions) import.bytes_per_second = 0, knobs.reclaim_pause = Knobs().reclaim_pause;
  if (import.bytes_per_second > 0 || knobs.has(Fault::kClockJump))
    knobs.upload_expiry = Knobs().upload_expiry;
  import.only_readers = rng.chance(0.15);
  import.strays = knobs.nodes >= 3 && rng.chance(0.5);
  import.settings.pass_pause = std::chrono::seconds(2 + rng.below(28));
  if (rng.chance(0.4)) import.settings.awaited_bytes = 16 * kKiB;
}

void draw_erasure(SimRng rng, const std::string& only, Knobs& knobs) {
  ErasureKnobs& erasure = knobs.erasure;
  erasure.drawn = rng.chance(0.12) || only == "forms";
  if (!erasure.drawn) return;
  // Room for a block that a dead peer never confirms, and for the next one.
  knobs.memory_cap_bytes = std::max<uint64_t>(knobs.memory_cap_bytes, 16 * kMiB);
  erasure.changes = rng.chance(0.5);
  erasure.slow_dirs = rng.chance(0.4);
  erasure.crowded = erasure.slow_dirs && rng.chance(0.5);
  erasure.pause = std::chrono::seconds(1 + rng.below(6));
}

// With two sites, one of them has a quorum of each partition.
void draw_sites(SimRng rng, Knobs& knobs) {
  if (!rng.chance(0.25)) return;
  knobs.sites = rng.chance(0.7) ? 3 : 2;
  knobs.between_sites = milliseconds(5 + rng.below(25));
  // Without site 0 the two others lose each other, so no step may wait for them while it is away.
  const bool needs_two = knobs.two_dead || knobs.lose_majority || knobs.links.old_doubts;
  const bool loses_relay =
      knobs.victim == 0 && std::ranges::count(knobs.changes, Change::kRemoveDead) > 0;
  knobs.nat = knobs.sites == 3 && !loses_relay && !needs_two && rng.chance(0.6);
  // The first look comes after the holders have found their places, as on real nodes.
  knobs.links.settings.tidy_pause *= 3;
}

void draw_roles(SimRng rng, const std::string& only, Knobs& knobs) {
  RoleKnobs& roles = knobs.roles;
  roles.drawn = knobs.nodes >= 3 && (rng.chance(0.15) || only == "role");
  if (!roles.drawn) return;
  if (rng.chance(0.8)) roles.arbiter = rng.below(knobs.nodes);
  for (uint64_t flips = knobs.changes.empty() ? 0 : rng.below(3); flips > 0; --flips) {
    const auto at = static_cast<std::ptrdiff_t>(rng.below(knobs.changes.size()));
    knobs.changes.insert(knobs.changes.begin() + at, Change::kRole);
  }
  if (roles.arbiter && rng.chance(0.5)) return;
  roles.gateway = knobs.machines++;
  if (rng.chance(0.8)) roles.cache_bytes = (rng.chance(0.5) ? 64 : 8192) * kKiB;
}

// Not if the victim is lost permanently, or is the only relay.
void draw_long_outage(SimRng rng, const std::string& only, Knobs& knobs) {
  const bool loses_victim = std::ranges::count(knobs.changes, Change::kRemoveDead) > 0 ||
                            std::ranges::count(knobs.changes, Change::kReplace) > 0;
  if (only == "self-healing") knobs.nat = false;
  if (!only.empty() || knobs.nodes <= 3 || loses_victim || knobs.nat || !rng.chance(0.3)) return;
  const auto at = static_cast<std::ptrdiff_t>(rng.below(knobs.changes.size() + 1));
  knobs.changes.insert(knobs.changes.begin() + at, Change::kLongOutage);
  if (knobs.change_pause_max == Duration(0)) knobs.change_pause_max = 4 * knobs.think_max;
}

// Without an arbiter. Most of these seeds code objects, so that they are converted.
void draw_tolerance(SimRng rng, const std::string& only, Knobs& knobs) {
  const bool has_arbiter =
      knobs.roles.arbiter || std::ranges::count(knobs.changes, Change::kRole) > 0;
  if (only == "tolerate") std::erase(knobs.changes, Change::kTolerate);
  const bool drawn = (only.empty() && rng.chance(0.6)) || only == "tolerate";
  knobs.has_tolerance = drawn && knobs.nodes == kCopiesMax && !has_arbiter;
  if (!knobs.has_tolerance) return;
  knobs.begins_tolerant = rng.chance(0.4);
  for (uint64_t flips = rng.below(3) + (knobs.begins_tolerant ? 0 : 1); flips > 0; --flips) {
    const auto at = static_cast<std::ptrdiff_t>(rng.below(knobs.changes.size() + 1));
    knobs.changes.insert(knobs.changes.begin() + at, Change::kTolerate);
    if (knobs.change_pause_max == Duration(0)) knobs.change_pause_max = 20s + 8 * knobs.think_max;
  }
  if (rng.chance(0.7)) draw_erasure(rng.split("forms"), "forms", knobs);
  if (rng.chance(0.5)) knobs.erasure.lead_bytes = rng.below(4) * kBlockBytes;
  if (!knobs.nat && rng.chance(0.5)) knobs.two_dead = true;
}

}  // namespace

const char* change_name(Change change) { return kChanges[static_cast<size_t>(change)]; }
const char* fault_name(Fault fault) { return kNames[static_cast<size_t>(fault)]; }

Knobs Knobs::draw(uint64_t seed, const std::string& only) {
  SimRng rng = SimRng(seed).split("knobs");
  Knobs knobs;
  knobs.nodes = knobs.machines = draw_nodes(rng);
  if (only == "self-healing") knobs.nodes = knobs.machines = 4 + seed % 2;
  if (only == "tolerate") knobs.nodes = knobs.machines = kCopiesMax;
  knobs.two_dead = SimRng(seed).split("two dead").chance(0.08) || only == "two-dead";
  if (knobs.two_dead) knobs.nodes = knobs.machines = 5;
  knobs.disks_leave = SimRng(seed).split("disks leave").chance(0.15) || only == "disks-leave";
  knobs.zones = rng.chance(0.7) ? knobs.nodes : 1;
  knobs.partitions = rng.chance(0.5) ? 4 : 16;
  knobs.clients = 2 + rng.below(4);
  knobs.operations = 8 + rng.below(12);
  knobs.keys = 2 + rng.below(6);
  knobs.think_max = milliseconds(rng.chance(0.3) ? 20 : 100 + rng.below(1500));
  knobs.large = rng.chance(0.5) ? 0.3 : 0.7;
  knobs.huge = rng.chance(0.1) ? 0.1 : 0;
  knobs.reclaim = rng.chance(0.3);
  knobs.victim = rng.below(knobs.nodes);
  draw_changes(rng.split("changes"), only, knobs);
  knobs.balances = !knobs.changes.empty() && SimRng(seed).split("balance").chance(0.5);
  if (rng.chance(0.5)) knobs.fold_pace = milliseconds(1 + rng.below(40));
  if (rng.chance(0.5)) knobs.reclaim_delay = std::chrono::seconds(4);
  if (rng.chance(0.5)) knobs.resync_every = std::chrono::seconds(90);
  draw_store(SimRng(seed).split("store"), knobs);
  draw_sync(seed, knobs);
  SimRng walks = SimRng(seed).split("walks");
  if (walks.chance(0.5)) knobs.dead_run_rows = 1 + walks.below(2);
  SimRng memory = SimRng(seed).split("memory");
  if (memory.chance(0.25)) knobs.memory_cap_bytes = (8 + memory.below(24)) * kMiB;
  SimRng scrubs = SimRng(seed).split("scrubs");
  if (scrubs.chance(0.2)) {
    knobs.scrub_interval = std::chrono::seconds(10 + scrubs.below(50));
    knobs.scrub_minutes = static_cast<uint32_t>(1 + scrubs.below(5));
  }
  // From a fault every other operation to one in a while.
  auto pace = 0.2 + 0.1 * static_cast<double>(rng.below(30));
  auto think = static_cast<double>(knobs.think_max.count());
  knobs.calm_max = milliseconds(50) + Duration(static_cast<int64_t>(pace * think));
  SimNetworkFaults network = draw_network(rng);
  if (only.empty() || only == "network") knobs.network = network;
  SimRng lines = SimRng(seed).split("lines");
  if ((only.empty() && lines.chance(0.15)) || only == "slow-lines") {
    knobs.network.uplink_bytes_per_second = (4 + lines.below(40)) * 125'000;
    knobs.network.delay_min = milliseconds(5 + lines.below(30));
    knobs.network.delay_max += knobs.network.delay_min;
    if (lines.chance(0.3)) knobs.repair_bandwidth = 2 * knobs.network.uplink_bytes_per_second / 3;
  }
  // None, one, a few, or half of all.
  uint64_t dice = rng.below(10);
  double each = dice == 0 ? 0 : dice < 8 ? 0.12 : 0.5;
  for (size_t i = 0; i < static_cast<size_t>(Fault::kCount); ++i) {
    bool drawn = rng.chance(each);
    if (!only.empty()) drawn = only == kNames[i];
    if (drawn && possible(static_cast<Fault>(i), knobs))
      knobs.faults.push_back(static_cast<Fault>(i));
  }
  knobs.lose_majority =
      knobs.nodes > 2 && (SimRng(seed).split("majority").chance(0.15) || only == "majority");
  if (knobs.has(Fault::kRot)) {
    // Its node cannot mend itself, nor leave in good order: in the end it is replaced.
    std::replace(knobs.changes.begin(), knobs.changes.end(), Change::kRemoveDead, Change::kReplace);
    knobs.changes.push_back(Change::kReplace);
    if (knobs.change_pause_max == Duration(0)) knobs.change_pause_max = std::chrono::seconds(10);
  }
  bool loses_data = std::any_of(knobs.changes.begin(), knobs.changes.end(), [](Change change) {
    return change == Change::kRemoveDead || change == Change::kReplace;
  });
  // What a node takes for an available bucket while it is alone has one copy.
  loses_data |= std::any_of(knobs.faults.begin(), knobs.faults.end(), is_silent);
  knobs.available = SimRng(seed).split("available").chance(0.5) && !loses_data;
  knobs.encrypt = SimRng(seed).split("encrypt").chance(0.6) || only == "encrypt";
  knobs.compresses = SimRng(seed).split("compression").chance(0.4);
  knobs.versions = SimRng(seed).split("versions").chance(0.4) || only == "versions";
  knobs.restore = SimRng(seed).split("restore").chance(0.15);
  knobs.peers = SimRng(seed).split("peers").chance(0.15);
  draw_events(SimRng(seed).split("events"), only, knobs);
  draw_links(SimRng(seed).split("links"), only, knobs);
  draw_import(SimRng(seed).split("import"), only, knobs);
  draw_erasure(SimRng(seed).split("forms"), only, knobs);
  draw_sites(SimRng(seed).split("sites"), knobs);
  draw_roles(SimRng(seed).split("roles"), only, knobs);
  draw_long_outage(SimRng(seed).split("long outage"), only, knobs);
  draw_tolerance(SimRng(seed).split("tolerance"), only, knobs);
  SimRng seeks = SimRng(seed).split("cold rows");
  if (seeks.chance(0.2) || only == "stall") knobs.seek_max = microseconds(100 + seeks.below(3000));
  knobs.only_stalls = only == "stall" && knobs.changes.empty();
  // A journal that is full says SlowDown.
  if (knobs.only_stalls) knobs.journal_file_bytes = 1 * kMiB;
  SimRng reads = SimRng(seed).split("local reads");
  knobs.local_reads = knobs.nodes >= 2 && reads.chance(0.25);
  knobs.stale_reads = knobs.local_reads && reads.chance(0.4);
  SimRng processors = SimRng(seed).split("processors");
  if (knobs.encrypt && processors.chance(0.3)) knobs.without_aes = processors.below(knobs.machines);
  return knobs;
}

bool Knobs::has(Fault fault) const {
  return std::find(faults.begin(), faults.end(), fault) != faults.end();
}

std::string LinkKnobs::describe() const {
  std::string text = fmt::format("{} sites, {}", sites, both_ways ? "both ways" : "one way");
  const std::pair<bool, const char*> all[] = {{removals, "removals"},
                                              {onward_only, "onward only"},
                                              {backup, "backup"},
                                              {one_writer, "one writer"},
                                              {lock, "lock"},
                                              {late, "late"},
                                              {null_versions, "null versions"},
                                              {old_doubts, "old doubts"},
                                              {short_graves, "short graves"},
                                              {first, "first"},
                                              {retains, "default retention"},
                                              {by_tag, "by tag"},
                                              {seeded, "seeded"},
                                              {bytes_per_second > 0, "slow"}};
  for (const auto& [drawn, name] : all)
    if (drawn) text += fmt::format(", {}", name);
  return text;
}

std::string ImportKnobs::describe() const {
  std::string text = end == End::kFinish ? "finished" : end == End::kBack ? "back" : "cancelled";
  const std::pair<bool, const char*> all[] = {{follow, "follow"},
                                              {details, "details"},
                                              {part_sizes, "part sizes"},
                                              {unsorted, "unsorted"},
                                              {odd_ids, "odd ids"},
                                              {odd_dates, "odd dates"},
                                              {new_settings, "new settings"},
                                              {way_back, "way back"},
                                              {fast, "fast"},
                                              {pauses, "pauses"},
                                              {bytes_per_second > 0, "slow"},
                                              {early_clients, "early clients"},
                                              {only_readers, "only readers"},
                                              {strays, "strays"}};
  for (const auto& [on, name] : all)
    if (on) text += fmt::format(", {}", name);
  return text;
}

std::string ErasureKnobs::describe() const {
  return fmt::format("coded{}{}{}", changes ? ", changes" : "", slow_dirs ? ", slow folders" : "",
                     crowded ? ", crowded" : "");
}

std::string RoleKnobs::describe() const {
  std::string text = arbiter ? fmt::format(", n{} is an arbiter", *arbiter) : "";
  if (gateway)
    text += fmt::format(", n{} is a gateway with a cache of {} KiB", *gateway, cache_bytes / kKiB);
  return text;
}

std::string Knobs::describe() const {
  std::string text = fmt::format(
      "{} nodes, {} zones, {} clients x {} operations on {} keys{}; loss {:.2f}, "
      "duplicates {:.2f}, stragglers {:.2f}, delay up to {} us; faults:",
      nodes, zones, clients, operations, keys,
      std::string(reclaim ? ", reclaim" : "") + (available ? ", available" : "") +
          (versions ? ", versions" : "") + (events ? ", events" : "") +
          (small_backlog ? ", small backlog" : "") + (encrypt ? ", encrypted" : ""),
      network.loss, network.duplicate, network.straggle,
      std::chrono::duration_cast<microseconds>(network.delay_max).count());
  for (Fault fault : faults) text += fmt::format(" {}", fault_name(fault));
  if (faults.empty()) text += " none";
  if (network.uplink_bytes_per_second > 0)
    text += fmt::format(", uplinks of {} Mbit/s{}", network.uplink_bytes_per_second / 125'000,
                        repair_bandwidth > 0 ? " with a limit for repair" : "");
  if (scrub_minutes > 0)
    text += fmt::format(", a scrub every {} s for {} min", scrub_interval.count(), scrub_minutes);
  if (sites > 1) text += fmt::format(", {} sites {} ms apart", sites, 2 * ms_of(between_sites));
  if (seek_max > Duration(0)) text += ", cold rows";
  if (large_from) text += fmt::format(", change logs from size {}", *large_from);
  if (sync_turn) text += fmt::format(", pages of {} rows", sync_sizes.page_rows);
  if (compresses) text += ", compressed";
  if (restore) text += ", a restore";
  if (peers) text += ", listed peers";
  if (nat) text += ", two behind NAT";
  text += roles.describe();
  if (begins_tolerant) text += ", two failures are tolerated";
  if (without_aes) text += fmt::format(", n{} lacks AES", *without_aes);
  if (local_reads) text += stale_reads ? ", local and stale reads" : ", local reads";
  if (disks_leave) text += ", then all disks leave and return";
  if (two_dead) text += ", then two nodes die";
  if (lose_majority) text += ", in the end most nodes are lost";
  if (!changes.empty()) text += fmt::format("; {} machines, changes:", machines);
  for (Change change : changes) text += fmt::format(" {}", change_name(change));
  if (links.sites > 0) text += "; links: " + links.describe();
  if (import.drawn) text += "; import: " + import.describe();
  if (erasure.drawn) text += "; forms: " + erasure.describe();
  return text;
}

}  // namespace covey::sim

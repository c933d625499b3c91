// Knobs: everything that a seed decides about a run. Each fault is off in most seeds, so that a run
// which fails shows few suspects, and some seeds have many at once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/core/limits.h"
#include "features/import/core/settings.h"
#include "features/replication/core/settings.h"
#include "store/sync/row_sync.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_rng.h"

namespace covey::sim {

// What goes wrong now and then. Each is drawn by itself; during a run the drawn ones take turns.
enum class Fault : uint8_t {
  kPower,       // a machine loses power: unsynced sectors are lost, kept or older, each for itself
  kPowerHard,   // likewise, and everything unsynced is lost
  kPowerLater,  // likewise, in the middle of one of its next writes, syncs or directory changes
  kPowerAll,    // all machines lose power at once
  kKill,        // a process is killed; its files stay as it left them
  kRestart,     // a process ends in good order and starts again
  kCut,         // a node is cut off from all others, both ways
  kCutOneWay,   // what one node sends to another is lost
  kClog,        // what one node sends to another waits for up to 8 s, then comes in any order
  kSlowDisk,    // operations take up to 60 ms, syncs up to 250 ms more
  kBadWrite,    // a write fails with EIO: the node must stop
  kBadSync,     // a sync fails with EIO: the node must stop
  kBadRead,     // a read fails with EIO
  kFullDisk,    // not a byte is free for a while
  kBitFlip,     // bits of segment files turn over at rest; on one machine per run
  kMisdirect,   // a write to a segment goes elsewhere in its file; on that same machine
  kCutFile,     // a segment file loses its end; on that same machine
  kRot,         // rows of the metadata store at rest fail their checksums; on that same machine
  kClockJump,   // the wall clock jumps by up to an hour, either way
  kClockDrift,  // the monotonic clock runs up to 5 % fast or slow
  kOtherRelease,   // a node restarts as a release of another protocol: only gossip understands it
  kUpgrade,        // a node restarts as a release of the next level, or as the older one again
  kDiskAway,       // a data folder leaves and may return (disks.h); on the machine of kBitFlip
  kOlderDisk,      // an older copy of a data folder takes its place for a while; on that machine
  kStall,          // the disk of one node, or of all, does nothing for up to 12 s
  kNoDescriptors,  // a node can open no file for up to 12 s
  kDeadDisk,       // the second data disk fails all reads and writes; on the machine of kBitFlip
  kCount,
};
const char* fault_name(Fault fault);

// What operators do to a cluster that is in use.
enum class Change : uint8_t {
  kJoin,        // another machine comes
  kDrain,       // a node is to go, and gives up what it has first
  kReturn,      // one that has gone comes back
  kRemoveDead,  // a machine burns down, or seems to, and its node is removed
  kReplace,     // a machine loses all it had, and comes back as another node with its old name
  kZone,        // a node moves to another zone
  kCapacity,    // a node gets a larger or a smaller disk
  kRevert,      // a change under way is taken back
  kRole,        // a data node becomes an arbiter, or the other way; only with RoleKnobs
  kLongOutage,  // a machine is off until self-healing removes its node, and then returns
  kTolerate,    // the cluster is to tolerate two failures, or one again; only with five nodes
  kCount,
};
const char* change_name(Change change);

inline constexpr std::chrono::seconds kShortGraveTime{45};

// Buckets that stand for linked sites, in a line (links_load.h).
struct LinkKnobs {
  size_t sites = 0;            // 0: this seed has no links
  bool both_ways = false;      // else each site sends to the next one only
  bool removals = false;       // removed versions go along
  bool onward_only = false;    // but not back, where all else goes both ways
  bool backup = false;         // the last site keeps them for some days
  bool one_writer = false;     // clients work at the first site only
  bool lock = false;           // all sites have object lock
  bool late = false;           // the links are switched on under load
  bool null_versions = false;  // and so are the versions of the first site
  bool old_doubts = false;     // the first walks miss writes that are in doubt on one node
  bool short_graves = false;   // graves go while the load is on
  bool first = false;          // some prefixes go before the others
  bool retains = false;        // the last site has a default retention of some days
  bool by_tag = false;         // only versions that have had a certain tag go
  bool seeded = false;         // the first two sites got equal objects before they had versions
  uint64_t bytes_per_second = 0;
  LinkSettings settings;
  std::string describe() const;
};

// An import from another store (import_load.h).
struct ImportKnobs {
  bool drawn = false;
  // ---- the old store
  bool follow = false;        // it tells of its changes
  bool details = false;       // its listings show changes of tags and locks
  bool part_sizes = false;    // it tells how an object was uploaded
  bool unsorted = false;      // it does not list by key
  bool odd_ids = false;       // its version ids have any form
  bool odd_dates = false;     // dates are equal, fall, or lie in the future
  bool new_settings = false;  // buckets are made, and their versioning changes, under the import
  size_t page_keys = 1000;
  // ---- the operator
  enum class End { kFinish, kBack, kCancel } end = End::kFinish;  // kCancel: without a switch
  bool way_back = false, fast = false;
  bool pauses = false;  // from before the switch until the clients here have ended
  uint64_t bytes_per_second = 0;
  // ---- here
  bool early_clients = false;  // they wait for the opening
  bool only_readers = false;
  bool strays = false;  // import_strays.h
  ImportSettings settings;
  std::string describe() const;
};

// Storage classes with a profile (erasure_load.h).
struct ErasureKnobs {
  bool drawn = false;
  bool changes = false;    // profiles are taken back and given again, and the work is paused
  bool slow_dirs = false;  // every machine has a slow folder
  bool crowded = false;    // and bodies leave the fast one as soon as they can
  Duration pause{0};       // between passes
  std::optional<uint64_t> lead_bytes;  // so small that nodes wait for each other in a conversion
  std::string describe() const;
};

// Nodes that are no data nodes.
struct RoleKnobs {
  bool drawn = false;
  std::optional<size_t> arbiter;  // the machine that begins as one
  std::optional<size_t> gateway;  // one more machine
  uint64_t cache_bytes = 0;       // of the gateway; 0: it has no cache
  std::string describe() const;
};

struct Knobs {
  // ---- the cluster
  size_t nodes = 3;
  size_t machines = 3;  // with those that may come later
  size_t zones = 3;
  uint32_t partitions = 8;
  size_t sites = 1;           // the machines are dealt out to them
  Duration between_sites{0};  // one way
  bool nat = false;           // only site 0 can be dialled, and relays for the two others
  RoleKnobs roles;
  bool has_tolerance = false;    // it tolerates two failures at some time
  bool begins_tolerant = false;  // from before the load
  bool local_reads = false;      // clients read several times in a row, under leases
  bool stale_reads = false;      // their bucket allows them
  bool compresses = false;       // all buckets compress new objects
  // ---- the load
  size_t clients = 3;
  size_t operations = 12;  // of each client
  size_t keys = 5;
  Duration think_max = std::chrono::milliseconds(400);  // between operations of a client
  double large = 0.3;                                   // bodies that go into blocks
  // What was displaced is given back after a while; before the last checks all of it is gone.
  bool reclaim = false;
  std::chrono::seconds reclaim_delay{30};
  Duration reclaim_pause = std::chrono::seconds(5);
  std::chrono::seconds upload_expiry = std::chrono::hours(24 * 7);
  Duration resync_every = std::chrono::seconds(20);
  // In some seeds so small that every comparison pauses many times, as with millions of rows.
  SyncSizes sync_sizes;
  std::optional<Duration> sync_turn;
  std::optional<uint64_t> large_from;             // so that tiny partitions follow the change logs
  Duration audit_pause = std::chrono::hours(24);  // a short one would hide mistakes of the logs
  // In some seeds so small that walks pause at every few dead rows, and remember them.
  size_t dead_run_rows = WalkLimits().run_rows;
  // Small files of the journal serve again soon, and slow folds still need what stood in them.
  uint64_t journal_file_bytes = 128 * kKiB;
  // In some seeds so small that blocks wait for each other.
  uint64_t memory_cap_bytes = 256 * kMiB;
  bool only_stalls = false;  // no other fault, and no change of the layout
  Duration seek_max{0};      // of a row that is not in memory; 0: all are
  Duration fold_pace{0};     // of each transaction of the metadata store, at most
  // Clients of an available bucket, too (available_load.h). Not where a machine's data is lost for
  // ever or goes bad: of what it took while it was alone there is no other copy.
  bool available = false;
  bool versions = false;  // and of one that keeps versions (versions_load.h)
  bool restore = false;   // a bucket is restored (restore_load.h)
  bool peers =
      false;  // the first node asks the others before it founds a cluster, also after a wipe
  // The buckets have subscribers (events_load.h); among them a watcher; with too little room.
  bool events = false, watched = false, small_backlog = false;
  LinkKnobs links;
  ImportKnobs import;
  ErasureKnobs erasure;
  bool encrypt = false;               // all bodies; their key is rotated now and then
  std::optional<size_t> without_aes;  // the machine whose processor lacks it
  double huge = 0;  // bodies of several blocks; multipart uploads of several parts
  // ---- what goes wrong
  SimNetworkFaults network;  // all the time: loss, duplication, delay (and so reordering)
  uint64_t repair_bandwidth = 0;
  std::chrono::seconds scrub_interval{0};  // of scrubs among the faults
  uint32_t scrub_minutes = 0;  // their hours end so long after the start; 0: no such scrubs
  std::vector<Fault> faults;
  Duration calm_max = std::chrono::milliseconds(1500);  // between two faults
  size_t victim = 0;  // the machine whose disk goes bad silently or is lost: other copies stay good
  bool lose_majority = false;  // at the end, for good
  bool two_dead = false;       // before that, of five nodes; for good or for a while
  bool disks_leave = false;    // at rest, the data folders of all machines leave and return
  // ---- how the layout changes
  std::vector<Change> changes;  // one after the other
  Duration change_pause_max{};
  bool balances = false;  // by bytes, however few there are

  // `only`: a name of a fault or a change, to see it alone ("layout": all changes, "network": loss,
  // delay and the like, "slow-lines": home uplinks); empty: as the seed says.
  static Knobs draw(uint64_t seed, const std::string& only);
  bool has(Fault fault) const;
  std::string describe() const;
};

}  // namespace covey::sim

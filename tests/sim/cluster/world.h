// World: one simulated cluster under one seed, from its formation to the last check.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/history.h"
#include "tests/sim/cluster/knobs.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/cluster/trace.h"

namespace covey::sim {

inline constexpr const char* kSimBucket = "bucket";
// What only the newer release writes, into the metadata of objects.
inline constexpr const char* kNewerMark = "written at the next level";

struct Counts {
  uint64_t ok = 0, refused = 0, missing = 0, not_done = 0, unknown = 0;
  uint64_t cut_off = 0;  // of all: answered in time on the minority's side
  uint64_t power_cuts = 0, kills = 0;
  uint64_t leased_reads = 0, stale_reads = 0;
  uint64_t blocked = 0;  // look-ups that waited for a cold row on the loop
  uint64_t events = 0;   // that subscribers heard
  uint64_t link_requests = 0,
           replicas = 0;  // between sites; versions from another site, in the end
  // Imports that opened; bodies asked of old stores; versions that their check compared, and
  // objects that were read after their end.
  uint64_t switches = 0, old_reads = 0, compared = 0, imported = 0;
  // Damage that was done to data and metadata at rest; copies that were found bad, those fetched in
  // their place, and all that were read at the end and found good.
  uint64_t flips = 0, files_cut = 0, misdirected = 0, rows_spoilt = 0;
  uint64_t bad_copies = 0, fetched_copies = 0, good_copies = 0;
  // Folders that left; blocks that a verdict called readable, and that were looked for.
  uint64_t disks_left = 0, verdicts = 0;
  uint64_t coded_bytes = 0, slow_bytes = 0;  // at the end
  std::map<std::string, uint64_t> most;      // that a node held of something (Level)
  void add(const Counts& other) {
    ok += other.ok, refused += other.refused, missing += other.missing;
    not_done += other.not_done, unknown += other.unknown, cut_off += other.cut_off;
    power_cuts += other.power_cuts, kills += other.kills, events += other.events;
    leased_reads += other.leased_reads, stale_reads += other.stale_reads;
    blocked += other.blocked;
    link_requests += other.link_requests, replicas += other.replicas;
    switches += other.switches, old_reads += other.old_reads;
    compared += other.compared, imported += other.imported;
    flips += other.flips, files_cut += other.files_cut, misdirected += other.misdirected;
    rows_spoilt += other.rows_spoilt, bad_copies += other.bad_copies;
    fetched_copies += other.fetched_copies, good_copies += other.good_copies;
    disks_left += other.disks_left, verdicts += other.verdicts;
    coded_bytes += other.coded_bytes, slow_bytes += other.slow_bytes;
    for (const auto& [name, used] : other.most) most[name] = std::max(most[name], used);
  }
};

class AccountsLoad;
class AvailableLoad;
class Disks;
class EventsLoad;
class ErasureLoad;
class ImportLoad;
class LinksLoad;
class RestoreLoad;
class VersionsLoad;
class Operator;

class World {
 public:
  ~World();

  // `only`: a fault's name, or empty (knobs.h).
  World(uint64_t seed, const std::string& only, Trace::Print print);

  // True: nothing was found wrong. Once.
  bool run();

  // Something is wrong: this seed fails.
  void complain(const std::string& what);
  bool good() const { return good_; }
  // The clients do what they do, under faults or without.
  void work(bool faults);
  // Every key is read, written and listed through every node.
  Task<void> look_at_everything();
  // A process that serves S3; nullptr if none does.
  std::shared_ptr<Incarnation> pick(SimRng& rng);
  // The machines that run, or are to run: never none.
  std::vector<SimNode*> in_service() const;

  // No partition has a quorum among this node and those that it reaches, be it through others: a
  // node may propose to one that has a quorum of its own. A majority of the members says nothing:
  // of four nodes two are a quorum of the partitions that have both.
  bool cut_off(const Incarnation& at) const;

  // What the victim has may be had nowhere else: it is the only member, or about to be, and what
  // is written to it goes to no other disk. Then its disk must not go bad: no store could have that
  // back.
  bool only_victim() const { return only_victim_; }
  // A client saw this object at `key`; its metadata names write `id`.
  void saw_object(const std::string& key, const ObjectInfo& info, int id);

  // A node of the older release must never be given what only the newer one writes.
  void look_for_newer_rows(SimNode& node);

  const uint64_t seed;
  Knobs knobs;
  SimLoop loop;
  SimRng rng;
  Trace trace;
  SimNetwork net;
  SimWires wires;
  std::vector<std::unique_ptr<SimNode>> nodes;
  std::unique_ptr<Disks> disks;
  History history;
  Counts counts;
  std::vector<std::string> keys;
  // As it was when it was made: a gateway may know no newer state, too.
  BucketRef bucket;
  bool forbids_blocking = false;  // the seed fails if counts.blocked would rise
  bool with_accounts = false;     // accounts_load.h
  // The disks stall now, and nothing else goes wrong: no request may fail.
  bool only_stalls = false;
  // Operations in progress wait until then, even if the faults end earlier.
  std::optional<TimePoint> stall_ends;

 private:
  bool form();
  bool formed() const;
  // Ends all faults, and waits until every node serves.
  bool heal();
  // Ends an upgrade that was begun: the cluster goes on to the new level.
  void end_upgrade();
  bool risen() const;
  // Waits until the layout is what it was to be.
  void end_changes(const Operator& admin);
  void check_conditions_allowed();
  void check_versions();
  void check_sizes();
  void last_checks(ErasureLoad& erasure);
  // No node holds more of anything than its limit allows; called at every step.
  void look_for_endangered();
  void watch();
  void check_histories();
  void adopted(const LayoutState& state);

  std::unique_ptr<AvailableLoad> available_;  // nullptr: this seed has none
  std::unique_ptr<VersionsLoad> versions_;    // likewise
  std::unique_ptr<EventsLoad> events_;        // likewise
  std::unique_ptr<LinksLoad> links_;          // likewise
  std::unique_ptr<ImportLoad> import_;        // likewise
  std::unique_ptr<RestoreLoad> restore_;      // likewise
  std::unique_ptr<AccountsLoad> accounts_;    // likewise
  bool good_ = true;
  uint64_t steps_ = 0;
  uint32_t epoch_ = 0;  // the newest that a node has adopted
  bool only_victim_ = false;
};

}  // namespace covey::sim

#include "tests/sim/cluster/at_rest.h"
#include "features/events/core/tables.h"

#include <fmt/format.h>

#include <algorithm>

#include "store/sync/named_blocks.h"
#include "tests/sim/cluster/placement.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kReclaimWithin = 3min;
constexpr size_t kPartsPerUpload = 2;
// A damaged orphan ends its repair after two looks for orphans, which may be hours apart.
constexpr Duration kScrubWithin = 4h;
constexpr size_t kListedAtOnce = 256;
constexpr Duration kIdleWithin = 1min;
constexpr Duration kAgreeWithin = 3min;

// Describes the first row that is no tombstone of a waiting row or of a grave. Empty: there is
// none.
std::string live_row(Kv& kv, TableId table) {
  for (auto row = kv.scan(table_begin(table), table_end(table)); row->valid(); row->next()) {
    const StreamName stream =
        stream_of(Reader(row->key().substr(1)).u16_be(), row->key().substr(kStorePrefixBytes));
    const std::string where = fmt::format("in partition {}, whose floor is {}", stream.partition,
                                          rank_text(committed_floor(kv, stream).value_or(Rank{})));
    auto entry = view_entry(row->value());
    if (table == TableId::kPositions || !entry) return where;
    if (table != TableId::kChanges && entry->tombstone) continue;
    return fmt::format("of rank {}{} {}", rank_text(entry->rank),
                       entry->committed ? "" : ", in doubt,", where);
  }
  return {};
}

}  // namespace

std::string rank_text(const Rank& rank) {
  return fmt::format("{}.{}.{}", rank.ballot.epoch, rank.ballot.counter, rank.seq);
}

std::string AtRest::row_left(const std::vector<TableId>& tables) {
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) continue;
    for (TableId table : tables) {
      if (const std::string row = live_row(node->now()->kv(), table); !row.empty())
        return fmt::format("n{} keeps a row of table {:#x} {}", node->number,
                           static_cast<int>(table), row);
    }
  }
  return {};
}

void AtRest::restart_all() {
  const std::vector<SimNode*> up = world_.in_service();
  for (SimNode* node : up) {
    world_.loop.run(node->stop());
    node->start();
  }
  auto back = [&up] {
    return std::all_of(up.begin(), up.end(), [](SimNode* node) { return node->serving(); });
  };
  if (!world_.loop.run_until(back, kAgreeWithin)) world_.complain("a node does not serve again");
}

// Why not every replica is known to have everything; empty: each is.
std::string AtRest::not_converged() {
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) return fmt::format("n{} is down", node->number);
    const auto resync = node->now()->storage().resync_progress();
    if (resync.behind > 0) return fmt::format("n{} is behind: {}", node->number, resync.why);
    const BlockGaps gaps = node->now()->storage().blocks().repair().checks().gaps();
    if (!gaps.unchecked.empty() || !gaps.lacking.empty())
      return fmt::format("n{} does not vouch for its blocks: {}", node->number, gaps.error);
  }
  return misplaced(world_);
}

void AtRest::converge() {
  TimePoint until = world_.loop.after(kAgreeWithin);
  std::string left = not_converged();
  while (!left.empty() && world_.loop.now() < until) {
    world_.loop.run_for(1s);
    left = not_converged();
  }
  world_.trace.line("converged: {}", left.empty());
  if (!left.empty())
    world_.complain("the replicas do not converge after the faults ended: " + left);
}

// Empty: no node has one.
std::string AtRest::wrong_cipher() {
  const std::optional<size_t> weak = world_.knobs.without_aes;
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) continue;
    const auto layout = node->now()->cluster().layout();
    bool counts = node->number == weak;
    for (const Member& member : layout->current.members)
      counts |= !member.arbiter && machine_of(member.id) == weak;
    for (const GatewayNode& gateway : layout->gateways) counts |= machine_of(gateway.id) == weak;
    const CipherKind used = node->now()->storage().objects().store().encryption().cipher;
    if (used != (counts ? CipherKind::kXChaCha20Poly1305 : CipherKind::kAes256Gcm))
      return fmt::format("n{} gives new bodies {}", node->number, cipher_name(used));
  }
  return {};
}

void AtRest::agree_on_cipher() {
  if (!world_.loop.run_until([this] { return wrong_cipher().empty(); }, kAgreeWithin))
    world_.complain(wrong_cipher());
}

size_t AtRest::garbage(SimNode& node, bool describe) {
  size_t rows = 0;
  auto row = node.now()->kv().scan(table_begin(TableId::kGarbage), table_end(TableId::kGarbage));
  for (; row->valid(); row->next()) {
    rows::GarbageRow garbage;
    (void)garbage.ParseFromArray(row->value().data(), static_cast<int>(row->value().size()));
    RegisterKey key{static_cast<TableId>(garbage.table()), garbage.partition(), garbage.key()};
    auto now = node.now()->storage().rows().registers().local(key);
    ++rows;
    if (describe)
      world_.trace.line("  n{}: garbage of table {} partition {}, the row is {}", node.number,
                        garbage.table(), garbage.partition(),
                        now && now->committed ? "committed" : "not committed");
  }
  return rows;
}

// Parts of uploads, all of which ought to have ended by now, unless they began in the future.
size_t AtRest::parts_left(SimNode& node) {
  if (world_.knobs.upload_expiry > kReclaimWithin || world_.knobs.has(Fault::kClockJump)) return 0;
  size_t rows = 0;
  auto row = node.now()->kv().scan(table_begin(TableId::kParts), table_end(TableId::kParts));
  for (; row->valid(); row->next()) ++rows;
  return rows;
}

// Waits until what nothing refers to any more is gone; what is left is checked afterwards. What a
// copy refers to stays.
void AtRest::reclaim(size_t copies) {
  auto reclaimed = [this, copies] {
    std::vector<SimNode*> up = world_.in_service();
    return std::all_of(up.begin(), up.end(), [&](SimNode* node) {
      return garbage(*node, false) <= copies && parts_left(*node) <= kPartsPerUpload * copies;
    });
  };
  TimePoint until = world_.loop.after(kReclaimWithin);
  bool done = false;
  while (!done && world_.loop.now() < until) {
    world_.loop.run_for(5s);
    done = reclaimed();
  }
  if (!done) {
    world_.complain("what was displaced is not given back");
    for (SimNode* node : world_.in_service()) {
      (void)garbage(*node, true);
      world_.trace.line("  n{}: {} parts of uploads", node->number, parts_left(*node));
    }
  }
  world_.trace.line("reclaimed");
}

// A block that no row names is an orphan. None is judged while a row of its partition lacks its
// manifest, as that of an upload may until it expires (docs/internals/adr/0009-needed-data.md).
static bool waits_for_a_manifest(const std::vector<SimNode*>& up, const BlockKey& block) {
  bool unclear = false;
  for (SimNode* node : up) {
    if (!node->serving()) return false;
    for (NamedBlocks names(node->now()->kv(), block.home); !names.done();) {
      const Result<NamedBlocks::Some> some = names.next();
      if (!some) return false;
      unclear = unclear || some->unclear;
      for (const NamedBlocks::Named& one : some->blocks)
        if (one.id.version == block.id.version) return false;
    }
  }
  return unclear;
}

bool AtRest::scrubbed() const {
  std::vector<SimNode*> up = world_.in_service();
  for (SimNode* node : up) {
    if (!node->serving()) return false;
    BlockLayer& blocks = node->now()->storage().blocks();
    if (blocks.scrub().progress().running) return false;
    if (blocks.service().usage().to_repair == 0) continue;
    bool any = false;
    for (PartitionId home = 0; home < world_.knobs.partitions; ++home) {
      const auto waiting = blocks.service().repairs().waiting(home);
      if (!waiting) return false;
      for (const BlockKey& block : *waiting)
        if (!waits_for_a_manifest(up, block)) return false;
      any = any || !waiting->empty();
    }
    if (!any) return false;
  }
  return true;
}

Task<void> AtRest::read_copies(SimNode& node) {
  std::shared_ptr<Incarnation> at = node.now();
  if (!at) co_return world_.complain("a node went down after the faults had ended");
  SegmentStore& segments = at->storage().blocks().service().segments();
  for (PartitionId home = 0; home < world_.knobs.partitions; ++home) {
    std::optional<BlockId> done;
    for (bool more = true; more;) {
      auto found = segments.index().list(home, done, kListedAtOnce);
      if (!found) co_return world_.complain("blocks cannot be listed: " + to_string(found.error()));
      more = found->size() == kListedAtOnce;
      for (const BlockIndex::Listed& one : *found) {
        BlockKey key{home, one.id};
        auto record = co_await segments.read_record(key);
        done = one.id;
        world_.counts.good_copies += record.has_value();
        if (!record && !record.is(ErrorCode::kNotFound))  // then it was given back meanwhile
          co_return world_.complain(fmt::format("n{} still has a bad copy after a scrub: {}",
                                                node.number, to_string(record.error())));
      }
    }
  }
}

// Of the blocks that are still to be repaired on any node: whose rows name them.
void AtRest::describe_repairs() {
  for (SimNode* node : world_.in_service()) {
    for (PartitionId home = 0; home < world_.knobs.partitions && node->serving(); ++home) {
      auto waiting = node->now()->storage().blocks().service().repairs().waiting(home);
      for (size_t i = 0; waiting && i < waiting->size(); ++i) {
        const BlockId& id = (*waiting)[i].id;
        world_.trace.line("  n{} lacks block {} {} of partition {}", node->number, id.version.hex(),
                          id.index, home);
        for (SimNode* other : world_.in_service())
          for (const auto& [key, value] : other->rows.rows)
            if ((key + value).find(id.version.view()) != std::string::npos)
              world_.trace.line("    n{}: row {}: {}", other->number, hex_encode(key),
                                hex_encode(value));
      }
    }
  }
}

void AtRest::scrub() {
  for (SimNode* node : world_.in_service()) {
    if (!node->rows.damaged.empty())
      world_.complain(fmt::format("n{} still has metadata that is damaged", node->number));
    if (node->serving()) node->now()->storage().blocks().scrub().start();
  }
  TimePoint until = world_.loop.after(kScrubWithin);
  while (!scrubbed() && world_.loop.now() < until) world_.loop.run_for(1s);
  if (!scrubbed()) {
    describe_repairs();
    return world_.complain("what a scrub found is not repaired");
  }
  for (SimNode* node : world_.in_service()) world_.loop.run(read_copies(*node));
  world_.trace.line("scrubbed: {} good copies", world_.counts.good_copies);
  if (world_.good()) converge();
}

// After the clients have gone nothing may be left that waits for anything, or is kept for it. What
// nodes do in the background ends between two looks.
void AtRest::check_idle() {
  std::string busy = "?";
  for (TimePoint until = world_.loop.after(kIdleWithin);
       !busy.empty() && world_.loop.now() < until;) {
    busy.clear();
    for (auto& node : world_.nodes) {
      const size_t calls = node->now() ? node->now()->peers().serving() : 0;
      if (calls > 0) busy += fmt::format(" n{} {} calls served", node->number, calls);
      if (!node->serving()) continue;
      for (const Level& one : node->now()->levels())
        if (one.drains && one.used > 0)
          busy += fmt::format(" n{} {} {}", node->number, one.used, one.name);
    }
    if (!busy.empty()) world_.loop.run_for(100ms);
  }
  if (!busy.empty()) world_.complain("something is never given back:" + busy);
}

}  // namespace covey::sim

#include "store/erasure/copy_classes.h"

#include <set>

#include "store/block/block_loads.h"
#include "store/block/block_rows.h"
#include "store/block/coded_rows.h"
#include "store/objects/tables/keys.h"
#include "store/quorum/replicas.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr Duration kTellCopiesWithin = std::chrono::seconds(5);

}  // namespace

Task<void> CopyClasses::tell() {
  count_ = 0;
  auto all = std::exchange(untold_, {});
  std::set<NodeId> silent;
  for (auto& [home, copies] : all) {
    const Replicas replicas = replicas_of(topology_, home);
    if (replicas.self_in) (void)co_await keep(home, copies);
    for (size_t at = 0; at < copies.size(); at += kErasureItemsMax) {
      ErasureMessage message{ErasureMessage::Kind::kCopyClasses, home};
      message.copies.assign(copies.data() + at,
                            copies.data() + std::min(copies.size(), at + kErasureItemsMax));
      for (const NodeId& node : replicas.others) {
        if (!topology_.alive(node) || silent.contains(node)) continue;
        PeerMessage request;
        request.head = encode_erasure_message(message);
        const auto told = co_await peers_.call(node, PeerService::kErasure, std::move(request),
                                               runtime_.clock.after(kTellCopiesWithin));
        if (!told) silent.insert(node);
      }
    }
  }
}

// Only beside blocks or the row of a coded version: this row goes when they go.
Task<Status> CopyClasses::keep(PartitionId home, std::vector<CopyClass> copies) {
  for (const CopyClass& one : copies) co_await load_version(index_, home, one.version);
  WriteBatch batch;
  for (const CopyClass& one : copies) {
    if (!index_.first_of(home, one.version) && !read_coded_rows(kv_, home, one.version).any())
      continue;
    std::string key = version_row_key(TableId::kCopyClasses, home, one.version);
    key.append(one.holder.view());
    std::string value = std::string(one.owner.view()) + one.storage_class;
    CO_TRY(const std::optional<KvValue> known, kv_.get(key));
    if (!known || known->bytes != value) batch.put(std::move(key), std::move(value));
  }
  co_return batch.empty() ? Status() : kv_.write_unlogged(std::move(batch));
}

Result<std::vector<std::string>> CopyClasses::of(PartitionId home, const VersionId& version) {
  const std::string prefix = version_row_key(TableId::kCopyClasses, home, version);
  std::vector<std::pair<std::string, std::string>> told;  // owner and holder; class
  auto rows = kv_.scan(prefix, prefix_end(prefix));
  for (; rows->valid(); rows->next()) {
    if (rows->value().size() < VersionId::kSize) continue;
    std::string reference(rows->value().substr(0, VersionId::kSize));
    reference.append(rows->key().substr(prefix.size()));
    told.emplace_back(std::move(reference), rows->value().substr(VersionId::kSize));
  }
  TRY_STATUS(rows->status());
  rows.reset();
  std::vector<std::string> classes;
  for (auto& [reference, name] : told) {
    TRY(const std::optional<KvValue> stored,
        kv_.get(register_store_prefix(TableId::kBlockRefs, home) + reference));
    if (!stored) continue;
    TRY(const EntryView entry, view_entry(stored->bytes));
    if (!entry.tombstone) classes.push_back(std::move(name));
  }
  return classes;
}

}  // namespace covey

// LocalRegisters and LocalBlocks: the contracts of store/register and store/block for one node in
// memory, for tests of what stands above them. Every write is chosen at once; refusals, fences and
// the garbage hook are as in the real ones.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "store/block/blocks.h"
#include "store/register/registers.h"

namespace covey {

class LocalRegisters : public Registers {
 public:
  void add_table(const RegisterTable& table) { tables_[table.id()] = &table; }

  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation, TimePoint) override {
    CO_TRY_STATUS(check(key.partition, mutation.fence));
    const RegisterTable& table = *tables_.at(key.table);
    Name name(key.table, key.partition, key.key);
    auto it = rows_.find(name);
    std::optional<std::string> now;
    if (it != rows_.end()) now = it->second;
    std::vector<std::vector<CompanionRow>> companions;
    for (const CompanionRange& range : table.looks_at(key.key, now, mutation))
      companions.push_back(rows_in(key.partition, range));
    CO_TRY(RegisterTable::Write write,
           table.apply_with(key.key, now, remains_[name], companions, mutation));
    remains_[name] = write.tombstone ? write.row : std::string();
    for (const Attachment& row : mutation.attachments) attach(key.partition, row);
    for (const auto& row : write.companions)
      replace({row.table, key.partition, row.key}, row.tombstone, row.row);
    replace(key, write.tombstone, write.row);
    hidden_.erase(name);
    if (write.hidden) hidden_.insert(name);
    co_return write.reply;
  }
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                TimePoint) override {
    CO_TRY_STATUS(check(key.partition, fence));
    ReadResult result;
    Name name(key.table, key.partition, key.key);
    if (auto rank = ranks_.find(name); rank != ranks_.end()) result.rank = rank->second;
    auto it = rows_.find(name);
    if (it == rows_.end()) co_return result;
    result.row = it->second;
    result.hidden = hidden_.contains(name);
    auto place = tables_.at(key.table)->inline_attachment(it->second);
    if (!with_inline || !place) co_return result;
    auto body = attachments_.find({key.partition, place->first, place->second});
    if (body != attachments_.end()) result.attachment = body->second;
    co_return result;
  }
  Task<Result<RangePage>> range(RangeQuery query, TimePoint) override {
    CO_TRY_STATUS(check(query.partition, query.fence));
    RangePage page;
    std::string at = query.begin;
    while (true) {
      auto it = rows_.lower_bound(Name(query.table, query.partition, at));
      if (it == rows_.end() || std::get<0>(it->first) != query.table ||
          std::get<1>(it->first) != query.partition || std::get<2>(it->first) >= query.end) {
        break;
      }
      const std::string& key = std::get<2>(it->first);
      if (!query.with_hidden && hidden_.contains(it->first)) {
        at = key + '\0';
        continue;
      }
      if (page.items.size() == query.limit) {
        page.truncated = true;
        page.next = key;
        break;
      }
      size_t cut = query.delimiter.empty() ? std::string::npos
                                           : key.find(query.delimiter, query.delimiter_from);
      if (cut == std::string::npos) {
        page.items.push_back({key, it->second, false});
        at = key + '\0';
      } else {
        std::string prefix = key.substr(0, cut + query.delimiter.size());
        at = prefix;
        at.back() = static_cast<char>(at.back() + 1);
        page.items.push_back({std::move(prefix), "", true});
      }
    }
    co_return page;
  }
  Task<Status> put_attachments(PartitionId partition, std::vector<Attachment> rows, Fence fence,
                               TimePoint) override {
    CO_TRY_STATUS(check(partition, fence));
    for (const Attachment& row : rows) attach(partition, row);
    co_return Status();
  }
  Task<Result<std::string>> read_attachment(PartitionId partition, VersionId owner,
                                            std::string suffix, TimePoint) override {
    ++attachment_reads;
    auto it = attachments_.find({partition, owner, suffix});
    if (it == attachments_.end()) co_return fail(ErrorCode::kNotFound);
    co_return it->second;
  }
  Task<Status> fence(PartitionId partition, Fence fence, TimePoint) override {
    uint64_t& known = fences_[{partition, fence.bucket}];
    known = std::max(known, fence.generation);
    co_return Status();
  }
  Task<Result<std::vector<WallTime>>> clocks(PartitionId, TimePoint) override {
    co_return wall_clocks;
  }
  Result<LocalState> local(const RegisterKey& key) override {
    LocalState state;
    state.committed = committed;
    auto it = rows_.find(Name(key.table, key.partition, key.key));
    if (it != rows_.end()) state.row = it->second;
    return state;
  }

  std::vector<WallTime> wall_clocks{WallTime{}};
  WriteBatch displaced;   // what on_replace added
  bool committed = true;  // what local() reports
  uint64_t attachment_reads = 0;
  // Everything that was attached to the rows is gone.
  void lose_attachments() { attachments_.clear(); }
  size_t largest_attachment() const {
    size_t most = 0;
    for (const auto& [name, value] : attachments_) most = std::max(most, value.size());
    return most;
  }

 private:
  using Name = std::tuple<TableId, PartitionId, std::string>;
  Status check(PartitionId partition, const Fence& fence) {
    auto it = fences_.find({partition, fence.bucket});
    if (it != fences_.end() && fence.generation < it->second) return fail(ErrorCode::kStale);
    return {};
  }
  std::vector<CompanionRow> rows_in(PartitionId partition, const CompanionRange& range) const {
    std::vector<CompanionRow> rows;
    auto it = rows_.lower_bound(Name(range.table, partition, range.begin));
    const auto end = rows_.lower_bound(Name(range.table, partition, range.end));
    for (; it != end && rows.size() < range.limit; ++it)
      rows.push_back({std::get<2>(it->first), it->second});
    return rows;
  }
  void replace(const RegisterKey& key, bool tombstone, const std::string& row) {
    const Name name(key.table, key.partition, key.key);
    std::optional<std::string> fresh;
    if (!tombstone) fresh = row;
    ++ranks_[name].seq;
    auto old = rows_.find(name);
    if (old != rows_.end())
      tables_.at(key.table)->on_replace(key, {old->second, true}, fresh, displaced);
    if (fresh)
      rows_[name] = *fresh;
    else
      rows_.erase(name);
  }
  void attach(PartitionId partition, const Attachment& row) {
    attachments_[{partition, row.owner, row.suffix}] = row.value.view();
  }
  std::map<TableId, const RegisterTable*> tables_;
  std::map<Name, std::string> rows_;
  std::set<Name> hidden_;
  std::map<Name, Rank> ranks_;  // of tombstones, too
  std::map<Name, std::string> remains_;
  std::map<std::tuple<PartitionId, VersionId, std::string>, std::string> attachments_;
  std::map<std::pair<PartitionId, BucketId>, uint64_t> fences_;
};

class LocalBlocks : public Blocks {
 public:
  Task<Status> put(PartitionId, BlockId id, BlockOwner, Blob payload, TimePoint,
                   PlaceInBody place = {}) override {
    sealed_calls += place.sealed ? 1 : 0;
    blocks[id] = std::string(payload.view());
    co_return Status();
  }
  Task<Result<Blob>> get(PartitionId, BlockId id, uint32_t offset, uint32_t size, TimePoint,
                         CheckedBy = CheckedBy::kChecksums, bool sealed = false) override {
    sealed_calls += sealed ? 1 : 0, read_bytes += size;
    auto it = blocks.find(id);
    if (it == blocks.end() || offset + size > it->second.size())
      co_return fail(ErrorCode::kNotFound);
    co_return Blob::copy(std::string_view(it->second).substr(offset, size));
  }
  Task<bool> lost(PartitionId, std::vector<BlockId> ids, TimePoint) override {
    co_return std::any_of(ids.begin(), ids.end(),
                          [this](const BlockId& id) { return !blocks.contains(id); });
  }
  uint32_t read_step(PartitionId, BlockId) const override { return 256 * 1024; }
  bool has_hard_disks() const override { return on_hard_disk; }
  size_t carried_bytes_max() const override { return carried_bytes; }
  Task<void> prefetch(std::vector<BlockKey> keys) override {
    prefetches.push_back(keys.size());
    co_return;
  }
  Task<Status> drop_local(PartitionId, VersionId version, RefusalTerm) override {
    std::erase_if(blocks, [&](const auto& entry) { return entry.first.version == version; });
    co_return Status();
  }
  void abandon(PartitionId, VersionId version) override {
    std::erase_if(blocks, [&](const auto& entry) { return entry.first.version == version; });
  }
  Usage usage() const override { return {}; }

  std::map<BlockId, std::string> blocks;
  bool on_hard_disk = false;
  size_t carried_bytes = 0, read_bytes = 0;
  std::vector<size_t> prefetches;  // the number of blocks in each
  int sealed_calls = 0;            // puts and gets that would need no TLS
};

}  // namespace covey

#include "store/sync/named_versions.h"

#include "proto/rows.pb.h"
#include "store/objects/tables/garbage_keys.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/register/entry.h"
#include "store/sync/named_blocks.h"

namespace covey {
namespace {

constexpr size_t kNamesPageRows = 256, kNamesPageBlocks = 8192;

struct NamesPage {
  NamedBlocks::Some named;
  bool any_part = false;
  std::string next;  // empty: the range ends here
};

void visit_all(const NamedBlocks::Some& named, const std::function<void(const VersionId&)>& visit) {
  for (const NamedBlocks::Named& one : named.blocks) visit(one.id.version);
  for (const VersionId& object : named.objects) visit(object);
}

Result<NamesPage> garbage_page(Kv& kv, PartitionId home, const std::string& begin,
                               const std::string& end) {
  NamesPage page;
  auto found = kv.scan(begin, end);
  for (size_t seen = 0;
       found->valid() && seen < kNamesPageRows && page.named.blocks.size() < kNamesPageBlocks;
       found->next(), ++seen) {
    rows::GarbageRow garbage;
    std::string_view value = found->value();
    if (!garbage.ParseFromArray(value.data(), static_cast<int>(value.size())))
      return fail(ErrorCode::kCorrupt, "cannot decode a garbage collection record");
    if (garbage.partition() != home) continue;
    NamedData data;
    add_named(garbage, data);
    TRY_STATUS(NamedBlocks(kv, home).add(data, page.named));
  }
  TRY_STATUS(found->status());
  if (found->valid()) page.next = found->key();
  return page;
}

// A block reference keeps the data of its source. Where neither it nor anything else here tells
// which parts of a multipart source those are, every part may be.
//
// A page ends only between two sources. Otherwise it could miss both the new reference and the old
// one when a copy is renamed.
Result<NamesPage> references_page(Kv& kv, SegmentStore& segments, PartitionId home,
                                  const std::string& begin) {
  NamesPage page;
  std::set<VersionId> names;
  std::set<VersionId> owners;  // of references that do not say which versions they keep
  const std::string prefix = register_store_prefix(TableId::kBlockRefs, home);
  std::optional<VersionId> previous;
  auto rows = kv.scan(begin, prefix_end(prefix));
  for (size_t seen = 0; rows->valid(); rows->next(), ++seen) {
    const auto owner = VersionId::from_bytes(rows->key().substr(prefix.size(), VersionId::kSize));
    const bool is_full = seen >= kNamesPageRows || names.size() >= kNamesPageBlocks;
    if (is_full && owner && owner != previous) {
      page.next = prefix + std::string(owner->view());
      break;
    }
    previous = owner;
    TRY(EntryView entry, view_entry(rows->value()));
    if (entry.tombstone || !owner) continue;
    const std::vector<VersionId> told = referenced_versions(entry.row);
    names.insert(*owner);
    names.insert(told.begin(), told.end());
    if (told.empty()) owners.insert(*owner);
  }
  TRY_STATUS(rows->status());
  rows.reset();
  for (const VersionId& owner : owners) {
    NamedBlocks::Some some;
    TRY_STATUS(NamedBlocks(kv, home).add({{}, {{owner, 0}}, false}, some));
    for (const NamedBlocks::Named& one : some.blocks) names.insert(one.id.version);
    if (some.blocks.empty() && !segments.index().first_of(home, owner)) page.any_part = true;
  }
  page.named.objects.assign(names.begin(), names.end());
  return page;
}

Status check_not_stopped(const Scope* scope) {
  if (scope && scope->stop_requested()) return fail(ErrorCode::kCancelled, "this node is stopping");
  return {};
}

}  // namespace

Status add_referenced(Kv& kv, SegmentStore& segments, PartitionId home,
                      const std::vector<SuspectVersion>& suspects, std::set<VersionId>& names) {
  for (std::string next = register_store_prefix(TableId::kBlockRefs, home); !next.empty();) {
    TRY(NamesPage page, references_page(kv, segments, home, next));
    for (const SuspectVersion& one : suspects)
      if ((one.part && page.any_part) ||
          std::binary_search(page.named.objects.begin(), page.named.objects.end(), one.version))
        names.insert(one.version);
    next = std::move(page.next);
  }
  return {};
}

Task<Result<UnknownNames>> visit_named_versions(Loop& loop, const Scope* scope,
                                                SegmentStore& segments, PartitionId home,
                                                std::function<void(const VersionId&)> visit) {
  Kv& kv = segments.index().kv();
  UnknownNames unknown;
  for (NamedBlocks rows(kv, home); !rows.done();) {
    CO_TRY_STATUS(check_not_stopped(scope));
    CO_TRY(const NamedBlocks::Some some, co_await rows.read_next());
    visit_all(some, visit);
    unknown.any = unknown.any || some.unclear;
    co_await loop.yield();
  }
  // In the order in which a row moves: from its table to the queue, and from there to parking.
  std::vector<std::pair<std::string, std::string>> ranges;
  ranges.emplace_back(table_begin(TableId::kGarbage), parked_garbage_begin());
  ranges.emplace_back(parked_garbage_prefix(home), prefix_end(parked_garbage_prefix(home)));
  ranges.emplace_back(register_store_prefix(TableId::kBlockRefs, home), "");
  for (auto& range : ranges) {
    auto next_page = [&] {
      return &range == &ranges.back() ? references_page(kv, segments, home, range.first)
                                      : garbage_page(kv, home, range.first, range.second);
    };
    while (!range.first.empty()) {
      CO_TRY_STATUS(check_not_stopped(scope));
      CO_TRY(NamesPage page, co_await kv.read(next_page));
      visit_all(page.named, visit);
      unknown.any = unknown.any || page.named.unclear;
      unknown.any_part = unknown.any_part || page.any_part;
      range.first = std::move(page.next);
      if (!range.first.empty()) co_await loop.yield();
    }
  }
  co_return unknown;
}

Task<Result<std::set<VersionId>>> named_versions(Loop& loop, const Scope* scope,
                                                 SegmentStore& segments, PartitionId home,
                                                 std::vector<SuspectVersion> suspects) {
  std::set<VersionId> wanted, names;
  for (const SuspectVersion& one : suspects) wanted.insert(one.version);
  const std::function<void(const VersionId&)> keep = [&](const VersionId& version) {
    if (wanted.contains(version)) names.insert(version);
  };
  CO_TRY(const UnknownNames unknown,
         co_await visit_named_versions(loop, scope, segments, home, keep));
  for (const SuspectVersion& one : suspects)
    if (unknown.any || (unknown.any_part && one.part)) names.insert(one.version);
  co_return names;
}

}  // namespace covey

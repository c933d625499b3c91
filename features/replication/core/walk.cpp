#include "features/replication/core/walk.h"

#include <algorithm>

#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

constexpr size_t kWalkPage = 256;

std::string walk_place(TableId table, std::string_view key = {}) {
  return std::string(1, static_cast<char>(table)).append(key);
}

std::string behind_table(TableId table, bool plain) {
  if (table == TableId::kGraves) return {};
  return walk_place(table == TableId::kHeads && !plain ? TableId::kVersions : TableId::kGraves);
}

}  // namespace

Task<Status> LinkWalk::fetch(EventStreamHolder& holder, StreamName stream,
                             rows::Subscriber subscriber, std::string at, bool plain,
                             TimePoint deadline) {
  const std::string bucket(stream.bucket.view());
  const auto table = static_cast<TableId>(at[0]);
  CompanionRange range{table, std::max(bucket, at.substr(1)), prefix_end(bucket), kWalkPage};
  CO_TRY(std::vector<CompanionRow> found,
         co_await holder.rows(stream.partition, ballot, std::move(range), deadline));
  const auto& rules = subscriber.rules().rules();
  page.clear();
  for (const CompanionRow& one : found) {
    const std::string head = table == TableId::kHeads ? one.key : head_key_of(one.key);
    const std::string key = head.substr(std::min(head.size(), kShardPrefixBytes));
    auto matches = [&key](const auto& rule) { return key.starts_with(rule.prefix()); };
    if (std::none_of(rules.begin(), rules.end(), matches)) continue;
    // A row that does not decode fails when it is carried, by its name.
    const rows::HeadRow row = parse_head(one.row).value_or(rows::HeadRow());
    const uint64_t order = table == TableId::kHeads ? row.order() : order_of_version_key(one.key);
    page.push_back(
        {{key, order, Changed::Why::kExists}, row.size(), {}, walk_place(table, one.key + '\0')});
    if (order > 0 || table != TableId::kHeads) page.back().id = id_of(row);
    page.back().null = row.null_version();
  }
  std::reverse(page.begin(), page.end());
  end = found.size() < kWalkPage ? behind_table(table, plain)
                                 : walk_place(table, found.back().key + '\0');
  co_return Status();
}

}  // namespace covey

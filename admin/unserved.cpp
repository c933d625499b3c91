#include "admin/unserved.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "gossip/ring/topology.h"

namespace covey {
namespace {

constexpr size_t kNamedInText = 5;
constexpr size_t kNamedInJson = 1000;

bool holds(const std::vector<PartitionId>& sorted, PartitionId partition) {
  return std::binary_search(sorted.begin(), sorted.end(), partition);
}

std::string share(uint64_t part, uint64_t of) {
  return part == of ? "all" : fmt::format("{}%", std::max<uint64_t>(1, (100 * part + of / 2) / of));
}

}  // namespace

Unserved unserved_of(const Layout& layout, const std::vector<PartitionId>& lost,
                     const std::vector<BucketRef>* buckets) {
  Unserved unserved;
  unserved.partitions = static_cast<uint32_t>(lost.size());
  unserved.of_partitions = layout.partitions();
  unserved.known = buckets != nullptr;
  if (lost.empty()) return unserved;
  unserved.no_requests = holds(lost, buckets_partition(layout.partitions()));
  for (size_t i = 0; buckets && i < buckets->size(); ++i) {
    const KeySpace& space = (*buckets)[i]->space;
    unserved.some_available = unserved.some_available || space.available;
    if (space.available) continue;
    uint32_t shares = 0;
    for (uint32_t shard = 0; shard < space.shards; ++shard)
      shares += holds(lost, shard_partition(space.bucket, shard, space.partitions));
    if (shares > 0) unserved.buckets.push_back({(*buckets)[i]->name, shares, space.shards});
    if ((*buckets)[i]->stale_reads && (shares > 0 || unserved.no_requests))
      unserved.stale.push_back((*buckets)[i]->name);
  }
  std::sort(unserved.buckets.begin(), unserved.buckets.end(), [](const auto& a, const auto& b) {
    return std::tuple(b.shares, std::string_view(a.name)) <
           std::tuple(a.shares, std::string_view(b.name));
  });
  return unserved;
}

std::string Unserved::keys() const {
  if (partitions == of_partitions) return "all keys";
  if (known && buckets.empty())
    return fmt::format("{} of the keys in new buckets", share(partitions, of_partitions));
  if (!known) return fmt::format("about {} of all keys", share(partitions, of_partitions));
  std::string text;
  const size_t named = std::min(buckets.size(), kNamedInText);
  for (size_t i = 0; i < named; ++i) {
    if (i > 0) text += i + 1 == buckets.size() ? " and " : ", ";
    text += fmt::format("{} of {}{}", share(buckets[i].shares, buckets[i].of),
                        i == 0 ? "the keys in bucket " : "", buckets[i].name);
  }
  if (buckets.size() > named)
    text += fmt::format(", and some keys in {} more bucket{}", buckets.size() - named,
                        buckets.size() == named + 1 ? "" : "s");
  return text;
}

std::string Unserved::what() const {
  std::string text = no_requests ? fmt::format("no bucket{} can be read, written or listed",
                                               some_available ? " with strong consistency" : "")
                                 : keys() + " cannot be read or written";
  if (stale.size() == 1) text += ", except for stale reads of bucket " + stale[0];
  if (stale.size() > 1) text += fmt::format(", except for stale reads of {} buckets", stale.size());
  return text;
}

api::Unserved to_api(const Unserved& unserved) {
  api::Unserved shown{unserved.no_requests, unserved.partitions, unserved.buckets.size()};
  for (size_t i = 0; i < std::min(unserved.buckets.size(), kNamedInJson); ++i) {
    const Unserved::Bucket& one = unserved.buckets[i];
    shown.named.push_back({one.name, one.shares, one.of});
  }
  return shown;
}

}  // namespace covey

// Where the rows of a bucket's keys are.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/core/ids.h"
#include "store/meta/keyspace.h"

namespace covey {

// A bucket id with the numbers that place its keys.
struct KeySpace {
  BucketId bucket;
  uint32_t shards = 0;
  uint32_t partitions = 0;
  bool available = false;  // its rows stand in tables of their own
  TableId heads() const { return available ? TableId::kAvailableHeads : TableId::kHeads; }
  TableId uploads() const { return available ? TableId::kAvailableUploads : TableId::kUploads; }
  TableId parts() const { return available ? TableId::kAvailableParts : TableId::kParts; }
  // The shard and partition of an object key.
  uint32_t shard(std::string_view key) const;
  PartitionId partition(std::string_view key) const;
};

}  // namespace covey

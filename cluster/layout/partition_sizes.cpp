#include "cluster/layout/partition_sizes.h"

#include <algorithm>
#include <array>

#include "base/core/codec.h"

namespace covey {
namespace {

constexpr std::array kSizeFields{&PartitionSize::bytes,           &PartitionSize::block_bytes,
                                 &PartitionSize::objects,         &PartitionSize::coded_bytes,
                                 &PartitionSize::column_bytes,    &PartitionSize::unpaired_bytes,
                                 &PartitionSize::has_wide_stripes};

}  // namespace

std::string encode(const PartitionSizes& sizes) {
  std::string out;
  Writer w(out);
  for (const auto field : kSizeFields)
    for (const PartitionSize& size : sizes) w.varint(size.*field);
  return out;
}

PartitionSizes decode_partition_sizes(std::string_view bytes, uint32_t partitions) {
  PartitionSizes sizes(partitions);
  Reader r(bytes);  // reads 0 beyond the end
  for (const auto field : kSizeFields)
    for (PartitionSize& size : sizes) size.*field = r.varint();
  return sizes;
}

PartitionSize full_size(const SizesByNode& sizes, PartitionId partition) {
  PartitionSize full;
  for (const auto& [node, held] : sizes)
    for (const auto field : kSizeFields)
      full.*field = std::max(full.*field, held[partition].*field);
  return full;
}

}  // namespace covey

#include "s3gw/auth/lane_digest.h"

#include <algorithm>
#include <cstring>

#include "base/core/check.h"

namespace covey {
namespace {

void run_lanes(const std::vector<HashKernel>& kernels, std::span<const HashLane> lanes,
               size_t blocks) {
  while (!lanes.empty()) {
    auto fits = [&](const HashKernel& kernel) { return kernel.lanes >= lanes.size(); };
    const auto first = std::find_if(kernels.begin(), kernels.end(), fits);
    const HashKernel& kernel = first == kernels.end() ? kernels.back() : *first;
    const size_t used = std::min(kernel.lanes, lanes.size());
    // A spare lane hashes the first body again, for nobody.
    HashWords spare{};
    std::array<HashLane, kHashLanesMax> all;
    all.fill({spare.data(), lanes[0].bytes});
    std::copy_n(lanes.begin(), used, all.begin());
    kernel.run(all.data(), blocks);
    lanes = lanes.subspan(used);
  }
}

}  // namespace

void LaneDigest::run_alone(const char* bytes, size_t blocks) {
  const HashLane lane{words_.data(), bytes};
  hash_->kernels.front().run(&lane, blocks);
}

// Takes in what a block that was begun lacks, or all of less than a block. Returns the rest.
std::string_view LaneDigest::complete_block(std::string_view bytes) {
  while (!bytes.empty() && (size_ % kHashBlockBytes != 0 || bytes.size() < kHashBlockBytes)) {
    const size_t at = size_ % kHashBlockBytes;
    const size_t taken = bytes.copy(begun_.data() + at, kHashBlockBytes - at);
    size_ += taken;
    bytes.remove_prefix(taken);
    if (size_ % kHashBlockBytes == 0) run_alone(begun_.data(), 1);
  }
  return bytes;
}

void LaneDigest::update(std::string_view bytes) {
  bytes = complete_block(bytes);
  const size_t blocks = bytes.size() / kHashBlockBytes;
  run_alone(bytes.data(), blocks);
  size_ += blocks * kHashBlockBytes;
  complete_block(bytes.substr(blocks * kHashBlockBytes));
}

void LaneDigest::update_together(std::span<Input> inputs, size_t bytes_max) {
  CHECK(inputs.size() <= kHashLanesMax && bytes_max >= kHashBlockBytes);
  std::array<HashLane, kHashLanesMax> lanes;
  size_t count = 0, blocks = bytes_max / kHashBlockBytes;
  for (Input& input : inputs) {
    input.bytes = input.digest->complete_block(input.bytes);
    if (input.bytes.empty()) continue;
    lanes[count++] = {input.digest->words_.data(), input.bytes.data()};
    blocks = std::min(blocks, input.bytes.size() / kHashBlockBytes);
  }
  if (count > 0) run_lanes(inputs[0].digest->hash_->kernels, {lanes.data(), count}, blocks);
  for (Input& input : inputs) {
    if (input.bytes.empty()) continue;
    input.digest->size_ += blocks * kHashBlockBytes;
    input.bytes = input.digest->complete_block(input.bytes.substr(blocks * kHashBlockBytes));
  }
}

std::string LaneDigest::finish() {
  const uint64_t bits = hash_->big_endian ? __builtin_bswap64(8 * size_) : 8 * size_;
  std::array<char, kHashBlockBytes + sizeof bits> end{'\x80'};
  const size_t padding = kHashBlockBytes - (size_ + sizeof bits) % kHashBlockBytes;
  std::memcpy(end.data() + padding, &bits, sizeof bits);
  update({end.data(), padding + sizeof bits});
  if (hash_->big_endian)
    for (uint32_t& word : words_) word = __builtin_bswap32(word);
  std::string raw(hash_->words * sizeof(uint32_t), '\0');
  std::memcpy(raw.data(), words_.data(), raw.size());
  *this = LaneDigest(*hash_);
  return raw;
}

}  // namespace covey

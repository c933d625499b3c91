#include "store/block/stripes.h"

#include <isa-l/erasure_code.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/core/codec.h"
#include "base/core/crc32c.h"

namespace covey {
namespace {

constexpr uint32_t kFirstWideParityIndex = 3u << 30;
constexpr uint32_t kStripeWidthMax = data_columns(ErasureCode::kWide);
constexpr size_t kParityEntryBytes = 8;  // of the trailer, for each data block

// The factor of a data block in a column, in GF(2^8). These are the rows of ISA-L's Vandermonde
// matrix. The first parity column is the XOR of the data, so 2+1 is the small case of 3+2.
uint8_t factor_of(ErasureCode code, uint8_t column, uint32_t position) {
  if (column < data_columns(code)) return column == position ? 1 : 0;
  return static_cast<uint8_t>(1U << ((column - data_columns(code)) * position));
}

// Shorter blocks count as if they were padded with zeros.
void add_multiple(std::string& sum, uint8_t factor, std::string_view block) {
  std::array<unsigned char, 32> table{};
  ec_init_tables(1, 1, &factor, table.data());
  auto* into = reinterpret_cast<unsigned char*>(sum.data());
  auto* from = reinterpret_cast<unsigned char*>(const_cast<char*>(block.data()));
  ec_encode_data_update(static_cast<int>(std::min(sum.size(), block.size())), 1, 1, 0, table.data(),
                        from, &into);
}

// All stripes that a data block may belong to.
std::vector<Stripe> possible_stripes(const BlockId& id) {
  std::vector<Stripe> stripes{Stripe::of_data(id, ErasureCode::kNarrow, UINT32_MAX)};
  for (Stripe wide = Stripe::of_data(id, ErasureCode::kWide, UINT32_MAX); wide.end() > id.index;
       --wide.width)
    stripes.push_back(wide);
  return stripes;
}

// As many columns of one stripe as restore a data block. The last one has parity.
struct StripeInputs {
  Stripe stripe;
  std::vector<uint8_t> columns;
};

std::optional<StripeInputs> choose_inputs(const BlockId& id, const BlockTest& exists) {
  for (const Stripe& stripe : possible_stripes(id)) {
    StripeInputs inputs{stripe, {}};
    for (uint8_t column = 0; column < all_columns(stripe.code); ++column) {
      const std::optional<BlockId> block = stripe.block(column);
      if (block && *block != id && exists(*block)) inputs.columns.push_back(column);
      if (inputs.columns.size() == stripe.width) return inputs;
    }
  }
  return std::nullopt;
}

Result<Blob> decode_data(const BlockId& id, const StripeInputs& from,
                         const std::map<BlockId, Blob>& blocks) {
  const Stripe& stripe = from.stripe;
  const size_t position = id.index - stripe.first;
  const auto bytes_of = [&](uint8_t column) { return blocks.at(*stripe.block(column)).view(); };
  const std::string_view parity = bytes_of(from.columns.back());
  const size_t room = parity.size() - std::min(parity.size(), stripe.width * kParityEntryBytes);
  Reader entry(parity.substr(std::min(parity.size(), room + position * kParityEntryBytes)));
  const uint32_t size = entry.u32(), crc = entry.u32();
  if (!entry.ok() || size > room)
    return fail(ErrorCode::kCorrupt, "invalid trailer in a parity block");
  std::array<unsigned char, size_t{kStripeWidthMax} * kStripeWidthMax> matrix{}, inverse{};
  for (uint32_t cell = 0; cell < stripe.width * stripe.width; ++cell)
    matrix[cell] = factor_of(stripe.code, from.columns[cell / stripe.width], cell % stripe.width);
  const int singular =
      gf_invert_matrix(matrix.data(), inverse.data(), static_cast<int>(stripe.width));
  CHECK(singular == 0);
  std::string block(size, '\0');
  for (size_t i = 0; i < stripe.width; ++i)
    add_multiple(block, inverse[position * stripe.width + i], bytes_of(from.columns[i]));
  if (crc32c(block) != crc)
    return fail(ErrorCode::kCorrupt, "checksum mismatch in a reconstructed block");
  return Blob::own(std::move(block));
}

// `blocks` has the data of the stripe.
Result<Blob> encode_parity(const BlockId& id, std::map<BlockId, Blob> blocks) {
  const Stripe stripe = Stripe::of_parity(id);
  const auto column = static_cast<uint8_t>(data_columns(stripe.code) +
                                           (stripe.code == ErasureCode::kWide ? id.index % 2 : 0));
  size_t size = 0;
  for (const auto& [data, bytes] : blocks) size = std::max(size, bytes.size());
  std::string parity;
  parity.reserve(size + stripe.width * kParityEntryBytes);
  parity.resize(size);
  for (const auto& [data, bytes] : blocks)
    add_multiple(parity, factor_of(stripe.code, column, data.index - stripe.first), bytes.view());
  Writer w(parity);
  for (const auto& [data, bytes] : blocks)
    w.u32(static_cast<uint32_t>(bytes.size())), w.u32(crc32c(bytes.view()));
  const Blob result = blocks[*stripe.block(column)] = Blob::own(std::move(parity));
  // Copies are dropped for the sake of this block, so it is tried first.
  StripeInputs trial{stripe, {}};
  for (uint32_t other = 1; other < stripe.width; ++other)
    trial.columns.push_back(static_cast<uint8_t>(other));
  trial.columns.push_back(column);
  TRY_STATUS(decode_data({id.version, stripe.first}, trial, blocks));
  return result;
}

}  // namespace

Stripe Stripe::of_data(const BlockId& id, ErasureCode code, uint32_t coded) {
  const uint32_t first = id.index - id.index % data_columns(code);
  return {id.version, code, first, std::min<uint32_t>(data_columns(code), coded - first)};
}

Stripe Stripe::of_parity(const BlockId& id) {
  if (id.index < kFirstWideParityIndex)
    return {id.version, ErasureCode::kNarrow, 2 * (id.index - kFirstParityIndex), 2};
  const uint32_t bits = id.index - kFirstWideParityIndex;
  return {id.version, ErasureCode::kWide, kStripeWidthMax * (bits >> 3),
          std::max<uint32_t>((bits >> 1) & 3, 1)};
}

std::optional<BlockId> Stripe::block(uint8_t column) const {
  if (column < width) return BlockId{version, first + column};
  if (column < data_columns(code) || column >= all_columns(code)) return std::nullopt;
  const uint32_t number = first / data_columns(code), parity = column - data_columns(code);
  if (code == ErasureCode::kNarrow) return BlockId{version, kFirstParityIndex + number};
  return BlockId{version, kFirstWideParityIndex + (number << 3 | width << 1 | parity)};
}

std::vector<BlockId> Stripe::data() const {
  std::vector<BlockId> ids = blocks();
  ids.resize(width);
  return ids;
}

std::vector<BlockId> Stripe::blocks() const {
  std::vector<BlockId> ids;
  ids.reserve(all_columns(code));
  for (uint8_t column = 0; column < all_columns(code); ++column)
    if (const std::optional<BlockId> id = block(column)) ids.push_back(*id);
  return ids;
}

std::vector<BlockId> data_of(const BlockId& id) {
  return is_parity(id) ? Stripe::of_parity(id).data() : std::vector{id};
}

std::vector<BlockId> relatives_of(const BlockId& id) {
  std::set<BlockId> ids;
  for (const BlockId& data : data_of(id))
    for (const Stripe& stripe : possible_stripes(data))
      for (const BlockId& block : stripe.blocks()) ids.insert(block);
  ids.erase(id);
  return {ids.begin(), ids.end()};
}

// During a conversion, the data for a parity block may exist only under the other code.
std::vector<BlockId> inputs_of(const BlockId& id, const BlockTest& exists) {
  const BlockTest is_usable = [&](const BlockId& other) { return other != id && exists(other); };
  std::set<BlockId> ids;
  for (const BlockId& data : data_of(id)) {
    if (is_usable(data)) {
      ids.insert(data);
      continue;
    }
    const std::optional<StripeInputs> inputs = choose_inputs(data, is_usable);
    if (!inputs) return {};
    for (const uint8_t column : inputs->columns) ids.insert(*inputs->stripe.block(column));
  }
  return {ids.begin(), ids.end()};
}

Result<Blob> compute_block(const BlockId& id, const std::map<BlockId, Blob>& inputs) {
  const BlockTest exists = [&](const BlockId& other) { return inputs.contains(other); };
  std::map<BlockId, Blob> blocks;
  for (const BlockId& data : data_of(id)) {
    if (exists(data)) {
      blocks[data] = inputs.at(data);
      continue;
    }
    const std::optional<StripeInputs> from = choose_inputs(data, exists);
    if (!from) return fail(ErrorCode::kCorrupt, "too few blocks of a stripe are available");
    TRY(blocks[data], decode_data(data, *from, inputs));
  }
  return is_parity(id) ? encode_parity(id, std::move(blocks)) : blocks.at(id);
}

}  // namespace covey

#include "store/objects/tables/row_gaps.h"

#include "proto/rows.pb.h"
#include "store/meta/table_traits.h"
#include "store/objects/tables/wire.h"
#include "store/register/entry.h"

namespace covey {
namespace {

using Gaps = std::vector<RowGap>;
using GapKind = RowGap::Kind;

constexpr size_t kMd5Digits = 32;

// One field of a protobuf message. Both views are within the row.
struct WireField {
  uint64_t number;
  std::string_view whole, value;
};

void add_variable(std::string_view bytes, Gaps& gaps) {
  RowGap* last = gaps.empty() ? nullptr : &gaps.back();
  if (last && last->kind == GapKind::kVariable && last->bytes.end() == bytes.begin())
    last->bytes = {last->bytes.begin(), bytes.end()};
  else
    gaps.push_back({GapKind::kVariable, bytes});
}

void add_fields(std::string_view message, Gaps& gaps, void (*add)(const WireField&, Gaps&)) {
  Reader reader(message);
  while (!reader.done()) {
    const std::string_view from_tag = reader.rest();
    const uint64_t tag = reader.varint();
    std::string_view value = reader.rest();
    if ((tag & 7) == kLengthAndBytes) {
      value = reader.bytes();
    } else if (skip_field(reader, tag)) {
      value.remove_suffix(reader.rest().size());
    } else {
      return add_variable(from_tag, gaps);
    }
    if (!reader.ok()) return add_variable(from_tag, gaps);
    add({tag >> 3, {from_tag.begin(), value.end()}, value}, gaps);
  }
}

void add_fixed(const WireField& field, Gaps& gaps) {
  gaps.push_back({GapKind::kFixed, field.value});
}

void add_of_checksum(const WireField& field, Gaps& gaps) {
  if (field.number != rows::ChecksumValue::kAlgorithmFieldNumber) add_fixed(field, gaps);
}

void add_of_cipher(const WireField& field, Gaps& gaps) {
  if (field.number != rows::CipherMessage::kAlgorithmFieldNumber &&
      field.number != rows::CipherMessage::kKeyFieldNumber)
    add_fixed(field, gaps);
}

void add_of_encryption(const WireField& field, Gaps& gaps) {
  if (field.number != rows::EncryptionMessage::kKindFieldNumber &&
      field.number != rows::EncryptionMessage::kKeyNameFieldNumber)
    add_fixed(field, gaps);
}

void add_of_extent(const WireField& field, Gaps& gaps) {
  switch (field.number) {
    case rows::Extent::kVersionFieldNumber:
      return gaps.push_back({GapKind::kRepeated, field.value});
    case rows::Extent::kBlockBytesFieldNumber: return;
    case rows::Extent::kCompressedBytesFieldNumber: return add_variable(field.whole, gaps);
    case rows::Extent::kCipherFieldNumber: return add_fields(field.value, gaps, add_of_cipher);
    default: return add_fixed(field, gaps);
  }
}

void add_etag(std::string_view etag, Gaps& gaps) {
  gaps.push_back({GapKind::kHex, etag.substr(0, kMd5Digits)});
  if (etag.size() > kMd5Digits) gaps.push_back({GapKind::kFixed, etag.substr(kMd5Digits)});
}

bool is_content_type(std::string_view map_entry) {
  Reader reader(map_entry);
  reader.varint();
  return reader.bytes() == "content-type";
}

void add_of_head(const WireField& field, Gaps& gaps) {
  using Head = rows::HeadRow;
  switch (field.number) {
    case Head::kOwnerFieldNumber:
    case Head::kStorageClassFieldNumber:
    case Head::kInlineBodyFieldNumber: return;
    case Head::kSizeFieldNumber:
    case Head::kSavedBytesFieldNumber:
    case Head::kModifiedMsFieldNumber: return add_fixed(field, gaps);
    case Head::kVersionFieldNumber: return gaps.push_back({GapKind::kRepeated, field.value});
    case Head::kEtagFieldNumber: return add_etag(field.value, gaps);
    case Head::kChecksumFieldNumber: return add_fields(field.value, gaps, add_of_checksum);
    case Head::kExtentsFieldNumber: return add_fields(field.value, gaps, add_of_extent);
    case Head::kEncryptionFieldNumber: return add_fields(field.value, gaps, add_of_encryption);
    case Head::kCipherFieldNumber: return add_fields(field.value, gaps, add_of_cipher);
    case Head::kHeadersFieldNumber:
      if (is_content_type(field.value)) return;
      [[fallthrough]];
    default: return add_variable(field.whole, gaps);
  }
}

// The head of an available row's first sibling. Empty if there is none.
std::string_view first_sibling(std::string_view row) {
  Reader reader(row);
  reader.u8();
  for (uint64_t actors = reader.varint(); actors > 0 && reader.ok(); --actors)
    reader.u64(), reader.varint();
  if (reader.varint() == 0) return {};
  reader.u8(), reader.u64(), reader.varint(), reader.varint(), reader.varint();
  reader.raw(NodeId::kSize + VersionId::kSize);
  return reader.bytes();
}

}  // namespace

bool find_row_gaps(std::string_view key, std::string_view row, std::vector<RowGap>& gaps) {
  const Result<EntryView> entry = view_entry(row);
  if (!entry || entry->tombstone) return false;
  const bool is_joined = traits_of(static_cast<TableId>(key[0])).joined;
  const std::string_view head = is_joined ? first_sibling(entry->row) : entry->row;
  if (head.empty()) return false;
  add_variable({row.begin(), head.begin()}, gaps);
  add_fields(head, gaps, add_of_head);
  if (head.end() != row.end()) add_variable({head.end(), row.end()}, gaps);
  return true;
}

}  // namespace covey

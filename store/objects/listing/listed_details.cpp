#include "store/objects/listing/listed_details.h"

#include <algorithm>

#include "proto/rows.pb.h"
#include "store/objects/tables/wire.h"

namespace covey {
namespace {

constexpr uint64_t bytes_tag(uint64_t field) { return field << 3 | kLengthAndBytes; }

bool read_map_entry(std::string_view encoded, ListedDetails::Fields& fields) {
  auto& [name, value] = fields.emplace_back();
  Reader reader(encoded);
  while (reader.ok() && !reader.done()) {
    const uint64_t tag = reader.varint();
    if (tag != bytes_tag(1) && tag != bytes_tag(2)) return false;
    (tag == bytes_tag(1) ? name : value) = reader.bytes();
  }
  return reader.ok();
}

bool read_encryption_kind(std::string_view encoded, Encryption::Kind& kind) {
  Reader reader(encoded);
  while (reader.ok() && !reader.done()) {
    const uint64_t tag = reader.varint();
    if (tag == rows::EncryptionMessage::kKindFieldNumber << 3)
      kind = static_cast<Encryption::Kind>(reader.varint());
    else if (!skip_field(reader, tag))
      return false;
  }
  return reader.ok();
}

bool read_detail(Reader& reader, ListedDetails& details) {
  using Row = rows::HeadRow;
  switch (const uint64_t tag = reader.varint()) {
    case bytes_tag(Row::kHeadersFieldNumber):
      return read_map_entry(reader.bytes(), details.headers);
    case bytes_tag(Row::kUserMetadataFieldNumber):
      return read_map_entry(reader.bytes(), details.user_metadata);
    case bytes_tag(Row::kTagsFieldNumber): return read_map_entry(reader.bytes(), details.tags);
    case bytes_tag(Row::kAclFieldNumber): details.acl = reader.bytes(); return true;
    case bytes_tag(Row::kEncryptionFieldNumber):
      return read_encryption_kind(reader.bytes(), details.encryption);
    default: return skip_field(reader, tag);
  }
}

}  // namespace

Status ListedDetails::read(const ListedObject& object) {
  for (Fields* fields : {&headers, &user_metadata, &tags}) fields->clear();
  acl = {}, encryption = Encryption::Kind::kNone;
  for (Reader reader(object.row); !reader.done();)
    if (!read_detail(reader, *this) || !reader.ok())
      return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  for (Fields* fields : {&headers, &user_metadata, &tags}) std::ranges::sort(*fields);
  return {};
}

}  // namespace covey

#include "store/objects/tables/named_data.h"

#include "store/merged/row.h"
#include "store/meta/table_traits.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"

namespace covey {
namespace {

template <class Message>
bool parse_into(std::string_view bytes, Message& message, NamedData& named) {
  bool good = message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  if (!good) named.unclear = true;
  return good;
}

// `stands`: its manifest has to be there.
void add_head(std::string_view row, bool stands, NamedData& named) {
  rows::HeadRow head;
  if (!parse_into(row, head, named)) return;
  named.extents.insert(named.extents.end(), head.extents().begin(), head.extents().end());
  auto version = VersionId::from_bytes(head.version());
  size_t chunks = stands ? static_cast<size_t>(head.chunk_offset_size()) : 0;
  if (version)
    named.objects.push_back({*version, chunks, head.inline_body() ? stored_size(head) : 0});
}

void add_part(std::string_view row, NamedData& named) {
  rows::PartRow part;
  if (!parse_into(row, part, named)) return;
  const auto& extents = part.part().extents();
  named.extents.insert(named.extents.end(), extents.begin(), extents.end());
}

// The object that an upload is to become, or became: its parts are judged by that manifest after
// the upload has ended, and by then the object may have come and gone.
void add_upload(std::string_view row, NamedData& named) {
  rows::UploadRow upload;
  if (!parse_into(row, upload, named) || upload.head().empty()) return;
  add_head(upload.head(), upload.state() == rows::UploadRow::COMPLETING, named);
}

}  // namespace

static void add_row(RowNames names, std::string_view row, NamedData& named) {
  switch (names) {
    case RowNames::kNothing: return;
    case RowNames::kOfHead: return add_head(row, true, named);
    case RowNames::kOfUpload: return add_upload(row, named);
    case RowNames::kOfPart: return add_part(row, named);
  }
}

void add_named(TableId table, std::string_view row, NamedData& named) {
  const TableTraits traits = traits_of(table);
  if (!traits.joined) return add_row(traits.names, row, named);
  auto joined = decode_merged(row);
  if (!joined) {
    named.unclear = true;
    return;
  }
  for (const Sibling& one : joined->siblings)
    if (!one.tombstone) add_row(traits.names, one.row, named);
}

void add_named(const rows::GarbageRow& garbage, NamedData& named) {
  if (is_heads(static_cast<TableId>(garbage.table())))
    add_head(garbage.row(), false, named);
  else
    add_part(garbage.row(), named);
}

}  // namespace covey

#include "store/meta/patches.h"

#include <utility>

#include "base/core/codec.h"
#include "base/core/crc32c.h"
#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr std::string_view kPatchesRow = "patches";  // exists only in the journal

}  // namespace

Status write_patched(Kv& kv, WriteBatch rows, size_t offset) {
  std::string patches;
  Writer writer(patches);
  writer.varint(offset);
  for (const WriteBatch::Op& op : rows.ops()) {
    if (!op.value) continue;
    writer.bytes(op.key), writer.u8(static_cast<uint8_t>((*op.value)[offset]));
    writer.u32(crc32c(*op.value));
  }
  WriteBatch note;
  note.put(node_row_key(kPatchesRow), std::move(patches));
  note.erase(node_row_key(kPatchesRow));
  if (!SEEDED_BUG("checkpoint-marks-lost")) (void)kv.write_deferred(std::move(note));
  return kv.write_unlogged(std::move(rows));
}

WriteBatch patched_rows(Kv& kv, const WriteBatch& replayed) {
  WriteBatch rows;
  if (replayed.ops().size() != 2) return rows;
  const WriteBatch::Op& note = replayed.ops().front();
  if (!note.value || note.key != node_row_key(kPatchesRow)) return rows;
  Reader patches(*note.value);
  const uint64_t offset = patches.varint();
  while (patches.ok() && !patches.done()) {
    std::string key(patches.bytes());
    const uint8_t byte = patches.u8();
    const uint32_t checksum = patches.u32();
    std::optional<KvValue> row = kv.get(key).value_or(std::nullopt);
    if (!row || row->bytes.size() <= offset) continue;
    row->bytes[offset] = static_cast<char>(byte);
    // An interrupted fold may have stored a later version of the row.
    if (crc32c(row->bytes) == checksum) rows.put(std::move(key), std::move(row->bytes));
  }
  return rows;
}

}  // namespace covey

// RowTemplates: object rows have most of their bytes in common, such as the owner, the content type
// and protobuf's tags. A fold stores these once, in a template, and packs each row into the
// template's number and the values of its gaps (docs/internals/formats/metadata.md).
//
// Only the fold target and snapshots have packed rows. Readers, the journal and other nodes get the
// original bytes. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/async/loop.h"
#include "base/async/task.h"
#include "store/meta/fold_target.h"

namespace covey {

// A part of a row that differs between rows. Packing loses nothing, wherever the gaps are.
struct RowGap {
  enum class Kind : uint8_t {
    kFixed = 1,     // most rows have the same length here
    kVariable = 2,  // the length is stored with each row
    kHex = 3,       // lowercase hexadecimal digits, or else treated as kFixed
    kRepeated = 4,  // a copy of earlier bytes of the row, or else treated as kFixed
  };
  Kind kind;
  std::string_view bytes;  // within the row
};
// Appends the row's gaps in ascending order. False: the row is stored as it is.
using GapFinder = bool (*)(std::string_view key, std::string_view row, std::vector<RowGap>& gaps);

class RowTemplates {
 public:
  // Once, before any row is read. Errors: kCorrupt, kIo.
  Status load(FoldTarget& target);
  // Releases before kPackedRowsLevel cannot read packed rows.
  void start_packing(GapFinder find_gaps) { find_gaps_ = find_gaps; }
  // Packs the object rows in place, and adds the templates that are new. Others may read the table
  // meanwhile.
  Task<void> pack(Loop& loop, MemTable& table);
  // Returns `stored` or a part of `buffer`. A row that fits no template comes back as it is, and
  // its reader rejects the unknown format.
  std::string_view unpack(std::string_view key, std::string_view stored,
                          std::string& buffer) const {
    const bool may_be_packed = !stored.empty() && static_cast<uint8_t>(stored[0]) >= kPackedMark;
    return may_be_packed ? expand(key, stored, buffer) : stored;
  }

 private:
  static constexpr uint8_t kPackedMark = 0x80;

  struct Step {
    uint32_t shared_at = 0, shared_bytes = 0;  // in the template's text, before the gap
    uint32_t gap_bytes = 0;
    RowGap::Kind kind = RowGap::Kind::kFixed;
  };
  struct Template {
    const std::string* text = nullptr;  // a key of `numbers_`
    std::vector<Step> steps;
    size_t fixed_bytes = 0;  // of a row, without its variable gaps
  };

  bool add(std::string text);
  void pack_row(MemTable& table, const std::string& key, const MemRow& row);
  std::string_view expand(std::string_view key, std::string_view stored, std::string& buffer) const;

  GapFinder find_gaps_ = nullptr;
  std::vector<Template> templates_;
  std::unordered_map<std::string, uint16_t> numbers_;
  size_t bytes_ = 0;
  std::unordered_map<size_t, uint8_t> sightings_;  // of candidates, by the hash of their text
  std::vector<RowGap> gaps_;                       // these three are reused for each row
  std::string text_, packed_;
};

// REQUIRES: `kv` was opened by open_kv.h.
RowTemplates& row_templates_of(Kv& kv);

}  // namespace covey

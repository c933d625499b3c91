#include "store/meta/row_templates.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/core/check.h"
#include "base/core/codec.h"
#include "base/core/limits.h"
#include "base/core/seeded_bug.h"
#include "store/meta/table_traits.h"

namespace covey {
namespace {

using Kind = RowGap::Kind;

// Templates are never erased, so rare ones are not worth their memory.
constexpr uint8_t kSightingsMin = 4;
constexpr size_t kCandidatesMax = 4096;
constexpr size_t kTemplatesMax = 4096, kTemplateBytesMax = kKiB, kAllTemplateBytesMax = kMiB;
constexpr size_t kPackedRowsPerTurn = 256;

std::string template_key(size_t number) {
  std::string key = table_begin(TableId::kTemplates);
  Writer(key).u16_be(static_cast<uint16_t>(number));
  return key;
}

bool is_object_row(std::string_view key) {
  return std::ranges::find(kObjectTables, static_cast<TableId>(key[0])) != kObjectTables.end();
}

int hex_digit_value(char digit) {
  if (digit >= '0' && digit <= '9') return digit - '0';
  return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

// False: nothing was appended.
bool append_from_hex(std::string_view hex, std::string& out) {
  const auto is_digit = [](char digit) { return hex_digit_value(digit) >= 0; };
  if (hex.size() % 2 != 0 || !std::ranges::all_of(hex, is_digit)) return false;
  for (size_t i = 0; i < hex.size(); i += 2)
    out.push_back(static_cast<char>(hex_digit_value(hex[i]) << 4 | hex_digit_value(hex[i + 1])));
  return true;
}

char* copy_as_hex(std::string_view bytes, char* out) {
  static constexpr auto kPairs = [] {
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::array<std::array<char, 2>, 256> pairs{};
    for (size_t i = 0; i < pairs.size(); ++i) pairs[i] = {kDigits[i >> 4], kDigits[i & 15]};
    return pairs;
  }();
  for (const char byte : bytes)
    std::memcpy(std::exchange(out, out + 2), kPairs[static_cast<uint8_t>(byte)].data(), 2);
  return out;
}

char* copy_bytes(std::string_view bytes, char* out) { return std::ranges::copy(bytes, out).out; }

// Appends the gap's value to `packed`, and returns the kind under which it is stored.
Kind pack_gap(const RowGap& gap, std::string_view row_before, std::string& packed) {
  Writer writer(packed);
  if (gap.kind == Kind::kVariable) return writer.bytes(gap.bytes), gap.kind;
  if (gap.kind == Kind::kHex && append_from_hex(gap.bytes, packed)) return gap.kind;
  if (gap.kind == Kind::kRepeated) {
    const size_t source = row_before.find(gap.bytes);
    if (source != std::string_view::npos) return writer.varint(source), gap.kind;
  }
  return writer.raw(gap.bytes), Kind::kFixed;
}

}  // namespace

Status RowTemplates::load(FoldTarget& target) {
  while (true) {
    TRY(std::optional<std::string> text, target.get(template_key(templates_.size())));
    if (!text) return {};
    if (!add(std::move(*text))) return fail(ErrorCode::kCorrupt, "cannot decode a row template");
  }
}

bool RowTemplates::add(std::string text) {
  const auto [entry, is_new] = numbers_.emplace(std::move(text), templates_.size());
  Template made{.text = &entry->first, .steps = {}};
  Reader reader(*made.text);
  while (reader.ok() && !reader.done()) {
    const std::string_view shared = reader.bytes();
    const auto kind = static_cast<Kind>(reader.u8());
    const uint64_t gap_bytes = reader.varint();
    if (!reader.ok() || kind < Kind::kFixed || kind > Kind::kRepeated) return false;
    if (gap_bytes > kKvValueBytesMax) return false;
    made.steps.push_back({static_cast<uint32_t>(shared.data() - made.text->data()),
                          static_cast<uint32_t>(shared.size()), static_cast<uint32_t>(gap_bytes),
                          kind});
    made.fixed_bytes += shared.size() + gap_bytes;
  }
  bytes_ += made.text->size();
  templates_.push_back(std::move(made));
  return is_new;
}

Task<void> RowTemplates::pack(Loop& loop, MemTable& table) {
  if (!find_gaps_) co_return;
  size_t count = 0;
  for (const TableId id : kObjectTables) {
    for (auto at = table.rows().lower_bound(table_begin(id));
         at != table.rows().end() && static_cast<TableId>(at->first[0]) == id; ++at) {
      if (at->second.value) pack_row(table, at->first, at->second);
      if (++count % kPackedRowsPerTurn == 0) co_await loop.yield();
    }
  }
}

void RowTemplates::pack_row(MemTable& table, const std::string& key, const MemRow& row) {
  const std::string_view bytes = *row.value;
  gaps_.clear(), text_.clear(), packed_.assign(2, '\0');
  if (!find_gaps_(key, bytes, gaps_)) return;
  gaps_.push_back({Kind::kFixed, bytes.substr(bytes.size())});
  Writer text(text_);
  size_t done = 0;
  for (const RowGap& gap : gaps_) {
    const auto begin = static_cast<size_t>(gap.bytes.data() - bytes.data());
    CHECK(begin >= done && begin + gap.bytes.size() <= bytes.size());
    const Kind kind = pack_gap(gap, bytes.substr(0, begin), packed_);
    text.bytes(bytes.substr(done, begin - done)), text.u8(static_cast<uint8_t>(kind));
    text.varint(kind == Kind::kVariable ? 0 : gap.bytes.size());
    done = begin + gap.bytes.size();
  }
  if (packed_.size() >= bytes.size() || text_.size() > kTemplateBytesMax) return;

  const auto known = numbers_.find(text_);
  const size_t number = known == numbers_.end() ? templates_.size() : known->second;
  if (number == templates_.size()) {
    if (number == kTemplatesMax || bytes_ >= kAllTemplateBytesMax) return;
    if (sightings_.size() == kCandidatesMax) sightings_.clear();
    if (++sightings_[std::hash<std::string>()(text_)] < kSightingsMin) return;
    CHECK(add(text_));
    // Its table is the first, so even an interrupted fold stores it before any row that uses it.
    if (!SEEDED_BUG("meta-template-unsaved")) table.set(template_key(number), text_, 0);
  }
  packed_[0] = static_cast<char>(kPackedMark | number >> 8), packed_[1] = static_cast<char>(number);
  table.set(key, packed_, row.version);
}

std::string_view RowTemplates::expand(std::string_view key, std::string_view stored,
                                      std::string& buffer) const {
  Reader values(stored);
  const size_t number = values.u16_be() ^ size_t { kPackedMark } << 8;
  if (number >= templates_.size() || !is_object_row(key)) return stored;
  const Template& used = templates_[number];
  if (const size_t room = used.fixed_bytes + stored.size(); buffer.size() < room)
    buffer.resize(room);
  char* const begin = buffer.data();
  char* out = begin;
  for (const Step& step : used.steps) {
    out = copy_bytes({used.text->data() + step.shared_at, step.shared_bytes}, out);
    switch (step.kind) {
      case Kind::kFixed: out = copy_bytes(values.raw(step.gap_bytes), out); break;
      case Kind::kVariable: out = copy_bytes(values.bytes(), out); break;
      case Kind::kHex: out = copy_as_hex(values.raw(step.gap_bytes / 2), out); break;
      case Kind::kRepeated: {
        const auto written = static_cast<size_t>(out - begin);
        const uint64_t source = values.varint();
        if (source > written || step.gap_bytes > written - source) return stored;
        out = copy_bytes({begin + source, step.gap_bytes}, out);
      }
    }
  }
  return values.done() ? std::string_view(begin, out) : stored;
}

}  // namespace covey

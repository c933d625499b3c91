// ChainTable: keys whose past rows live on as companions, for simulations and scenarios. A put
// moves the row that stood aside; the removal of the newest one brings the next one back.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/register/registers.h"

namespace covey {

// One link of a chain. Its id, which put() replies, is its text "order:value": an order may be
// given again after a removal, a value never is.
struct ChainLink {
  int64_t order = 0;
  int value = 0;
  auto operator<=>(const ChainLink&) const = default;
  std::string text() const { return std::to_string(order) + ":" + std::to_string(value); }
  static ChainLink of(std::string_view text);
};

// The heads: the newest link. The tombstone of an empty chain keeps the last order, so the next
// link lies above the rows that were left behind. Of the companions only those of a lower order
// than the head's count.
class ChainTable final : public RegisterTable {
 public:
  static constexpr TableId kId = TableId::kUploads;
  static constexpr TableId kLinks = TableId::kParts;

  static Mutation put(int value);
  static Mutation remove(ChainLink link);  // kNotFound: there is none
  // Where a link stands once it is not the newest; higher orders first.
  static std::string link_key(std::string_view head, int64_t order);

  TableId id() const override { return kId; }
  bool blind(const Mutation&) const override { return false; }
  bool can_repeat(const Mutation& mutation) const override;
  bool has_reply(const Mutation&) const override { return true; }
  Result<Write> apply(const std::optional<std::string>&, const Mutation&) const override {
    return fail(ErrorCode::kInvalid, "a chain is written with its links");
  }
  std::vector<CompanionRange> looks_at(std::string_view key,
                                       const std::optional<std::string>& current,
                                       const Mutation& mutation) const override;
  Result<Write> apply_with(std::string_view key, const std::optional<std::string>& current,
                           std::string_view remains,
                           const std::vector<std::vector<CompanionRow>>& links,
                           const Mutation& mutation) const override;
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view) const override {
    return std::nullopt;
  }
  void on_replace(const RegisterKey&, ReplacedRow, const std::optional<std::string>&,
                  WriteBatch&) const override {}

  bool repeats = false;  // puts
};

// The links that stand behind the newest.
class ChainLinks final : public RegisterTable {
 public:
  TableId id() const override { return ChainTable::kLinks; }
  bool blind(const Mutation&) const override { return false; }
  Result<Write> apply(const std::optional<std::string>&, const Mutation&) const override {
    return fail(ErrorCode::kInvalid, "a link is written with its chain");
  }
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const override {
    return std::pair(ChainTable::kId, std::string(key.substr(0, key.rfind('#'))));
  }
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view) const override {
    return std::nullopt;
  }
  void on_replace(const RegisterKey&, ReplacedRow, const std::optional<std::string>&,
                  WriteBatch&) const override {}
};

// What clients see of the chain at `head`, newest first. Errors: as Registers::read.
Task<Result<std::vector<ChainLink>>> list_chain(Registers& registers, RegisterKey head,
                                                TimePoint deadline);
// Whether the link is there: a read by its id.
Task<Result<bool>> has_link(Registers& registers, RegisterKey head, ChainLink link,
                            TimePoint deadline);

}  // namespace covey

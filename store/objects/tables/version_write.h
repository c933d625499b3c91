// One write of a key with versions in the making: its head, past versions, graves and aliases.
// For version_changes.cpp, link_changes.cpp and import_changes.cpp. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/objects/tables/tables.h"

namespace covey {

struct VersionWrite {
  std::string_view key;  // of the head
  RegisterTable::Write write;

  // The row of a past version.
  void keep(const rows::HeadRow& row);
  void drop(uint64_t order);
  void keep_grave(const rows::HeadRow& grave);
  void drop_grave(uint64_t order);
  // What the head that stands owes goes with every change. (A row that a head has replaced must not
  // go with that head itself: it might be chosen without it.)
  void settle(rows::HeadRow& head);
  void put(const rows::HeadRow& head);
  // The key has no version, and `highest` is the highest order that it ever had.
  void put_none(uint64_t highest);

  // Each of these makes the whole write, but for graves. `version` is the head or a past one.
  // The version stands as it is given.
  void replace(rows::HeadRow head, const rows::HeadRow& version);
  // A version that brings its order takes its place, which is free. `highest`: of the key before.
  // What is not the head is noncurrent from `noncurrent_ms` on.
  void insert(std::optional<rows::HeadRow> head, uint64_t highest, rows::HeadRow fresh,
              int64_t noncurrent_ms);
  // `below`: the rows of range_below(), if the version is the head.
  Status remove(rows::HeadRow head, const rows::HeadRow& version,
                const std::vector<CompanionRow>& below);
};

uint64_t highest_order(const rows::HeadRow& head);
// Of a key with this head, or with a tombstone that has these remains.
uint64_t highest_order(const std::optional<rows::HeadRow>& head, std::string_view remains);
// As it stands once it is the head no more.
rows::HeadRow moved_aside(rows::HeadRow row, int64_t now_ms);
bool has_null_version(const std::optional<rows::HeadRow>& head);
// The row names the blocks of `from`, under their keys.
void take_extents(rows::HeadRow& row, const rows::HeadRow& from);
// The row has the whole body of `from`, and the name of its data. That body may be a far one.
void take_body(rows::HeadRow& row, const rows::HeadRow& from);
// The reply to a write: what names the version.
std::string reply_naming(const rows::HeadRow& row);

// The row of one order in kVersions or kGraves.
CompanionRange range_at(TableId table, std::string_view key, uint64_t order);
// What comes back when the head of this order is removed. REQUIRES: order > 0.
CompanionRange range_below(std::string_view key, uint64_t order);

// ---- link_changes.cpp: as in RegisterTable, for the kinds of mutations that links send

bool is_of_links(const rows::HeadMutation& want);
std::vector<CompanionRange> link_looks_at(std::string_view key,
                                          const std::optional<rows::HeadRow>& head,
                                          const rows::HeadMutation& want);
Result<RegisterTable::Write> apply_of_link(std::string_view key, std::optional<rows::HeadRow> head,
                                           std::string_view remains,
                                           const std::vector<std::vector<CompanionRow>>& looked,
                                           const rows::HeadMutation& want);

// ---- import_changes.cpp: likewise for IMPORT and DISCARD

bool is_of_import(const rows::HeadMutation& want);
std::vector<CompanionRange> import_looks_at(std::string_view key,
                                            const std::optional<rows::HeadRow>& head,
                                            const rows::HeadMutation& want);
Result<RegisterTable::Write> apply_of_import(std::string_view key,
                                             std::optional<rows::HeadRow> head,
                                             std::string_view remains,
                                             const std::vector<std::vector<CompanionRow>>& looked,
                                             const rows::HeadMutation& want);
Result<RegisterTable::Write> import_without_versions(std::optional<rows::HeadRow> head,
                                                     const rows::HeadMutation& want);

}  // namespace covey

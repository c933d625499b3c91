// Section: how one section of a cluster file is read from the cluster, checked and written to it.
#pragma once

#include "base/async/jobs.h"
#include "features/apply/sections/sources.h"
#include "features/apply/sections/user_labels.h"

namespace covey {

// The cluster while one plan is made and followed.
struct Inventory {
  const AdminRegistry& admin;
  const AdminCore& core;
  const ApplySources& sources;
  std::map<std::string, BucketRef> buckets;
  UserLabels users;
  std::vector<std::string> left_out;  // what a file cannot say
};

struct LiveEntry {
  Doc fields;              // those that are left out have their defaults
  int64_t created_ms = 0;  // tells it from a later entry of the same name
};
using LiveEntries = std::map<std::string, LiveEntry>;

struct EntryChange {
  std::string name;
  Doc before, after;  // with all fields. `before` of a new entry has the defaults
  Doc given;          // the fields that the file names
  bool is_new = false;
  int64_t created_ms = 0;

  const Doc& operator[](std::string_view field) const { return after.at(field); }
  std::string text(std::string_view field) const { return after.at(field); }
  bool flag(std::string_view field) const { return after.at(field); }
  uint64_t number(std::string_view field) const { return limit(field).value_or(0); }
  std::optional<uint64_t> limit(std::string_view field) const {
    return after.at(field).is_null() ? std::nullopt : std::optional<uint64_t>(after.at(field));
  }
  bool differs(std::string_view field) const { return before.at(field) != after.at(field); }
};

struct Section {
  LiveEntries (*read)(Inventory& inventory);
  // Refuses what `write` could not do, and brings `change.after` to the form in which `read` will
  // give it. `cluster` has all entries as they will be, by section and name; what the change refers
  // to is there. Error::detail may name a field. Null: the schema has checked all.
  Status (*check)(const Inventory& inventory, const Doc& cluster, EntryChange& change);
  Task<Status> (*write)(const Inventory& inventory, const EntryChange& change);
  // Null: the entries always exist.
  Task<Status> (*remove)(const Inventory& inventory, std::string name) = nullptr;
  // Why an entry stays although no other one names it; empty: it can go.
  Task<Result<std::string>> (*why_kept)(const Inventory& inventory, std::string name) = nullptr;
  // Changes the defaults that depend on the cluster's settings.
  void (*adjust_defaults)(const Inventory& inventory, Doc& defaults) = nullptr;
};

extern const Section kPolicySection, kGroupSection, kUserSection, kKeySection, kClassSection,
    kTargetSection, kBucketSection, kLinkSection, kSsoSection, kLayoutSection;

inline std::unexpected<Error> wrong_field(std::string_view field, std::string why) {
  return fail(ErrorCode::kInvalid, std::move(why), std::string(field));
}
// The same for a check that speaks of the options of a command: "--max-length" becomes a field.
std::unexpected<Error> in_file_terms(Error error);
inline std::unexpected<Error> deleted_meanwhile(const std::string& what = "it") {
  return fail(ErrorCode::kNotFound, what + " was deleted by a concurrent request");
}
// As policy_label() will give it. `cluster`: as for Section::check.
std::string short_policy_name(const Doc& cluster, const std::string& name);
inline Doc limit_value(const std::optional<uint64_t>& limit) { return limit ? Doc(*limit) : Doc(); }
inline Doc number_value(uint64_t number) { return number == 0 ? Doc() : Doc(number); }
inline bool has_item(const Doc& list, const std::string& item) {
  return std::find(list.begin(), list.end(), item) != list.end();
}

}  // namespace covey

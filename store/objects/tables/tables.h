// The register tables of the object store: what each row means and how a request changes it. The
// tables are pure, except for on_replace(): it stamps the data of a replaced row as garbage, so
// that reclaim.h finds garbage in order of age.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "proto/rows.pb.h"
#include "store/merged/table.h"
#include "store/objects/model/requests.h"
#include "store/register/registers.h"

namespace covey {

// Orders garbage without a wall clock: boot count, then milliseconds since this process started.
class GarbageClock {
 public:
  GarbageClock(Clock& clock, uint32_t boot) : clock_(clock), start_(clock.now()), boot_(boot) {}
  uint64_t stamp() const {
    auto ms = ms_of(clock_.now() - start_);
    return static_cast<uint64_t>(boot_) << 40 | static_cast<uint64_t>(ms);
  }
  // The stamp of something that became garbage `age` ago. Garbage from an earlier process counts as
  // created at the start of this process.
  uint64_t stamp_before(Duration age) const {
    auto ms = ms_of(clock_.now() - start_ - age);
    if (ms < 0) return 0;
    return static_cast<uint64_t>(boot_) << 40 | static_cast<uint64_t>(ms);
  }

 private:
  Clock& clock_;
  TimePoint start_;
  uint32_t boot_;
};

// Mutation bodies start with one byte that says whether they are blind, so that a holder need not
// parse them.
inline constexpr char kBlind = 'b', kConditional = 'c';
// The first byte for an object in a bucket that has, or had, versions.
inline constexpr char kVersioned = 'v';
std::string encode_mutation(char kind, const google::protobuf::MessageLite& message);
inline std::string encode_mutation(bool blind, const google::protobuf::MessageLite& message) {
  return encode_mutation(blind ? kBlind : kConditional, message);
}

// Encodes a change of an object. The bucket's versioning decides whether a PUT keeps the previous
// version. For a deletion, `want` carries the row of a delete marker, which is used only if the
// bucket has versions.
std::string encode_change(const BucketState& bucket, rows::HeadMutation want);

Result<rows::HeadRow> parse_head(std::string_view row);
std::string to_string(const rows::HeadRow& row);
// Applies a change of the tags, the ACL, the storage class or the body to the row.
void change_row(rows::HeadRow& row, const rows::HeadMutation& want);
// Checks the conditions of a write against the current head, which may be a delete marker.
// `current` is nullptr if the key is missing.
Status check_write_conditions(const rows::ConditionsMessage& want, const rows::HeadRow* current);
ObjectInfo object_info(const BucketState& bucket, std::string key, const rows::HeadRow& row);
ListedObject listed_object(std::string key, const rows::HeadRow& row);
ListedVersion listed_version(const BucketState& bucket, std::string key, const rows::HeadRow& row,
                             bool latest);
// Sets sealed_by and sealed_by_version.
void tell_keys(ListedVersion& version, const rows::HeadRow& row);
// Empty in a bucket that never had versions.
std::string version_id(const BucketState& bucket, const rows::HeadRow& row);
void set_conditions(rows::ConditionsMessage& out, const Conditions& in);

// Checks the If- headers of a read or of a copy's source against a head. Errors:
// kPreconditionFailed, kNotModified.
Status check_read_conditions(const Conditions& conditions, const rows::HeadRow& row);

class HeadTable : public RegisterTable {
 public:
  explicit HeadTable(const GarbageClock& garbage) : garbage_(garbage) {}
  TableId id() const override { return TableId::kHeads; }
  bool blind(const Mutation& mutation) const override;
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
  // version_changes.cpp
  bool can_repeat(const Mutation& mutation) const override;
  bool has_reply(const Mutation& mutation) const override;
  std::vector<CompanionRange> looks_at(std::string_view key,
                                       const std::optional<std::string>& current,
                                       const Mutation& mutation) const override;
  Result<Write> apply_with(std::string_view key, const std::optional<std::string>& current,
                           std::string_view remains,
                           const std::vector<std::vector<CompanionRow>>& past,
                           const Mutation& mutation) const override;
  // change_rows.cpp
  std::optional<Write::Companion> change_of(std::string_view key, const Mutation& mutation,
                                            const Write& write, const Rank& rank,
                                            WallTime now) const override;
  std::optional<Write::Companion> change_of_settled(std::string_view key, const Rank& rank,
                                                    WallTime now) const override;
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view row) const override;
  // The inline body, or the chunks of the manifest.
  std::vector<std::pair<VersionId, std::string>> attachments(std::string_view row) const override;
  std::vector<VersionId> brings(std::string_view row) const override;
  void on_replace(const RegisterKey& key, ReplacedRow old, const std::optional<std::string>& fresh,
                  WriteBatch& batch) const override;
  bool counts() const override { return true; }
  Usage usage(std::string_view row) const override;

 private:
  const GarbageClock& garbage_;
};

// Past versions of objects: companions of the heads (docs/internals/adr/0013-versions.md). Their
// rows are former heads.
class VersionTable final : public RegisterTable {
 public:
  VersionTable(const GarbageClock& garbage, const HeadTable& heads)
      : garbage_(garbage), heads_(heads) {}
  TableId id() const override { return TableId::kVersions; }
  bool blind(const Mutation&) const override { return false; }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const override;
  bool is_described_by(std::string_view key, std::string_view change_key) const override;
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view row) const override {
    return heads_.inline_attachment(row);
  }
  std::vector<std::pair<VersionId, std::string>> attachments(std::string_view row) const override {
    return heads_.attachments(row);
  }
  std::vector<VersionId> brings(std::string_view row) const override { return heads_.brings(row); }
  void on_replace(const RegisterKey& key, ReplacedRow old, const std::optional<std::string>& fresh,
                  WriteBatch& batch) const override;
  bool counts() const override { return true; }
  Usage usage(std::string_view row) const override;

 private:
  const GarbageClock& garbage_;
  const HeadTable& heads_;
};

// Uploads, buckets and block references leave no garbage and have nothing inline.
class PlainTable : public RegisterTable {
 public:
  bool blind(const Mutation& mutation) const override;
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view) const override {
    return std::nullopt;
  }
  void on_replace(const RegisterKey&, ReplacedRow, const std::optional<std::string>&,
                  WriteBatch&) const override {}
};

class CompanionTable : public PlainTable {
 public:
  Result<Write> apply(const std::optional<std::string>&, const Mutation&) const final {
    return fail(
        ErrorCode::kInvalid,
        "internal error: rows of this table must be written together with the object's metadata");
  }
};

// What is left of removed versions in linked buckets: companions of the heads. link_changes.cpp
class GraveTable final : public CompanionTable {
 public:
  TableId id() const override { return TableId::kGraves; }
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const override;
};

// Leads from the id that a version had in another store to its order: companions of the heads.
// import_changes.cpp
class AliasTable final : public CompanionTable {
 public:
  TableId id() const override { return TableId::kAliases; }
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const override;
};

class UploadTable : public PlainTable {
 public:
  TableId id() const override { return TableId::kUploads; }
  bool can_repeat(const Mutation&) const override { return true; }
  void on_replace(const RegisterKey& key, ReplacedRow old, const std::optional<std::string>& fresh,
                  WriteBatch& batch) const override;
  // While the upload is being completed: the attachments of its future head.
  std::vector<std::pair<VersionId, std::string>> attachments(std::string_view row) const override;
  bool counts() const override { return true; }
  Usage usage(std::string_view row) const override;
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

class PartTable : public PlainTable {
 public:
  explicit PartTable(const GarbageClock& garbage) : garbage_(garbage) {}
  TableId id() const override { return TableId::kParts; }
  // Whether the part's upload has ended, or is unknown to this replica.
  bool dead(std::string_view row, const RowLookup& lookup) const override;
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
  std::vector<VersionId> brings(std::string_view row) const override;
  void on_replace(const RegisterKey& key, ReplacedRow old, const std::optional<std::string>& fresh,
                  WriteBatch& batch) const override;

 private:
  const GarbageClock& garbage_;
};

class BucketTable : public PlainTable {
 public:
  TableId id() const override { return TableId::kBuckets; }
  // Lifecycle rules, policies and DeleteBucket are needed to free a full disk.
  void on_replace(const RegisterKey&, ReplacedRow, const std::optional<std::string>&,
                  WriteBatch& batch) const override {
    batch.use_reserve();
  }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

// A block reference's row: '+', then the versions whose blocks the copy uses. The list is left out
// if it has more than kRefVersionsMax versions, and older releases wrote none. Without a list, the
// copy may use any block of the reference's owner.
inline constexpr size_t kRefVersionsMax = 2048;
std::string block_ref_row(const std::set<std::string>& versions);
// Empty if the row has no list of versions.
std::vector<VersionId> referenced_versions(std::string_view row);

// The body is "bp" and the row to add, "bd" to remove.
class BlockRefTable : public PlainTable {
 public:
  TableId id() const override { return TableId::kBlockRefs; }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

VersionId version_of_head(std::string_view row);

// All tables of the object store, created once and handed to the register service.
struct ObjectTables {
  explicit ObjectTables(const GarbageClock& garbage, ConflictLog* log = nullptr)
      : heads(garbage),
        versions(garbage, heads),
        parts(garbage),
        available_heads(TableId::kAvailableHeads, heads, version_of_head, log),
        available_uploads(TableId::kAvailableUploads, uploads, nullptr, nullptr),
        available_parts(TableId::kAvailableParts, parts, nullptr, nullptr) {}
  std::vector<const RegisterTable*> all() const {
    return {&heads,  &uploads, &parts,           &buckets,           &refs,           &versions,
            &graves, &aliases, &available_heads, &available_uploads, &available_parts};
  }
  HeadTable heads;
  VersionTable versions;
  GraveTable graves;
  AliasTable aliases;
  UploadTable uploads;
  PartTable parts;
  BucketTable buckets;
  BlockRefTable refs;
  MergedTable available_heads, available_uploads, available_parts;
};

}  // namespace covey

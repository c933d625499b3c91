#include "store/objects/tables/tables.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/core/seeded_bug.h"
#include "proto/sorted_bytes.h"
#include "store/objects/tables/garbage_keys.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/version_write.h"
#include "store/objects/tables/wire.h"
#include "store/objects/versions/merge.h"
#include "store/objects/versions/rule_matches.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

template <class Message>
Result<Message> parse(std::string_view bytes, const char* what) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return fail(ErrorCode::kCorrupt, fmt::format("cannot decode {}", what));
  }
  return message;
}

template <class Message>
Result<Message> parse_mutation(const Mutation& mutation, const char* what) {
  if (mutation.body.empty())
    return fail(ErrorCode::kInvalid, "internal error: empty metadata update");
  return parse<Message>(std::string_view(mutation.body).substr(1), what);
}

bool lists_etag(const google::protobuf::RepeatedPtrField<std::string>& etags,
                const std::string& etag) {
  return std::any_of(etags.begin(), etags.end(),
                     [&](const std::string& e) { return e == "*" || e == etag; });
}

}  // namespace

Result<rows::HeadRow> parse_head(std::string_view row) {
  return parse<rows::HeadRow>(row, "object metadata");
}

Status check_write_conditions(const rows::ConditionsMessage& want, const rows::HeadRow* current) {
  auto failed = [](const char* header) {
    return fail(ErrorCode::kPreconditionFailed, "the precondition failed", header);
  };
  if (want.if_absent() && current) return failed("");
  if (!want.if_version().empty() && (!current || current->version() != want.if_version()) &&
      !(current && SEEDED_BUG("import-fetched-blind")))
    return failed("");
  for (const auto& [key, value] : want.if_tags()) {
    if (!current) return failed("");
    auto tag = current->tags().find(key);
    if (tag == current->tags().end() || tag->second != value) return failed("");
  }
  if (current && current->deletion()) current = nullptr;  // to clients there is nothing
  if (!want.if_match().empty()) {
    if (!current)
      return fail(ErrorCode::kNoSuchKey, "If-Match was specified, but the key does not exist");
    if (!lists_etag(want.if_match(), current->etag()) && !SEEDED_BUG("objects-if-match-ignored"))
      return failed("If-Match");
  }
  if (!want.if_none_match().empty() && current && lists_etag(want.if_none_match(), current->etag()))
    return failed("If-None-Match");
  if (!current) return {};  // unlike If-Match, these two hold where there is nothing to delete
  if (want.if_match_last_modified() != 0 &&
      current->modified_ms() / 1000 != want.if_match_last_modified())
    return failed("x-amz-if-match-last-modified-time");
  if (want.has_size() && current->size() != want.object_size())
    return failed("x-amz-if-match-size");
  return {};
}

namespace {

std::string garbage_key(const GarbageClock& clock, std::string_view name) {
  return garbage_prefix(clock.stamp()).append(name);
}

void add_garbage(const GarbageClock& clock, const RegisterKey& key, std::string_view version,
                 ReplacedRow old, WriteBatch& batch) {
  rows::GarbageRow row;
  row.set_table(static_cast<uint32_t>(key.table));
  row.set_partition(key.partition);
  row.set_key(key.key);
  row.set_row(std::string(old.row));
  row.set_committed(old.committed);
  batch.put(garbage_key(clock, version), row.SerializeAsString());
}

// The head remembers that this past version is to go; in the end whoever reclaims makes it so.
void add_owed(const GarbageClock& clock, const RegisterKey& head, const rows::VersionMessage& owed,
              WriteBatch& batch) {
  rows::GarbageRow row;
  row.set_table(static_cast<uint32_t>(TableId::kVersions));
  row.set_partition(head.partition);
  row.set_key(version_key(head.key, owed.order()));
  rows::HeadRow version;
  version.set_order(owed.order());
  version.set_version(owed.version());
  row.set_row(version.SerializeAsString());
  row.set_owed(true);
  batch.put(garbage_key(clock, "owed" + owed.version()), row.SerializeAsString());
}

template <class Extents>
std::vector<VersionId> owned(const Extents& extents) {
  std::vector<VersionId> versions;
  for (const rows::Extent& extent : extents) {
    auto version = VersionId::from_bytes(extent.version());
    if (version && extent.inline_body().empty() && extent.owner().empty())
      versions.push_back(*version);
  }
  return versions;
}

}  // namespace

VersionId version_of_head(std::string_view row) {
  auto head = parse<rows::HeadRow>(row, "object metadata");
  if (!head) return {};
  return VersionId::from_bytes(head->version()).value_or(VersionId{});
}

// Its blocks, and its manifest, which was stored before it.
static std::vector<VersionId> brought_by(const rows::HeadRow& head) {
  std::vector<VersionId> versions = owned(head.extents());
  auto version = VersionId::from_bytes(head.version());
  if (version && !head.chunk_offset().empty()) versions.push_back(*version);
  return versions;
}

namespace {

// What every replica asks of the old and the new head with every write. Of a small object nothing
// else is looked at, so its head is not decoded.
struct HeadFields {
  std::string_view version, replaced;
  uint64_t order = 0, size = 0, saved_bytes = 0;
  bool inline_body = false, deletion = false;
  bool has_blocks = false;  // extents, or a manifest
  bool has_owed = false;
};

// nullopt: it does not decode.
std::optional<HeadFields> read_fields(std::string_view row) {
  using Head = rows::HeadRow;
  HeadFields fields;
  Reader r(row);
  while (r.ok() && !r.done()) {
    const uint64_t tag = r.varint();
    switch (tag >> 3) {
      case Head::kVersionFieldNumber: fields.version = r.bytes(); continue;
      case Head::kReplacedFieldNumber: fields.replaced = r.bytes(); continue;
      case Head::kSizeFieldNumber: fields.size = r.varint(); continue;
      case Head::kSavedBytesFieldNumber: fields.saved_bytes = r.varint(); continue;
      case Head::kDeletionFieldNumber: fields.deletion = r.varint() != 0; continue;
      case Head::kOrderFieldNumber: fields.order = r.varint(); continue;
      case Head::kInlineBodyFieldNumber: fields.inline_body = r.varint() != 0; continue;
      case Head::kExtentsFieldNumber:
      case Head::kChunkOffsetFieldNumber: fields.has_blocks = true; break;
      case Head::kOwedFieldNumber: fields.has_owed = true; break;
      default: break;
    }
    if (!skip_field(r, tag)) return std::nullopt;
  }
  return r.ok() ? std::optional(fields) : std::nullopt;
}

}  // namespace

std::vector<VersionId> HeadTable::brings(std::string_view row) const {
  const auto fields = read_fields(row);
  if (!fields) return {};
  if (fields->inline_body && fields->size - fields->saved_bytes > kRowBodyBytesMax)
    return {VersionId::from_bytes(fields->version).value_or(VersionId{})};
  if (!fields->has_blocks) return {};
  auto head = parse<rows::HeadRow>(row, "object metadata");
  return head ? brought_by(*head) : std::vector<VersionId>();
}

std::vector<VersionId> PartTable::brings(std::string_view row) const {
  auto part = parse<rows::PartRow>(row, "part metadata");
  return part ? owned(part->part().extents()) : std::vector<VersionId>();
}

std::string encode_mutation(char kind, const google::protobuf::MessageLite& message) {
  std::string body(1, kind);
  message.AppendToString(&body);
  return body;
}

// A new version gets the bucket's retention, unless it came with its own. As at AWS, that holds for
// a version from another cluster, too.
static void retain(const BucketLock& lock, rows::HeadMutation& want) {
  if (lock.mode == Retention::kNone) return;
  auto row = parse<rows::HeadRow>(want.row(), "object metadata");
  if (!row || row->lock().mode() != 0) return;
  const bool arrives = want.kind() == rows::HeadMutation::ARRIVE;
  if (arrives && (row->deletion() || SEEDED_BUG("link-unretained"))) return;
  const int64_t from = want.now_ms() != 0 ? want.now_ms() : row->modified_ms();
  const rows::LockMessage retention = to_message({lock.mode, {from + ms_of(lock.period())}, {}});
  if (arrives) {
    retain_by_default(*row, retention);
  } else {
    row->mutable_lock()->set_mode(retention.mode());
    row->mutable_lock()->set_until_ms(retention.until_ms());
  }
  want.set_row(row->SerializeAsString());
}

std::string encode_change(const BucketState& bucket, rows::HeadMutation want) {
  const bool retags =
      want.kind() == rows::HeadMutation::TAGS || want.kind() == rows::HeadMutation::MERGE;
  if (retags && bucket.replicates && !SEEDED_BUG("link-last-tags"))
    want.set_tag_rules(tag_rules_of(bucket.settings.at(kReplicationSetting)));
  if (bucket.has_versions()) {
    if (want.kind() == rows::HeadMutation::PUT || want.kind() == rows::HeadMutation::ARRIVE)
      retain(bucket.lock, want);
    if (want.kind() == rows::HeadMutation::DELETE) want.set_kind(rows::HeadMutation::PUT);
    want.set_suspended(bucket.versioning == Versioning::kSuspended);
    return encode_mutation(kVersioned, want);
  }
  want.clear_target();  // "null": the only one there can be
  if (want.kind() == rows::HeadMutation::REMOVE) want.set_kind(rows::HeadMutation::DELETE);
  if (want.kind() == rows::HeadMutation::DELETE) want.clear_row();
  const bool may_be_blind =
      want.kind() == rows::HeadMutation::PUT || want.kind() == rows::HeadMutation::DELETE;
  return encode_mutation(may_be_blind && want.conditions().ByteSizeLong() == 0, want);
}

std::string version_id(const BucketState& bucket, const rows::HeadRow& row) {
  if (bucket.space.available)
    return VersionId::from_bytes(row.version()).value_or(VersionId{}).hex();
  // The state may be of a moment before.
  return bucket.has_versions() || row.order() > 0 ? shown_id(row) : std::string();
}

std::string to_string(const rows::HeadRow& row) { return row.SerializeAsString(); }

ListedObject listed_object(std::string key, const rows::HeadRow& row) {
  ListedObject object;
  object.key = std::move(key);
  object.size = row.size();
  object.etag = row.etag();
  object.modified = {row.modified_ms()};
  object.owner = row.owner();
  object.storage_class = row.storage_class();
  object.checksum_algorithm = row.checksum().algorithm();
  object.checksum_full_object = !row.checksum().composite();
  object.key_name = row.encryption().key_name();
  return object;
}

void set_conditions(rows::ConditionsMessage& out, const Conditions& in) {
  for (const std::string& etag : in.if_match) out.add_if_match(etag);
  for (const std::string& etag : in.if_none_match) out.add_if_none_match(etag);
  if (in.if_match_last_modified) {
    // 0 is "no condition" in the message; 1970 must not become that, and no object is as old.
    int64_t seconds = in.if_match_last_modified->ms / 1000;
    out.set_if_match_last_modified(seconds == 0 ? 1 : seconds);
  }
  if (in.if_match_size) {
    out.set_has_size(true);
    out.set_object_size(*in.if_match_size);
  }
  if (in.if_version) out.set_if_version(std::string(in.if_version->view()));
  for (const auto& [key, value] : in.if_tags) (*out.mutable_if_tags())[key] = value;
}

ObjectInfo object_info(const BucketState& bucket, std::string key, const rows::HeadRow& row) {
  ObjectInfo info;
  info.key = std::move(key);
  info.version = VersionId::from_bytes(row.version()).value_or(VersionId{});
  info.version_id = version_id(bucket, row);
  info.size = row.size();
  info.etag = row.etag();
  info.modified = {row.modified_ms()};
  info.owner = row.owner();
  if (!row.storage_class().empty()) info.storage_class = row.storage_class();
  for (const auto& [name, value] : row.headers()) info.headers.emplace(name, value);
  for (const auto& [name, value] : row.user_metadata()) info.user_metadata.emplace(name, value);
  for (const auto& [name, value] : row.tags()) info.tags.emplace(name, value);
  info.checksum = {row.checksum().algorithm(), row.checksum().value(), !row.checksum().composite()};
  info.parts = row.parts();
  info.acl = row.acl();
  if (row.has_lock()) info.lock = from_message(row.lock());
  if (row.has_encryption()) info.encryption = from_message(row.encryption());
  info.order = row.order();
  info.replica = is_replica(row);
  info.matched_rules.assign(row.matched_rules().begin(), row.matched_rules().end());
  return info;
}

// RFC 9110 section 13.2.2: If-Match overrides If-Unmodified-Since, If-None-Match overrides
// If-Modified-Since.
Status check_read_conditions(const Conditions& want, const rows::HeadRow& row) {
  auto any = [&](const std::vector<std::string>& etags) {
    return std::any_of(etags.begin(), etags.end(),
                       [&](const std::string& e) { return e == "*" || e == row.etag(); });
  };
  int64_t modified_s = row.modified_ms() / 1000;
  if (!want.if_match.empty()) {
    if (!any(want.if_match)) return fail(ErrorCode::kPreconditionFailed, {}, "If-Match");
  } else if (want.if_unmodified_since && modified_s > want.if_unmodified_since->ms / 1000) {
    return fail(ErrorCode::kPreconditionFailed, {}, "If-Unmodified-Since");
  }
  if (!want.if_none_match.empty()) {
    if (any(want.if_none_match)) return fail(ErrorCode::kNotModified, {}, "If-None-Match");
  } else if (want.if_modified_since && modified_s <= want.if_modified_since->ms / 1000) {
    return fail(ErrorCode::kNotModified, {}, "If-Modified-Since");
  }
  return {};
}

bool HeadTable::blind(const Mutation& mutation) const {
  return !mutation.body.empty() && mutation.body[0] == kBlind;
}

void change_row(rows::HeadRow& row, const rows::HeadMutation& want) {
  if (want.kind() == rows::HeadMutation::TAGS)
    note_retagging(row, std::exchange(*row.mutable_tags(), want.tags()), want.tag_rules());
  if (want.kind() == rows::HeadMutation::ACL) row.set_acl(want.acl());
  if (want.kind() == rows::HeadMutation::STORAGE_CLASS) row.set_storage_class(want.storage_class());
  if (want.kind() == rows::HeadMutation::REWRAP) take_extents(row, want.rewrapped());
  if (want.kind() == rows::HeadMutation::FETCHED) take_body(row, want.rewrapped());
}

Result<RegisterTable::Write> HeadTable::apply(const std::optional<std::string>& current,
                                              const Mutation& mutation) const {
  TRY(auto&& want, parse_mutation<rows::HeadMutation>(mutation, "an object update"));
  std::optional<rows::HeadRow> now;
  if (current && !blind(mutation)) {
    TRY(now, parse<rows::HeadRow>(*current, "object metadata"));
  }
  if (is_of_import(want)) return import_without_versions(std::move(now), want);
  TRY_STATUS(check_write_conditions(want.conditions(), now ? &*now : nullptr));
  Write write;
  switch (want.kind()) {
    case rows::HeadMutation::PUT: {
      write.row = std::move(*want.mutable_row());
      if (blind(mutation)) return write;
      // Whoever finishes a Complete later must see what stood here (upload_completion.cpp).
      TRY(auto head, parse<rows::HeadRow>(write.row, "object metadata"));
      head.set_conditional(true);
      head.set_replaced(now ? now->version() : "");
      write.row = head.SerializeAsString();
      return write;
    }
    case rows::HeadMutation::DELETE: write.tombstone = true; return write;
    case rows::HeadMutation::TAGS:
    case rows::HeadMutation::ACL:
    case rows::HeadMutation::STORAGE_CLASS:
    case rows::HeadMutation::REWRAP:
    case rows::HeadMutation::FETCHED:
      if (!now) return fail(ErrorCode::kNoSuchKey, "no such object");
      change_row(*now, want);
      write.row = write.reply = now->SerializeAsString();
      return write;
    default: return fail(ErrorCode::kInvalid, "unknown type of object update; upgrade this node");
  }
}

std::optional<std::pair<VersionId, std::string>> HeadTable::inline_attachment(
    std::string_view row) const {
  const auto head = read_fields(row);
  if (!head || !head->inline_body) return std::nullopt;
  auto version = VersionId::from_bytes(head->version);
  if (!version) return std::nullopt;
  return std::pair(*version, std::string(kInlineSuffix));
}

namespace {

std::vector<std::pair<VersionId, std::string>> attachments_of(const rows::HeadRow& head) {
  std::vector<std::pair<VersionId, std::string>> names;
  auto version = VersionId::from_bytes(head.version());
  if (!version) return names;
  if (head.inline_body()) names.emplace_back(*version, std::string(kInlineSuffix));
  for (int chunk = 0; chunk < head.chunk_offset_size(); ++chunk)
    names.emplace_back(*version, manifest_suffix(head, static_cast<uint32_t>(chunk)));
  return names;
}

}  // namespace

std::vector<std::pair<VersionId, std::string>> HeadTable::attachments(std::string_view row) const {
  auto head = parse<rows::HeadRow>(row, "object metadata");
  if (!head) return {};
  return attachments_of(*head);
}

Usage HeadTable::usage(std::string_view row) const {
  const HeadFields head = read_fields(row).value_or(HeadFields());
  if (head.deletion) return {};
  return {.objects = 1,
          .bytes = static_cast<int64_t>(head.size),
          .saved_bytes = static_cast<int64_t>(head.saved_bytes)};
}

// On a full disk an upload may end, or return from a failed completion so that it can be aborted.
void UploadTable::on_replace(const RegisterKey&, ReplacedRow,
                             const std::optional<std::string>& fresh, WriteBatch& batch) const {
  if (!fresh) return batch.use_allowance();  // an available bucket does not pass the new row
  const auto upload = parse<rows::UploadRow>(*fresh, "multipart upload metadata");
  if (upload && upload->state() != rows::UploadRow::COMPLETING) batch.use_reserve();
}

Usage UploadTable::usage(std::string_view row) const {
  auto upload = parse<rows::UploadRow>(row, "multipart upload metadata");
  const bool open = upload && (upload->state() == rows::UploadRow::OPEN ||
                               upload->state() == rows::UploadRow::COMPLETING);
  return {.uploads = open ? 1 : 0};
}

std::vector<std::pair<VersionId, std::string>> UploadTable::attachments(
    std::string_view row) const {
  auto upload = parse<rows::UploadRow>(row, "multipart upload metadata");
  if (!upload || upload->state() != rows::UploadRow::COMPLETING) return {};
  auto head = parse<rows::HeadRow>(upload->head(), "object metadata");
  if (!head) return {};
  return attachments_of(*head);
}

bool PartTable::dead(std::string_view row, const RowLookup& lookup) const {
  auto part = parse<rows::PartRow>(row, "part metadata");
  if (!part) return false;  // whoever reads it says that it is corrupt
  auto stored = lookup(TableId::kUploads, part->upload());
  if (!stored) return true;
  auto upload = parse<rows::UploadRow>(*stored, "multipart upload metadata");
  return upload && (upload->state() == rows::UploadRow::COMPLETED ||
                    upload->state() == rows::UploadRow::ABORTED);
}

// The past version that `fresh` owes, unless the old head owed it, too.
static std::optional<rows::VersionMessage> newly_owed(std::string_view old,
                                                      std::string_view fresh) {
  auto displaced = parse<rows::HeadRow>(old, "object metadata");
  auto next = parse<rows::HeadRow>(fresh, "object metadata");
  if (!displaced || !next || !next->has_owed()) return std::nullopt;
  if (displaced->has_owed() && is(*next, displaced->owed())) return std::nullopt;
  return std::move(*next->mutable_owed());
}

void HeadTable::on_replace(const RegisterKey& key, ReplacedRow old,
                           const std::optional<std::string>& fresh, WriteBatch& batch) const {
  const auto displaced = read_fields(old.row);
  if (!displaced) return;  // nothing can be told from it; the scrub will find its blocks
  if (fresh) {
    const auto next = read_fields(*fresh);
    if (next && next->has_owed) {
      if (auto owed = newly_owed(old.row, *fresh)) add_owed(garbage_, key, *owed, batch);
    }
    // A legal hold may have to be lifted, or a tag set, before the object can be deleted.
    if (next && next->version == displaced->version) return batch.use_allowance();
    // It moved aside in the write that brought the next.
    if (next && next->order > displaced->order && next->replaced == displaced->version) return;
  }
  if (!displaced->inline_body && !displaced->has_blocks) return;
  add_garbage(garbage_, key, displaced->version, old, batch);
}

void VersionTable::on_replace(const RegisterKey& key, ReplacedRow old,
                              const std::optional<std::string>& fresh, WriteBatch& batch) const {
  auto displaced = parse<rows::HeadRow>(old.row, "a noncurrent version");
  if (!displaced || displaced->deletion()) return;
  if (fresh && version_of_head(*fresh).view() == displaced->version()) return;
  add_garbage(garbage_, key, displaced->version(), old, batch);
}

bool PlainTable::blind(const Mutation& mutation) const {
  return !mutation.body.empty() && mutation.body[0] == kBlind;
}

Result<RegisterTable::Write> UploadTable::apply(const std::optional<std::string>& current,
                                                const Mutation& mutation) const {
  TRY(rows::UploadMutation want,
      parse_mutation<rows::UploadMutation>(mutation, "a multipart upload update"));
  Write write;
  if (want.create()) {
    write.row = want.row().SerializeAsString();
    return write;
  }
  if (!current) return fail(ErrorCode::kNoSuchUpload, "no such upload");
  TRY(rows::UploadRow now, parse<rows::UploadRow>(*current, "multipart upload metadata"));
  if (std::find(want.expect().begin(), want.expect().end(), static_cast<int>(now.state())) ==
      want.expect().end()) {
    // The caller reads the row again to see what became of the upload.
    return fail(ErrorCode::kPreconditionFailed,
                "the multipart upload is not in the expected state");
  }
  if (!want.expect_claim().empty() && want.expect_claim() != now.claim())
    return fail(ErrorCode::kPreconditionFailed,
                "another request is completing the multipart upload");
  write.tombstone = want.remove();
  if (!want.remove()) write.row = want.row().SerializeAsString();
  // The row of an ended upload stays for a repeated Complete. Listings pass it as a dead row.
  const rows::UploadRow::State state = want.row().state();
  write.hidden = mutation.body[0] == kVersioned &&
                 (state == rows::UploadRow::COMPLETED || state == rows::UploadRow::ABORTED);
  return write;
}

Result<RegisterTable::Write> PartTable::apply(const std::optional<std::string>&,
                                              const Mutation& mutation) const {
  TRY(rows::PartRow want, parse_mutation<rows::PartRow>(mutation, "part metadata"));
  Write write;
  write.row = want.SerializeAsString();
  return write;
}

void PartTable::on_replace(const RegisterKey& key, ReplacedRow old,
                           const std::optional<std::string>& fresh, WriteBatch& batch) const {
  auto displaced = parse<rows::PartRow>(old.row, "part metadata");
  if (!displaced) return;
  if (fresh) {
    auto next = parse<rows::PartRow>(*fresh, "part metadata");
    if (next && next->version() == displaced->version()) return;
  }
  add_garbage(garbage_, key, displaced->version(), old, batch);
}

Result<RegisterTable::Write> BucketTable::apply(const std::optional<std::string>& current,
                                                const Mutation& mutation) const {
  TRY(rows::BucketMutation want, parse_mutation<rows::BucketMutation>(mutation, "a bucket update"));
  uint64_t generation = 0;
  Write write;
  if (current) {
    TRY(rows::BucketRow now, parse<rows::BucketRow>(*current, "bucket metadata"));
    generation = now.generation();
    // Creating again: tell the caller who has it.
    if (want.expect_generation() == 0) {
      return fail(ErrorCode::kBucketAlreadyExists, "the bucket already exists", now.owner());
    }
  }
  if (generation == 0 && want.expect_generation() != 0)
    return fail(ErrorCode::kNoSuchBucket, "no such bucket");
  if (generation != want.expect_generation())
    return fail(ErrorCode::kConflict, "the bucket was modified concurrently");
  write.tombstone = want.remove();
  if (!want.remove()) write.row = sorted_bytes(want.row());
  return write;
}

Result<RegisterTable::Write> BlockRefTable::apply(const std::optional<std::string>&,
                                                  const Mutation& mutation) const {
  Write write;
  write.tombstone = mutation.body == "bd";
  if (write.tombstone) return write;
  if (!mutation.body.starts_with("bp+"))
    return fail(ErrorCode::kInvalid, "unknown type of block reference update; upgrade this node");
  write.row = mutation.body.substr(2);
  return write;
}

std::string block_ref_row(const std::set<std::string>& versions) {
  std::string row = "+";
  if (versions.size() > kRefVersionsMax) return row;
  for (const std::string& version : versions) row += version;
  return row;
}

std::vector<VersionId> referenced_versions(std::string_view row) {
  std::vector<VersionId> versions;
  for (size_t at = 1; at < row.size(); at += VersionId::kSize)
    if (auto version = VersionId::from_bytes(row.substr(at, VersionId::kSize)))
      versions.push_back(*version);
  return versions;
}

}  // namespace covey

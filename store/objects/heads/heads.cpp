#include "store/objects/heads/heads.h"

#include <algorithm>
#include <chrono>

#include "base/async/cohort.h"
#include "proto/protocol.h"
#include "store/merged/service.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/step.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/locks.h"
#include "store/objects/model/refusal.h"
#include "store/objects/tables/find_version.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/tables/version_write.h"
#include "store/objects/versions/order.h"

namespace covey {
namespace {

constexpr Duration kLookForWritten = std::chrono::seconds(1);
constexpr size_t kWrittenSince = 16;  // versions above one whose answer was lost

}  // namespace

Task<Result<HeadAt>> Heads::find(OpenBucket bucket, std::string key,
                                 std::optional<std::string> version, bool with_inline,
                                 TimePoint deadline) {
  HeadAt head;
  head.epoch = rows_.layout_epoch();
  head.asked_version = version;
  head.at = std::move(bucket);
  head.partition = head.at->space.partition(key);
  head.key = std::move(key);
  std::optional<VersionName> name;
  if (version) {
    CO_TRY(name, co_await known_version(head.at, head.key, std::move(*version), deadline));
  }
  if (name && !name->null && head.at->space.available) {
    CO_TRY_STATUS(co_await find_merged_version(head, name->text(), deadline));
    co_return head;
  }
  if (name && head.at->has_versions()) {
    CO_TRY_STATUS(co_await find_past_version(head, *name, with_inline, deadline));
  } else {
    CO_TRY(auto&& read,
           co_await rows_.read(head.at, head_key(head.at->space, head.key), with_inline, deadline));
    co_await next_stage();
    if (!read.row) co_return fail(ErrorCode::kNoSuchKey, "no such key");
    if (!head.row.ParseFromString(*read.row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
    head.inline_body = std::move(read.attachment);
  }
  if (head.row.deletion()) {
    const MetMarker marker{shown_id(head.row), head.row.modified_ms()};
    co_return fail(name ? ErrorCode::kDeleteMarker : ErrorCode::kNoSuchKey, "object deleted",
                   to_string(marker));
  }
  // What moves aside while it is read stays readable.
  if (head.at->has_versions()) head.asked_version = name_of(head.row).text();
  co_return head;
}

Task<std::optional<HeadAt>> Heads::guess(OpenBucket bucket, std::string key) {
  SiteShortcuts* const shortcuts = rows_.of(bucket).shortcuts();
  if (!shortcuts) co_return std::nullopt;
  HeadAt head;
  head.epoch = rows_.layout_epoch();
  const std::optional<std::string> row = co_await shortcuts->guess(head_key(bucket->space, key));
  if (!row || !head.row.ParseFromString(*row) || head.row.deletion()) co_return std::nullopt;
  head.partition = bucket->space.partition(key);
  head.at = std::move(bucket);
  head.key = std::move(key);
  head.guessed = true;
  if (head.at->has_versions()) head.asked_version = name_of(head.row).text();
  co_return head;
}

Task<Status> Heads::find_past_version(HeadAt& head, VersionName version, bool with_inline,
                                      TimePoint deadline) {
  const ReadRow read = [this, &head, deadline](RegisterKey key, bool inline_body) {
    return rows_.read(head.at, std::move(key), inline_body, deadline);
  };
  RegisterKey key = head_key(head.at->space, head.key);
  rows::VersionMessage target = to_message(version);
  CO_TRY(FoundVersion found,
         co_await find_version(read, std::move(key), std::move(target), with_inline));
  head.row = std::move(found.row);
  head.inline_body = std::move(found.inline_body);
  co_return Status();
}

Task<Result<std::optional<rows::HeadRow>>> Heads::find_written(OpenBucket& at, std::string key,
                                                               std::string made,
                                                               TimePoint deadline) {
  RegisterKey head = head_key(at->space, key);
  std::optional<rows::HeadRow> found;
  CO_TRY(ReadResult newest, co_await rows_.read(at, head, false, deadline));
  if (!newest.row) co_return found;
  if (!found.emplace().ParseFromString(*newest.row))
    co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  if (found->version() == made) co_return found;
  const uint64_t order = found->order();
  found.reset();
  if (order == 0) co_return found;
  RangeQuery query;
  query.table = TableId::kVersions;
  query.partition = head.partition;
  query.begin = version_key(head.key, order - 1);
  query.end = versions_end(head.key);
  query.limit = kWrittenSince;
  CO_TRY(RangePage past, co_await rows_.range(at, std::move(query), deadline));
  for (const RangeItem& item : past.items) {
    rows::HeadRow row;
    if (row.ParseFromString(item.row) && row.version() == made) co_return row;
  }
  co_return found;
}

std::string Heads::encode(const OpenBucket& at, rows::HeadMutation want) const {
  if (at->has_versions()) {
    const uint32_t level = rows_.layout()->level;
    const WallTime now = runtime_.clock.wall_now();
    if (level >= kOrderLevel) want.set_first_order(first_order(at->id, now));
    if (want.kind() != rows::HeadMutation::PUT && want.kind() != rows::HeadMutation::DELETE) {
      want.set_stamped(level >= kLinkLevel), want.set_linked(at->linked);
      want.set_keep(at->keep_removed > Duration(0));
      // Locks::change dates a grave.
      if (want.now_ms() == 0 && want.kind() != rows::HeadMutation::REMOVE) want.set_now_ms(now.ms);
    }
  }
  want.set_cause(static_cast<uint32_t>(at.cause()));
  const bool watched = at->watched_until.ms != 0 && runtime_.clock.wall_now() < at->watched_until;
  if (at->notifies || watched) want.set_origin(at.origin());
  return encode_change(*at, std::move(want));
}

Task<Result<rows::HeadRow>> Heads::change(OpenBucket& at, std::string key, rows::HeadMutation want,
                                          std::string made, std::vector<Attachment> attachments,
                                          TimePoint deadline, PendingBlock* block) {
  // `at` has the newest state whenever the body is built.
  BucketRows::BodyOf body = [this, &at, &want](const BucketState&) { return encode(at, want); };
  auto reply = co_await rows_.mutate(at, head_key(at->space, key), std::move(body),
                                     std::move(attachments), deadline, block);
  if (reply.is(ErrorCode::kUnknownOutcome) && at->has_versions() && !made.empty()) {
    const TimePoint until = std::min(deadline, runtime_.clock.after(kLookForWritten));
    auto found = co_await find_written(at, key, std::move(made), until);
    if (found && *found) co_return std::move(**found);
  }
  CO_TRY(std::string told, std::move(reply));
  rows::HeadRow row;
  if (!told.empty() && !row.ParseFromString(told))
    co_return fail(ErrorCode::kCorrupt, "cannot decode the result of a write");
  co_return row;
}

Task<Status> Heads::find_merged_version(HeadAt& head, std::string version, TimePoint deadline) {
  auto id = VersionId::from_hex(version);
  RegisterKey key = head_key(head.at->space, head.key);
  CO_TRY(MergedRow row,
         co_await available_->look_up(std::move(key), step(runtime_.clock, deadline)));
  for (const Sibling& one : row.siblings) {
    if (!id || one.version != *id || one.tombstone) continue;
    if (!head.row.ParseFromString(one.row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
    if (!head.row.inline_body()) co_return Status();
    CO_TRY(head.inline_body,
           co_await available_->read_attachment(head.partition, *id, std::string(kInlineSuffix),
                                                step(runtime_.clock, deadline)));
    co_return Status();
  }
  co_return fail(ErrorCode::kNoSuchVersion, "no such version");
}

// The old store may have been a Covey cluster, too. Then only the mark tells its ids from ours.
static bool may_be_old_id(const BucketState& bucket, std::string_view text,
                          const std::optional<VersionName>& name) {
  if (!bucket.has_old_ids || !bucket.has_versions() || !is_old_id(text)) return false;
  if (!name || !is_marked(name->order)) return true;
  return (name->order & kOrderMarkMask) != mark_of(bucket.id);
}

// A bucket may have got its first versions a moment ago, through another node.
Task<Result<VersionName>> Heads::known_version(OpenBucket& at, std::string key, std::string text,
                                               TimePoint deadline) {
  auto version = parse_version(text);
  if (may_be_old_id(*at, text, version) && rows_.layout()->level >= kImportLevel) {
    RegisterKey name = head_key(at->space, key);
    name.table = TableId::kAliases, name.key = alias_key(name.key, text);
    CO_TRY(ReadResult alias, co_await rows_.read(at, std::move(name), false, deadline));
    rows::VersionMessage known;
    if (alias.row && !known.ParseFromString(*alias.row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode the mapping of an imported version ID");
    if (const auto id = VersionId::from_bytes(known.version()))
      co_return VersionName{false, known.order(), *id};
  }
  if (version && !version->null && !at->has_versions() && !at->space.available) {
    CO_TRY_STATUS(co_await rows_.refresh(at, deadline));
    if (!at->has_versions()) version.reset();
  }
  if (!version) co_return fail(ErrorCode::kNoSuchVersion, "no such version");
  co_return *version;
}

Task<Status> Heads::write(OpenBucket& at, std::string key, rows::HeadRow& row,
                          rows::ConditionsMessage conditions, std::vector<Attachment> attachments,
                          TimePoint deadline, PendingBlock* block) {
  PartitionId partition = at->space.partition(key);
  // All but a single small chunk are made durable before the head.
  std::vector<Attachment> chunks;
  const uint32_t epoch = rows_.layout_epoch();
  if (attachments.size() > 1) {
    chunks = std::move(attachments);
    attachments.clear();
    CO_TRY_STATUS(co_await rows_.put_chunks(at, partition, chunks, deadline));
  }
  CO_TRY_STATUS(co_await encryption_.seal_by_newest(row, deadline));
  if (!row.old_id().empty() && rows_.layout()->level < kImportLevel) row.clear_old_id();
  rows::HeadMutation want;
  want.set_kind(row.id().empty() ? rows::HeadMutation::PUT : rows::HeadMutation::ARRIVE);
  *want.mutable_row() = row.SerializeAsString();
  *want.mutable_conditions() = std::move(conditions);
  std::string made = row.version();
  if (at->lock.mode != Retention::kNone && (row.id().empty() || !row.deletion())) {
    CO_TRY(WallTime from, co_await retained_from(rows_, at, key, deadline));
    want.set_now_ms(from.ms);
  }
  CO_TRY(const rows::HeadRow& written,
         co_await change(at, std::move(key), std::move(want), std::move(made),
                         std::move(attachments), deadline, block));
  row.set_order(written.order());
  row.set_null_version(written.null_version());
  if (rows_.layout_epoch() != epoch && !chunks.empty()) {
    CO_TRY_STATUS(co_await rows_.put_chunks(at, partition, std::move(chunks), deadline));
  }
  co_return Status();
}

Task<Status> Heads::write_fetched(OpenBucket& at, std::string key, rows::HeadRow far,
                                  rows::HeadRow body, std::vector<Attachment> attachments,
                                  TimePoint deadline) {
  CO_TRY_STATUS(co_await encryption_.seal_by_newest(body, deadline));
  body.clear_far(), body.clear_far_encrypted();
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::FETCHED);
  want.mutable_conditions()->set_if_version(far.version());
  *want.mutable_target() = to_message(name_of(far));
  take_body(*want.mutable_rewrapped(), body);
  const auto written = co_await change(at, std::move(key), std::move(want), body.version(),
                                       std::move(attachments), deadline);
  if (written) co_return Status();
  if (written.is(ErrorCode::kPreconditionFailed) || written.is(ErrorCode::kNoSuchKey) ||
      written.is(ErrorCode::kDeleteMarker))
    co_return fail(ErrorCode::kNoSuchVersion,
                   "the object version has already been imported or removed");
  co_return std::unexpected<Error>(written.error());
}

}  // namespace covey

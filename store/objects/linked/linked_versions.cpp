#include "store/objects/linked/linked_versions.h"

#include <set>

#include "store/objects/bodies/body_writer.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/locks.h"
#include "store/objects/linked/foreign_version.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/merge.h"

namespace covey {
namespace {

constexpr size_t kOrdersAtOnce = 64;

rows::HeadMutation link_mutation(rows::HeadMutation::Kind kind, const rows::HeadRow& theirs) {
  rows::HeadMutation want;
  want.set_kind(kind), want.set_row(theirs.SerializeAsString());
  return want;
}

}  // namespace

// ---- reading

Task<Result<std::optional<rows::HeadRow>>> LinkedVersions::read_row(OpenBucket& at, RegisterKey key,
                                                                    TimePoint deadline) {
  CO_TRY(ReadResult read, co_await rows_.read(at, std::move(key), false, deadline));
  std::optional<rows::HeadRow> row;
  if (read.row) {
    CO_TRY(row, parse_head(*read.row));
  }
  co_return row;
}

Task<Result<std::optional<rows::HeadRow>>> LinkedVersions::current(OpenBucket at, std::string key,
                                                                   TimePoint deadline) {
  co_return co_await read_row(at, head_key(at->space, key), deadline);
}

// A version moves from the head to its own row, and from there to its grave. So they are read in
// that order.
Task<Result<VersionOrGrave>> LinkedVersions::find(OpenBucket at, std::string key, uint64_t order,
                                                  TimePoint deadline) {
  const RegisterKey name = head_key(at->space, key);
  CO_TRY(std::optional<rows::HeadRow> head, co_await read_row(at, name, deadline));
  RegisterKey own{TableId::kVersions, name.partition, version_key(name.key, order)};
  VersionOrGrave found;
  if (head && order == head->order()) {
    found.version = std::move(head);
  } else if (head && order < head->order()) {
    CO_TRY(found.version, co_await read_row(at, own, deadline));
    if (found.version && !counts(*found.version, *head)) found.version.reset();
  }
  if (found.version) co_return found;
  own.table = TableId::kGraves;
  CO_TRY(found.grave, co_await read_row(at, std::move(own), deadline));
  co_return found;
}

Task<Result<std::optional<rows::HeadRow>>> LinkedVersions::find_named(OpenBucket at,
                                                                      std::string key,
                                                                      std::string version_id,
                                                                      TimePoint deadline) {
  std::optional<rows::HeadRow> found;
  const auto name = co_await heads_.known_version(at, key, std::move(version_id), deadline);
  if (name.is(ErrorCode::kNoSuchVersion)) co_return found;
  if (!name) co_return std::unexpected<Error>(name.error());
  HeadAt head;
  head.at = std::move(at), head.key = std::move(key);
  Status read = co_await heads_.find_past_version(head, *name, false, deadline);
  if (read) found = std::move(head.row);
  if (read || read.is(ErrorCode::kNoSuchVersion)) co_return found;
  co_return std::unexpected<Error>(std::move(read).error());
}

Task<Result<std::vector<uint64_t>>> LinkedVersions::orders(OpenBucket at, std::string key,
                                                           uint64_t below, TimePoint deadline) {
  std::set<uint64_t, std::greater<>> all;
  if (below == 0) co_return std::vector<uint64_t>();
  const RegisterKey name = head_key(at->space, key);
  CO_TRY(std::optional<rows::HeadRow> head, co_await read_row(at, name, deadline));
  if (head && head->order() < below) all.insert(head->order());
  const TableId tables[] = {TableId::kVersions, TableId::kGraves};
  for (TableId table : tables) {
    RangeQuery query;
    query.table = table, query.partition = name.partition, query.limit = kOrdersAtOnce;
    query.begin = version_key(name.key, below - 1), query.end = versions_end(name.key);
    for (size_t found = 0; found < kOrdersAtOnce;) {
      CO_TRY(RangePage page, co_await rows_.range(at, query, deadline));
      for (const RangeItem& item : page.items) all.insert(order_of_version_key(item.key));
      if (!page.truncated) break;
      found += page.items.size(), query.begin = std::move(page.next);
    }
  }
  std::vector<uint64_t> first(all.begin(), all.end());
  first.resize(std::min(first.size(), kOrdersAtOnce));
  co_return first;
}

HeadAt LinkedVersions::head_at(OpenBucket at, std::string key, rows::HeadRow version) const {
  HeadAt head;
  head.epoch = rows_.layout_epoch();
  head.partition = at->space.partition(key);
  if (at->has_versions()) head.asked_version = name_of(version).text();
  head.at = std::move(at), head.key = std::move(key), head.row = std::move(version);
  return head;
}

Task<Result<std::unique_ptr<BodyReader>>> LinkedVersions::open(OpenBucket at, std::string key,
                                                               rows::HeadRow version,
                                                               uint64_t first, uint64_t length) {
  return data_.open(head_at(std::move(at), std::move(key), std::move(version)), first, length);
}

Task<Result<std::vector<rows::ManifestPart>>> LinkedVersions::parts(OpenBucket at, std::string key,
                                                                    rows::HeadRow version,
                                                                    TimePoint deadline) {
  HeadAt head = head_at(std::move(at), std::move(key), std::move(version));
  co_return co_await data_.parts(head, deadline);
}

// ---- writing

Task<Result<rows::HeadRow>> LinkedVersions::named_as_twin(OpenBucket at, std::string key,
                                                          rows::HeadRow theirs,
                                                          TimePoint deadline) {
  if (!is_null(theirs) || theirs.etag().empty()) co_return theirs;
  CO_TRY(std::optional<rows::HeadRow> own,
         co_await find_named(at, key, name_of(theirs).text(), deadline));
  if (!own) {
    CO_TRY(VersionOrGrave here, co_await find(at, key, theirs.order(), deadline));
    own = std::move(here.grave);
  }
  if (!own || !are_twins(*own, theirs)) co_return theirs;
  theirs.set_id(id_of(*own)), theirs.set_order(own->order());
  theirs.set_null_version(own->null_version());
  co_return theirs;
}

// One write for each aspect, because a write has one change row.
Task<Result<bool>> LinkedVersions::offer(OpenBucket at, std::string key, rows::HeadRow theirs,
                                         TimePoint deadline) {
  CO_TRY(VersionOrGrave here, co_await find(at, key, theirs.order(), deadline));
  if (here.grave && id_of(*here.grave) == id_of(theirs) && !outweighs(theirs, *here.grave)) {
    // A lock may have outweighed the removal there, and have ended since. The grave takes note of
    // that, which makes the links send it again.
    if (merge_locks(*here.grave, theirs)) {
      CO_TRY_STATUS(co_await bury(std::move(at), std::move(key), std::move(theirs), deadline));
    }
    co_return true;
  }
  if (!here.version || id_of(*here.version) != id_of(theirs)) {
    if (!theirs.deletion() && admission_.limited(at)) {
      CO_TRY(QuotaShare fits, co_await admission_.admit(at, key, theirs.size(), deadline));
    }
    co_return false;
  }
  std::vector<Aspect> news;
  if (here.version->removed_ms() != 0) news.push_back(Aspect::kObject);
  for (Aspect aspect : kMergedAspects)
    if (merge_aspect(*here.version, theirs, aspect)) news.push_back(aspect);
  if (news.empty() && at->replicates && knows_more(*here.version, theirs))
    news.push_back(Aspect::kLink);
  for (Aspect aspect : news) {
    CO_TRY(at, co_await rows_.writable(at, deadline));
    rows::HeadMutation want = link_mutation(rows::HeadMutation::MERGE, theirs);
    want.set_aspect(static_cast<uint32_t>(aspect));
    auto merged = co_await locks_.change(at, key, std::move(want), deadline);
    // It was removed meanwhile, and the lock may outweigh that.
    if (merged.is(ErrorCode::kNoSuchVersion)) co_return false;
    if (!merged && !changed_nothing(merged)) co_return std::unexpected<Error>(merged.error());
  }
  co_return true;
}

Task<Status> LinkedVersions::arrive(OpenBucket bucket, std::string key, rows::HeadRow theirs,
                                    BodySource& body, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(bucket), deadline));
  const VersionId data = runtime_.rng.id<VersionId>();
  rows::HeadRow row = theirs;
  row.set_version(std::string(data.view()));
  row.clear_encryption();
  QuotaShare share;
  std::vector<Attachment> attachments;
  if (!row.deletion()) {
    if (admission_.limited(at)) {
      CO_TRY(share, co_await admission_.admit(at, key, row.size(), deadline));
    }
    CO_TRY(Encryption encryption, encryption_.choose(*at, encryption_here(*at, theirs), ""));
    CO_TRY(StoredBody stored,
           co_await bodies_.store(at, key, data, 0, sealed_by(encryption, {}), body, deadline));
    if (stored.size != row.size() || row.parts() > 0)
      co_return fail(ErrorCode::kInvalid,
                     "the received data does not match the object version's metadata");
    if (encryption.kind != Encryption::Kind::kNone)
      *row.mutable_encryption() = to_message(encryption);
    attachments = name_body(std::move(stored), data, row);
  }
  rows::ConditionsMessage none;
  Status written =
      co_await heads_.write(at, key, row, std::move(none), std::move(attachments), deadline);
  if (written) share.written();
  if (written || !changed_nothing(written)) co_return written;
  CO_TRY(bool known, co_await offer(at, std::move(key), std::move(theirs), deadline));
  if (!known) co_return fail(ErrorCode::kConflict, "the version was modified concurrently");
  co_return Status();
}

Task<Status> LinkedVersions::bury(OpenBucket bucket, std::string key, rows::HeadRow theirs,
                                  TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(bucket), deadline));
  rows::HeadMutation want = link_mutation(rows::HeadMutation::BURY, theirs);
  auto buried = co_await locks_.change(at, std::move(key), std::move(want), deadline);
  if (buried || changed_nothing(buried)) co_return Status();
  co_return std::unexpected<Error>(std::move(buried).error());
}

}  // namespace covey

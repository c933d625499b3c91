// Buckets: one register each. A change of settings raises the generation and fences the older one
// out of every partition that holds keys of the bucket, before it completes. DeleteBucket marks,
// fences, looks, then deletes.
#include <algorithm>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "gossip/ring/bucket_id.h"
#include "proto/sorted_bytes.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/buckets/step.h"
#include "store/objects/tables/tables.h"

namespace covey {

namespace {

constexpr int kChangeRetriesMax = 8;
constexpr size_t kBucketsPage = 1000;
constexpr size_t kBucketsMax = 100000;

}  // namespace

Task<Result<BucketRef>> Buckets::create(NewBucket bucket, TimePoint deadline) {
  const std::string &name = bucket.name, &owner = bucket.owner;
  if (bucket.consistency == Consistency::kAvailable && !available_)
    co_return fail(ErrorCode::kNotImplemented,
                   "this node does not support buckets with 'available' consistency");
  if (bucket.consistency == Consistency::kAvailable && prepare_available) {
    CO_TRY_STATUS(co_await prepare_available(deadline));
  }
  rows::BucketMutation want;
  rows::BucketRow& row = *want.mutable_row();
  const auto layout = topology_.layout();
  const uint32_t partitions = layout->current.partitions();
  const BucketId id =
      choose_bucket_id(layout->next ? *layout->next : layout->current, kIndexShardsDefault,
                       [this] { return runtime_.rng.id<BucketId>(); });
  row.set_id(std::string(id.view()));
  row.set_generation(1);
  row.set_owner(owner);
  row.set_created_ms(bucket.created.ms != 0 ? bucket.created.ms : runtime_.clock.wall_now().ms);
  row.set_region(bucket.region);
  row.set_index_shards(kIndexShardsDefault);
  row.set_available(bucket.consistency == Consistency::kAvailable);
  if (layout->compresses) bucket.settings.try_emplace(kCompressionSetting, "on");
  for (const auto& [setting, value] : bucket.settings) (*row.mutable_settings())[setting] = value;
  Mutation mutation = new_mutation(runtime_.rng, kConditional + sorted_bytes(want));
  RegisterKey key = bucket_key(name, partitions);
  auto reply = co_await registers_.mutate(std::move(key), std::move(mutation),
                                          step(runtime_.clock, deadline));
  if (reply.is(ErrorCode::kBucketAlreadyExists)) {
    CO_TRY(rows::BucketRow there, co_await directory_.row(name, step(runtime_.clock, deadline)));
    if (there.owner() == owner && there.available() != row.available())
      co_return fail(ErrorCode::kBucketAlreadyExists,
                     "You already own this bucket, and its consistency cannot be changed.",
                     "BucketAlreadyExists");
    if (there.owner() == owner)
      co_return fail(ErrorCode::kBucketAlreadyOwnedByYou, "you already own this bucket");
    co_return fail(ErrorCode::kBucketAlreadyExists,
                   "the bucket already exists and is owned by another user");
  }
  CO_TRY(std::string done, std::move(reply));
  BucketRef made = directory_.remember(name, row);
  if (row.available()) {
    CO_TRY_STATUS(co_await directory_.publish(name, row, step(runtime_.clock, deadline)));
  }
  co_return made;
}

Task<Result<BucketRef>> Buckets::find(std::string name, TimePoint deadline, Freshness freshness,
                                      ReadMode mode) {
  return directory_.find(std::move(name), freshness, step(runtime_.clock, deadline), mode);
}

BucketRef Buckets::expired(const std::string& name) const { return directory_.expired(name); }

Task<bool> Buckets::is_current_at_site(BucketRef state) {
  return directory_.is_current_at_site(std::move(state));
}

Task<Result<std::vector<BucketRef>>> Buckets::all(TimePoint deadline) {
  std::vector<BucketRef> found;
  const uint32_t partitions = topology_.layout()->current.partitions();
  RangeQuery query;
  query.table = TableId::kBuckets;
  query.partition = buckets_partition(partitions);
  query.end = "\xff";  // names are ASCII
  query.limit = kBucketsPage;
  while (found.size() < kBucketsMax) {
    CO_TRY(RangePage page, co_await registers_.range(query, step(runtime_.clock, deadline)));
    for (const RangeItem& item : page.items) {
      rows::BucketRow row;
      if (!row.ParseFromString(item.row))
        co_return fail(ErrorCode::kCorrupt, "cannot decode bucket metadata");
      found.push_back(bucket_from_row(item.key, row, partitions));
    }
    if (!page.truncated) break;
    query.begin = page.next;
  }
  co_return found;
}

std::vector<BucketRef> Buckets::all_available() const { return directory_.all_published(); }

Task<Result<BucketRef>> Buckets::edit(std::string name, BucketEdit edit, TimePoint deadline) {
  for (int tries = 0;; ++tries) {
    CO_TRY(rows::BucketRow row, co_await directory_.row(name, step(runtime_.clock, deadline)));
    uint64_t expect = row.generation();
    CO_TRY_STATUS(edit(row));
    row.set_generation(expect + 1);
    row.set_deleting(false);
    auto changed = co_await bucket_register_.change(name, expect, row, deadline);
    if (changed) co_return directory_.remember(name, *changed);
    if (!changed.is(ErrorCode::kConflict) || tries == kChangeRetriesMax)
      co_return fail(changed.code(), changed.error().message);
  }
}

Task<Result<BucketRef>> Buckets::set(std::string name, std::string setting,
                                     std::optional<std::string> value, TimePoint deadline) {
  auto change = [setting = std::move(setting), value = std::move(value)](rows::BucketRow& row) {
    if (value)
      (*row.mutable_settings())[setting] = *value;
    else
      row.mutable_settings()->erase(setting);
    return Status();
  };
  return edit(std::move(name), std::move(change), deadline);
}

Task<Result<BucketRef>> Buckets::change_settings(std::string name, SettingsChange change,
                                                 TimePoint deadline) {
  auto of_row = [change = std::move(change)](rows::BucketRow& row) -> Status {
    std::map<std::string, std::string> settings(row.settings().begin(), row.settings().end());
    TRY_STATUS(change(settings));
    row.clear_settings();
    row.mutable_settings()->insert(settings.begin(), settings.end());
    return {};
  };
  return edit(std::move(name), std::move(of_row), deadline);
}

Task<Result<BucketRef>> Buckets::grant(std::string name, std::string user, Grant grant,
                                       TimePoint deadline) {
  auto change = [user = std::move(user), grant](rows::BucketRow& row) {
    if (!grant.read && !grant.write && !grant.owner) {
      row.mutable_grants()->erase(user);
      return Status();
    }
    rows::BucketRow::Grant& to = (*row.mutable_grants())[user];
    to.set_read(grant.read);
    to.set_write(grant.write);
    to.set_owner(grant.owner);
    return Status();
  };
  return edit(std::move(name), std::move(change), deadline);
}

Task<Result<BucketRef>> Buckets::give(std::string name, std::string user, TimePoint deadline) {
  auto change = [user = std::move(user)](rows::BucketRow& row) {
    if (auto acl = row.mutable_settings()->find("acl"); acl != row.mutable_settings()->end()) {
      Acl grants = load_acl(acl->second, row.owner());
      for (AclGrant& grant : grants)
        if (grant.grantee == row.owner()) grant.grantee = user;
      acl->second = save_acl(grants);
    }
    row.mutable_grants()->erase(user);
    row.set_owner(user);
    return Status();
  };
  return edit(std::move(name), std::move(change), deadline);
}

Task<Result<bool>> Buckets::shard_is_empty(RangeQuery query, TimePoint deadline) {
  bool more = true;
  while (more) {  // a page may hold nothing but tombstones
    CO_TRY(RangePage page, co_await registers_.range(query, step(runtime_.clock, deadline)));
    if (!page.items.empty()) co_return false;
    more = page.truncated;
    query.begin = page.next;
  }
  co_return true;
}

Task<Result<bool>> Buckets::is_empty(std::string name, rows::BucketRow row, TimePoint deadline) {
  BucketId bucket = BucketId::from_bytes(row.id()).value_or(BucketId{});
  uint32_t partitions = topology_.layout()->current.partitions();
  std::vector<Task<Result<bool>>> asked;
  for (uint32_t shard = 0; shard < row.index_shards(); ++shard) {
    RangeQuery query;
    query.table = TableId::kHeads;
    query.partition = shard_partition(bucket, shard, partitions);
    query.begin = shard_prefix(bucket, shard);
    query.end = prefix_end(query.begin);
    query.limit = 1;
    query.with_hidden = true;  // a delete marker is a version, too
    query.fence = {bucket, row.generation()};
    asked.push_back(shard_is_empty(std::move(query), deadline));
  }
  CO_TRY(std::vector<bool> empty, co_await together(std::move(asked)));
  co_return std::find(empty.begin(), empty.end(), false) == empty.end();
}

// Every node must say that it holds no object of the bucket and takes none any more: a site that is
// cut off might. Hints and rows on their way count as held.
Task<Status> Buckets::delete_available(std::string name, rows::BucketRow row, TimePoint deadline) {
  if (!available_)
    co_return fail(ErrorCode::kNotImplemented,
                   "this node does not support buckets with 'available' consistency");
  BucketId id = BucketId::from_bytes(row.id()).value_or(BucketId{});
  uint64_t expect = row.generation();
  row.set_generation(expect + 1);
  row.set_deleting(true);
  CO_TRY(row, co_await bucket_register_.write(name, expect, row, deadline));
  auto empty = co_await available_->seal(id, step(runtime_.clock, deadline));
  if (!empty || !*empty) {
    Status open = co_await bucket_register_.reopen(name, deadline);
    (void)open;  // the next write does it
    if (!empty) co_return std::unexpected<Error>(std::move(empty).error());
    co_return fail(ErrorCode::kBucketNotEmpty, "the bucket is not empty");
  }
  CO_TRY_STATUS(co_await bucket_register_.remove(name, row.generation(), deadline));
  co_return co_await directory_.withdraw(std::move(name), step(runtime_.clock, deadline));
}

Task<Status> Buckets::remove(std::string name, TimePoint deadline) {
  CO_TRY(rows::BucketRow row, co_await directory_.row(name, step(runtime_.clock, deadline)));
  if (row.available())
    co_return co_await delete_available(std::move(name), std::move(row), deadline);
  // Look first: a bucket in use need not be fenced twice to learn that it is not empty.
  CO_TRY(bool empty, co_await is_empty(name, row, deadline));
  if (!empty) co_return fail(ErrorCode::kBucketNotEmpty, "the bucket is not empty");
  uint64_t expect = row.generation();
  row.set_generation(expect + 1);
  row.set_deleting(true);
  CO_TRY(row, co_await bucket_register_.change(name, expect, row, deadline));
  CO_TRY(empty, co_await is_empty(name, row, deadline));
  expect = row.generation();
  if (!empty) {
    row.set_generation(expect + 1);
    row.set_deleting(false);
    CO_TRY(row, co_await bucket_register_.change(name, expect, row, deadline));
    co_return fail(ErrorCode::kBucketNotEmpty, "the bucket is not empty");
  }
  co_return co_await bucket_register_.remove(std::move(name), expect, deadline);
}

}  // namespace covey

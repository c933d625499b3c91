#include "store/objects/lifecycle/due_walk.h"

#include <algorithm>
#include <tuple>

#include "base/core/codec.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/merge.h"
#include "store/objects/versions/version_name.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr int64_t kLoneMarkerDays = 30;

std::string shard_rows(TableId table, const BucketState& bucket, const DueWalk::Place& place) {
  return register_store_prefix(table, place.partition) + shard_prefix(bucket.id, place.shard);
}

}  // namespace

DueWalk::DueWalk(Kv& kv, BucketRef bucket, Place place)
    : kv_(kv),
      bucket_(std::move(bucket)),
      place_(place),
      heads_(shard_rows(TableId::kHeads, *bucket_, place)),
      versions_(shard_rows(TableId::kVersions, *bucket_, place)),
      prefixes_(lifecycle_prefixes(bucket_->lifecycle, false)) {}

Task<Result<std::vector<DueVersion>>> DueWalk::page() {
  return kv_.read([this, before = std::tuple(prefix_, next_, within_, seen_)] {
    std::tie(prefix_, next_, within_, seen_) = before;
    return walk_page();
  });
}

Result<std::vector<DueVersion>> DueWalk::walk_page() {
  due_.clear();
  walked_ = 0;
  while (!done() && !full()) {
    const std::string begin = heads_ + prefixes_[prefix_];
    auto heads = kv_.scan(next_.empty() ? begin : next_, prefix_end(begin));
    std::unique_ptr<KvIterator> past;
    if (bucket_->has_versions()) past = kv_.scan(versions_, prefix_end(versions_));
    TRY_STATUS(walk_heads(*heads, past.get()));
    if (heads->valid()) {
      next_ = heads->key();
      break;
    }
    next_.clear();
    ++prefix_;
  }
  return std::exchange(due_, {});
}

// Up to the first key that is left for the next page.
Status DueWalk::walk_heads(KvIterator& heads, KvIterator* past) {
  for (; heads.valid() && !full(); heads.next()) {
    ++walked_;
    if (within_.head != heads.key()) within_ = {};
    TRY(EntryView entry, view_entry(heads.value()));
    if (entry.tombstone) continue;
    TRY_STATUS(look_at_key(heads.key(), entry.row, past));
    if (!within_.head.empty()) break;
    ++seen_;
  }
  return heads.status();
}

Status DueWalk::look_at_key(std::string_view head, std::string_view row, KvIterator* past) {
  if (!read_facts(row, head_)) return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  const bool begun = !within_.head.empty();
  LifecycleJudge judge(bucket_->lifecycle, key_of(head), place_.now, place_.day, within_.newer);
  bool has_past = false;
  if (past && head_.order > 0) {
    TRY(has_past, look_at_past(judge, head, row, *past));
  }
  if (begun) return {};
  auto act = judge.current(head_, !has_past);
  std::string version_id;
  if (act && act->kind == LifecycleAct::Kind::kRemove) {
    TRY(rows::HeadRow marker, parse_head(row));
    // A marker from another cluster may have arrived before the large version below it.
    const int64_t here_ms = place_.now.ms - marker.arrived_ms();
    if (marker.arrived_ms() != 0 && here_ms < kLoneMarkerDays * ms_of(place_.day)) return {};
    version_id = name_of(marker).text();
  }
  add(act, key_of(head), head_, std::move(version_id));
  return {};
}

Result<bool> DueWalk::look_at_past(LifecycleJudge& judge, std::string_view head,
                                   std::string_view row, KvIterator& past) {
  const uint64_t below = within_.head.empty() ? head_.order : std::min(within_.order, head_.order);
  within_ = {};
  const size_t table = heads_.size() - kShardPrefixBytes;
  const std::string_view key = head.substr(table);  // of the register
  const std::string prefix = versions_.substr(0, table), end = prefix + versions_end(key);
  past.seek(prefix + version_key(key, below - 1));
  std::optional<rows::HeadRow> current;
  bool any = false;
  for (; past.valid() && past.key() < end; past.next()) {
    if (full()) {
      within_ = {std::string(head), order_of_version_key(past.key()) + 1, judge.newer()};
      return true;  // maybe; nothing that needs to know it for sure is done today
    }
    ++walked_;
    TRY(EntryView entry, view_entry(past.value()));
    if (entry.tombstone) continue;
    TRY(rows::HeadRow version, parse_head(entry.row));
    if (!current) {
      TRY(current, parse_head(row));
    }
    if (!counts(version, *current)) continue;
    any = true;
    if (!read_facts(entry.row, version_))
      return fail(ErrorCode::kCorrupt, "cannot decode a noncurrent version");
    auto act = judge.past(version_);
    const LockPass pass{.passed_ms = place_.now.ms};
    if (act && act->kind == LifecycleAct::Kind::kRemove && !may_remove(version, pass)) continue;
    add(act, key_of(head), version_, name_of(version).text());
  }
  TRY_STATUS(past.status());
  return any;
}

void DueWalk::add(const std::optional<LifecycleAct>& act, std::string_view key,
                  const VersionFacts& version, std::string version_id) {
  if (!act) return;
  due_.push_back({act->kind, std::string(key), std::move(version_id),
                  VersionId::from_bytes(version.id).value_or(VersionId{}), act->rule->filter.tags,
                  std::string(act->storage_class), version.order});
}

}  // namespace covey

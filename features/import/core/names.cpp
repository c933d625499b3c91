#include "features/import/core/names.h"

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kFailedKeysKeptMax = 10'000;
constexpr size_t kChangesAtOnce = 512;

bool has_only_markers(const OldKey& key) {
  return std::all_of(key.versions.begin(), key.versions.end(),
                     [](const OldVersion& version) { return version.deletion; });
}

}  // namespace

BucketPair NameCopier::pair_of(OpenBucket bucket) const {
  const bool versions = bucket->has_versions();
  return {term_.runtime.clock, term_.store, *term_.old, std::move(bucket), versions};
}

// ---- passes

void NameCopier::begin_pass(bool thorough) {
  passing_ = true, thorough_ = thorough, ++pass_, pass_began_ = mark();
  bucket_.clear(), cursor_.clear(), seen_.Clear(), unlisted_.clear();
  began_ = term_.now(), seen_before_ = 0, listing_ = Duration(0), failed_beyond_ = uncounted_ = 0;
}

void NameCopier::resume_pass() {
  const rows::ImportState& state = term_.ledger.state;
  begin_pass(false);
  if (state.names_bucket().empty()) return;
  bucket_ = state.names_bucket(), cursor_ = state.names_cursor();
  seen_ = state.names(), seen_before_ = seen_.versions();
  pass_began_ = {};  // nobody has heard what has changed behind the cursor
}

bool NameCopier::is_in_step() const { return passed_.epoch != 0 && passed_ == mark(); }

bool NameCopier::is_complete() const {
  return is_in_step() && follower_.is_reliable() && unlisted_.empty() && failed_beyond_ == 0;
}

Task<Status> NameCopier::pass_page() {
  CO_TRY_STATUS(co_await clear_doubts());
  rows::ImportState& state = term_.ledger.state;
  const auto next = claims_.all().lower_bound(bucket_);
  if (next == claims_.all().end()) {
    std::erase_if(failed_, [this](const auto& one) { return !claims_.find(one.first.first); });
    // A failed key that the pass has not met may be gone, or the listing may hide it.
    for (const auto& [key, failure] : failed_)
      if (failure.pass != pass_) follower_.add(key);
    passing_ = false, passed_ = pass_began_;
    *state.mutable_names() = seen_;
    state.set_pass_ms(ms_of(listing_)), state.clear_names_bucket(), state.clear_names_cursor();
    co_return Status();
  }
  if (next->first != bucket_) bucket_ = next->first, cursor_.clear();
  const BucketPair bucket = pair_of(*claims_.find(bucket_));
  const TimePoint asked = term_.now();
  Result<PairedPage> page = co_await pair_page(bucket, cursor_);
  if (page.is(ErrorCode::kInvalid) || page.is(ErrorCode::kNoSuchBucket)) {
    unlisted_[bucket_] = page.error().message;
    page = PairedPage();
  }
  if (!page) co_return std::unexpected(page.error());
  listing_ += term_.now() - asked;
  co_await term_.pacer.rest(asked);
  rows::ImportCount seen = seen_;
  for (const KeyPair& pair : page->pairs) {
    for (const OldVersion& version : pair.there.versions) {
      seen.set_versions(seen.versions() + 1), seen.set_bytes(seen.bytes() + version.size);
    }
  }
  CO_TRY_STATUS(co_await make_equal(bucket, std::move(page->pairs), false));
  seen_ = seen, cursor_ = std::move(page->next);
  if (cursor_.empty()) bucket_ += '\0';
  if (state.phase() != rows::ImportState::NAMES) co_return Status();
  *state.mutable_names() = seen_;
  state.set_names_bucket(bucket_), state.set_names_cursor(cursor_);
  const auto ms = static_cast<uint64_t>(ms_of(term_.now() - began_));
  state.set_names_per_second((seen_.versions() - seen_before_) * 1000 / std::max<uint64_t>(ms, 1));
  co_return Status();
}

Task<Status> NameCopier::end_pass() {
  while (passing_) {
    CO_TRY_STATUS(co_await pass_page());
    CO_TRY_STATUS(co_await take_changes());
  }
  co_return Status();
}

// ---- single keys

Task<Status> NameCopier::clear_doubts() {
  rows::ImportState& state = term_.ledger.state;
  if (state.intents().empty()) co_return Status();
  for (const auto& intent : state.intents()) follower_.add({state.intent_bucket(), intent.key()});
  // A write may also still be on its way. A new generation of the bucket refuses it.
  BucketClaims::Change nothing = [](BucketClaims::SettingsMap&) {};
  CO_TRY_STATUS(co_await claims_.change(state.intent_bucket(), std::move(nothing)));
  const std::optional<OpenBucket> bucket = claims_.find(state.intent_bucket());
  if (bucket) co_return co_await writer_.clear_doubts(*bucket);
  state.clear_intents();
  co_return Status();
}

Task<Status> NameCopier::take_changes() {
  CO_TRY_STATUS(co_await clear_doubts());
  std::set<ChangedKey>& changed = follower_.changed;
  // The keys that change meanwhile wait for the next call, so that a busy bucket starves no other.
  std::vector<ChangedKey> all(changed.begin(), changed.end());
  changed.clear();
  Status done;
  for (size_t begin = 0, end = 0; begin < all.size(); begin = end) {
    const std::string& name = all[begin].first;
    std::vector<KeyPair> pairs;
    for (; end < all.size() && all[end].first == name && pairs.size() < kChangesAtOnce; ++end)
      pairs.emplace_back().there.key = all[end].second;
    const std::optional<OpenBucket> known = claims_.find(name);
    if (!known && !claims_.refused().contains(name)) follower_.add({name, ""});
    if (!known) continue;
    const BucketPair bucket = pair_of(*known);
    const TimePoint asked = term_.now();
    auto look_up = [&](size_t i) { return confirm(bucket, pairs[i]); };
    if (done)
      done = co_await for_each_at_once(term_.runtime.loop, pairs.size(), term_.pacer.keys_at_once(),
                                       look_up);
    if (done) co_await term_.pacer.rest(asked);
    if (done) done = co_await make_equal(bucket, std::move(pairs), true);
    for (size_t i = begin; !done && i < end; ++i) follower_.add(all[i]);
  }
  if (done.is(ErrorCode::kNoSuchBucket)) follower_.add({});
  co_return done;
}

Task<Status> NameCopier::confirm(const BucketPair& bucket, KeyPair& pair) {
  Result<KeyPair> sure = co_await look_up_pair(bucket, pair.there.key);
  if (sure) {
    const size_t counted = std::max(pair.there.versions.size(), sure->here.size());
    pair = std::move(*sure);
    uncounted_ += std::max(pair.there.versions.size(), counted) - counted;
  }
  if (!sure.is(ErrorCode::kInvalid) && !sure) co_return std::unexpected(sure.error());
  if (!sure) pair.there.refused = sure.error().message;
  co_return Status();
}

Task<Status> NameCopier::make_equal(const BucketPair& bucket, std::vector<KeyPair> pairs,
                                    bool sure) {
  const bool versions = bucket.versions_there;
  std::vector<KeyPair*> suspects;
  // A key that is new here needs no second look: each version is asked for when it is written.
  for (KeyPair& pair : pairs)
    if (!sure && (!pair.here.empty() || has_only_markers(pair.there)) &&
        !plan_key(pair, versions, false).empty())
      suspects.push_back(&pair);
  auto look_up = [&](size_t i) { return confirm(bucket, *suspects[i]); };
  CO_TRY_STATUS(co_await for_each_at_once(term_.runtime.loop, suspects.size(),
                                          term_.pacer.keys_at_once(), look_up));
  std::vector<KeyWork> work;
  for (KeyPair& pair : pairs) {
    KeyWork& one = work.emplace_back();
    if (pair.there.refused.empty()) one.steps = plan_key(pair, versions, thorough_ || sure);
    if (!pair.there.refused.empty()) one.failed = Error(ErrorCode::kInvalid, pair.there.refused);
    one.there = std::move(pair.there);
  }
  CO_TRY_STATUS(co_await writer_.write(bucket.here, work));
  for (KeyWork& one : work)
    if (one.failed || !failed_.empty())
      note({bucket.here->name, std::move(one.there.key)}, one.failed);
  co_return Status();
}

// ---- failures

void NameCopier::note(ChangedKey key, const std::optional<Error>& failed) {
  const auto known = failed_.find(key);
  if (!failed) {
    if (known != failed_.end()) failed_.erase(known);
    return;
  }
  const bool shown = known != failed_.end() || failed->code == ErrorCode::kInvalid;
  if (known == failed_.end() && failed_.size() >= kFailedKeysKeptMax) {
    ++failed_beyond_;
    return;
  }
  if (!shown) follower_.add(key);
  failed_[std::move(key)] = {failed->message, pass_, shown};
}

void NameCopier::retry_failed() {
  for (const auto& [key, failure] : failed_) follower_.add(key);
}

void NameCopier::report() {
  rows::ImportState& state = term_.ledger.state;
  state.clear_some_failed();
  uint64_t failed = failed_beyond_;
  for (const auto* buckets : {&claims_.refused(), &std::as_const(unlisted_)})
    for (const auto& [name, why] : *buckets)
      ++failed, name_failure(*state.mutable_some_failed(), name, "", why);
  for (const auto& [key, failure] : failed_)
    if (failure.shown)
      ++failed, name_failure(*state.mutable_some_failed(), key.first, key.second, failure.error);
  state.set_failed(failed), state.set_following(is_in_step() && follower_.is_reliable());
}

}  // namespace covey

#include "features/import/core/key_pairs.h"

#include <map>

#include "base/async/together.h"
#include "features/import/core/term.h"

namespace covey {
namespace {

constexpr size_t kHereKeysMax = 4000;  // for one page there

struct PairCursor {
  std::string old;     // OldPage::next
  std::string after;   // the keys here up to this one were paired
  bool again = false;  // a part of this page there was paired already

  std::string text() const {
    std::string bytes;
    Writer w(bytes);
    w.bytes(old), w.bytes(after), w.u8(again ? 1 : 0);
    return bytes;
  }
  static PairCursor parse(std::string_view text) {
    if (text.empty()) return {};
    Reader r(text);
    PairCursor cursor;
    cursor.old = r.bytes(), cursor.after = r.bytes(), cursor.again = r.u8() != 0;
    return cursor;
  }
};

using PairsByKey = std::map<std::string, KeyPair>;

// Adds the keys here in (after, last]. Returns the key at which it has stopped early, or nothing.
Task<Result<std::string>> add_keys_here(const BucketPair& bucket, std::string after,
                                        std::optional<std::string> last, PairsByKey& pairs) {
  ListVersionsRequest request;
  request.bucket = bucket.here, request.key_marker = after;
  if (last && *last <= after) co_return std::string();
  for (size_t keys = 0;;) {
    CO_TRY(ListVersionsResult page,
           co_await bucket.store.list_versions(request, bucket.clock.after(kImportCallWithin)));
    for (ListedVersion& version : page.versions) {
      if (last && version.object.key > *last) co_return std::string();
      if (version.object.key != after && ++keys > kHereKeysMax) co_return after;
      after = version.object.key;
      std::vector<ListedVersion>& here = pairs[after].here;
      if (here.size() < kOldVersionsMax) here.push_back(std::move(version));
    }
    if (!page.truncated) break;
    request.key_marker = std::move(page.next_key);
    request.version_marker = std::move(page.next_version);
  }
  co_return std::string();
}

}  // namespace

Task<Result<PairedPage>> pair_page(const BucketPair& bucket, std::string cursor) {
  const PairCursor at = PairCursor::parse(cursor);
  CO_TRY(OldPage page, co_await bucket.old.list(bucket.here->name, bucket.versions_there, at.old,
                                                bucket.page_entries));
  std::optional<std::string> last;
  if (!page.next.empty()) last = at.after;
  for (const OldKey& one : page.keys)
    if (last && one.key > *last && one.key.size() <= kObjectKeyBytesMax) last = one.key;
  PairsByKey pairs;
  CO_TRY(const std::string stopped, co_await add_keys_here(bucket, at.after, last, pairs));
  for (OldKey& one : page.keys) {
    const bool late = one.key <= at.after;
    if (late ? at.again : !stopped.empty() && one.key > stopped) continue;
    KeyPair& pair = pairs[one.key];
    if (late) {
      CO_TRY(pair.here, co_await bucket.store.imported().of_key(
                            bucket.here, one.key, bucket.clock.after(kImportCallWithin)));
    }
    pair.there = std::move(one);
  }
  PairedPage paired;
  for (auto& [key, pair] : pairs) {
    pair.there.key = key;
    paired.pairs.push_back(std::move(pair));
  }
  if (!stopped.empty()) {
    paired.next = PairCursor{at.old, stopped, true}.text();
  } else if (last) {
    paired.next = PairCursor{page.next, *last, false}.text();
  }
  co_return paired;
}

Task<Result<KeyPair>> look_up_pair(const BucketPair& bucket, std::string key) {
  auto there = bucket.old.look_up(bucket.here->name, bucket.versions_there, key);
  auto here =
      bucket.store.imported().of_key(bucket.here, key, bucket.clock.after(kImportCallWithin));
  CO_TRY(auto both, co_await together(std::move(there), std::move(here)));
  both.first.key = std::move(key);
  co_return KeyPair{std::move(both.first), std::move(both.second)};
}

}  // namespace covey

#include "features/import/source/old_listing.h"

#include <fmt/format.h>

#include <set>

#include "base/core/limits.h"
#include "features/import/source/old_errors.h"
#include "s3gw/http/header_text.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kListingBytesMax = 16 * kMiB;
// For one page or one key. The key with the most versions needs about 250 of them.
constexpr size_t kListingRequestsMax = 1000;
constexpr size_t kOldCursorBytesMax = 4 * kKiB;
constexpr size_t kFirstVersionsAsked = 16;
// MinIO's markers are a key and one of these. With the first it goes on in a listing that it keeps,
// and with the second it begins such a listing at the key.
constexpr std::string_view kKeptListing = "[minio_cache:v2,id:";
constexpr std::string_view kNewListing = "[minio_cache:v2,return:]";

std::unexpected<Error> listing_is_stuck() {
  return fail(ErrorCode::kInvalid,
              "listing this bucket in the source store is making no progress. Exclude the bucket "
              "from the import and copy it with a tool such as rclone");
}

// MinIO's continuation token is its marker in base64.
std::string marker_in_token(std::string_view token) {
  const size_t digits = std::min(token.find('='), token.size());
  return base64_decode(token, digits * 3 / 4).value_or("");
}

}  // namespace

Task<Result<ListedPage>> OldListing::ask(Question question) {
  for (; ++requests_ <= kListingRequestsMax; question.most /= 8) {
    S3Call call;
    call.bucket = bucket_;
    call.answer_bytes_max = kListingBytesMax;
    const auto add = [&call](const char* name, const std::string& value) {
      if (!value.empty()) call.query.emplace_back(name, value);
    };
    call.query.emplace_back(versions_ ? "versions" : "list-type", versions_ ? "" : "2");
    add("encoding-type", "url");
    add("max-keys", std::to_string(question.most));
    add("metadata", minio_ ? "true" : "");
    add("prefix", question.prefix);
    add(versions_ ? "key-marker" : minio_ ? "start-after" : "continuation-token", question.marker);
    add("version-id-marker", question.version_marker);
    const Result<S3Reply> reply = co_await client_.call(std::move(call));
    const bool may_ask_less = question.most >= 8;
    if (reply.is(ErrorCode::kTooLarge) && may_ask_less) continue;
    if (!reply && is_unknown_there(reply.error()))
      co_return fail(ErrorCode::kNotImplemented, old_failure(reply.error()).error().message);
    if (!reply) co_return old_failure(reply.error());
    seaweed_ = lower(reply->header("server")).starts_with("seaweedfs");
    Result<ListedPage> page = read_listed_page(reply->body, versions_, question.marker);
    if (page.is(ErrorCode::kTooLarge) && may_ask_less) continue;
    if (page && minio_ && !versions_) page->next = marker_in_token(page->next);
    co_return page;
  }
  co_return listing_is_stuck();
}

Task<Result<ListedPage>> OldListing::ask_after(Question question) {
  CO_TRY(ListedPage page, co_await ask(question));
  // Outside of a listing that it keeps, MinIO counts keys before the marker towards the page. After
  // "logs/1" it can stop in "logs-old/", and say that the bucket has ended. It falls back to that
  // when it has lost the kept listing, so an answer that may be of this kind is asked for again.
  const size_t tag = question.marker.rfind(kKeptListing);
  if (tag != std::string::npos && page.next.find(kKeptListing) == std::string::npos) {
    question.marker = question.marker.substr(0, tag).append(kNewListing);
    co_return co_await ask(question);
  }
  // Ceph lists the versions of the marker's key again, and they can fill many pages.
  while (versions_ && page.more && page.next == question.marker && !page.next_version.empty() &&
         page.next_version != question.version_marker) {
    question.version_marker = page.next_version;
    CO_TRY(page, co_await ask(question));
  }
  co_return page;
}

Task<Result<bool>> OldListing::has_version(std::string key) {
  S3Call head;
  head.method = "HEAD";
  head.bucket = bucket_;
  head.key = std::move(key);
  const Result<S3Reply> reply = co_await client_.call(std::move(head));
  if (!reply && refusal_of(reply.error()).status != 404) co_return old_failure(reply.error());
  // SeaweedFS answers for a folder too, which has no version.
  const std::string_view version = reply ? reply->header("x-amz-version-id") : "";
  co_return reply && (minio_ || (!version.empty() && version != "null"));
}

Task<Result<ListedPage>> OldListing::first_page_of(std::string key) {
  // Asked for one object, MinIO does not read the folder.
  Question question;
  question.prefix = key;
  question.most = versions_ ? kFirstVersionsAsked : 1;
  CO_TRY(ListedPage page, co_await ask(question));
  const auto is_unclear = [&] {
    return page.more && !minio_ && std::ranges::count(page.entries, key, &OldEntry::key) == 0;
  };
  if (!is_unclear()) co_return page;
  // A store that does not list by key may have it further on.
  question.most = kListKeysMax;
  CO_TRY(page, co_await ask(question));
  if (!is_unclear() || !seaweed_ || key.ends_with('/')) co_return page;
  CO_TRY(const bool exists, co_await has_version(key));
  if (!exists) co_return page;
  co_return fail(
      ErrorCode::kInvalid,
      fmt::format(
          "the source store omits key {} when listing it by prefix; rename it in the source store",
          key));
}

Task<Result<std::vector<OldEntry>>> OldListing::entries_of(std::string key) {
  std::vector<OldEntry> entries;
  std::set<std::string> ids;
  CO_TRY(ListedPage page, co_await first_page_of(key));
  for (;;) {
    const size_t before = entries.size();
    bool has_others = false;
    for (OldEntry& entry : page.entries) {
      has_others |= entry.key != key;
      if (entry.key != key) continue;
      // A store begins the key again when the version of the marker is gone.
      if (!ids.insert(entry.version.id).second && before > 0)
        co_return fail(ErrorCode::kUnavailable,
                       "a key changed in the source store while it was being listed");
      entries.push_back(std::move(entry));
    }
    const bool is_whole = !versions_ || !page.more || (has_others && !seaweed_);
    if (is_whole || entries.size() == before || entries.size() > kOldVersionsMax) co_return entries;
    Question question;
    question.prefix = question.marker = key;
    question.version_marker =
        entries.back().version.id.empty() ? "null" : entries.back().version.id;
    // Where delete markers are listed apart, the last entry need not be the oldest.
    if (!has_others && !minio_ && !page.next_version.empty())
      question.version_marker = page.next_version;
    CO_TRY(page, co_await ask(question));
  }
}

Task<Status> OldListing::add_whole_key(Keys& keys, std::string key) {
  CO_TRY(std::vector<OldEntry> entries, co_await entries_of(key));
  if (!entries.empty()) {
    keys[key] = std::move(entries);
  } else if (const auto listed = keys.find(key);
             listed != keys.end() && !listed->second.front().garbled) {
    keys.erase(listed);
  }
  co_return Status();
}

// SeaweedFS fills a page of versions in the order of its folders, but takes the marker in the order
// of the keys. After "d/x" it never lists "d-1" or "d", which it would have reached later. These
// are the keys that it passes in this way between `after` and `last`.
Task<Status> OldListing::add_passed_keys(Keys& keys, size_t prefix_bytes, std::string after,
                                         std::string last) {
  for (size_t at = std::max<size_t>(prefix_bytes, 1); at < last.size(); ++at) {
    if (uint8_t(last[at]) > '/' || after.starts_with(last.substr(0, at + 1))) continue;
    const std::string stem = last.substr(0, at);
    if (stem > after) {
      CO_TRY_STATUS(co_await add_whole_key(keys, stem));
    }
    for (char next = ' '; last[at] == '/' && next < '/'; ++next) {
      // All of these come before `last`, and those up to `after` were listed.
      std::string marker = after.starts_with(stem + next) ? after : "";
      if (marker.empty() && stem + next < after) continue;
      do {
        CO_TRY(marker, co_await add_page(keys, stem + next, marker));
      } while (!marker.empty());
    }
  }
  co_return Status();
}

Task<Result<std::string>> OldListing::add_page(Keys& keys, std::string prefix, std::string marker) {
  Question question;
  question.prefix = prefix;
  question.marker = marker;
  question.most = page_entries_;
  CO_TRY(ListedPage page, co_await ask_after(question));
  const std::string last = versions_ || page.entries.empty() ? page.last : page.entries.back().key;
  Keys listed;
  for (OldEntry& entry : page.entries)
    if (entry.key != marker) listed[entry.key].push_back(std::move(entry));
  const bool may_be_cut = versions_ && listed.contains(last);
  for (auto& [key, entries] : listed) keys[key] = std::move(entries);
  if (!page.more) co_return std::string();

  if (page.next.empty() && minio_) page.next = last;
  if (page.next.empty() || page.next == marker || page.next.size() > kOldCursorBytesMax)
    co_return listing_is_stuck();
  // The next page begins after the key, not within it: a marker of a version can vanish.
  if (may_be_cut) {
    CO_TRY_STATUS(co_await add_whole_key(keys, last));
  }
  if (versions_ && seaweed_) {
    CO_TRY_STATUS(co_await add_passed_keys(keys, prefix.size(), marker, last));
  }
  co_return std::move(page.next);
}

Task<Result<OldPage>> OldListing::page(std::string cursor, size_t page_entries) {
  page_entries_ = page_entries;
  Keys keys;
  OldPage made;
  CO_TRY(made.next, co_await add_page(keys, "", std::move(cursor)));
  for (auto& [key, entries] : keys)
    made.keys.push_back(old_key_of(key, std::move(entries), minio_));
  co_return made;
}

Task<Result<OldKey>> OldListing::look_up(std::string key) {
  CO_TRY(std::vector<OldEntry> entries, co_await entries_of(key));
  // MinIO lists no version of "a/b" while there is a key "a". That must not look like a deletion.
  if (minio_ && versions_ && entries.empty() && key.find('/') != std::string::npos) {
    CO_TRY(const bool exists, co_await has_version(key));
    // The key may have been written between the two requests.
    if (exists) {
      CO_TRY(entries, co_await entries_of(key));
    }
    OldKey hidden{key,
                  {},
                  "the key exists in MinIO, but its versions are not listed; see \"Hidden "
                  "objects\" in docs/guide/migration.md"};
    if (exists && entries.empty()) co_return hidden;
  }
  co_return old_key_of(std::move(key), std::move(entries), minio_);
}

}  // namespace covey

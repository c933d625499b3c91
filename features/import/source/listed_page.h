// One answer to ListObjectsV2 or ListObjectVersions, as the stores in use write it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/objects/imported/old_store.h"

namespace covey {

// OldVersion::details of a MinIO ends so if the object is encrypted with a client's key.
inline constexpr std::string_view kClientKeyDetail = " SSE-C";

struct OldEntry {
  std::string key;
  OldVersion version;
  bool latest = false;
  bool garbled = false;  // the store has replaced characters of the key that XML cannot hold
};

struct ListedPage {
  std::vector<OldEntry> entries;  // in the order of the answer
  bool more = false;
  std::string next;  // the key marker or the continuation token of the next page
  std::string last;  // of a page of versions: the key at which it ends, perhaps within its versions
  std::string next_version;
};

// `marker`: the key marker that was sent. Errors: kTooLarge (fewer entries may do); kUnavailable
// (it is no listing); kNotImplemented (the store lists objects instead of versions).
Result<ListedPage> read_listed_page(std::string_view answer, bool versions,
                                    std::string_view marker);

// The key with its versions, the current one first, or with the reason why it cannot come.
// `interleaved`: the store is known to list versions and delete markers in their true order.
// REQUIRES: all entries are of `key`.
OldKey old_key_of(std::string key, std::vector<OldEntry> entries, bool interleaved);

// ISO 8601, with its milliseconds.
std::optional<WallTime> parse_exact_date(std::string_view text);

}  // namespace covey

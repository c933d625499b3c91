#include "features/replication/users/buckets.h"

#include <algorithm>

namespace covey {
namespace {

// All others name things of one cluster, such as links, targets and buckets for logs, or say how
// the link itself works.
constexpr std::string_view kSyncedSettings[] = {
    "acl",    "cors",  "encryption", "lifecycle",        "object-lock", "ownershipControls",
    "policy", "quota", "tagging",    "publicAccessBlock"};

std::string grant_letters(const Grant& grant) {
  return std::string(grant.read ? "r" : "") + (grant.write ? "w" : "") + (grant.owner ? "o" : "");
}

}  // namespace

BucketPart bucket_part_of(const SyncedKey& key) {
  using enum BucketPart::Kind;
  const size_t slash = key.second.find('/');
  if (slash == std::string::npos) return {};
  const std::string bucket = key.second.substr(0, slash), rest = key.second.substr(slash + 1);
  const std::string name = rest.substr(rest.find('/') + 1);
  if (rest == "linked") return {kLinked, bucket};
  if (rest == "owner") return {kOwner, bucket};
  if (rest.starts_with("grant/")) return {kGrant, bucket, name};
  const bool goes = std::ranges::find(kSyncedSettings, name) != std::end(kSyncedSettings);
  return {rest.starts_with("setting/") && goes ? kSetting : kUnknown, bucket, name};
}

SyncedKey linked_row_of(const std::string& bucket) { return {kSyncedBuckets, bucket + "/linked"}; }

SyncedRows read_bucket_rows(const BucketState& bucket, const std::string& there,
                            const PrimaryMarks& marks) {
  std::vector<std::string> parts = {"/linked", "/owner"};
  for (const auto& [user, grant] : bucket.grants) parts.push_back("/grant/" + user);
  for (std::string_view setting : kSyncedSettings)
    parts.push_back("/setting/" + std::string(setting));
  SyncedRows all;
  for (const std::string& part : parts) {
    const SyncedKey own(kSyncedBuckets, bucket.name + part);
    auto value = value_in(bucket, bucket_part_of(own));
    if (!value) continue;
    const auto mark = marks.find(own);
    all[{kSyncedBuckets, there + part}] = {std::move(*value),
                                           mark == marks.end() ? "" : mark->second.origin};
  }
  return all;
}

std::optional<std::string> value_in(const BucketState& bucket, const BucketPart& part) {
  switch (part.kind) {
    case BucketPart::Kind::kLinked: return "";
    case BucketPart::Kind::kOwner: return bucket.owner;
    case BucketPart::Kind::kGrant:
      if (auto grant = bucket.grants.find(part.name); grant != bucket.grants.end())
        return grant_letters(grant->second);
      break;
    case BucketPart::Kind::kSetting:
      if (auto kept = bucket.settings.find(part.name); kept != bucket.settings.end())
        return kept->second;
      break;
    case BucketPart::Kind::kUnknown: break;
  }
  return std::nullopt;
}

Task<Result<BucketRef>> write_bucket_part(Buckets& buckets, BucketPart part,
                                          std::optional<std::string> value, TimePoint deadline) {
  if (part.kind == BucketPart::Kind::kSetting)
    return buckets.set(part.bucket, part.name, std::move(value), deadline);
  const std::string text = value.value_or("");
  if (part.kind == BucketPart::Kind::kOwner) return buckets.give(part.bucket, text, deadline);
  auto has = [&text](char letter) { return text.find(letter) != std::string::npos; };
  return buckets.grant(part.bucket, part.name, Grant{has('r'), has('w'), has('o')}, deadline);
}

}  // namespace covey

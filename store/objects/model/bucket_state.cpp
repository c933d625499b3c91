#include "store/objects/model/bucket_state.h"

#include <charconv>
#include <utility>

#include "store/policy/policy.h"

namespace covey {

std::string_view consistency_name(Consistency consistency) {
  return consistency == Consistency::kAvailable ? "available" : "strong";
}

std::optional<Consistency> consistency_named(std::string_view name) {
  for (Consistency one : {Consistency::kStrong, Consistency::kAvailable})
    if (name == consistency_name(one)) return one;
  return std::nullopt;
}

static constexpr std::pair<Ownership, std::string_view> kOwnerships[] = {
    {Ownership::kObjectWriter, "ObjectWriter"},
    {Ownership::kBucketOwnerPreferred, "BucketOwnerPreferred"},
    {Ownership::kBucketOwnerEnforced, "BucketOwnerEnforced"}};

std::string_view ownership_name(Ownership ownership) {
  for (auto& [one, name] : kOwnerships)
    if (one == ownership) return name;
  return {};
}

std::optional<Ownership> ownership_named(std::string_view name) {
  for (auto& [one, known] : kOwnerships)
    if (known == name) return one;
  return std::nullopt;
}

std::string_view versioning_name(Versioning versioning) {
  switch (versioning) {
    case Versioning::kNever: return {};
    case Versioning::kEnabled: return "Enabled";
    case Versioning::kSuspended: return "Suspended";
  }
  return {};
}

std::optional<Versioning> versioning_named(std::string_view name) {
  for (Versioning one : {Versioning::kEnabled, Versioning::kSuspended})
    if (name == versioning_name(one)) return one;
  return std::nullopt;
}

static constexpr std::pair<bool PublicAccessBlock::*, std::string_view> kBlocks[] = {
    {&PublicAccessBlock::block_acls, "BlockPublicAcls"},
    {&PublicAccessBlock::ignore_acls, "IgnorePublicAcls"},
    {&PublicAccessBlock::block_policy, "BlockPublicPolicy"},
    {&PublicAccessBlock::restrict_buckets, "RestrictPublicBuckets"}};

std::string to_string(const PublicAccessBlock& block) {
  std::string text;
  for (auto& [member, name] : kBlocks)
    if (block.*member) text.append(name).append(",");
  return text;
}

static PublicAccessBlock parse_public_access(std::string_view text) {
  PublicAccessBlock block;
  while (!text.empty()) {
    std::string_view one = text.substr(0, text.find(','));
    bool known = one.empty();  // a comma alone: set, with nothing on
    for (auto& [member, name] : kBlocks)
      if (one == name) known = block.*member = true;
    if (!known) return {true, true, true, true};
    text.remove_prefix(one.size() < text.size() ? one.size() + 1 : one.size());
  }
  return block;
}

bool is_public(const BucketState& bucket) {
  const bool by_acl = bucket.ownership != Ownership::kBucketOwnerEnforced &&
                      !bucket.public_access.ignore_acls && is_public(bucket.acl);
  return by_acl || (bucket.policy && bucket.policy->is_public());
}

std::string to_string(const BucketImport& import) {
  return (import.closed ? "closed " : "open ") + std::to_string(import.term) + " " + import.id;
}

BucketImport parse_bucket_import(std::string_view text) {
  BucketImport import;
  if (text.empty()) return import;
  import.closed = !text.starts_with("open ");
  text.remove_prefix(text.find(' ') + 1);
  std::from_chars(text.data(), text.data() + text.size(), import.term);
  import.id = text.substr(text.find(' ') + 1);
  return import;
}

std::unexpected<Error> closed_for_import(const BucketState& bucket) {
  return fail(ErrorCode::kUnavailable,
              "The bucket " + bucket.name +
                  " is unavailable during the import. Use the source store until `covey import "
                  "switch` has been run.",
              "ServiceUnavailable");
}

void parse_settings(BucketState& bucket) {
  auto setting = [&bucket](const char* name) -> std::string_view {
    auto it = bucket.settings.find(name);
    return it == bucket.settings.end() ? std::string_view() : std::string_view(it->second);
  };
  bucket.acl = load_acl(setting("acl"), bucket.owner);
  if (std::string_view ownership = setting("ownershipControls"); !ownership.empty())
    bucket.ownership = ownership_named(ownership).value_or(Ownership::kBucketOwnerEnforced);
  bucket.public_access = parse_public_access(setting("publicAccessBlock"));
  bucket.cors = load_cors(setting("cors"));
  if (std::string_view versioning = setting("versioning"); !versioning.empty())
    bucket.versioning = versioning_named(versioning).value_or(Versioning::kEnabled);
  bucket.lifecycle = load_lifecycle(setting("lifecycle"));
  bucket.encryption = parse_encryption(setting("encryption"));
  bucket.lock = parse_bucket_lock(setting("object-lock"));
  if (bucket.lock.enabled) bucket.versioning = Versioning::kEnabled;
  bucket.policy.reset();
  if (std::string_view policy = setting("policy"); !policy.empty())
    bucket.policy = std::make_shared<const Policy>(Policy::stored(policy));
  bucket.quota = parse_quota(setting("quota"));
  bucket.storage_class = setting(kStorageClassSetting);
  bucket.compresses = setting(kCompressionSetting) == "on";
  bucket.stale_reads = !setting(kStaleReadsSetting).empty();
  bucket.notifies = !setting(kNotificationSetting).empty();
  const std::string_view watched = setting(kWatchedSetting);
  std::from_chars(watched.data(), watched.data() + watched.size(), bucket.watched_until.ms);
  bucket.replicates = !setting(kReplicationSetting).empty();
  bucket.linked = bucket.replicates || !setting(kLinkedSetting).empty();
  const std::string_view keep = setting(kKeepRemovedSetting);
  uint64_t keep_ms = keep.empty() ? 0 : kKeepRemovedMsMax;  // what cannot be read deletes nothing
  std::from_chars(keep.data(), keep.data() + keep.size(), keep_ms);
  bucket.keep_removed = std::chrono::milliseconds(std::min(keep_ms, kKeepRemovedMsMax));
  bucket.import = parse_bucket_import(setting(kImportSetting));
  bucket.imported = !setting(kImportedSetting).empty();
  bucket.has_old_ids = bucket.imported || !setting(kLinkedSetting).empty();
}

}  // namespace covey

#include "store/objects/copies/block_references.h"

#include <map>
#include <set>
#include <tuple>

#include "base/async/backoff.h"
#include "base/async/together.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "proto/sorted_bytes.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/step.h"
#include "store/objects/heads/heads.h"
#include "store/objects/tables/tables.h"

namespace covey {

static constexpr Duration kGiveBackTimeout = std::chrono::seconds(30);
// A node that is cut off may have a reference on its own replica, which is chosen when it is back.
static constexpr Duration kGiveBackWithin = std::chrono::hours(24);
static constexpr Backoff kGiveBackPause{std::chrono::seconds(2), std::chrono::seconds(60)};
static constexpr size_t kGiveBacksRepeatedMax = 256;

Task<Status> BlockReferences::add(std::vector<rows::ManifestPart>& parts, const HeadAt& source,
                                  VersionId holder, TimePoint deadline) {
  for (rows::ManifestPart& part : parts) {
    for (rows::Extent& extent : *part.mutable_extents()) {
      if (!extent.inline_body().empty()) continue;
      if (extent.owner().empty()) {
        extent.set_owner(source.row.version());
        extent.set_owner_partition(source.partition);
      }
      extent.set_holder(std::string(holder.view()));
    }
  }
  Status there = co_await put(parts, true, deadline);
  if (there) there = co_await still_there(source, deadline);
  if (!there) give_back(parts);
  co_return there;
}

Task<Status> BlockReferences::put(const std::vector<rows::ManifestPart>& parts, bool stand,
                                  TimePoint deadline) {
  std::map<std::tuple<uint32_t, std::string, std::string>, std::set<std::string>> refs;
  for (const rows::ManifestPart& part : parts)
    for (const rows::Extent& extent : part.extents())
      if (!extent.owner().empty())
        refs[{extent.owner_partition(), extent.owner(), extent.holder()}].insert(extent.version());
  if (SEEDED_BUG("objects-copy-unclaimed")) refs.clear();
  std::vector<Task<Result<std::string>>> asked;
  for (const auto& [at, versions] : refs) {
    const auto& [partition, owner, holder] = at;
    RegisterKey key = block_ref_key(partition, VersionId::from_bytes(owner).value_or(VersionId{}),
                                    VersionId::from_bytes(holder).value_or(VersionId{}));
    Mutation mutation = new_mutation(runtime_.rng, stand ? "bp" + block_ref_row(versions) : "bd");
    asked.push_back(
        registers_.mutate(std::move(key), std::move(mutation), step(runtime_.clock, deadline)));
  }
  CO_TRY(std::vector<std::string> replies, co_await together(std::move(asked)));
  co_return Status();
}

void BlockReferences::give_back(std::vector<rows::ManifestPart> parts) {
  scope_.spawn(remove(std::move(parts)));
}

Task<void> BlockReferences::remove(std::vector<rows::ManifestPart> parts) {
  const bool repeats = ++removing_ <= kGiveBacksRepeatedMax;
  const TimePoint until = runtime_.clock.after(kGiveBackWithin);
  Status gone;
  for (uint32_t tries = 0;; ++tries) {
    gone = co_await put(parts, false, runtime_.clock.after(kGiveBackTimeout));
    if (gone || !repeats || runtime_.clock.now() >= until) break;
    const bool go_on = co_await scope_.sleep(runtime_.clock, kGiveBackPause.pause(tries));
    if (!go_on) break;
  }
  --removing_;
  if (!gone)
    log_debug("cannot remove the block references of a failed copy: {}", to_string(gone.error()));
}

Task<Status> BlockReferences::still_there(const HeadAt& source, TimePoint deadline) {
  // A guess has to be the key's head, with the same tags and all else that the copy takes from it.
  const std::optional<std::string> version = source.guessed ? std::nullopt : source.asked_version;
  auto now = co_await heads_.find(source.at, source.key, version, false, deadline);
  if (now && now->row.version() == source.row.version() &&
      (!source.guessed || sorted_bytes(now->row) == sorted_bytes(source.row)))
    co_return Status();
  const bool gone = now || now.is(ErrorCode::kNoSuchKey) || now.is(ErrorCode::kNoSuchVersion) ||
                    now.is(ErrorCode::kDeleteMarker);
  if (gone)
    co_return fail(ErrorCode::kConflict,
                   "the source object was replaced while it was being copied");
  co_return std::unexpected<Error>(std::move(now).error());
}

}  // namespace covey

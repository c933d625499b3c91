#include "features/events/s3/stream_rules.h"

namespace covey {

Task<Status> follow_rules(Call& call, Events& events, BucketRef bucket) {
  // A stale state may never have been chosen.
  if (bucket->consistency != Consistency::kStrong || bucket->stale) co_return Status();
  co_return co_await events.follow(std::move(bucket), call.soon());
}

// It follows also where nothing changes: an earlier request may have ended between the two steps.
Task<Status> keep_rules(Call& call, Events& events, const char* setting,
                        std::optional<std::string> stored) {
  BucketRef bucket = call.bucket.state();
  std::string name = setting;
  const auto before = bucket->settings.find(name);
  const bool same = before == bucket->settings.end() ? !stored : stored == before->second;
  if (!same) {
    CO_TRY(bucket, co_await call.store().buckets().set(call.bucket_name, std::move(name),
                                                       std::move(stored), call.soon()));
  }
  co_return co_await follow_rules(call, events, std::move(bucket));
}

}  // namespace covey

// Quotas: what is about to be written, and what goes for it.
#include "store/objects/quotas/admission.h"

#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/step.h"
#include "store/objects/heads/heads.h"

namespace covey {

// Without versions an object replaces what stands under its key. With them all stays and goes on
// counting, but for the version "null", which the next one of that name replaces wherever it
// stands.
Task<Result<QuotaShare>> Admission::admit(OpenBucket at, std::string key, uint64_t bytes,
                                          TimePoint deadline) {
  Usage change{.objects = 1, .bytes = static_cast<int64_t>(bytes)};
  if (auto share = quotas->admit(at.state(), change)) co_return std::move(*share);
  HeadAt head;
  head.at = std::move(at), head.key = std::move(key);
  CO_TRY(ReadResult now,
         co_await rows_.read(head.at, head_key(head.at->space, head.key), false, deadline));
  if (now.row && !head.row.ParseFromString(*now.row))
    co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  if (now.row && !head.row.deletion()) change.objects = 0;
  const bool versions = head.at->has_versions() && !head.at->space.available;
  bool replaced = now.row && !versions;
  if (now.row && versions && head.at->versioning == Versioning::kSuspended) {
    VersionName null;
    null.null = true;
    Status found = co_await heads_.find_past_version(head, null, false, deadline);
    if (!found && !found.is(ErrorCode::kNoSuchVersion))
      co_return std::unexpected<Error>(found.error());
    replaced = found.has_value();
  }
  if (replaced) change.bytes -= static_cast<int64_t>(head.row.size());
  co_return co_await quotas->admit_surely(head.at.state(), change, step(clock_, deadline));
}

}  // namespace covey

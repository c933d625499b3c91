#include "features/replication/carriers/plain_check.h"

#include <map>

#include "base/async/together.h"
#include "remote/plain_listing.h"

namespace covey {
namespace {

constexpr size_t kCheckedPerPage = 1000;
constexpr size_t kCloserLooksAtOnce = 32;

struct CheckedKey {
  const ListedObject* here = nullptr;
  const ListingThere::Object* there = nullptr;
};

struct Finding {
  std::string key;
  std::string what;  // empty: no fault
  bool only_there = false;
};

// For a key that the listings do not show as equal. The rules may not want it, and its ETag may
// differ for a good reason.
Task<Result<Finding>> look_closer(const PlainEnds& ends, const Destination& to, std::string key,
                                  bool listed_there) {
  Finding found{key};
  Changed thing;
  thing.key = key;
  thing.why = Changed::Why::kExists;
  CO_TRY(const DesiredState desired, co_await desired_state(ends, to, std::move(thing)));
  if (desired.kind != DesiredState::Kind::kObject) {
    if (listed_there && desired.kind == DesiredState::Kind::kAbsent)
      found.what = "exists only at the destination";
    found.only_there = listed_there && found.what.empty();
    co_return found;
  }
  if (!listed_there) {
    found.what = "missing at the destination";
    co_return found;
  }
  const Result<S3Reply> there = co_await ends.client.call(ends.head(key, desired.object));
  if (!there && refusal_of(there.error()).status != 404) co_return std::unexpected(there.error());
  if (!there) {
    found.what = "missing at the destination";
  } else if (!is_same_object(desired.object, *there)) {
    const bool same_size = there->header("content-length") == std::to_string(desired.object.size);
    found.what = same_size ? "ETag differs" : "size differs";
  }
  co_return found;
}

Task<Status> note_findings(std::vector<Task<Result<Finding>>> looks, CheckPage& page) {
  CO_TRY(std::vector<Finding> findings, co_await together(std::move(looks)));
  for (Finding& found : findings) {
    if (found.only_there) ++page.only_there;
    if (!found.what.empty())
      page.differences.push_back({std::move(found.key), "", std::move(found.what)});
  }
  co_return Status();
}

}  // namespace

Task<Result<CheckPage>> plain_check(const PlainEnds& ends, const Destination& to,
                                    std::string from) {
  const std::optional<std::string> after = hex_decode(from);
  if (!after) co_return fail(ErrorCode::kInvalid, "invalid position for resuming the check");
  CO_TRY(const ListingThere there,
         co_await list_there(ends.client, ends.there, *after, kCheckedPerPage));
  ListRequest request;
  request.bucket = ends.bucket;
  request.after = *after;
  request.limit = kCheckedPerPage;
  CO_TRY(const ListResult here, co_await ends.deps.store.list(std::move(request), ends.soon()));

  // Both listings are whole up to here.
  std::optional<std::string> last;
  if (here.truncated) last = here.next;
  if (there.more && (!last || there.objects.back().key < *last)) last = there.objects.back().key;
  std::map<std::string, CheckedKey> keys;
  for (const ListedObject& object : here.objects) keys[object.key].here = &object;
  for (const ListingThere::Object& object : there.objects) keys[object.key].there = &object;

  CheckPage page;
  std::vector<Task<Result<Finding>>> looks;
  for (const auto& [key, sides] : keys) {
    if (last && key > *last) break;
    if (!to.covers(key)) continue;
    ++page.compared;
    if (sides.here && sides.there && sides.here->size == sides.there->size &&
        sides.here->etag == without_quotes(sides.there->etag))
      continue;
    looks.push_back(look_closer(ends, to, key, sides.there != nullptr));
    if (looks.size() == kCloserLooksAtOnce) {
      CO_TRY_STATUS(co_await note_findings(std::exchange(looks, {}), page));
    }
  }
  CO_TRY_STATUS(co_await note_findings(std::move(looks), page));
  if (last) page.next = hex_encode(*last);
  co_return page;
}

}  // namespace covey

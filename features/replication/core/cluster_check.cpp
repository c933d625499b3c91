#include "features/replication/core/cluster_check.h"

#include "base/async/together.h"
#include "store/objects/buckets/step.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

constexpr std::string_view kDeletedThere =
    "deleted only at the destination; remove the delete marker from the destination";

// Where a check goes on.
struct CheckMark {
  bool there = false;
  std::string key, version;

  std::string text() const {
    return (there ? "t" : "h") + hex_encode(key) + "." + hex_encode(version);
  }
  static std::optional<CheckMark> parse(std::string_view text) {
    if (text.empty()) return CheckMark();
    const size_t dot = text.find('.');
    if (dot == 0 || dot == std::string_view::npos) return std::nullopt;
    auto key = hex_decode(text.substr(1, dot - 1)), version = hex_decode(text.substr(dot + 1));
    if (!key || !version) return std::nullopt;
    return CheckMark{text[0] == 't', std::move(*key), std::move(*version)};
  }
};

struct CheckStep {
  ClusterCalls& calls;
  CarrierDeps deps;
  BucketRef bucket;
  Destination to;
  CheckPage page;

  TimePoint soon() const { return deps.runtime.clock.after(4 * kStepTimeout); }
};

using NamedVersions = std::vector<std::pair<std::string, std::string>>;  // key, id

Task<Result<std::vector<std::optional<rows::HeadRow>>>> find_all(CheckStep& step,
                                                                 const NamedVersions& names) {
  std::vector<Task<Result<std::optional<rows::HeadRow>>>> asked;
  for (const auto& [key, id] : names)
    asked.push_back(step.deps.store.linked().find_named(step.bucket, key, id, step.soon()));
  co_return co_await together(std::move(asked));
}

Task<Status> compare_there(CheckStep& step, NamedVersions names) {
  CO_TRY(std::vector<std::optional<rows::HeadRow>> found, co_await find_all(step, names));
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::COMPARE);
  std::vector<size_t> asked;
  for (size_t i = 0; i < names.size(); ++i) {
    const auto* rule = found[i] ? step.to.of_version(names[i].first, *found[i]) : nullptr;
    if (!rule || !is_in_time(*rule, *found[i])) continue;
    if (found[i]->removed_ms() != 0 && rule->removals()) continue;  // kept here, and not sent
    // The other side may have a twin of "null", with other metadata.
    const auto kind = is_null(*found[i]) ? rows::LinkItem::WHOLE : rows::LinkItem::OFFER;
    rows::LinkItem& item = *call.add_items() = item_of({names[i].first, *found[i]}, kind);
    item.mutable_version()->set_etag(found[i]->etag());
    item.mutable_version()->set_modified_ms(found[i]->modified_ms());
    asked.push_back(i);
  }
  if (asked.empty()) co_return Status();
  CO_TRY(rows::LinkAnswer answer, co_await step.calls.call(step.to.bucket(), std::move(call)));
  for (size_t n = 0; n < asked.size(); ++n) {
    const rows::LinkVerdict& verdict = answer.verdicts(static_cast<int>(n));
    const auto& [key, id] = names[asked[n]];
    if (verdict.kind() == rows::LinkVerdict::FAILED)
      co_return fail(ErrorCode::kUnavailable, "remote cluster: " + verdict.why());
    ++step.page.compared;
    if (verdict.kind() == rows::LinkVerdict::SAME) continue;
    const std::string why = needs_client_key(*found[asked[n]]) ? " (encrypted with SSE-C)" : "";
    step.page.differences.push_back({key, id, verdict.why() + why});
  }
  co_return Status();
}

Task<Status> check_here(CheckStep& step, CheckMark mark) {
  ListVersionsRequest request;
  request.bucket = step.bucket, request.limit = kLinkListedMax;
  request.key_marker = std::move(mark.key), request.version_marker = std::move(mark.version);
  CO_TRY(ListVersionsResult listed,
         co_await step.deps.store.list_versions(std::move(request), step.soon()));
  std::vector<Task<Status>> groups;
  NamedVersions names;
  for (ListedVersion& one : listed.versions) {
    if (step.to.covers(one.object.key)) names.emplace_back(one.object.key, one.version_id);
    if (names.size() == kLinkItemsMax)
      groups.push_back(compare_there(step, std::exchange(names, {})));
  }
  groups.push_back(compare_there(step, std::move(names)));
  step.page.next = CheckMark{!listed.truncated, listed.next_key, listed.next_version}.text();
  co_return co_await together(std::move(groups));
}

// Whether clients here can read the key, and the link is to send what they read.
Task<Result<bool>> is_readable_here(CheckStep& step, std::string key) {
  CO_TRY(std::optional<rows::HeadRow> head,
         co_await step.deps.store.linked().current(step.bucket, key, step.soon()));
  const auto* rule = head && !head->deletion() ? step.to.of_version(key, *head) : nullptr;
  co_return rule&& is_in_time(*rule, *head);
}

Task<Status> check_there(CheckStep& step, CheckMark mark) {
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::LIST);
  call.set_after_key(std::move(mark.key)), call.set_after_version(std::move(mark.version));
  CO_TRY(rows::LinkAnswer answer, co_await step.calls.call(step.to.bucket(), std::move(call)));
  if (static_cast<size_t>(answer.listed_size()) > kLinkListedMax)
    co_return fail(ErrorCode::kInvalid, "the destination returned a listing that is too long");
  NamedVersions names;
  std::vector<const rows::LinkAnswer::Listed*> covered;
  for (const rows::LinkAnswer::Listed& one : answer.listed()) {
    if (step.to.covers(one.key()))
      names.emplace_back(one.key(), one.version_id()), covered.push_back(&one);
    if (answer.more()) step.page.next = CheckMark{true, one.key(), one.version_id()}.text();
  }
  CO_TRY(std::vector<std::optional<rows::HeadRow>> found, co_await find_all(step, names));
  std::vector<size_t> markers;
  std::vector<Task<Result<bool>>> looks;
  for (size_t i = 0; i < names.size(); ++i) {
    if (found[i]) continue;
    const auto& [key, id] = names[i];
    if (answer.keep_ms() == 0 && !covered[i]->kept() && step.to.of_removal(key)) {
      step.page.differences.push_back({key, id, "exists only at the destination"});
    } else if (covered[i]->hides()) {
      markers.push_back(i), looks.push_back(is_readable_here(step, key));
    } else {
      ++step.page.only_there;
    }
  }
  CO_TRY(std::vector<bool> readable, co_await together(std::move(looks)));
  for (size_t n = 0; n < markers.size(); ++n) {
    const auto& [key, id] = names[markers[n]];
    if (readable[n]) step.page.differences.push_back({key, id, std::string(kDeletedThere)});
    if (!readable[n]) ++step.page.only_there;
  }
  co_return Status();
}

}  // namespace

Task<Result<CheckPage>> check_cluster(ClusterCalls& calls, CarrierDeps deps, BucketRef bucket,
                                      Destination to, std::string from) {
  std::optional<CheckMark> mark = CheckMark::parse(from);
  if (!mark) co_return fail(ErrorCode::kInvalid, "invalid position for resuming the check");
  CheckStep step{calls, deps, std::move(bucket), std::move(to), {}};
  if (mark->there) {
    CO_TRY_STATUS(co_await check_there(step, std::move(*mark)));
  } else {
    CO_TRY_STATUS(co_await check_here(step, std::move(*mark)));
  }
  co_return std::move(step.page);
}

}  // namespace covey

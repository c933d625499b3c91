#include "features/replication/admin/links_api.h"

#include <fmt/format.h>

#include "base/core/nearest.h"
#include "features/replication/admin/link_request.h"

namespace covey {

LinksApi::LinksApi(AdminRegistry& admin, Sources sources) : sources_(std::move(sources)) {
  admin.on(api::kListLinks, &LinksApi::status, this);
  admin.on(api::kCheckLink, &LinksApi::check, this);
  admin.on(api::kAcceptLink, &LinksApi::accept, this);
  admin.on(api::kAddLink, &LinksApi::change, this, true);
  admin.on(api::kSetLink, &LinksApi::change, this, false);
  admin.on(api::kPauseLink, &LinksApi::pause, this, true);
  admin.on(api::kResumeLink, &LinksApi::pause, this, false);
  admin.on(api::kRetryLink, &LinksApi::retry, this);
  admin.on(api::kForgetLinkFailures, &LinksApi::forget, this);
  admin.on(api::kResyncLink, &LinksApi::resync, this);
  admin.on(api::kRemoveLink, &LinksApi::remove, this);
}

Status check_not_way_back(bool is_importing, const std::string& link) {
  if (link != kImportName || !is_importing) return {};
  return fail(ErrorCode::kConflict,
              "the link `import` is required for rollback; without it, new writes would not reach "
              "the source store. Use `covey import finish` to remove the link, or `covey import "
              "set` to change its access key");
}

Task<Result<LinkRef>> LinksApi::find(std::string name) {
  LinkTable& table = sources_.links.table();
  CO_TRY_STATUS(co_await table.confirm(sources_.soon()));
  if (LinkRef link = table.find(name)) co_return link;
  std::vector<std::string> known;
  for (const LinkRef& one : table.list()) known.push_back(one->name());
  const std::string meant = nearest_name(name, known);
  co_return fail(ErrorCode::kNotFound, "no such link: " + name +
                                           (meant.empty() ? "; see `covey link status`"
                                                          : "; did you mean " + meant + "?"));
}

Task<Result<BucketRef>> LinksApi::find_bucket(std::string name) {
  auto bucket = co_await sources_.buckets.find(name, sources_.soon(), Freshness::kNow);
  if (bucket.is(ErrorCode::kNoSuchBucket))
    co_return fail(ErrorCode::kNoSuchBucket,
                   "no such bucket: " + name + "; see `covey bucket list`");
  co_return bucket;
}

Task<Result<std::vector<BucketRef>>> LinksApi::buckets_of(std::string link, std::string only) {
  std::vector<BucketRef> found;
  if (only.empty()) {
    CO_TRY(found, co_await sources_.buckets.all(sources_.soon()));
  } else {
    CO_TRY(BucketRef one, co_await find_bucket(only));
    found.push_back(std::move(one));
  }
  std::erase_if(found, [&link](const BucketRef& bucket) {
    return !bucket->replicates || rules_for(link_rules(*bucket), link).empty();
  });
  if (only.empty() || !found.empty()) co_return found;
  co_return fail(ErrorCode::kNotFound, fmt::format("bucket {} has no rule for link {}; run `covey "
                                                   "link status {}` to list the link's buckets",
                                                   only, link, link));
}

std::string LinksApi::rules_setting_of(const BucketState& bucket) {
  const auto at = bucket.settings.find(kReplicationSetting);
  return at == bucket.settings.end() ? std::string() : at->second;
}

Task<Status> LinksApi::edit_rules(std::string bucket,
                                  std::function<Status(std::string& setting)> edit) {
  const Buckets::SettingsChange change = [&edit](auto& settings) -> Status {
    TRY_STATUS(edit(settings[kReplicationSetting]));
    if (settings[kReplicationSetting].empty()) settings.erase(kReplicationSetting);
    return {};
  };
  CO_TRY(BucketRef now, co_await sources_.buckets.change_settings(bucket, change, sources_.soon()));
  co_return co_await sources_.events.follow(std::move(now), sources_.soon());
}

Task<Status> LinksApi::store_rules(std::string bucket, std::string expected, std::string setting) {
  return edit_rules(std::move(bucket), [=](std::string& current) -> Status {
    if (current != expected && current != setting)
      return fail(ErrorCode::kPreconditionFailed,
                  "the replication rules were modified concurrently; try again");
    current = setting;
    return {};
  });
}

Task<Result<api::Link>> LinksApi::pause(bool paused, api::ByName request) {
  CO_TRY(const LinkRef link, co_await find(request.name));
  if (paused) {
    CO_TRY_STATUS(check_not_way_back(sources_.is_importing(), link->name()));
  }
  rows::LinkRow changed = *link;
  changed.set_paused(paused);
  if (paused != link->paused()) {
    CO_TRY_STATUS(co_await sources_.links.table().replace(link, changed, sources_.soon()));
  }
  co_return describe(changed);
}

Task<Result<api::Link>> LinksApi::retry(api::ByName request) {
  CO_TRY(const LinkRef link, co_await find(request.name));
  CO_TRY_STATUS(co_await sources_.links.retry(link->name(), sources_.soon()));
  co_return describe(*link);
}

Task<Result<api::Link>> LinksApi::forget(api::ByName request) {
  CO_TRY(const LinkRef link, co_await find(request.name));
  CO_TRY_STATUS(co_await sources_.links.forget(link->name(), sources_.soon()));
  co_return describe(*link);
}

Task<Result<api::LinkBuckets>> LinksApi::resync(api::LinkRequest request) {
  CO_TRY(const LinkRef link, co_await find(request.name));
  CO_TRY(const auto buckets, co_await buckets_of(link->name(), request.bucket));
  const TimePoint until = sources_.clock.after(kLinkRequestWithin);
  api::LinkBuckets answer{describe(*link)};
  for (const BucketRef& listed : buckets) {
    if (sources_.clock.now() >= until)
      co_return fail(ErrorCode::kTimeout,
                     "timed out before reaching bucket " + listed->name +
                         "; specify this bucket and the remaining ones with --bucket");
    CO_TRY(const BucketRef bucket, co_await find_bucket(listed->name));
    const auto setting = co_await sources_.links.prepare(bucket, link_rules(*bucket), link->name(),
                                                         sources_.clock.after(kGreetedWithin));
    if (!setting) co_return std::unexpected(of_bucket(bucket->name, setting.error()));
    const Status stored = co_await store_rules(bucket->name, rules_setting_of(*bucket), *setting);
    if (!stored) co_return std::unexpected(of_bucket(bucket->name, stored.error()));
    answer.buckets.push_back(bucket->name);
  }
  co_return answer;
}

// Not through Links::prepare(): the other rules stay as it made them, and a fault of another link
// must not keep this one from being removed.
Task<Status> LinksApi::take_rules_out(std::string bucket, std::string link) {
  return edit_rules(std::move(bucket), [link](std::string& setting) -> Status {
    rows::LinkRules all;
    if (!all.ParseFromString(setting))
      return fail(ErrorCode::kCorrupt, "cannot decode the replication rules");
    const rows::LinkRules others = rules_without(all, link);
    setting = others.rules().empty() ? std::string() : others.SerializeAsString();
    return {};
  });
}

Task<Result<api::LinkBuckets>> LinksApi::remove(api::LinkRequest request) {
  CO_TRY(const LinkRef link, co_await find(request.name));
  CO_TRY_STATUS(check_not_way_back(sources_.is_importing(), link->name()));
  CO_TRY(const auto buckets, co_await buckets_of(link->name(), request.bucket));
  const TimePoint until = sources_.clock.after(kLinkRequestWithin);
  api::LinkBuckets answer{describe(*link)};
  for (const BucketRef& bucket : buckets) {
    Status done = fail(ErrorCode::kTimeout, "timed out");
    if (sources_.clock.now() < until) done = co_await take_rules_out(bucket->name, link->name());
    if (!done && !done.is(ErrorCode::kNoSuchBucket))
      co_return fail(done.code(), of_bucket(bucket->name, done.error()).message +
                                      "; the link was not removed. Run the command again");
    answer.buckets.push_back(bucket->name);
  }
  if (request.bucket.empty()) {
    CO_TRY_STATUS(co_await sources_.links.table().replace(link, std::nullopt, sources_.soon()));
  }
  answer.removed = request.bucket.empty();
  co_return answer;
}

Task<Result<api::LinkCheckStep>> LinksApi::check(api::LinkCheckRequest request) {
  CO_TRY(const BucketRef bucket, co_await find_bucket(request.bucket));
  const auto page = co_await sources_.links.check(bucket, request.name, request.from,
                                                  sources_.clock.after(kLinkRequestWithin));
  if (!page) co_return std::unexpected(of_bucket(bucket->name, page.error()));
  api::LinkCheckStep answer{page->compared, page->only_there, page->next};
  for (const CheckPage::Difference& one : page->differences)
    answer.differences.push_back({one.key, one.version_id, one.what});
  co_return answer;
}

}  // namespace covey

#include "features/replication/admin/links_api.h"

#include <fmt/format.h>

#include "admin/reply.h"
#include "base/core/nearest.h"
#include "features/replication/admin/link_wish.h"
#include "proto/protocol.h"

namespace covey {

TimePoint LinksApi::soon() const { return call_deadline(sources_.clock); }

Error LinksApi::of_bucket(const std::string& bucket, const Error& error) {
  const std::string what =
      error.message.empty() ? std::string(error_name(error.code)) : error.message;
  return {error.code, fmt::format("bucket {}: {}", bucket, what), {}};
}

Status LinksApi::check_level() const {
  const auto layout = sources_.topology.layout();
  if (layout && layout->level >= kLinkLevel) return {};
  return fail(ErrorCode::kNotImplemented,
              "some nodes run a release that does not know links: upgrade them, then wait ten "
              "minutes");
}

Status check_not_way_back(bool is_importing, const std::string& link) {
  if (link != kImportName || !is_importing) return {};
  return fail(ErrorCode::kConflict,
              "the link import is the import's way back: without it the old store would miss what "
              "is written here. covey import finish ends it, and covey import set changes its key");
}

Task<HttpResponse> LinksApi::answer(std::string method, std::string verb, Json wish) {
  Result<Json> done =
      fail(ErrorCode::kNotFound, fmt::format("the admin API has no {} /v1/links/{}", method, verb));
  if (method == "GET" && verb.empty())
    done = co_await status(text_of(wish, "name"));
  else if (method == "GET" && verb == "check")
    done = co_await check(std::move(wish));
  else if (method == "POST" && verb == "accept")
    done = co_await accept(std::move(wish));
  else if (method == "POST" && (verb == "add" || verb == "set"))
    done = co_await change(std::move(wish), verb == "add");
  else if (method == "POST")
    done = co_await act(std::move(verb), std::move(wish));
  co_return done ? reply(200, *done) : error_reply(done.error());
}

Task<Result<Json>> LinksApi::act(std::string verb, Json wish) {
  CO_TRY(const LinkRef link, co_await find(text_of(wish, "name")));
  if (verb == "pause" || verb == "remove") {
    CO_TRY_STATUS(check_not_way_back(sources_.is_importing(), link->name()));
  }
  if (verb == "pause" || verb == "resume") co_return co_await pause(link, verb == "pause");
  if (verb == "resync") co_return co_await resync(link, text_of(wish, "bucket"));
  if (verb == "remove") co_return co_await remove(link, text_of(wish, "bucket"));
  Status done = fail(ErrorCode::kNotFound, "the admin API has no POST /v1/links/" + verb);
  if (verb == "retry") done = co_await sources_.links.retry(link->name(), soon());
  if (verb == "forget") done = co_await sources_.links.forget(link->name(), soon());
  CO_TRY_STATUS(std::move(done));
  co_return link_json(*link);
}

Task<Result<LinkRef>> LinksApi::find(std::string name) {
  LinkTable& table = sources_.links.table();
  CO_TRY_STATUS(co_await table.confirm(soon()));
  if (LinkRef link = table.find(name)) co_return link;
  std::vector<std::string> known;
  for (const LinkRef& one : table.list()) known.push_back(one->name());
  const std::string meant = nearest_name(name, known);
  co_return fail(ErrorCode::kNotFound, "no link is called " + name +
                                           (meant.empty() ? "; covey link status shows them"
                                                          : "; did you mean " + meant + "?"));
}

Task<Result<BucketRef>> LinksApi::find_bucket(std::string name) {
  auto bucket = co_await sources_.buckets.find(name, soon(), Freshness::kNow);
  if (bucket.is(ErrorCode::kNoSuchBucket))
    co_return fail(ErrorCode::kNoSuchBucket,
                   "there is no bucket " + name + "; covey bucket list shows them");
  co_return bucket;
}

Task<Result<std::vector<BucketRef>>> LinksApi::buckets_of(std::string link, std::string only) {
  std::vector<BucketRef> found;
  if (only.empty()) {
    CO_TRY(found, co_await sources_.buckets.all(soon()));
  } else {
    CO_TRY(BucketRef one, co_await find_bucket(only));
    found.push_back(std::move(one));
  }
  std::erase_if(found, [&link](const BucketRef& bucket) {
    return !bucket->replicates || rules_for(link_rules(*bucket), link).empty();
  });
  if (only.empty() || !found.empty()) co_return found;
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("bucket {} has no rule for the link {}; covey link status {} shows "
                             "its buckets",
                             only, link, link));
}

Task<Status> LinksApi::store_rules(std::string bucket, std::string setting) {
  std::optional<std::string> kept;
  if (!setting.empty()) kept = std::move(setting);
  CO_TRY(BucketRef now,
         co_await sources_.buckets.set(bucket, kReplicationSetting, std::move(kept), soon()));
  co_return co_await sources_.events.follow(std::move(now), soon());
}

Task<Result<Json>> LinksApi::pause(LinkRef link, bool paused) {
  rows::LinkRow changed = *link;
  changed.set_paused(paused);
  if (paused != link->paused()) {
    CO_TRY_STATUS(co_await sources_.links.table().put(changed, soon()));
  }
  co_return link_json(changed);
}

Task<Result<Json>> LinksApi::resync(LinkRef link, std::string only) {
  CO_TRY(const auto buckets, co_await buckets_of(link->name(), std::move(only)));
  const TimePoint until = sources_.clock.after(kLinkRequestWithin);
  Json json = link_json(*link);
  json["buckets"] = Json::array();
  for (const BucketRef& listed : buckets) {
    if (sources_.clock.now() >= until)
      co_return fail(ErrorCode::kTimeout, "the time ran out before bucket " + listed->name +
                                              ": name it and the later ones with --bucket");
    CO_TRY(const BucketRef bucket, co_await find_bucket(listed->name));
    const auto setting = co_await sources_.links.prepare(bucket, link_rules(*bucket), link->name(),
                                                         sources_.clock.after(kGreetedWithin));
    if (!setting) co_return tl::unexpected(of_bucket(bucket->name, setting.error()));
    const Status stored = co_await store_rules(bucket->name, *setting);
    if (!stored) co_return tl::unexpected(of_bucket(bucket->name, stored.error()));
    json["buckets"].push_back(bucket->name);
  }
  co_return json;
}

// Not through Links::prepare(): the other rules stay as it made them, and a fault of another link
// must not keep this one from being removed.
Task<Status> LinksApi::take_rules_out(std::string bucket, std::string link) {
  CO_TRY(const BucketRef now, co_await find_bucket(bucket));
  const rows::LinkRules others = rules_without(link_rules(*now), link);
  std::string setting = others.rules().empty() ? std::string() : others.SerializeAsString();
  co_return co_await store_rules(std::move(bucket), std::move(setting));
}

Task<Result<Json>> LinksApi::remove(LinkRef link, std::string only) {
  CO_TRY(const auto buckets, co_await buckets_of(link->name(), only));
  const TimePoint until = sources_.clock.after(kLinkRequestWithin);
  Json json = link_json(*link);
  json["buckets"] = Json::array();
  for (const BucketRef& bucket : buckets) {
    Status done = fail(ErrorCode::kTimeout, "the time ran out");
    if (sources_.clock.now() < until) done = co_await take_rules_out(bucket->name, link->name());
    if (!done && !done.is(ErrorCode::kNoSuchBucket))
      co_return fail(done.code(), of_bucket(bucket->name, done.error()).message +
                                      "; the link is still there: run the command again");
    json["buckets"].push_back(bucket->name);
  }
  if (only.empty()) {
    CO_TRY_STATUS(co_await sources_.links.table().remove(link->name(), soon()));
  }
  json["removed"] = only.empty();
  co_return json;
}

Task<Result<Json>> LinksApi::check(Json wish) {
  CO_TRY(const BucketRef bucket, co_await find_bucket(text_of(wish, "bucket")));
  const auto page =
      co_await sources_.links.check(bucket, text_of(wish, "name"), text_of(wish, "from"),
                                    sources_.clock.after(kLinkRequestWithin));
  if (!page) co_return tl::unexpected(of_bucket(bucket->name, page.error()));
  Json json;
  json["compared"] = page->compared, json["only_there"] = page->only_there;
  json["next"] = page->next;
  json["differences"] = Json::array();
  for (const CheckPage::Difference& one : page->differences)
    json["differences"].push_back(
        {{"key", one.key}, {"version_id", one.version_id}, {"what", one.what}});
  co_return json;
}

}  // namespace covey

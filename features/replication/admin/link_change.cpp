// covey link add and set. All that can be refused is tried before a bucket is changed.
#include <fmt/format.h>

#include "admin/user_lists.h"
#include "features/replication/admin/link_request.h"
#include "features/replication/admin/links_api.h"

namespace covey {
namespace {

bool lacks_versions(const rows::LinkRow& link, const BucketState& bucket) {
  return !link.plain() && bucket.versioning != Versioning::kEnabled;
}

std::unexpected<Error> out_of_time() {
  return fail(ErrorCode::kTimeout,
              "the destination is responding slowly; specify fewer buckets at a time");
}

}  // namespace

Task<Result<std::vector<LinksApi::Plan>>> LinksApi::plan(const api::LinkChange& request, bool adds,
                                                         bool all_buckets) {
  CO_TRY(std::vector<NamedBucket> pairs, bucket_pairs(request.buckets));
  const std::string& link = request.name;
  api::LinkRuleChange rules = request.rules;
  CO_TRY(rules.prefixes, link_prefixes(rules.prefixes, "--prefix"));
  const bool changes_rules =
      rules.mirror.has_value() || rules.existing.has_value() || !rules.prefixes.empty();
  if (adds && pairs.empty() && changes_rules)
    co_return fail(ErrorCode::kInvalid, "--prefix, --mirror and --only-new require --bucket");
  const bool none_named = pairs.empty();
  const size_t named = none_named ? SIZE_MAX : pairs.size();  // the first so many get `rules`
  if (all_buckets || (none_named && changes_rules)) {
    CO_TRY(const auto linked, co_await buckets_of(link, std::string()));
    for (const BucketRef& bucket : linked)
      if (std::ranges::find(pairs, bucket->name, &NamedBucket::here) == pairs.end())
        pairs.push_back({bucket->name, {}});
  }
  std::vector<Plan> plans;
  for (const NamedBucket& pair : pairs) {
    Plan one;
    CO_TRY(one.bucket, co_await find_bucket(pair.here));
    if (one.bucket->consistency != Consistency::kStrong)
      co_return fail(ErrorCode::kInvalid, "bucket " + pair.here +
                                              " cannot be replicated: its consistency is "
                                              "`available`, but replication requires `strong`");
    const auto before = rules_for(link_rules(*one.bucket), link);
    std::string there = pair.there;
    if (there.empty()) there = before.empty() ? pair.here : before.front().bucket();
    if (plans.size() < named) one.change = rules;
    one.greeting = {one.bucket->name, there};
    plans.push_back(std::move(one));
  }
  co_return plans;
}

Task<Status> LinksApi::change_owners(rows::LinkRow& link, const api::LinkChange& request) {
  std::vector<std::string> known(link.owners().begin(), link.owners().end());
  CO_TRY(const auto owners,
         co_await user_ids(sources_.names, request.owners, std::move(known), sources_.soon()));
  if (request.all_owners) link.set_all_owners(!request.revoke);
  co_return change_users(*link.mutable_owners(), owners, request.revoke);
}

// `plans` get what the other side said. `link` gets what a plain store has refused.
Task<Status> LinksApi::greet_all(rows::LinkRow& link, std::vector<Plan>& plans, TimePoint until) {
  const LinkRef asked = std::make_shared<const rows::LinkRow>(link);
  for (Plan& one : plans) {
    if (sources_.clock.now() >= until) co_return out_of_time();
    const auto greeting = co_await sources_.links.greet(asked, one.greeting.there,
                                                        sources_.clock.after(kGreetedWithin));
    // With one code: what the other side lacks is not a wrong name in this cluster.
    if (!greeting)
      co_return fail(
          ErrorCode::kInvalid,
          link.address() + ", " + of_bucket(one.greeting.there, greeting.error()).message);
    one.greeting.said = greeting->said;
    one.greeting.warning = greeting->warning;
    if (const auto& refused = greeting->refused_headers) {
      link.set_tried_address(link.address());
      link.mutable_refused_headers()->Assign(refused->begin(), refused->end());
    }
  }
  co_return Status();
}

Task<Status> LinksApi::prepare(LinkRef link, Plan& one, bool moves, TimePoint until) {
  if (sources_.clock.now() >= until) co_return out_of_time();
  const rows::LinkRules rules =
      rules_with(link_rules(*one.bucket), link->name(), one.greeting.there, one.change);
  // As it will be. Versions cannot be switched off again, so they wait until all is accepted.
  auto bucket = std::make_shared<BucketState>(*one.bucket);
  if (lacks_versions(*link, *bucket)) bucket->versioning = Versioning::kEnabled;
  if (moves) {
    // prepare() checks only a new destination, and does not know that the address has changed.
    auto unlinked = std::make_shared<BucketState>(*bucket);
    unlinked->settings[kReplicationSetting] =
        rules_without(rules, link->name()).SerializeAsString();
    const auto fits = co_await sources_.links.prepare(std::move(unlinked), rules, std::string(),
                                                      sources_.clock.after(kGreetedWithin));
    if (!fits) co_return std::unexpected(of_bucket(one.bucket->name, fits.error()));
  }
  // Another address may be another store, which has nothing yet.
  std::string walker = moves ? link->name() : std::string();
  auto setting = co_await sources_.links.prepare(std::move(bucket), rules, std::move(walker),
                                                 sources_.clock.after(kGreetedWithin));
  if (!setting) co_return std::unexpected(of_bucket(one.bucket->name, setting.error()));
  one.setting = std::move(*setting);
  co_return Status();
}

// Rules that another request has stored meanwhile are kept: the plan is applied to them.
Task<Status> LinksApi::store(LinkRef link, Plan& one, bool moves, TimePoint until) {
  for (;;) {
    Status done =
        co_await store_rules(one.bucket->name, rules_setting_of(*one.bucket), one.setting);
    if (!done.is(ErrorCode::kPreconditionFailed)) co_return done;
    CO_TRY(one.bucket, co_await find_bucket(one.bucket->name));
    CO_TRY_STATUS(co_await prepare(link, one, moves, until));
  }
}

// After an error the buckets get their earlier rules back.
Task<Status> LinksApi::store_all(LinkRef link, std::vector<Plan>& plans, bool moves,
                                 TimePoint until) {
  for (Plan& one : plans) {
    CO_TRY_STATUS(co_await prepare(link, one, moves, until));
  }
  for (size_t i = 0; i < plans.size(); ++i) {
    const BucketRef& bucket = plans[i].bucket;
    Status done;
    if (lacks_versions(*link, *bucket)) {
      std::string enabled(versioning_name(Versioning::kEnabled));
      const auto set =
          co_await sources_.buckets.set(bucket->name, "versioning", enabled, sources_.soon());
      if (!set) done = std::unexpected(set.error());
    }
    if (done) done = co_await store(link, plans[i], moves, until);
    if (done) continue;
    bool all_undone = true;
    for (size_t back = 0; back <= i; ++back) {
      const BucketRef& was = plans[back].bucket;
      const Status undone =
          co_await store_rules(was->name, plans[back].setting, rules_setting_of(*was));
      all_undone &= undone.has_value();
      if (!undone && !undone.is(ErrorCode::kPreconditionFailed)) break;
    }
    if (!all_undone)
      co_return fail(ErrorCode::kUnknownOutcome,
                     of_bucket(bucket->name, done.error()).message +
                         "; some buckets may already have the new rules. Run the command again");
    co_return std::unexpected(of_bucket(bucket->name, done.error()));
  }
  co_return Status();
}

Task<Result<api::LinkChanged>> LinksApi::change(bool adds, api::LinkChange request) {
  CO_TRY_STATUS(check_level(sources_.topology, kLinkLevel, "links"));
  const TimePoint until = sources_.clock.after(kLinkRequestWithin);
  const std::string& name = request.name;
  const auto found = co_await find(name);
  if (!found && !(adds && found.is(ErrorCode::kNotFound))) co_return std::unexpected(found.error());
  CO_TRY_STATUS(check_not_way_back(sources_.is_importing(), name));
  const LinkRef old = found ? *found : nullptr;
  rows::LinkRow row;
  row.set_name(name), row.set_created_ms(sources_.clock.wall_now().ms);
  CO_TRY(row, changed_link(old ? *old : row, request));
  const bool moves = old && old->address() != row.address();
  if (adds && moves)
    co_return fail(ErrorCode::kAlreadyExists,
                   fmt::format("link {0} already exists with the address {1}; choose another name, "
                               "or change the address with `covey link set {0} {2}`",
                               name, old->address(), row.address()));
  const bool new_way = old && !same_way(*old, row);
  CO_TRY(std::vector<Plan> plans, co_await plan(request, adds, new_way));
  CO_TRY_STATUS(co_await change_owners(row, request));
  std::vector<std::string> owners, unversioned;
  for (const Plan& one : plans) {
    if (!may_link(row, one.bucket->owner)) owners.push_back(one.bucket->owner);
    if (lacks_versions(row, *one.bucket)) unversioned.push_back(one.bucket->name);
  }
  CO_TRY_STATUS(change_users(*row.mutable_owners(), owners, false));

  // Other rules alone need no line: prepare() greets a destination that is new.
  if (adds || new_way) {
    CO_TRY_STATUS(co_await greet_all(row, plans, until));
  }
  const LinkRef link = std::make_shared<const rows::LinkRow>(std::move(row));
  api::LinkChanged answer{describe(*link)};
  if (!unversioned.empty() && !request.versions) {
    answer.needs_versions = std::move(unversioned);
    co_return answer;
  }

  LinkTable& table = sources_.links.table();
  const bool differs = !old || old->SerializeAsString() != link->SerializeAsString();
  if (differs || table.find(name) != old) {
    CO_TRY_STATUS(co_await table.replace(old, *link, sources_.soon()));
  }
  const LinkRef stored = table.find(name);
  Status done = co_await store_all(link, plans, moves, until);
  if (!done && differs && stored && !done.is(ErrorCode::kUnknownOutcome)) {
    std::optional<rows::LinkRow> before;
    if (old) before = *old;
    const Status undone = co_await table.replace(stored, std::move(before), sources_.soon());
    if (!undone) done.error().message += "; the link was saved without these rules";
  }
  CO_TRY_STATUS(std::move(done));

  answer.stored = api::LinkStored{old != nullptr, std::move(unversioned)};
  for (const Plan& one : plans) answer.stored->buckets.push_back(one.greeting);
  co_return answer;
}

}  // namespace covey

#include "tests/sim/cluster/links_load.h"

#include <algorithm>

#include "features/replication/core/links.h"
#include "store/objects/tables/tables.h"
#include "tests/sim/cluster/at_rest.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kLinksDeadline = 10s;
constexpr Duration kCaughtUpWithin = 6min;
constexpr Duration kLinksLook = 2s;
// Reports may be a moment behind, and a look may settle a write that was in doubt.
constexpr int kFalseReportsMax = 5;
constexpr Duration kSilentFor = 8s;
constexpr Duration kLateWithShortGraves = 8s, kLateWithLongGraves = 30s;
constexpr Duration kBackupKeeps = 3 * 24h;
constexpr Duration kLongAfter = 8 * 24h;  // graves and transfers that broke off are kept for a week
// Only the clock that VersionsLoad misleads is further off.
constexpr Duration kYearsOff = 365 * 24h;
constexpr int kMoreLooksMax = 2;
constexpr size_t kSiteClients = 3;
constexpr Duration kWalkedWithin = 20s;

std::string site_name(size_t site) { return "site-" + std::to_string(site); }
std::string link_name(size_t to) { return "to-" + std::to_string(to); }

std::map<std::string, std::string> settings_of(const LinkKnobs& knobs, size_t site, SimRng& rng) {
  std::map<std::string, std::string> settings;
  const bool last = site + 1 == knobs.sites;
  settings["versioning"] = versioning_name(Versioning::kEnabled);
  BucketLock lock{.enabled = knobs.lock};
  if (knobs.retains && last) {
    lock.mode = rng.chance(0.5) ? Retention::kCompliance : Retention::kGovernance;
    lock.days = static_cast<uint32_t>(kBackupKeeps / 24h);
  }
  if (knobs.lock) settings["object-lock"] = to_string(lock);
  if (knobs.backup && last) settings[kKeepRemovedSetting] = std::to_string(ms_of(kBackupKeeps));
  return settings;
}

// A removal leaves a grave from the start. Else the object would come back from the other site.
Task<Result<BucketRef>> set_after_seeding(LinkClients::At at, BucketRef site,
                                          std::map<std::string, std::string> settings) {
  settings[kLinkedSetting] = "1";
  for (auto one = settings.rbegin(); one != settings.rend(); ++one) {  // versions before locks
    std::optional<std::string> value = one->second;
    CO_TRY(site, co_await at->objects().buckets().set(site->name, one->first, std::move(value),
                                                      at->clock().after(kLinksDeadline)));
  }
  co_return site;
}

// Such a grave would go before its time.
bool has_early_grave(World& world) {
  const int64_t before_ms = world.loop.wall_now().ms - ms_of(kYearsOff);
  for (SimNode* node : world.in_service()) {
    if (!node->serving()) continue;
    auto row = node->now()->kv().scan(table_begin(TableId::kGraves), table_end(TableId::kGraves));
    for (; row->valid(); row->next()) {
      const auto entry = view_entry(row->value());
      if (entry && !entry->tombstone && parse_head(entry->row).value().removed_ms() < before_ms)
        return true;
    }
  }
  return false;
}

}  // namespace

LinksLoad::LinksLoad(World& world, SimRng rng)
    : world_(world),
      knobs_(world.knobs.links),
      rng_(rng),
      log_(knobs_),
      wire_(world, rng_.split("wire"),
            knobs_.short_graves ? kLateWithShortGraves : kLateWithLongGraves),
      clients_(world, sites_, log_, rng_.split("clients")) {
  for (auto& node : world.nodes)
    node->make_carrier = [this](Incarnation& from, CarrierDeps deps) {
      return cluster_carrier(wire_.line_of(from), deps);
    };
}

// ---- the operator

std::vector<size_t> LinksLoad::neighbours(size_t site) const {
  std::vector<size_t> all;
  if (site > 0 && knobs_.both_ways) all.push_back(site - 1);
  if (site + 1 < knobs_.sites) all.push_back(site + 1);
  return all;
}

rows::LinkRow LinksLoad::link_to(size_t site) const {
  rows::LinkRow link;
  link.set_name(link_name(site)), link.set_all_owners(true);
  link.set_bytes_per_second(knobs_.bytes_per_second);
  if (knobs_.first) link.add_first("d/2"), link.add_first("d/");
  return link;
}

Task<Status> LinksLoad::set_up() {
  At at = world_.pick(rng_);
  for (size_t site = 0; site < knobs_.sites; ++site) {
    NewBucket bucket{site_name(site), "owner", "us-east-1"};
    if (site == 0 && knobs_.null_versions) {
      steps_.push_back({Step::Kind::kVersions, site});
      if (knobs_.lock) steps_.push_back({Step::Kind::kLock, site});
    } else if (site > 1 || !knobs_.seeded) {
      bucket.settings = settings_of(knobs_, site, rng_);
    }
    CO_TRY(BucketRef made, co_await at->objects().buckets().create(
                               std::move(bucket), at->clock().after(kLinksDeadline)));
    sites_.push_back(std::move(made));
    CO_TRY_STATUS(
        co_await at->links().table().put(link_to(site), at->clock().after(kLinksDeadline)));
  }
  if (knobs_.seeded) co_await clients_.seed(at);
  for (size_t site = 0; knobs_.seeded && site < 2; ++site) {
    std::map<std::string, std::string> settings = settings_of(knobs_, site, rng_);
    CO_TRY(sites_[site], co_await set_after_seeding(at, sites_[site], std::move(settings)));
  }
  const bool backwards = rng_.chance(0.5);
  for (size_t i = 0; i < knobs_.sites; ++i) {
    const size_t site = backwards ? knobs_.sites - 1 - i : i;
    if (!neighbours(site).empty()) steps_.push_back({Step::Kind::kRules, site});
  }
  if (knobs_.late) co_return Status();
  if (knobs_.old_doubts) co_await clients_.leave_doubts(at);
  for (const Step& step : std::exchange(steps_, {})) co_await insist(step);
  log_.linked(0);
  if (!knobs_.old_doubts) co_return Status();
  co_await world_.loop.sleep(kWalkedWithin);
  world_.net.heal();
  co_await world_.loop.sleep(kWalkedWithin);
  co_return Status();
}

void LinksLoad::start() { scope_.spawn(operate()); }

void LinksLoad::stop() {
  scope_.request_stop();
  CHECK(world_.loop.run_until([this] { return scope_.running() == 0; }, kCaughtUpWithin));
  wire_.stop();
}

void LinksLoad::spawn_clients(Scope& scope) {
  for (size_t i = 0; i < kSiteClients; ++i) scope.spawn(clients_.run());
}

Task<bool> LinksLoad::think() {
  const auto most = static_cast<uint64_t>((calm_ ? 1s : 3 * clients_.think_max()).count());
  return scope_.sleep(world_.loop, Duration(static_cast<int64_t>(rng_.below(most))) + 1ms);
}

Task<Status> LinksLoad::set_rules(At at, Step step) {
  CO_TRY(BucketRef bucket,
         co_await at->objects().buckets().find(site_name(step.site),
                                               at->clock().after(kLinksDeadline), Freshness::kNow));
  rows::LinkRules rules;
  std::string walk;
  for (size_t to : neighbours(step.site)) {
    rows::LinkRules::Rule& rule = *rules.add_rules();
    rule.set_id(link_name(to)), rule.set_link(link_name(to)), rule.set_bucket(site_name(to));
    rule.set_priority(rules.rules_size());
    rule.set_existing(true), rule.set_markers(true), rule.set_replicas(true);
    rule.set_removals(knobs_.removals && (to > step.site || !knobs_.onward_only));
    if (knobs_.by_tag) {
      rows::LinkRules::Tag& tag = *rule.add_tags();
      tag.set_key(kWantedTag), tag.set_value("1");
    }
    if (step.walk && (walk.empty() || rng_.chance(0.5))) walk = link_name(to);
  }
  CO_TRY(std::string value, co_await at->links().prepare(bucket, std::move(rules), walk,
                                                         at->clock().after(kLinksDeadline)));
  std::optional<std::string> setting = std::move(value);
  CO_TRY(BucketRef now,
         co_await at->objects().buckets().set(bucket->name, kReplicationSetting, std::move(setting),
                                              at->clock().after(kLinksDeadline)));
  co_return co_await at->events().follow(now, at->clock().after(kLinksDeadline));
}

Task<Status> LinksLoad::take(At at, Step step) {
  if (step.kind == Step::Kind::kRules) co_return co_await set_rules(at, step);
  std::optional<std::string> value = "Enabled";
  const std::string setting = step.kind == Step::Kind::kLock ? "object-lock" : "versioning";
  CO_TRY(BucketRef now,
         co_await at->objects().buckets().set(site_name(step.site), setting, std::move(value),
                                              at->clock().after(kLinksDeadline)));
  if (!at->dead()) sites_[step.site] = std::move(now);
  co_return Status();
}

Task<void> LinksLoad::insist(Step step) {
  for (bool go_on = true; go_on; go_on = co_await think()) {
    At at = world_.pick(rng_);
    if (!at) continue;
    Status done = co_await take(at, step);
    if (at->dead()) done = fail(ErrorCode::kUnknownOutcome, "the node has died");
    world_.trace.line("links: step {} of site {}{} at n{}: {}", static_cast<int>(step.kind),
                      step.site, step.walk ? ", with a walk," : "", at->number(),
                      done ? "ok" : to_string(done.error()));
    if (done) break;
  }
}

Task<void> LinksLoad::pause_a_link() {
  rows::LinkRow link = link_to(knobs_.both_ways ? rng_.below(knobs_.sites) : 1);
  link.set_paused(true);
  for (bool go_on = true; go_on; go_on = co_await think()) {
    At at = world_.pick(rng_);
    if (!at) continue;
    // Of two writes of a control row the later one wins only if its node knew the earlier one.
    Status done = co_await at->links().table().confirm(at->clock().after(kLinksDeadline));
    if (done) done = co_await at->links().table().put(link, at->clock().after(kLinksDeadline));
    world_.trace.line("links: {} is to {} at n{}: {}", link.name(),
                      link.paused() ? "pause" : "go on", at->number(),
                      done ? "ok" : to_string(done.error()));
    if (done && !at->dead() && !link.paused()) break;
    // A grave must outlast its time while a link has not sent it.
    if (link.paused() && knobs_.short_graves)
      (void)co_await scope_.sleep(world_.loop, 3 * kShortGraveTime / 2);
    link.set_paused(false);
  }
}

Task<void> LinksLoad::operate() {
  for (; !steps_.empty(); steps_.erase(steps_.begin())) {
    const bool go_on = co_await think();
    if (!go_on) co_return;
    co_await insist(steps_.front());
  }
  if (knobs_.late) log_.linked(world_.loop.now().ns);
  for (uint64_t left = rng_.below(3); left > 0 && !calm_; --left) {
    const bool go_on = co_await think();
    if (!go_on) co_return;
    if (rng_.chance(0.5)) {
      co_await pause_a_link();
    } else {
      const Step again{Step::Kind::kRules, knobs_.both_ways ? rng_.below(knobs_.sites) : 0, true};
      co_await insist(again);
    }
  }
}

// ---- in the end

// What the reports say is left to do.
Task<std::string> LinksLoad::behind() {
  if (scope_.running() > 0) co_return "the operator does not get the links switched on";
  At at = world_.pick(rng_);
  if (!at) co_return "no node serves";
  Links& links = at->links();
  const Links::Reports reports = co_await links.reports(at->clock().after(kLinksDeadline));
  if (!reports.silent.empty()) co_return "a node does not report";
  size_t ways = 0;
  for (size_t site = 0; site < knobs_.sites; ++site) ways += neighbours(site).size();
  if (reports.all.size() != ways)
    co_return fmt::format("there are {} reports for {} links", reports.all.size(), ways);
  std::string left;
  for (const rows::LinkReport& one : reports.all) {
    // An object that failed waits for up to an hour.
    if (one.failed() > 0) (void)co_await links.retry(one.link(), at->clock().after(kLinksDeadline));
    if (one.waiting() + one.walking() + one.failed() == 0) continue;
    left = fmt::format("{} of {} has {} waiting, {} walking, {} failed: {} {}", one.link(),
                       one.bucket(), one.waiting(), one.walking(), one.failed(), one.error(),
                       one.some_failed().empty() ? "" : one.some_failed(0).error());
  }
  co_return left;
}

Task<std::string> LinksLoad::unequal() {
  listings_.clear();
  for (size_t site = 0; site < knobs_.sites; ++site) {
    At at = world_.pick(rng_);
    if (!at) co_return "no node serves";
    auto listing = co_await clients_.list(at, site);
    if (!listing) co_return "a site cannot be listed: " + to_string(listing.error());
    listings_.push_back(std::move(*listing));
  }
  co_return log_.verdict(listings_);
}

Task<std::string> LinksLoad::compare(At at, size_t from, size_t to) {
  auto bucket = co_await at->objects().buckets().find(
      site_name(from), at->clock().after(kLinksDeadline), Freshness::kNow);
  if (!bucket) co_return to_string(bucket.error());
  std::string next;
  do {
    auto page =
        co_await at->links().check(*bucket, link_name(to), next, at->clock().after(kLinksDeadline));
    if (!page) co_return "the sites cannot be compared: " + to_string(page.error());
    // What a default retention holds back is no difference.
    const bool alike = log_.mirrors(from, to) || (knobs_.retains && !knobs_.short_graves);
    if (!page->differences.empty() && alike) {
      const CheckPage::Difference& one = page->differences.front();
      co_return fmt::format("the check from site {} to site {} says of {} {}: {}", from, to,
                            one.key, one.version_id, one.what);
    }
    next = page->next;
  } while (!next.empty());
  co_return std::string();
}

Task<std::string> LinksLoad::examine() {
  for (size_t site = 0; site < knobs_.sites; ++site) {
    At at = world_.pick(rng_);
    if (!at) co_return "no node serves";
    for (const SiteVersion& one : listings_[site]) {
      const std::string wrong = co_await clients_.examine(at, site, one);
      if (!wrong.empty())
        co_return fmt::format("site {}: {} {} {}", site, one.info.key, one.info.version_id, wrong);
      world_.counts.replicas += one.info.replica;
    }
    for (size_t to : neighbours(site)) {
      std::string wrong = co_await compare(at, site, to);
      if (!wrong.empty()) co_return wrong;
    }
  }
  co_return std::string();
}

void LinksLoad::wait_for_sites() {
  std::string wrong = "?";
  int false_reports = 0;
  for (TimePoint until = world_.loop.after(kCaughtUpWithin);
       !wrong.empty() && world_.loop.now() < until && false_reports < kFalseReportsMax;) {
    world_.loop.run_for(kLinksLook);
    wrong = wire_.under_way() > 0 ? "requests go on" : world_.loop.run(behind());
    false_reports = wrong.empty() ? false_reports + 1 : 0;
    if (wrong.empty()) wrong = world_.loop.run(unequal());
    world_.trace.line("links: at rest: {}", wrong.empty() ? "as they ought to be" : wrong);
  }
  if (!wrong.empty()) world_.complain("links: " + wrong);
}

void LinksLoad::check() {
  calm_ = true;
  wire_.calm();
  if (has_early_grave(world_)) return world_.complain("links: a wrong clock has dated a grave");
  wait_for_sites();
  const std::string wrong = world_.good() ? world_.loop.run(examine()) : std::string();
  if (!wrong.empty()) world_.complain("links: " + wrong);
}

void LinksLoad::wait_for_silence() {
  for (TimePoint until = world_.loop.after(kCaughtUpWithin); world_.loop.now() < until;) {
    const uint64_t before = wire_.requests();
    world_.loop.run_for(kSilentFor);
    if (wire_.requests() == before) return;
  }
  world_.complain("links: they never fall silent");
}

void LinksLoad::wait_until_gone(std::vector<TableId> tables) {
  std::string left = AtRest(world_).row_left(tables);
  for (TimePoint until = world_.loop.after(kCaughtUpWithin);
       !left.empty() && world_.loop.now() < until;) {
    world_.loop.run_for(kLinksLook);
    left = AtRest(world_).row_left(tables);
  }
  if (!left.empty()) world_.complain("links: " + left);
}

void LinksLoad::check_rest() {
  wait_for_silence();
  std::vector<TableId> tables{TableId::kWaiting, TableId::kChanges, TableId::kPositions};
  if (world_.knobs.events) tables.clear();  // EventsLoad has looked at those of all buckets
  if (knobs_.short_graves) tables.push_back(TableId::kGraves);
  if (world_.good()) wait_until_gone(tables);
  if (!world_.good()) return;
  world_.trace.line("links: a week passes");
  log_.begin_ageing();
  for (auto& node : world_.nodes) node->host.clock.jump_wall(kLongAfter);
}

// A node looks for such things once a day, and after its start.
void LinksLoad::check_aged() {
  const bool keeps = knobs_.backup || knobs_.retains;
  if (knobs_.short_graves && !keeps) return;
  // Of two clocks the later one dates a grave, and the earlier one says when it has had its time.
  for (auto& node : world_.nodes)
    if (std::abs(node->host.clock.wall_now().ms - world_.loop.wall_now().ms) > ms_of(kYearsOff))
      return;
  // Clients may have been at work again since check_rest().
  for (auto& node : world_.nodes) node->host.clock.jump_wall(kLongAfter);
  AtRest(world_).restart_all();
  if (!world_.good()) return;
  log_.aged();
  if (keeps) world_.loop.run_for(3 * knobs_.settings.tidy_pause);
  // A look passes over the graves of an event stream whose cursors its node has not read yet.
  for (int left = kMoreLooksMax; !keeps && left > 0 && world_.good(); --left) {
    world_.loop.run_for(3 * knobs_.settings.tidy_pause);
    if (AtRest(world_).row_left({TableId::kGraves}).empty()) break;
    AtRest(world_).restart_all();
  }
  if (!keeps) wait_until_gone({TableId::kGraves});
  if (world_.good()) wait_for_sites();
}

}  // namespace covey::sim

#include "tests/sim/cluster/accounts_load.h"

#include "proto/protocol.h"
#include "store/objects/users/key_terms.h"

namespace covey::sim {
namespace {

constexpr int kAccountSteps = 60;
constexpr size_t kContestedKeys = 4, kContestedNames = 12, kSimTombstones = 2;
constexpr Duration kAccountCall = std::chrono::seconds(4);
constexpr Duration kAccountsAgreeWithin = std::chrono::minutes(3);

Accounts& accounts_at(Incarnation& at) { return at.storage().accounts(); }

std::set<std::string> valid_secrets(Incarnation& at) {
  std::set<std::string> valid;
  for (const AccessKey& key : accounts_at(at).users().list())
    if (!terms_of(key).disabled) valid.insert(key.secret_key);
  return valid;
}

}  // namespace

Task<void> AccountsLoad::run() {
  for (int step = 0; step < kAccountSteps; ++step) {
    co_await world_.loop.sleep(std::chrono::milliseconds(rng_.below(rng_.chance(0.2) ? 1500 : 50)));
    const At at = world_.pick(rng_);
    if (!at) continue;
    const std::string key = fmt::format("key{}", rng_.below(kContestedKeys));
    const uint64_t dice = rng_.below(100);
    if (dice < 25) {
      co_await create_key(at, key, false);
    } else if (dice < 30) {
      co_await create_key(at, "for-" + next_secret(), true);
    } else if (dice < 50) {
      co_await change_key(at, key, dice < 40);
    } else if (dice < 57) {
      co_await disable_key(at, key);
    } else if (dice < 75) {
      co_await delete_key(at, key);
    } else if (dice < 80) {
      co_await create_user(at, fmt::format("user{}", rng_.below(kContestedNames)));
    } else if (dice < 90) {
      co_await raise_floor(at);
    } else {
      co_await probe(at);
    }
  }
}

bool AccountsLoad::is_acknowledged(const At& at, const std::string& what, const Status& done) {
  world_.trace.line("n{} {}: {}", at->number(), what, done ? "done" : to_string(done.error()));
  return done && !at->dead();
}

Task<void> AccountsLoad::create_key(At at, std::string access_key, bool stays) {
  const AccessKey key{access_key, next_secret(), "owner", "owner", true, at->clock().wall_now()};
  const Status done = co_await accounts_at(*at).create_key(key, at->clock().after(kAccountCall));
  if (!is_acknowledged(at, "creates " + access_key + " with " + key.secret_key, done)) co_return;
  (stays ? lasting_ : given_[access_key]).insert(key.secret_key);
}

Task<void> AccountsLoad::change_key(At at, std::string access_key, bool new_secret) {
  std::optional<AccessKey> key = accounts_at(*at).users().find(access_key);
  if (!key) co_return;
  const std::string old_secret = key->secret_key;
  if (new_secret) key->secret_key = next_secret();
  key->create_buckets = !key->create_buckets;
  const Status done = co_await accounts_at(*at).change_key(*key, at->clock().after(kAccountCall));
  const std::string what =
      fmt::format("changes {} from {} to {}", access_key, old_secret, key->secret_key);
  if (!is_acknowledged(at, what, done) || !new_secret) co_return;
  revoked_.insert(old_secret), given_[access_key].insert(key->secret_key);
}

Task<void> AccountsLoad::disable_key(At at, std::string access_key) {
  Accounts& accounts = accounts_at(*at);
  const std::optional<AccessKey> known = accounts.users().find(access_key);
  if (known && accounts.tables().has_level(kAccountsLevel)) deleted_[at].insert(known->secret_key);
  const Status done =
      co_await accounts.set_key_disabled(access_key, true, at->clock().after(kAccountCall));
  if (!is_acknowledged(at, "disables " + access_key, done)) co_return;
  revoked_.insert(accounts.users().find(access_key)->secret_key);
}

Task<void> AccountsLoad::delete_key(At at, std::string access_key) {
  Secrets before = given_[access_key];
  const std::optional<AccessKey> known = accounts_at(*at).users().find(access_key);
  if (known) before.insert(known->secret_key), deleted_[at].insert(known->secret_key);
  const Status done =
      co_await accounts_at(*at).delete_key(access_key, at->clock().after(kAccountCall));
  if (is_acknowledged(at, "deletes " + access_key, done)) revoked_.merge(before);
}

Task<void> AccountsLoad::create_user(At at, std::string name) {
  Accounts& accounts = accounts_at(*at);
  const rows::IamRow row = accounts.new_entity(IamKind::kUser, name);
  const Status done =
      co_await accounts.create(IamKind::kUser, row, at->clock().after(kAccountCall));
  if (is_acknowledged(at, "creates " + name, done) && !user_names_.insert(name).second)
    world_.complain("two requests have created " + name);
}

Task<void> AccountsLoad::raise_floor(At at) {
  ControlStore& tables = accounts_at(*at).tables();
  tables.limits.tombstones = kSimTombstones;
  const Status done = co_await tables.raise_floor(at->clock().after(kAccountCall));
  is_acknowledged(at, fmt::format("has the floor {}", tables.floor_ms()), done);
}

Task<bool> AccountsLoad::probe(At at) {
  const Secrets revoked = revoked_, lasting = lasting_;
  const Status done = co_await accounts_at(*at).tables().confirm(at->clock().after(kAccountCall));
  if (!is_acknowledged(at, "compares its accounts", done)) co_return false;
  confirmed_[at->id()].insert(revoked.begin(), revoked.end());
  watch();
  if (!std::ranges::includes(valid_secrets(*at), lasting))
    world_.complain(fmt::format("n{} has lost an acknowledged key", at->number()));
  co_return true;
}

void AccountsLoad::watch() {
  for (const auto& node : world_.nodes) {
    if (!node->serving()) continue;
    const At& at = node->now();
    for (const std::string& secret : valid_secrets(*at))
      if (confirmed_[at->id()].contains(secret) || deleted_[at].contains(secret))
        world_.complain(fmt::format("n{} accepts the revoked {}", node->number, secret));
  }
}

void AccountsLoad::check() {
  const TimePoint until = world_.loop.after(kAccountsAgreeWithin);
  for (SimNode* node : world_.in_service()) {
    while (!node->serving() || !world_.loop.run(probe(node->now()))) {
      if (world_.loop.now() >= until) return world_.complain("a node cannot confirm its accounts");
      world_.loop.run_for(kAccountCall);
    }
  }
}

}  // namespace covey::sim

#include "features/replication/home/home_receiver.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/scope.h"
#include "features/replication/core/rules.h"
#include "features/replication/home/home_buckets.h"
#include "features/replication/home/home_plan.h"
#include "proto/home.pb.h"
#include "proto/protocol.h"

namespace covey {
namespace {

// Of one request. What is left then waits for the next one, so that the sender hears something.
constexpr Duration kFollowWithin = std::chrono::seconds(8);
constexpr size_t kWritesAtOnce = 64;
constexpr int kClashesToldMax = 5;
constexpr size_t kHomeRowKeyBytesMax = 1024;

bool is_cluster_name(std::string_view name) {
  return name.size() == 2 * sizeof(ClusterId) &&
         name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

Status check_home_call(const rows::HomeCall& call) {
  const bool good = is_cluster_name(call.home()) && rows::HomeCall::Verb_IsValid(call.verb()) &&
                    std::ranges::all_of(call.rows(), [](const rows::HomeRow& row) {
                      return row.key().size() <= kHomeRowKeyBytesMax &&
                             (row.origin().empty() || is_cluster_name(row.origin()));
                    });
  if (good) return {};
  return fail(ErrorCode::kInvalid, "the request about users is malformed: upgrade both clusters");
}

Status check_direction(const HomeDeps& deps, const std::string& home) {
  if (home == home_name(*deps.topology.layout()))
    return fail(ErrorCode::kInvalid,
                "a cluster cannot be its own home: switch --users off for this link");
  for (const LinkRef& link : deps.links.list())
    if (link->users() &&
        deps.tables.get(kHomesTable, "to/" + link->name()) == led_cluster(*link, home))
      return fail(ErrorCode::kInvalid,
                  "two clusters cannot be each other's home: switch --users off for this link, or "
                  "for the link " +
                      link->name() + " of the other cluster");
  return {};
}

// The work of one request that brings rows.
class Following {
 public:
  // The arguments outlive it.
  Following(const HomeDeps& deps, const HomeDoor::Request& request, const rows::HomeCall& call)
      : deps_(deps),
        request_(request),
        home_(call.home()),
        self_(home_name(*deps.topology.layout())),
        turn_(fmt::format("{:016x}{:016x}", deps.runtime.rng.next(), deps.runtime.rng.next())),
        until_(deps.runtime.clock.after(kFollowWithin)) {
    for (const rows::HomeRow& row : call.rows()) {
      const HomeKey key(row.table(), row.key());
      HomeRows& to = row.table() == kHomeBuckets ? buckets_[bucket_part_of(key).bucket] : users_;
      to[key] = {row.value(), row.origin().empty() ? home_ : row.origin()};
    }
  }

  Task<Status> run(rows::HomeAnswer& answer) {
    // A node that does not know terms would serve such a key without its policy and its expiry.
    const bool has_terms = std::any_of(users_.begin(), users_.end(), [](const auto& row) {
      if (row.first.first != kHomeKeys) return false;
      const std::optional<AccessKey> key = access_key_of(row.first.second, row.second.value);
      return key && key->terms;
    });
    if (has_terms && deps_.topology.layout()->level < kImportLevel)
      co_return fail(ErrorCode::kNotImplemented,
                     "Some nodes there do not know keys that came from MinIO: upgrade them.");
    CO_TRY_STATUS(co_await deps_.tables.put(kHomesTable, "turn/" + home_, turn_, deps_.soon()));
    marks_ = read_home_marks(deps_.tables);
    const HomeRows here = read_user_rows(deps_.tables, deps_.users, marks_);
    plan_ = plan_from_home({self_, home_, request_.key.user_id, here, marks_, users_});
    for (const std::vector<HomeWrite>& step : plan_.steps) {
      CO_TRY_STATUS(co_await write_all(step));
    }
    CO_TRY_STATUS(co_await follow_buckets());
    answer.set_outcome(outcome_);
    answer.set_clash_count(static_cast<uint32_t>(plan_.clashes.size()));
    for (const std::string& clash : plan_.clashes)
      if (answer.clashes_size() < kClashesToldMax) answer.add_clashes(clash);
    co_return Status();
  }

  std::string changed() const {
    if (of_users_ + of_buckets_ == 0) return {};
    return fmt::format("the home {} changed {} rows of users and policies, and {} of buckets",
                       home_, of_users_, of_buckets_);
  }

 private:
  // Asked before each write: a later request may have begun on another node.
  bool goes_on() {
    if (deps_.tables.get(kHomesTable, "turn/" + home_) != turn_)
      outcome_ = rows::HomeAnswer::STALE;
    else if (of_users_ + of_buckets_ > 0 && deps_.runtime.clock.now() > until_)
      outcome_ = rows::HomeAnswer::MORE;
    return outcome_ == rows::HomeAnswer::DONE;
  }

  // Before its row, and it goes after it: a row of the home never looks like an own one.
  Task<Status> mark(HomeKey key, std::string origin) {
    HomeMark wanted{home_, std::move(origin)};
    if (auto known = marks_.find(key); known != marks_.end() && known->second == wanted)
      co_return Status();
    co_return co_await put_home_mark(deps_.tables, std::move(key), std::move(wanted), deps_.soon());
  }
  Task<Status> unmark(HomeKey key) {
    return put_home_mark(deps_.tables, std::move(key), std::nullopt, deps_.soon());
  }

  // ---- users

  Task<Status> write(HomeWrite one) {
    ++of_users_;
    if (one.row) {
      CO_TRY_STATUS(co_await mark(one.key, one.row->origin));
      co_return co_await put_user_row(deps_.tables, deps_.users, one.key, one.row->value,
                                      deps_.soon());
    }
    CO_TRY_STATUS(co_await deps_.tables.remove(one.key.first, one.key.second, deps_.soon()));
    co_return co_await unmark(one.key);
  }

  Task<void> write_noting(HomeWrite one, Status& failure) {
    Status done = co_await write(std::move(one));
    if (!done) failure = std::move(done);
  }

  // `step` outlives the task.
  Task<Status> write_all(const std::vector<HomeWrite>& step) {
    Status done;
    for (size_t at = 0; at < step.size() && done && goes_on(); at += kWritesAtOnce) {
      Scope writes;
      for (size_t i = at; i < std::min(at + kWritesAtOnce, step.size()); ++i)
        writes.spawn(write_noting(step[i], done));
      co_await writes.join();
    }
    co_return done;
  }

  // ---- buckets

  bool is_homes(const HomeKey& key) const {
    const auto known = marks_.find(key);
    return known != marks_.end() && known->second.home == home_;
  }

  // Why the bucket does not get this value; empty: it does.
  std::string objection(const BucketState& bucket, const BucketPart& part,
                        const std::string& value) const {
    if (part.kind == BucketPart::Kind::kUnknown)
      return "a setting is not known there: upgrade that cluster";
    if (part.kind == BucketPart::Kind::kOwner) return objection_to_owner(bucket, value);
    if (part.kind != BucketPart::Kind::kSetting) return {};
    if (part.name == "object-lock" && !bucket.lock.enabled)
      return "it has no object lock there, so its default retention does not go";
    if (part.name != "encryption") return {};
    const std::string key(key_name_of(parse_encryption(value).key_name));
    auto usable = [&key](const auto& one) { return one.name == key && !one.disabled; };
    if (key.empty() || std::ranges::any_of(deps_.encryption.list(), usable)) return {};
    return "its key for encryption is missing there. Make it there: covey kms create " + key;
  }

  std::string objection_to_owner(const BucketState& bucket, const std::string& owner) const {
    if (!plan_.users.contains(owner)) return "its owner is missing there, so it keeps another one";
    const rows::LinkRules rules = link_rules(bucket);
    for (const auto& rule : rules.rules())
      if (const LinkRef link = deps_.links.find(rule.link()); link && !may_link(*link, owner))
        return fmt::format(
            "its owner may not use the link {0} there. Allow it there: covey link set {0} --owner "
            "{1}",
            link->name(), owner);
    return {};
  }

  // A backup must outlast a mistake at home. Object lock is never switched off.
  bool stays_as_it_is(const BucketState& bucket, const BucketPart& part, bool removed) const {
    if (part.kind == BucketPart::Kind::kGrant) return part.name == request_.key.user_id;
    if (part.kind != BucketPart::Kind::kSetting) return removed;
    const bool backup = bucket.keep_removed > Duration::zero();
    if (part.name == "object-lock") return backup || removed;
    return backup && part.name == "lifecycle";
  }

  // `bucket` outlives the task, and becomes the new state.
  Task<Status> write_part(BucketRef& bucket, HomeWrite one) {
    const BucketPart part = bucket_part_of(one.key);
    std::optional<std::string> value;
    if (one.row) value = one.row->value;
    const bool stays = stays_as_it_is(*bucket, part, !value);
    const bool differs =
        !stays && part.kind != BucketPart::Kind::kLinked && value != value_in(*bucket, part);
    if (value && differs)
      if (std::string why = objection(*bucket, part, *value); !why.empty()) {
        plan_.clashes.insert("bucket " + bucket->name + ": " + why);
        co_return Status();
      }
    if (value && !stays) {
      CO_TRY_STATUS(co_await mark(one.key, one.row->origin));
    }
    if (differs) {
      CO_TRY(bucket, co_await write_bucket_part(deps_.buckets, part, value, deps_.soon()));
      ++of_buckets_;
    }
    if (value) co_return Status();
    co_return co_await unmark(one.key);
  }

  // `brought` outlives the task.
  Task<Status> follow_bucket(BucketRef bucket, const HomeRows& brought) {
    // A policy from home may shut the link out. The home must be able to take that back.
    if (!request_.may_replicate(*bucket) && !is_homes(linked_row_of(bucket->name))) {
      plan_.clashes.insert(fmt::format(
          "bucket {0}: the link's key may not write to it. Allow it there: covey link accept NAME "
          "--bucket {0}",
          bucket->name));
      co_return Status();
    }
    std::vector<HomeWrite> writes;
    for (const auto& [key, row] : brought)
      if (row.origin != self_) writes.push_back({key, row});
    // A new owner changes the ACL and the grants.
    std::stable_partition(writes.begin(), writes.end(), [](const HomeWrite& one) {
      return bucket_part_of(one.key).kind == BucketPart::Kind::kOwner;
    });
    const HomeKey first(kHomeBuckets, bucket->name + "/");
    for (auto it = marks_.lower_bound(first); it != marks_.end(); ++it) {
      if (it->first.first != first.first || !it->first.second.starts_with(first.second)) break;
      if (it->second.home == home_ && !brought.contains(it->first))
        writes.push_back({it->first, std::nullopt});
    }
    for (size_t i = 0; i < writes.size() && goes_on(); ++i) {
      CO_TRY_STATUS(co_await write_part(bucket, writes[i]));
    }
    co_return Status();
  }

  Task<Status> follow_buckets() {
    // A bucket that is linked no longer keeps what it has.
    for (const auto& [key, known] : marks_) {
      if (key.first != kHomeBuckets || known.home != home_) continue;
      if (buckets_.contains(bucket_part_of(key).bucket) || !goes_on()) continue;
      CO_TRY_STATUS(co_await unmark(key));
    }
    if (buckets_.empty() || !goes_on()) co_return Status();
    CO_TRY(const std::vector<BucketRef> all, co_await deps_.buckets.all(deps_.soon()));
    for (const auto& [name, brought] : buckets_) {
      const auto found = std::ranges::lower_bound(all, name, {}, &BucketState::name);
      if (found == all.end() || (*found)->name != name) {
        plan_.clashes.insert(fmt::format(
            "bucket {0}: it is missing there. Make it there: covey link accept NAME --bucket {0}",
            name));
        continue;
      }
      CO_TRY_STATUS(co_await follow_bucket(*found, brought));
    }
    co_return Status();
  }

  const HomeDeps& deps_;
  const HomeDoor::Request& request_;
  const std::string home_, self_, turn_;
  const TimePoint until_;
  HomeRows users_;
  std::map<std::string, HomeRows> buckets_;  // by name
  HomeMarks marks_;                          // as they were before this request
  HomePlan plan_;
  rows::HomeAnswer::Outcome outcome_ = rows::HomeAnswer::DONE;
  size_t of_users_ = 0, of_buckets_ = 0;  // writes
};

}  // namespace

Task<Result<HomeDoor::Answer>> HomeReceiver::serve(Request request) {
  const ClusterSealer sealer = home_sealer(request.key.secret_key);
  rows::HomeCall call;
  if (auto opened = sealer.open(request.sealed, kHomeCallName);
      !opened || !call.ParseFromString(opened->plain))
    co_return fail(ErrorCode::kInvalid,
                   "the request is not sealed by the key that signed it. Only a Covey cluster can "
                   "send it: covey link set NAME --users");
  CO_TRY_STATUS(check_home_call(call));
  CO_TRY_STATUS(co_await deps_.tables.confirm(deps_.soon()));
  CO_TRY_STATUS(check_direction(deps_, call.home()));

  Answer sent;
  rows::HomeAnswer answer;
  answer.set_cluster(home_name(*deps_.topology.layout()));
  // The first turn differs between clusters, too.
  const std::string turn =
      deps_.tables.get(kHomesTable, "turn/" + call.home()).value_or(answer.cluster());
  if (call.verb() == rows::HomeCall::ASK) {
    answer.set_turn(turn);
  } else if (call.turn() != turn) {
    answer.set_outcome(rows::HomeAnswer::STALE);
  } else {
    Following following(deps_, request, call);
    CO_TRY_STATUS(co_await following.run(answer));
    sent.changed = following.changed();
  }
  sent.sealed = sealer.seal(answer.SerializeAsString(), kHomeAnswerName + call.nonce());
  co_return sent;
}

}  // namespace covey

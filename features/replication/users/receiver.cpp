#include "features/replication/users/receiver.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/scope.h"
#include "base/async/together.h"
#include "base/core/human.h"
#include "features/replication/core/rules.h"
#include "features/replication/users/buckets.h"
#include "features/replication/users/plan.h"
#include "proto/protocol.h"
#include "proto/user_sync.pb.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

// Of one request. What is left then waits for the next one, so that the sender hears something.
constexpr Duration kFollowWithin = std::chrono::seconds(8);
constexpr size_t kWritesAtOnce = 64;
constexpr int kClashesToldMax = 5;
constexpr size_t kSyncedKeyBytesMax = 1024;

bool is_cluster_name(std::string_view name) {
  return name.size() == 2 * sizeof(ClusterId) &&
         name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

Status check_user_sync_call(const rows::UserSyncCall& call) {
  const bool good = is_cluster_name(call.primary()) &&
                    rows::UserSyncCall::Verb_IsValid(call.verb()) &&
                    std::ranges::all_of(call.rows(), [](const rows::SyncedRow& row) {
                      return row.key().size() <= kSyncedKeyBytesMax &&
                             (row.origin().empty() || is_cluster_name(row.origin()));
                    });
  if (good) return {};
  return fail(ErrorCode::kInvalid, "malformed user replication request; upgrade both clusters");
}

Status check_direction(const UserSyncDeps& deps, const std::string& primary) {
  if (primary == cluster_name_of(*deps.topology.layout()))
    return fail(ErrorCode::kInvalid,
                "a cluster cannot replicate users to itself; turn off --users for this link");
  for (const LinkRef& link : deps.links.list())
    if (link->users() &&
        deps.tables.get(kPrimariesTable, "to/" + link->name()) == led_cluster(*link, primary))
      return fail(ErrorCode::kInvalid,
                  "two clusters cannot replicate users to each other; turn off --users for this "
                  "link or for link " +
                      link->name() + " on the other cluster");
  return {};
}

// The work of one request that brings rows.
class Following {
 public:
  // The arguments outlive it.
  Following(const UserSyncDeps& deps, const UserSyncDoor::Request& request,
            const rows::UserSyncCall& call)
      : deps_(deps),
        request_(request),
        primary_(call.primary()),
        self_(cluster_name_of(*deps.topology.layout())),
        turn_(fmt::format("{:016x}{:016x}", deps.runtime.rng.next(), deps.runtime.rng.next())),
        until_(deps.runtime.clock.after(kFollowWithin)) {
    for (const rows::SyncedRow& row : call.rows()) {
      const SyncedKey key(row.table(), row.key());
      SyncedRows& to =
          row.table() == kSyncedBuckets ? buckets_[bucket_part_of(key).bucket] : users_;
      to[key] = {row.value(), row.origin().empty() ? primary_ : row.origin()};
    }
  }

  Task<Status> run(rows::UserSyncAnswer& answer) {
    // A node that does not know terms would serve such a key without its policy and its expiry.
    const uint32_t level = deps_.topology.layout()->level;
    const bool too_new = std::ranges::any_of(users_, [level](const auto& row) {
      if (row.first.first != kSyncedKeys) return false;
      const std::optional<AccessKey> key = access_key_of(row.first.second, row.second.value);
      return key && key->terms &&
             level < (needs_limits_level(*key) ? kKeyLimitsLevel : kImportLevel);
    });
    if (too_new)
      co_return fail(ErrorCode::kNotImplemented,
                     "Some nodes of the target do not support restricted keys or keys imported "
                     "from MinIO. Upgrade them.");
    CO_TRY_STATUS(
        co_await deps_.tables.put(kPrimariesTable, "turn/" + primary_, turn_, deps_.soon()));
    marks_ = read_primary_marks(deps_.tables);
    here_ = read_user_rows(deps_.tables, deps_.users, marks_);
    plan_ = plan_user_sync({self_, primary_, request_.key.user_id, here_, marks_, users_});
    for (const std::vector<UserSyncWrite>& step : plan_.steps) {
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
    return fmt::format("primary cluster {} changed {} and {}", primary_,
                       human_count(of_users_, "account record"),
                       human_count(of_buckets_, "bucket setting"));
  }

 private:
  bool has_turn() const { return deps_.tables.get(kPrimariesTable, "turn/" + primary_) == turn_; }
  // Asked before each write: a later request may have begun on another node.
  bool goes_on() {
    if (!has_turn())
      outcome_ = rows::UserSyncAnswer::STALE;
    else if (of_users_ + of_buckets_ > 0 && deps_.runtime.clock.now() > until_)
      outcome_ = rows::UserSyncAnswer::MORE;
    return outcome_ == rows::UserSyncAnswer::DONE;
  }

  // Before its row, and it goes after it: a row of the primary never looks like an own one.
  Task<Status> mark(SyncedKey key, std::string origin) {
    PrimaryMark wanted{primary_, std::move(origin)};
    if (auto known = marks_.find(key); known != marks_.end() && known->second == wanted)
      co_return Status();
    co_return co_await put_primary_mark(deps_.tables, std::move(key), std::move(wanted),
                                        deps_.soon());
  }
  Task<Status> unmark(SyncedKey key) {
    return put_primary_mark(deps_.tables, std::move(key), std::nullopt, deps_.soon());
  }

  // ---- users

  Task<Status> write(UserSyncWrite one) {
    ++of_users_;
    std::optional<std::string> value;
    if (one.row) {
      value = one.row->value;
      CO_TRY_STATUS(co_await mark(one.key, one.row->origin));
    }
    const Status done =
        co_await write_user_row(deps_.accounts, here_, one.key, value, deps_.soon());
    if (done.is(ErrorCode::kConflict)) {
      outcome_ = rows::UserSyncAnswer::MORE;  // the next request plans again
      // A new row that no later request has written was created here, and is not the primary's.
      if (here_.contains(one.key) || marks_.contains(one.key) || !has_turn()) co_return Status();
      co_return co_await unmark(one.key);
    }
    if (!done || value) co_return done;
    co_return co_await unmark(one.key);
  }

  // `step` outlives the task.
  Task<Status> write_all(const std::vector<UserSyncWrite>& step) {
    for (size_t at = 0; at < step.size() && goes_on(); at += kWritesAtOnce) {
      std::vector<Task<Status>> writes;
      for (size_t i = at; i < std::min(at + kWritesAtOnce, step.size()); ++i)
        writes.push_back(write(step[i]));
      CO_TRY_STATUS(co_await together(std::move(writes)));
    }
    co_return Status();
  }

  // ---- buckets

  bool is_from_primary(const SyncedKey& key) const {
    const auto known = marks_.find(key);
    return known != marks_.end() && known->second.primary == primary_;
  }

  // Why the bucket does not get this value; empty: it does.
  std::string objection(const BucketState& bucket, const BucketPart& part,
                        const std::string& value) const {
    if (part.kind == BucketPart::Kind::kUnknown)
      return "the target does not support one of its settings; upgrade the target cluster";
    if (part.kind == BucketPart::Kind::kOwner) return objection_to_owner(bucket, value);
    if (part.kind != BucketPart::Kind::kSetting) return {};
    if (part.name == "object-lock" && !bucket.lock.enabled)
      return "object lock is disabled on the target, so its default retention is not replicated";
    if (part.name != "encryption") return {};
    const std::string key(key_name_of(parse_encryption(value).key_name));
    auto usable = [&key](const auto& one) { return one.name == key && !one.disabled; };
    if (key.empty() || std::ranges::any_of(deps_.encryption.list(), usable)) return {};
    return "its encryption key is missing on the target; create it there with: covey kms create " +
           key;
  }

  std::string objection_to_owner(const BucketState& bucket, const std::string& owner) const {
    if (!plan_.users.contains(owner))
      return "its owner is missing on the target, so it keeps its current owner there";
    const rows::LinkRules rules = link_rules(bucket);
    for (const auto& rule : rules.rules())
      if (const LinkRef link = deps_.links.find(rule.link()); link && !may_link(*link, owner))
        return fmt::format(
            "its owner may not use link {0} on the target; allow it there with: covey link set {0} "
            "--owner {1}",
            link->name(), owner);
    return {};
  }

  // A backup must outlast a mistake at the primary. Object lock is never switched off.
  bool stays_as_it_is(const BucketState& bucket, const BucketPart& part, bool removed) const {
    if (part.kind == BucketPart::Kind::kGrant) return part.name == request_.key.user_id;
    if (part.kind != BucketPart::Kind::kSetting) return removed;
    const bool backup = bucket.keep_removed > Duration::zero();
    if (part.name == "object-lock") return backup || removed;
    return backup && part.name == "lifecycle";
  }

  // `bucket` outlives the task, and becomes the new state.
  Task<Status> write_part(BucketRef& bucket, UserSyncWrite one) {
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
  Task<Status> follow_bucket(BucketRef bucket, const SyncedRows& brought) {
    // A policy from the primary may shut the link out. The primary must be able to take that back.
    if (!request_.may_replicate(*bucket) && !is_from_primary(linked_row_of(bucket->name))) {
      plan_.clashes.insert(
          fmt::format("bucket {0}: the link's key may not write to it; allow it on the target "
                      "with: covey link accept NAME --bucket {0}",
                      bucket->name));
      co_return Status();
    }
    std::vector<UserSyncWrite> writes;
    for (const auto& [key, row] : brought)
      if (row.origin != self_) writes.push_back({key, row});
    // A new owner changes the ACL and the grants.
    std::stable_partition(writes.begin(), writes.end(), [](const UserSyncWrite& one) {
      return bucket_part_of(one.key).kind == BucketPart::Kind::kOwner;
    });
    const SyncedKey first(kSyncedBuckets, bucket->name + "/");
    for (auto it = marks_.lower_bound(first); it != marks_.end(); ++it) {
      if (it->first.first != first.first || !it->first.second.starts_with(first.second)) break;
      if (it->second.primary == primary_ && !brought.contains(it->first))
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
      if (key.first != kSyncedBuckets || known.primary != primary_) continue;
      if (buckets_.contains(bucket_part_of(key).bucket) || !goes_on()) continue;
      CO_TRY_STATUS(co_await unmark(key));
    }
    if (buckets_.empty() || !goes_on()) co_return Status();
    CO_TRY(const std::vector<BucketRef> all, co_await deps_.buckets.all(deps_.soon()));
    for (const auto& [name, brought] : buckets_) {
      const auto found = std::ranges::lower_bound(all, name, {}, &BucketState::name);
      if (found == all.end() || (*found)->name != name) {
        plan_.clashes.insert(
            fmt::format("bucket {0}: it is missing on the target; create it there with: covey link "
                        "accept NAME --bucket {0}",
                        name));
        continue;
      }
      CO_TRY_STATUS(co_await follow_bucket(*found, brought));
    }
    co_return Status();
  }

  const UserSyncDeps& deps_;
  const UserSyncDoor::Request& request_;
  const std::string primary_, self_, turn_;
  const TimePoint until_;
  SyncedRows users_;
  std::map<std::string, SyncedRows> buckets_;  // by name
  SyncedRows here_;                            // as they were before this request
  PrimaryMarks marks_;                         // likewise
  UserSyncPlan plan_;
  rows::UserSyncAnswer::Outcome outcome_ = rows::UserSyncAnswer::DONE;
  size_t of_users_ = 0, of_buckets_ = 0;  // writes
};

}  // namespace

Task<Result<UserSyncDoor::Answer>> UserSyncReceiver::serve(Request request) {
  const ClusterSealer sealer = user_sync_sealer(request.key.secret_key);
  rows::UserSyncCall call;
  if (auto opened = sealer.open(request.sealed, kUserSyncCallName);
      !opened || !call.ParseFromString(opened->plain))
    co_return fail(ErrorCode::kInvalid,
                   "the request is not encrypted with the key that signed it; only a Covey cluster "
                   "can send it (covey link set NAME --users)");
  CO_TRY_STATUS(check_user_sync_call(call));
  CO_TRY_STATUS(co_await deps_.tables.confirm(deps_.soon()));
  CO_TRY_STATUS(check_direction(deps_, call.primary()));

  Answer sent;
  rows::UserSyncAnswer answer;
  answer.set_cluster(cluster_name_of(*deps_.topology.layout()));
  // The first turn differs between clusters, too.
  const std::string turn =
      deps_.tables.get(kPrimariesTable, "turn/" + call.primary()).value_or(answer.cluster());
  if (call.verb() == rows::UserSyncCall::ASK) {
    answer.set_turn(turn);
  } else if (call.turn() != turn) {
    answer.set_outcome(rows::UserSyncAnswer::STALE);
  } else {
    Following following(deps_, request, call);
    CO_TRY_STATUS(co_await following.run(answer));
    sent.changed = following.changed();
  }
  sent.sealed = sealer.seal(answer.SerializeAsString(), kUserSyncAnswerName + call.nonce());
  co_return sent;
}

}  // namespace covey

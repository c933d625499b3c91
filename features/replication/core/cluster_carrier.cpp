// Offers each version by its name, tags, ACL and locks, and sends a body only where the other
// cluster wants it. Removals and delete markers need no offer.
#include "features/replication/core/cluster_carrier.h"

#include "features/replication/core/cluster_bodies.h"
#include "features/replication/core/cluster_check.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

class ClusterCarrier final : public Carrier {
 public:
  ClusterCarrier(std::unique_ptr<LinkLine> line, CarrierDeps deps)
      : deps_(deps), calls_(std::move(line), deps.throttle) {}

  size_t batch_max() const override { return kLinkItemsMax; }
  Task<std::vector<Carried>> carry(BucketRef bucket, Destination to,
                                   std::vector<Changed> things) override;
  Task<Result<Greeting>> greet(std::string bucket, std::vector<std::string> path) override;
  Task<Result<CheckPage>> check(BucketRef bucket, Destination to, std::string from) override {
    return check_cluster(calls_, deps_, std::move(bucket), std::move(to), std::move(from));
  }
  void interrupt() override { calls_.interrupt(); }

 private:
  struct Offered : Outgoing {
    bool with_body = true;  // if the other side wants that
  };
  struct Batch {
    BucketRef bucket;
    const Destination& to;
    std::vector<Offered> offered;
  };
  TimePoint soon() const { return deps_.runtime.clock.after(2 * kStepTimeout); }
  Task<void> look(Batch& batch, Changed thing, Carried& result);
  Task<void> offer(Batch& batch);
  Task<void> carry_key(BucketRef bucket, const Destination& to, std::string key, Carried& result);

  CarrierDeps deps_;
  ClusterCalls calls_;
};

Task<std::vector<Carried>> ClusterCarrier::carry(BucketRef bucket, Destination to,
                                                 std::vector<Changed> things) {
  std::vector<Carried> results(things.size(), Carried{{SendOutcome::Kind::kTaken, {}}});
  Batch batch{bucket, to, {}};
  Scope looks;
  for (size_t i = 0; i < things.size(); ++i)
    if (things[i].order) looks.spawn(look(batch, things[i], results[i]));
  co_await looks.join();
  co_await offer(batch);
  for (size_t i = 0; i < things.size(); ++i)
    if (!things[i].order) co_await carry_key(bucket, to, things[i].key, results[i]);
  co_return results;
}

Task<void> ClusterCarrier::carry_key(BucketRef bucket, const Destination& to, std::string key,
                                     Carried& result) {
  for (uint64_t below = UINT64_MAX; result.outcome.kind <= SendOutcome::Kind::kRefused;) {
    auto orders = co_await deps_.store.linked().orders(bucket, key, below, soon());
    if (!orders) note_outcome(result, outcome_of_read(orders.error()));
    if (!orders || orders->empty()) break;
    Batch batch{bucket, to, {}};
    Scope looks;
    for (uint64_t order : *orders)
      looks.spawn(look(batch, Changed{key, order, Changed::Why::kExists}, result));
    co_await looks.join();
    co_await offer(batch);
    below = orders->back();
  }
  result.hopeless = false;  // other versions of the key may have failed, too
}

Task<void> ClusterCarrier::look(Batch& batch, Changed thing, Carried& result) {
  auto found = co_await deps_.store.linked().find(batch.bucket, thing.key, *thing.order, soon());
  if (!found) co_return note_outcome(result, outcome_of_read(found.error()));
  Offered one;
  one.result = &result;
  if (found->version) {
    const rows::LinkRules::Rule* rule = batch.to.of_version(thing.key, *found->version);
    // A backup still has what was removed. Only a restore, which mirrors nothing, sends that back.
    if (!rule || (found->version->removed_ms() != 0 && rule->removals())) co_return;
    if (thing.why == Changed::Why::kExists && !is_in_time(*rule, *found->version)) co_return;
    // A change of its tags does not bring back what the other side has removed, unless the tags
    // decide what goes.
    const bool mirrors = rule->removals() && is_in_time(*rule, *found->version);
    if (thing.why == Changed::Why::kDetails) one.with_body = mirrors || !rule->tags().empty();
    one.row = std::move(*found->version), one.storage_class = rule->storage_class();
    if (one.row.deletion() && !one.with_body) co_return;
  } else if (found->grave && batch.to.of_removal(thing.key)) {
    one.row = std::move(*found->grave), one.grave = true;
  } else {
    co_return;
  }
  one.key = std::move(thing.key);
  batch.offered.push_back(std::move(one));
}

Task<void> ClusterCarrier::offer(Batch& batch) {
  if (batch.offered.empty()) co_return;
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::TELL);
  for (const Offered& one : batch.offered) {
    const auto kind = one.row.deletion() ? rows::LinkItem::WHOLE : rows::LinkItem::OFFER;
    *call.add_items() = item_of(one, one.grave ? rows::LinkItem::REMOVED : kind);
  }
  const Result<rows::LinkAnswer> answer = co_await calls_.call(batch.to.bucket(), std::move(call));
  std::vector<Outgoing> wanted;
  for (size_t i = 0; i < batch.offered.size(); ++i) {
    Offered& one = batch.offered[i];
    const rows::LinkVerdict* verdict = answer ? &answer->verdicts(static_cast<int>(i)) : nullptr;
    if (!verdict) {
      note_outcome(*one.result, outcome_of_line(answer.error()));
    } else if (verdict->kind() != rows::LinkVerdict::WANTED || one.grave || one.row.deletion()) {
      note_outcome(*one.result, outcome_of_verdict(*verdict));
      if (verdict->kind() == rows::LinkVerdict::SAME && (one.grave || one.row.deletion()))
        one.result->sent = true;
    } else if (one.with_body && needs_client_key(one.row)) {
      note_outcome(*one.result, {SendOutcome::Kind::kRefused, std::string(kUnderClientKey)});
      one.result->hopeless = true;
    } else if (one.with_body) {
      wanted.push_back(std::move(static_cast<Outgoing&>(one)));
    }
  }
  ClusterBodies bodies(calls_, deps_, batch.bucket, batch.to.bucket());
  co_await bodies.send(std::move(wanted));
}

Task<Result<Greeting>> ClusterCarrier::greet(std::string bucket, std::vector<std::string> path) {
  rows::LinkCall call;
  for (std::string& id : path) call.add_path(std::move(id));
  Greeting greeting;
  CO_TRY(greeting.hello, co_await calls_.call(std::move(bucket), std::move(call)));
  if (greeting.hello.bucket_id().size() != BucketId::kSize)
    co_return fail(
        ErrorCode::kNotImplemented,
        "the destination does not appear to be a Covey cluster; use --plain for other S3 stores");
  greeting.said = greeting.hello.lock()       ? "Covey, versioning and object lock enabled"
                  : greeting.hello.versions() ? "Covey, versioning enabled"
                                              : "Covey, versioning not enabled";
  co_return greeting;
}

}  // namespace

std::unique_ptr<Carrier> cluster_carrier(std::unique_ptr<LinkLine> line, CarrierDeps deps) {
  return std::make_unique<ClusterCarrier>(std::move(line), deps);
}

}  // namespace covey

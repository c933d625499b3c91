#include "node/object_layer.h"

#include "proto/protocol.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

ReclaimSettings reclaim_settings(const Config& config, Duration pause) {
  ReclaimSettings settings;
  settings.grace = config.reclaim_delay;
  settings.upload_expiry = config.upload_expiry;
  settings.pause = pause;
  return settings;
}

}  // namespace

ObjectLayer::ObjectLayer(Deps deps, Duration reclaim_pause, bool has_aes)
    : deps_(std::move(deps)),
      store_(deps_.runtime, deps_.scope, deps_.memory, deps_.rows.read_only(),
             deps_.blocks.service(), deps_.topology,
             Store::Available{&deps_.rows.merged(), &deps_.accounts.tables()}),
      sizes_(deps_.runtime.clock, [this](TimePoint until) { return look_at_sizes(until); }),
      quotas_(sizes_, deps_.accounts.tables()),
      losses_(deps_.runtime, deps_.kv, store_),
      reclaimer_(deps_.runtime, deps_.kv, deps_.rows.registers(), deps_.rows.merged(),
                 deps_.blocks.service(), deps_.topology, deps_.rows.garbage_clock(),
                 reclaim_settings(deps_.config, reclaim_pause)),
      expirer_(deps_.runtime, deps_.kv, deps_.rows.read_only(), store_, deps_.topology,
               deps_.config.lifecycle_day),
      rewrapper_(deps_.runtime, store_, deps_.accounts.encryption(), deps_.accounts.tables(),
                 deps_.topology),
      cipher_choice_(deps_.runtime.clock, deps_.scope, deps_.accounts.tables(), deps_.topology,
                     {.set = cipher_named(deps_.config.encryption), .has_aes = has_aes},
                     [this](CipherKind cipher) { store_.encryption().cipher = cipher; }) {
  sizes_.asks_distant = [this] { return has_distant_member(deps_.topology); };
  store_.admission().quotas = &quotas_;
  store_.encryption().keys = &deps_.accounts.encryption();
  store_.encryption().always = deps_.config.encryption != "off";
  store_.buckets().prepare_available = [this](TimePoint until) { return create_own_keys(until); };
  store_.data().on_lost = [this](ObjectName object) { losses_.object_lost(std::move(object)); };
  deps_.blocks.service().repairs().on_lost = [this](const BlockKey& block, WallTime since) {
    losses_.block_lost(block, since);
  };
}

// The first use of such a key needs a majority, which a disconnected site does not have.
Task<Status> ObjectLayer::create_own_keys(TimePoint deadline) {
  if (deps_.topology.layout()->level < kEncryptionLevel) co_return Status();
  EncryptionKeys& keys = deps_.accounts.encryption();
  CO_TRY_STATUS(co_await keys.ready(std::string(kServerKey), step(deps_.runtime.clock, deadline)));
  co_return co_await keys.ready(std::string(kDefaultKmsKey), step(deps_.runtime.clock, deadline));
}

Task<Result<Sizes>> ObjectLayer::look_at_sizes(TimePoint deadline) {
  Sizes sizes;
  CO_TRY(sizes.buckets, co_await store_.buckets().all(deadline));
  std::vector<PartitionId> all;
  BucketUsage::Sizes told = co_await deps_.rows.usage().ask(std::move(all), std::nullopt, deadline);
  sizes.holds = std::move(told.buckets);
  sizes.silent = std::move(told.silent), sizes.behind = std::move(told.behind);
  co_return sizes;
}

}  // namespace covey

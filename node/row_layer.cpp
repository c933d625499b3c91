#include "node/row_layer.h"

namespace covey {

RowLayer::RowLayer(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, Topology& topology,
                   uint64_t boot)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      peers_(peers),
      topology_(topology),
      garbage_clock_(runtime.clock, static_cast<uint32_t>(boot)),
      conflicts_(kv, runtime.clock),
      tables_(garbage_clock_, &conflicts_) {}

Task<Status> RowLayer::open(SyncSizes sync_sizes,
                            std::vector<const RegisterTable*> feature_tables) {
  conflicts_.open();
  std::vector<const RegisterTable*> tables = tables_.all();
  tables.insert(tables.end(), feature_tables.begin(), feature_tables.end());
  CO_TRY(registers_,
         co_await RegisterService::open(runtime_, kv_, topology_, peers_, std::move(tables)));
  peers_.serve(PeerService::kRegister, *registers_);
  read_only_ = std::make_unique<ReadOnlyRegisters>(*registers_);
  sync_ = std::make_unique<RowSync>(runtime_, kv_, *registers_, topology_, peers_);
  sync_->set_sizes(sync_sizes);
  peers_.serve(PeerService::kSync, sync_->server());
  usage_ = std::make_unique<BucketUsage>(runtime_, scope_, *registers_, topology_, peers_);
  peers_.serve(PeerService::kUsage, *usage_);
  merged_ = std::make_unique<MergedRows>(runtime_, kv_, *registers_, topology_, peers_);
  peers_.serve(PeerService::kAvailable, *merged_);
  sync_->spread_with([this](RegisterKey key, TimePoint deadline) {
    return merged_->spread(std::move(key), deadline);
  });
  co_return Status{};
}

void RowLayer::request_stop() {
  if (sync_) sync_->stop();
}

Task<void> RowLayer::stop() {
  if (merged_) co_await merged_->stop();
  if (registers_) co_await registers_->stop();
}

}  // namespace covey

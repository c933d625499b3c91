// ObjectLayer: the objects, on top of rows, blocks and accounts, and what counts them, ends them
// and gives their space back.
#pragma once

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "config/config.h"
#include "node/block_layer.h"
#include "node/row_layer.h"
#include "store/crypt/cipher_choice.h"
#include "store/objects/lifecycle/expirer.h"
#include "store/objects/quotas/quotas.h"
#include "store/objects/quotas/size_book.h"
#include "store/objects/reclaim/reclaim.h"
#include "store/objects/rewrapper.h"
#include "store/objects/store.h"
#include "store/objects/users/accounts.h"
#include "store/sync/losses.h"

namespace covey {

class ObjectLayer {
 public:
  // Everything outlives it.
  struct Deps {
    Runtime runtime;
    Scope& scope;
    MemoryBudget& memory;
    const Config& config;
    Kv& kv;
    const Topology& topology;
    BlockLayer& blocks;
    RowLayer& rows;
    Accounts& accounts;
  };
  // `reclaim_pause`: ReclaimSettings::pause. `has_aes`: this node's processor.
  ObjectLayer(Deps deps, Duration reclaim_pause, bool has_aes);

  Store& store() { return store_; }
  // Of what all buckets hold. Its job is its owner's to start.
  SizeBook& sizes() { return sizes_; }
  Quotas& quotas() { return quotas_; }
  Losses& losses() { return losses_; }
  Reclaimer& reclaimer() { return reclaimer_; }
  Expirer& expirer() { return expirer_; }
  Rewrapper& rewrapper() { return rewrapper_; }
  CipherChoice& cipher_choice() { return cipher_choice_; }

 private:
  Task<Status> create_own_keys(TimePoint deadline);
  Task<Result<Sizes>> look_at_sizes(TimePoint deadline);

  Deps deps_;
  Store store_;
  SizeBook sizes_;
  Quotas quotas_;
  Losses losses_;
  Reclaimer reclaimer_;
  Expirer expirer_;
  Rewrapper rewrapper_;
  CipherChoice cipher_choice_;
};

}  // namespace covey

#include "node/store_admin.h"

#include "admin/buckets_api.h"
#include "admin/classes_api.h"
#include "admin/encryption_api.h"
#include "admin/metrics.h"
#include "admin/policies_api.h"
#include "admin/users_api.h"
#include "features/events/admin/events_feature.h"
#include "features/import/admin/import_feature.h"
#include "features/replication/admin/replication_feature.h"
#include "store/erasure/service.h"

namespace covey {

void add_store_admin(Admin& admin, Runtime runtime, const Config& config, const Topology& topology,
                     Storage& storage, UserNames& names) {
  AdminRegistry& parts = admin.registry();
  const Clock& clock = runtime.clock;
  Accounts& accounts = storage.accounts();
  Users& users = accounts.users();
  ObjectLayer& objects = storage.objects();
  ObjectStore& store = objects.store();
  admin.health().serve(objects.sizes());
  parts.metrics.emplace_back([&storage](MetricText& out) { tell_levels(out, storage.levels()); });
  parts.make<UsersApi>(
      clock, names,
      UsersApi::Sources{users, accounts.policies(), store, objects.sizes(), objects.quotas()});
  parts.make<PoliciesApi>(clock, names,
                          PoliciesApi::Sources{accounts.policies(), users, store, topology});
  parts.make<BucketsApi>(
      clock, names,
      BucketsApi::Sources{store.buckets(), users, objects.sizes(), storage.rows().conflicts(),
                          topology, config.region, config.new_buckets == "closed"});
  parts.make<EncryptionApi>(
      clock,
      EncryptionApi::Sources{accounts.encryption(), objects.rewrapper(), store, users, topology});
  parts.make<ClassesApi>(clock, topology, storage.erasure().classes());

  const FeatureCore core{clock, config, topology, admin.health(), names, accounts, store.buckets()};
  auto is_importing = [&storage] { return storage.imports().current() != nullptr; };
  add_events_admin(parts, core, storage.events());
  add_replication_admin(parts, core, storage.links(), storage.events(), is_importing);
  add_import_admin(parts, core, runtime, storage.imports(), storage.links());
  CHECK(parts.has_all_calls());  // else proto/admin.proto declares a call that no part answers
}

}  // namespace covey

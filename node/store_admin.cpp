#include "node/store_admin.h"

#include "admin/buckets_api.h"
#include "admin/classes_api.h"
#include "admin/encryption_api.h"
#include "admin/local_reads_api.h"
#include "admin/metrics.h"
#include "admin/policies_api.h"
#include "admin/revocation_api.h"
#include "admin/sso_api.h"
#include "admin/sso_login.h"
#include "admin/users_api.h"
#include "features/apply/admin/apply_api.h"
#include "features/events/admin/events_feature.h"
#include "features/find/admin/find_api.h"
#include "features/import/admin/import_feature.h"
#include "features/replication/admin/replication_feature.h"
#include "features/restore/admin/restore_api.h"
#include "node/node_metrics.h"
#include "store/erasure/service.h"

namespace covey {

void add_store_admin(Admin& admin, Runtime runtime, const Config& config, const Topology& topology,
                     Storage& storage, UserNames& names, S3Endpoint& s3,
                     const std::string& root_key) {
  AdminRegistry& parts = admin.registry();
  ObjectLayer& objects = storage.objects();
  ObjectStore& store = objects.store();
  parts.metrics.emplace_back([&storage](MetricText& out) { tell_levels(out, storage.levels()); });
  parts.metrics.emplace_back(
      [&objects](MetricText& out) { tell_cipher(out, objects.cipher_choice()); });
  const AdminCore core{runtime.clock,      config,         topology, admin.health(), names,
                       storage.accounts(), store.buckets()};
  parts.make<UsersApi>(core, objects.sizes(), objects.quotas());
  parts.make<PoliciesApi>(core, store);
  parts.make<RevocationApi>(core);
  parts.make<BucketsApi>(core, objects.sizes(), storage.rows().conflicts());
  parts.make<EncryptionApi>(core, store, objects.rewrapper());
  parts.make<ClassesApi>(core, storage.erasure().classes());
  parts.make<LocalReadsApi>(core, storage.rows().registers().local_reads());
  parts.make<SsoApi>(core);
  parts.make<SsoLogin>(core, s3.web(), s3.oidc());

  auto is_importing = [&storage] { return storage.imports().current() != nullptr; };
  add_events_admin(parts, core, storage.events());
  add_replication_admin(parts, core, storage.links(), storage.events(), is_importing);
  add_import_admin(parts, core, runtime, storage.imports(), storage.links());
  parts.make<RestoreApi>(core, runtime, store, objects.restorer());
  parts.make<FindApi>(core, runtime.loop, store);
  add_apply_admin(parts, core,
                  ApplySources{runtime.cpu, store, objects.quotas(), storage.erasure().classes(),
                               storage.events(), storage.links().table(), root_key});
  CHECK(parts.has_all_calls());  // else proto/admin.proto declares a call that no part answers
}

}  // namespace covey

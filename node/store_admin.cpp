#include "node/store_admin.h"

#include "admin/buckets_api.h"
#include "admin/classes_api.h"
#include "admin/encryption_api.h"
#include "admin/local_reads_api.h"
#include "admin/metrics.h"
#include "admin/policies_api.h"
#include "admin/revocation_api.h"
#include "admin/self_healing_api.h"
#include "admin/sso_api.h"
#include "admin/sso_login.h"
#include "admin/users_api.h"
#include "node/node_metrics.h"
#include "store/erasure/service.h"

namespace covey {

void add_store_admin(const ServerStage& node, const HealthWatch& health, const Cluster& cluster,
                     Storage& storage, UserNames& names, S3Endpoint& s3) {
  AdminRegistry& parts = node.admin;
  ObjectLayer& objects = storage.objects();
  ObjectStore& store = objects.store();
  parts.metrics.emplace_back([&storage](MetricText& out) { tell_levels(out, storage.levels()); });
  parts.metrics.emplace_back(
      [&objects](MetricText& out) { tell_cipher(out, objects.cipher_choice()); });
  const AdminCore core{node.runtime.clock, node.config,    node.topology, health, names,
                       storage.accounts(), store.buckets()};
  parts.make<UsersApi>(core, objects.sizes(), objects.quotas());
  parts.make<PoliciesApi>(core, store);
  parts.make<RevocationApi>(core);
  parts.make<BucketsApi>(core, objects.sizes(), storage.rows().conflicts());
  parts.make<EncryptionApi>(core, store, objects.rewrapper());
  parts.make<ClassesApi>(core, storage.erasure().classes());
  parts.make<LocalReadsApi>(core, storage.rows().registers().local_reads());
  parts.make<SelfHealingApi>(core, cluster);
  parts.make<SsoApi>(core);
  parts.make<SsoLogin>(core, s3.web(), s3.oidc());

  for (const auto& feature : storage.features()) feature->add_admin(node, core);
  CHECK(parts.has_all_calls());  // else proto/admin.proto declares a call that no part answers
}

}  // namespace covey

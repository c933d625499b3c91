// Store: the ObjectStore over registers and blocks. It puts its parts together, each of which does
// one thing, and hands every call to the one that answers it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "store/block/blocks.h"
#include "store/merged/service.h"
#include "store/objects/bodies/body_writer.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/copies/block_references.h"
#include "store/objects/copies/copy_sources.h"
#include "store/objects/copies/object_copier.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/heads.h"
#include "store/objects/heads/locks.h"
#include "store/objects/imported/body_fetcher.h"
#include "store/objects/imported/far_bodies.h"
#include "store/objects/imported/imported_versions.h"
#include "store/objects/linked/linked_versions.h"
#include "store/objects/linked/transfers.h"
#include "store/objects/object_changes.h"
#include "store/objects/object_reader.h"
#include "store/objects/object_rewrapper.h"
#include "store/objects/object_writer.h"
#include "store/objects/objects.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/uploads/upload_completion.h"
#include "store/objects/uploads/upload_rows.h"
#include "store/register/registers.h"

namespace covey {

class Store final : public ObjectStore {
 public:
  // Everything outlives the store. `scope` ends what goes on in the background (read-ahead,
  // purging) and is joined by its owner.
  // Without `available` no bucket can be made available.
  struct Available {
    MergedRows* rows = nullptr;
    ControlTables* control = nullptr;
  };
  Store(Runtime runtime, Scope& scope, MemoryBudget& memory, Registers& registers, Blocks& blocks,
        const Topology& topology, Available available);
  Store(Runtime runtime, Scope& scope, MemoryBudget& memory, Registers& registers, Blocks& blocks,
        const Topology& topology)
      : Store(runtime, scope, memory, registers, blocks, topology, Available()) {}

  Buckets& buckets() override { return buckets_; }
  Uploads& uploads() override { return uploads_; }
  void note_client() override { blocks_.note_client(); }
  Task<Result<ObjectInfo>> put(PutRequest request, BodySource& body, TimePoint deadline) override;
  Task<Result<GetResult>> get(GetRequest request, TimePoint deadline) override;
  Task<Result<GetResult>> head(GetRequest request, TimePoint deadline) override;
  Task<Result<DeleteResult>> remove(DeleteRequest request, TimePoint deadline) override;
  Task<Result<ObjectInfo>> copy(CopyRequest request, TimePoint deadline) override;
  Task<Result<ObjectInfo>> set_tags(OpenBucket bucket, std::string key,
                                    std::optional<std::string> version,
                                    std::map<std::string, std::string> tags,
                                    TimePoint deadline) override;
  Task<Result<ObjectInfo>> set_acl(OpenBucket bucket, std::string key,
                                   std::optional<std::string> version, std::string acl,
                                   TimePoint deadline) override;
  Task<Result<ObjectInfo>> set_lock(LockRequest request, TimePoint deadline) override;
  Task<Result<ListResult>> list(ListRequest request, TimePoint deadline) override;
  Task<Result<ListVersionsResult>> list_versions(ListVersionsRequest request,
                                                 TimePoint deadline) override;
  Task<Result<std::vector<PartInfo>>> object_parts(OpenBucket bucket, std::string key,
                                                   std::optional<std::string> version,
                                                   uint32_t after, size_t limit,
                                                   TimePoint deadline) override;

  // What clients do not ask for. Some parts have settings, which may change until the first
  // request.
  ObjectChanges& changes() { return changes_; }
  ObjectRewrapper& rewrapper() { return rewrapper_; }
  ObjectData& data() { return data_; }
  ObjectEncryption& encryption() { return encryption_; }
  LinkedVersions& linked() { return linked_; }
  Transfers& transfers() { return transfers_; }
  ImportedVersions& imported() { return imported_; }
  FarBodies& far() { return far_; }
  Admission& admission() { return admission_; }

 private:
  Task<Result<ListVersionsResult>> list_behind_old_id(ListVersionsRequest request,
                                                      TimePoint deadline);

  Clock& clock_;
  Blocks& blocks_;
  MergedRows* available_;
  // Each may use those above it.
  BucketDirectory directory_;
  BucketRegister bucket_register_;
  Buckets buckets_;
  BucketRows rows_;
  ObjectEncryption encryption_;
  Heads heads_;
  Locks locks_;
  Admission admission_;
  ObjectData data_;
  ObjectReader reader_;
  ObjectChanges changes_;
  BodyWriter bodies_;
  ObjectWriter writer_;
  UploadRows upload_rows_;
  CopySources copy_sources_;
  BlockReferences block_references_;
  ObjectCopier copier_;
  UploadCompletion completion_;
  Uploads uploads_;
  ObjectRewrapper rewrapper_;
  LinkedVersions linked_;
  Transfers transfers_;
  ImportedVersions imported_;
  BodyFetcher fetcher_;
  FarBodies far_;
};

}  // namespace covey

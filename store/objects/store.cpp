#include "store/objects/store.h"

#include "store/objects/listing/listing.h"

namespace covey {

Store::Store(Runtime runtime, Scope& scope, MemoryBudget& memory, Registers& registers,
             Blocks& blocks, const Topology& topology, Available available)
    : clock_(runtime.clock),
      blocks_(blocks),
      available_(available.rows),
      directory_(runtime, registers, topology, available.control),
      bucket_register_(runtime, registers, topology, available_, directory_),
      buckets_(runtime, registers, topology, available_, directory_, bucket_register_),
      rows_(runtime, registers, available_, topology, directory_, bucket_register_),
      encryption_(runtime.clock, topology),
      heads_(runtime, rows_, available_, encryption_),
      locks_(runtime, rows_, heads_),
      admission_(runtime.clock, rows_, heads_),
      data_(runtime, scope, memory, blocks, directory_, rows_, heads_, encryption_),
      reader_(heads_, data_),
      changes_(runtime, rows_, heads_, locks_),
      bodies_(runtime, scope, memory, blocks, encryption_, topology),
      writer_(runtime, rows_, heads_, encryption_, admission_, bodies_),
      upload_rows_(rows_),
      copy_sources_(runtime.cpu, data_),
      block_references_(runtime, scope, registers, heads_),
      copier_(runtime, rows_, heads_, data_, encryption_, admission_, bodies_, copy_sources_,
              block_references_, upload_rows_),
      completion_(runtime, rows_, heads_, admission_, upload_rows_),
      uploads_(runtime, rows_, upload_rows_, encryption_, admission_, bodies_, copier_,
               completion_),
      rewrapper_(runtime, rows_, heads_, data_, encryption_),
      linked_(runtime, rows_, heads_, locks_, data_, encryption_, admission_, bodies_),
      transfers_(runtime, rows_, heads_, upload_rows_, encryption_, admission_, bodies_),
      imported_(runtime, rows_, heads_, encryption_, bodies_),
      fetcher_(runtime, heads_, bodies_, transfers_),
      far_(runtime, scope, heads_, data_, fetcher_) {
  data_.open_far = std::bind_front(&FarBodies::open, &far_);
  data_.far_manifest = std::bind_front(&FarBodies::manifest, &far_);
}

Task<Result<ObjectInfo>> Store::put(PutRequest request, BodySource& body, TimePoint deadline) {
  return writer_.put(std::move(request), body, deadline);
}

Task<Result<GetResult>> Store::get(GetRequest request, TimePoint deadline) {
  return reader_.get(std::move(request), deadline);
}

Task<Result<GetResult>> Store::head(GetRequest request, TimePoint deadline) {
  return reader_.head(std::move(request), deadline);
}

Task<Result<DeleteResult>> Store::remove(DeleteRequest request, TimePoint deadline) {
  return changes_.remove(std::move(request), deadline);
}

Task<Result<ObjectInfo>> Store::copy(CopyRequest request, TimePoint deadline) {
  return copier_.copy(std::move(request), deadline);
}

Task<Result<ObjectInfo>> Store::set_tags(OpenBucket bucket, std::string key,
                                         std::optional<std::string> version,
                                         std::map<std::string, std::string> tags,
                                         TimePoint deadline) {
  return changes_.set_tags(std::move(bucket), std::move(key), std::move(version), std::move(tags),
                           deadline);
}

Task<Result<ObjectInfo>> Store::set_acl(OpenBucket bucket, std::string key,
                                        std::optional<std::string> version, std::string acl,
                                        TimePoint deadline) {
  return changes_.set_acl(std::move(bucket), std::move(key), std::move(version), std::move(acl),
                          deadline);
}

Task<Result<ObjectInfo>> Store::set_lock(LockRequest request, TimePoint deadline) {
  return locks_.set(std::move(request), deadline);
}

Task<Result<ListResult>> Store::list(ListRequest request, TimePoint deadline) {
  return list_objects(rows_, std::move(request), deadline);
}

Task<Result<ListVersionsResult>> Store::list_versions(ListVersionsRequest request,
                                                      TimePoint deadline) {
  if (request.bucket->space.available)
    return list_merged_versions(*available_, clock_, std::move(request), deadline);
  if (request.bucket->has_old_ids && is_old_id(request.version_marker))
    return list_behind_old_id(std::move(request), deadline);
  return covey::list_versions(rows_, std::move(request), deadline);
}

Task<Result<ListVersionsResult>> Store::list_behind_old_id(ListVersionsRequest request,
                                                           TimePoint deadline) {
  const auto name = co_await heads_.known_version(request.bucket, request.key_marker,
                                                  request.version_marker, deadline);
  if (!name && !name.is(ErrorCode::kNoSuchVersion)) co_return std::unexpected<Error>(name.error());
  // An unknown id may look like one without an order.
  request.version_marker = name && name->order > 0 ? name->text() : "unknown";
  co_return co_await covey::list_versions(rows_, std::move(request), deadline);
}

Task<Result<std::vector<PartInfo>>> Store::object_parts(OpenBucket bucket, std::string key,
                                                        std::optional<std::string> version,
                                                        uint32_t after, size_t limit,
                                                        TimePoint deadline) {
  return reader_.parts(std::move(bucket), std::move(key), std::move(version), after, limit,
                       deadline);
}

}  // namespace covey

// OldReads: what an old store has of one version: its headers, tags, locks, parts and bytes. No
// answer is taken for a version unless it is of the version that was listed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "remote/s3_client.h"
#include "store/objects/imported/old_store.h"

namespace covey {

// The calls are those of OldStore.
class OldReads {
 public:
  // `client` outlives it.
  OldReads(S3Client& client, bool minio) : client_(client), minio_(minio) {}

  Task<Result<OldObject>> describe(OldName name, bool with_body);
  Task<Result<std::unique_ptr<BodyReader>>> open(OldName name, uint64_t first, uint64_t length);
  Task<Result<std::vector<uint64_t>>> part_sizes(OldName name, uint32_t parts);

 private:
  struct Reading {
    OldName name;
    bool head = false;
    S3Fields query, headers;
    std::optional<uint64_t> bytes;  // the Content-Length of the stored bytes, if it is known
  };

  Task<Result<S3Reply>> send_accepting(const Reading& reading, bool if_match, const char* encoding);
  // The head of the answer with the stored bytes. Errors: those of S3Client.
  Task<Result<S3Reply>> send(Reading reading, bool if_match);
  // Likewise, with the errors of OldStore.
  Task<Result<S3Reply>> read(Reading reading);
  Task<Result<S3Reply>> read_despite_etag(Reading reading);
  Task<std::unexpected<Error>> explain(Reading reading, Error error);
  Task<Status> add_tags(OldName name, const S3Reply& head, rows::HeadRow& row);
  // Nothing: the store does not tell.
  Task<Result<std::optional<uint64_t>>> part_size(OldName name, uint32_t number, bool head);

  S3Client& client_;
  const bool minio_;
  bool has_tags_ = true;  // until the store says otherwise
};

}  // namespace covey

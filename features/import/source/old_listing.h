// OldListing: the keys of one bucket of an old store, each with all of its versions. It pages so
// that no key is lost, also where a store's own markers would lose some.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "features/import/source/listed_page.h"
#include "remote/s3_client.h"

namespace covey {

class OldListing {
 public:
  // `client` outlives it. The arguments and errors are those of OldStore::list and look_up.
  OldListing(S3Client& client, bool minio, std::string bucket, bool versions)
      : client_(client), minio_(minio), bucket_(std::move(bucket)), versions_(versions) {}

  // A page of a MinIO can be as old as the second page of the same listing.
  Task<Result<OldPage>> page(std::string cursor, size_t page_entries);
  Task<Result<OldKey>> look_up(std::string key);

 private:
  using Keys = std::map<std::string, std::vector<OldEntry>>;
  struct Question {
    std::string prefix;
    std::string marker;  // a key, MinIO's marker, or a continuation token
    std::string version_marker;
    size_t most = kOldPageEntries;
  };

  Task<Result<ListedPage>> ask(Question question);
  // The page that follows the question's marker, and all versions of that key.
  Task<Result<ListedPage>> ask_after(Question question);
  // Whether a HEAD finds a version of the key.
  Task<Result<bool>> has_version(std::string key);
  // The versions of the key; of a key with too many, one more than the limit.
  Task<Result<std::vector<OldEntry>>> entries_of(std::string key);
  Task<Result<ListedPage>> first_page_of(std::string key);
  // Adds the next keys under `prefix`, and returns the marker after them; empty: there are no more.
  Task<Result<std::string>> add_page(Keys& keys, std::string prefix, std::string marker);
  Task<Status> add_whole_key(Keys& keys, std::string key);
  Task<Status> add_passed_keys(Keys& keys, size_t prefix_bytes, std::string after,
                               std::string last);

  S3Client& client_;
  const bool minio_;
  const std::string bucket_;
  const bool versions_;
  bool seaweed_ = false;  // known after the first answer
  size_t page_entries_ = kOldPageEntries;
  size_t requests_ = 0;
};

}  // namespace covey

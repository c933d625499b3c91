// FolderArchives: combines the PUTs of small files into bulk uploads. Calls may overlap.
#pragma once

#include <functional>
#include <memory>

#include "remote/s3_client.h"

namespace covey {

inline constexpr size_t kFolderArchiveFiles = 192;

class FolderArchives {
 public:
  using Client = std::function<Task<Result<std::shared_ptr<S3Client>>>()>;
  FolderArchives(Clock& clock, Client client) : clock_(clock), client_(std::move(client)) {}

  // Completes when the file's archive is stored. An error may concern another file of the archive.
  // REQUIRES: all calls have the same bucket.
  Task<Status> put(S3Call file);
  // False for some minutes after a failure: the node may be busy with other clients' archives.
  bool is_usable() const { return clock_.now() >= paused_until_; }

 private:
  struct Archive;
  Task<Status> send(std::string bucket, std::string tar);

  Clock& clock_;
  Client client_;
  TimePoint paused_until_;
  std::shared_ptr<Archive> open_;  // accepts more files
};

}  // namespace covey

// FolderSender: uploads files into a bucket of this cluster. Calls may overlap.
//
// A large file goes in parts. Its upload gets a label, as those of plain links do: a small part
// with a high number, which says of which file it is. So a later run goes on with that upload.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "features/import/cli/folder_archives.h"
#include "features/import/cli/folder_walk.h"
#include "features/replication/core/throttle.h"
#include "remote/s3_uploads.h"

namespace covey {

class FolderSender {
 public:
  struct Deps {
    Runtime runtime;
    std::string bucket;
    uint64_t bytes_per_second = 0;  // 0: no limit
    // For the next requests. It waits while nothing may be sent.
    FolderArchives::Client client;
    bool uses_archives = false;  // for small files
  };
  // Of one file, over all its tries.
  struct Progress {
    uint64_t done_bytes = 0;  // the cluster has them
    bool was_there = false;   // with the same size and date
  };
  explicit FolderSender(Deps deps);

  // If the bucket has nothing below `prefix`, send() need not ask for each small file.
  Task<void> check_if_empty(std::string prefix);
  // Errors: kCorrupt (the file cannot be read), kStale (it changed meanwhile), those of S3Client.
  // An upload stays open after an error only if a later call can go on with it.
  Task<Status> send(FolderEntry entry, std::string key, Progress& progress);
  // Of bodies that the cluster has confirmed.
  uint64_t sent_bytes() const { return sent_bytes_; }

 private:
  struct Source;
  struct Upload;
  class RangeReader;
  Task<Result<S3Call>> load_small(FolderEntry entry, std::string key, Progress& progress);
  Task<Result<bool>> is_there(const Source& source);
  Task<Result<S3Reply>> send_range(S3Call call, const Source& source, uint64_t first,
                                   uint64_t bytes);
  Task<Status> send_in_parts(const Source& source, Progress& progress);
  Task<Status> find_upload(Upload& upload, std::string label);
  Task<Status> begin_upload(const Source& source, Upload& upload, std::string label);
  Task<Status> send_parts(const Source& source, Upload& upload, Progress& progress);

  Deps deps_;
  Throttle throttle_;
  Semaphore files_, bodies_;
  FolderArchives archives_;
  bool is_empty_ = false;  // no unsent file can be in the bucket
  uint64_t sent_bytes_ = 0;
};

// Whether the file has to be left out. Any other error would meet the other files, too.
bool concerns_one_file(const Error& error);

// Seconds since 1970 with up to nine decimals, as rclone writes x-amz-meta-mtime.
std::string mtime_text(const timespec& time);

}  // namespace covey

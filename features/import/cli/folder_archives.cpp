#include "features/import/cli/folder_archives.h"

#include "base/async/event.h"
#include "base/core/limits.h"
#include "features/bulk/tar/tar_writer.h"

namespace covey {
namespace {

constexpr size_t kFolderArchiveBytes = kMiB;
constexpr Duration kFolderArchiveWait = std::chrono::milliseconds(100);
constexpr Duration kFolderArchivePause = std::chrono::minutes(5);

}  // namespace

struct FolderArchives::Archive {
  std::string tar;
  size_t files = 0;
  Event full, ended;
  Status status;
};

// The call that opens an archive also sends it.
Task<Status> FolderArchives::put(S3Call file) {
  const bool opens = !open_;
  if (opens) open_ = std::make_shared<Archive>();
  const std::shared_ptr<Archive> archive = open_;
  append_tar_entry(archive->tar, file.key, file.headers, std::exchange(file.body, {}).view());
  if (++archive->files == kFolderArchiveFiles || archive->tar.size() >= kFolderArchiveBytes)
    open_.reset(), archive->full.set();
  if (opens) {
    (void)co_await archive->full.wait_until(clock_, clock_.after(kFolderArchiveWait));
    if (open_ == archive) open_.reset();
    archive->status = co_await send(std::move(file.bucket), std::move(archive->tar));
    if (!archive->status) paused_until_ = clock_.after(kFolderArchivePause);
    archive->ended.set();
  }
  co_await archive->ended.wait();
  co_return archive->status;
}

Task<Status> FolderArchives::send(std::string bucket, std::string tar) {
  append_tar_end(tar);
  S3Call call{.method = "PUT", .bucket = std::move(bucket), .key = "covey-import-folder.tar"};
  call.headers.emplace_back("x-amz-meta-snowball-auto-extract", "true");
  call.body = Blob::own(std::move(tar));
  CO_TRY(const std::shared_ptr<S3Client> client, co_await client_());
  CO_TRY(const S3Reply reply, co_await client->call(std::move(call)));
  if (reply.header("x-covey-skipped") == "0") co_return Status();
  co_return fail(ErrorCode::kNotImplemented, "the node did not extract the archive");
}

}  // namespace covey

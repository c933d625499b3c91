#include "features/import/cli/folder_sender.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "features/bulk/tar/content_types.h"
#include "features/replication/carriers/plain_source.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr uint64_t kArchivedFileBytesMax = 64 * kKiB;
constexpr size_t kFolderFilesOpen = 16, kFolderBodiesAtOnce = 8, kFolderPartsAtOnce = 4;
constexpr uint64_t kFolderPartBytes = 16 * kMiB;  // a larger file goes in parts
constexpr uint64_t kFolderPieceBytes = 1 * kMiB;
constexpr size_t kFolderLabelBytes = 61;  // those of links have at least 64
constexpr uint32_t kLabelPart = 9999;
constexpr const char* kMtimeHeader = "x-amz-meta-mtime";

std::unexpected<Error> unreadable_file(int error) {
  return fail(ErrorCode::kCorrupt, fmt::format("cannot be read: {}", std::strerror(error)));
}

std::unexpected<Error> file_changed() {
  return fail(ErrorCode::kStale, "the file changed while it was being sent");
}

Result<Blob> read_piece(int fd, uint64_t at, uint64_t left) {
  std::string piece(std::min(left, kFolderPieceBytes), '\0');
  const ssize_t got = ::pread(fd, piece.data(), piece.size(), static_cast<off_t>(at));
  if (got < 0) return unreadable_file(errno);
  if (got == 0) return file_changed();
  piece.resize(static_cast<size_t>(got));
  return Blob::own(std::move(piece));
}

using FolderTurn = std::unique_ptr<Semaphore, void (*)(Semaphore*)>;

Task<FolderTurn> take_folder_turn(Semaphore& turns) {
  co_await turns.acquire();
  co_return FolderTurn(&turns, [](Semaphore* held) { held->release(); });
}

struct FileDigests {
  std::string md5, sha256;
};

Result<FileDigests> digests_of(int fd, uint64_t first, uint64_t bytes) {
  Digest md5(DigestKind::kMd5), sha256(DigestKind::kSha256);
  for (uint64_t done = 0; done < bytes;) {
    TRY(const Blob piece, read_piece(fd, first + done, bytes - done));
    md5.update(piece.view());
    sha256.update(piece.view());
    done += piece.size();
  }
  return FileDigests{md5.finish(), sha256.finish()};
}

}  // namespace

bool concerns_one_file(const Error& error) {
  return error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kStale ||
         error.code == ErrorCode::kInvalid;
}

std::string mtime_text(const timespec& time) {
  const bool borrows = time.tv_sec < 0 && time.tv_nsec > 0;
  std::string text = fmt::format("{}{}.{:09}", time.tv_sec < 0 ? "-" : "",
                                 std::abs(time.tv_sec + (borrows ? 1 : 0)),
                                 borrows ? 1'000'000'000 - time.tv_nsec : time.tv_nsec);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

struct FolderSender::Source {
  Source() = default;
  Source(const Source&) = delete;
  ~Source() {
    if (fd >= 0) ::close(fd);
  }

  Status open(const FolderEntry& entry) {
    // It may have become a pipe or a link since the walk saw it.
    fd = ::openat(::dirfd(entry.parent.get()), entry.name.c_str(),
                  O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY | entry.open_flags);
    struct stat info{};
    if (fd < 0 || ::fstat(fd, &info) != 0) return unreadable_file(errno);
    if (!S_ISREG(info.st_mode)) return file_changed();
    size = static_cast<uint64_t>(info.st_size), mtime = mtime_text(info.st_mtim);
    inode = info.st_ino;
    return {};
  }
  Status check_unchanged() const {
    struct stat info{};
    if (::fstat(fd, &info) != 0) return unreadable_file(errno);
    if (static_cast<uint64_t>(info.st_size) == size && mtime_text(info.st_mtim) == mtime) return {};
    return file_changed();
  }
  S3Call call(std::string method) const {
    S3Call made;
    made.method = std::move(method), made.bucket = bucket, made.key = key;
    if (made.method != "HEAD")
      made.headers = {{"content-type", std::string(content_type_of(key))}, {kMtimeHeader, mtime}};
    return made;
  }

  int fd = -1;
  uint64_t size = 0, inode = 0;
  std::string bucket, key, mtime;
};

// The parts of one file. Several senders take from it.
struct FolderSender::Upload {
  UploadThere there;
  PartsThere parts;
  uint64_t part_bytes = 0;
  uint32_t count = 0, taken = 0;
  bool failed = false;
};

class FolderSender::RangeReader final : public BodyReader {
 public:
  RangeReader(Pool& pool, int fd, uint64_t first, uint64_t bytes)
      : pool_(pool), fd_(fd), at_(first), left_(bytes) {}

  Task<Result<Blob>> next() override {
    if (left_ == 0) co_return Blob();
    auto read = [fd = fd_, at = at_, left = left_] { return read_piece(fd, at, left); };
    CO_TRY(Blob piece, co_await pool_.run(read));
    at_ += piece.size(), left_ -= piece.size();
    co_return piece;
  }

 private:
  Pool& pool_;
  const int fd_;
  uint64_t at_, left_;
};

FolderSender::FolderSender(Deps deps)
    : deps_(std::move(deps)),
      throttle_(deps_.runtime),
      files_(kFolderFilesOpen),
      bodies_(kFolderBodiesAtOnce),
      archives_(deps_.runtime.clock, deps_.client) {
  throttle_.set_rate(deps_.bytes_per_second);
}

Task<void> FolderSender::check_if_empty(std::string prefix) {
  const auto client = co_await deps_.client();
  if (!client) co_return;
  S3Call call{.bucket = deps_.bucket};
  call.query = {{"list-type", "2"}, {"max-keys", "1"}, {"prefix", std::move(prefix)}};
  const Result<S3Reply> listed = co_await (*client)->call(std::move(call));
  is_empty_ = listed && listed->body.find("<KeyCount>0</KeyCount>") != std::string::npos;
}

// The PUT of the file, with its content unless it was there.
Task<Result<S3Call>> FolderSender::load_small(FolderEntry entry, std::string key,
                                              Progress& progress) {
  const FolderTurn turn = co_await take_folder_turn(files_);
  Source source;
  source.bucket = deps_.bucket, source.key = std::move(key);
  CO_TRY_STATUS(source.open(entry));
  if (!is_empty_) {
    CO_TRY(progress.was_there, co_await is_there(source));
  }
  S3Call put = source.call("PUT");
  if (progress.was_there) co_return put;
  RangeReader reader(deps_.runtime.cpu, source.fd, 0, std::min(source.size, kArchivedFileBytesMax));
  CO_TRY(put.body, co_await reader.next());
  if (put.body.size() != source.size) co_return file_changed();
  CO_TRY_STATUS(source.check_unchanged());
  co_return put;
}

Task<Status> FolderSender::send(FolderEntry entry, std::string key, Progress& progress) {
  progress = {};
  if (deps_.uses_archives && archives_.is_usable() && entry.size <= kArchivedFileBytesMax) {
    Result<S3Call> put = co_await load_small(entry, key, progress);
    if (progress.was_there) co_return Status();
    if (put) {
      const size_t bytes = put->body.size();
      const Status stored = co_await archives_.put(std::move(*put));
      if (stored) co_return sent_bytes_ += bytes, stored;
    }
    // A request for this file alone shows whether the error concerns it.
    is_empty_ = false;
  }
  const FolderTurn turn = co_await take_folder_turn(files_);
  Source source;
  source.bucket = deps_.bucket, source.key = std::move(key);
  CO_TRY_STATUS(source.open(entry));
  CO_TRY(progress.was_there, co_await is_there(source));
  if (progress.was_there) co_return Status();
  if (source.size > kFolderPartBytes) co_return co_await send_in_parts(source, progress);
  CO_TRY_STATUS(co_await send_range(source.call("PUT"), source, 0, source.size));
  co_return source.check_unchanged();
}

Task<Result<bool>> FolderSender::is_there(const Source& source) {
  CO_TRY(const std::shared_ptr<S3Client> client, co_await deps_.client());
  const Result<S3Reply> head = co_await client->call(source.call("HEAD"));
  // The PUT meets the same refusal, and its answer says why.
  if (!head && refusal_of(head.error()).status / 100 == 4) co_return false;
  if (!head) co_return std::unexpected(head.error());
  co_return head->header("content-length") == std::to_string(source.size) &&
      head->header(kMtimeHeader) == source.mtime;
}

// The digests go in the head, so the range is read twice. The second time it comes from the cache.
Task<Result<S3Reply>> FolderSender::send_range(S3Call call, const Source& source, uint64_t first,
                                               uint64_t bytes) {
  const FolderTurn turn = co_await take_folder_turn(bodies_);
  CO_TRY(const std::shared_ptr<S3Client> client, co_await deps_.client());
  auto digest_range = [fd = source.fd, first, bytes] { return digests_of(fd, first, bytes); };
  CO_TRY(const FileDigests digests, co_await deps_.runtime.cpu.run(digest_range));
  call.headers.emplace_back("content-md5", base64_encode(digests.md5));
  call.stream_sha256 = hex_encode(digests.sha256);
  call.stream =
      throttle_.paced(std::make_unique<RangeReader>(deps_.runtime.cpu, source.fd, first, bytes));
  call.stream_bytes = bytes;
  Result<S3Reply> reply = co_await client->call(std::move(call));
  if (!reply) {
    CO_TRY_STATUS(source.check_unchanged());
  }
  if (reply) sent_bytes_ += bytes;
  co_return reply;
}

// Leaves the id empty if no upload of this file is open. Aborts those of an older state of it.
Task<Status> FolderSender::find_upload(Upload& upload, std::string label) {
  CO_TRY(const std::shared_ptr<S3Client> client, co_await deps_.client());
  CO_TRY(const std::vector<UploadThere> open,
         co_await uploads_there(*client, deps_.bucket, upload.there.key));
  const std::string etag = hex_encode(digest(DigestKind::kMd5, label));
  for (const UploadThere& other : open) {
    if (other.key != upload.there.key) continue;
    CO_TRY(PartsThere parts, co_await parts_there(*client, other, 0));
    const auto found = parts.find(kLabelPart);
    if (found == parts.end() || found->second.size != kFolderLabelBytes) continue;
    if (upload.there.id.empty() && found->second.etag == etag) {
      upload.there = other, upload.parts = std::move(parts);
    } else {
      co_await abort_there(*client, other);
    }
  }
  co_return Status();
}

Task<Status> FolderSender::begin_upload(const Source& source, Upload& upload, std::string label) {
  CO_TRY(const std::shared_ptr<S3Client> client, co_await deps_.client());
  CO_TRY(upload.there.id, co_await begin_there(*client, source.call("POST")));
  S3Call call = upload_call("PUT", upload.there);
  call.query.emplace_back("partNumber", std::to_string(kLabelPart));
  set_body_with_md5(call, std::move(label));
  const Result<S3Reply> labelled = co_await client->call(std::move(call));
  if (labelled) co_return Status();
  // Without its label, a later run would take it for the upload of another program.
  co_await abort_there(*client, upload.there);
  co_return std::unexpected(labelled.error());
}

Task<Status> FolderSender::send_parts(const Source& source, Upload& upload, Progress& progress) {
  while (!upload.failed && upload.taken < upload.count) {
    const uint64_t first = upload.taken * upload.part_bytes;
    const uint64_t bytes = std::min(upload.part_bytes, source.size - first);
    const uint32_t number = ++upload.taken;
    if (upload.parts[number].size != bytes) {
      S3Call call = upload_call("PUT", upload.there);
      call.query.emplace_back("partNumber", std::to_string(number));
      const Result<S3Reply> reply = co_await send_range(std::move(call), source, first, bytes);
      upload.failed |= !reply;
      if (!reply) co_return std::unexpected(reply.error());
      upload.parts[number] = {bytes, std::string(without_quotes(reply->header("etag")))};
    }
    progress.done_bytes += bytes;
  }
  co_return Status();
}

Task<Status> FolderSender::send_in_parts(const Source& source, Progress& progress) {
  Upload upload;
  upload.there.bucket = source.bucket, upload.there.key = source.key;
  upload.part_bytes = std::max(kFolderPartBytes, source.size / (kLabelPart - 2) + 1);
  upload.count = static_cast<uint32_t>((source.size + upload.part_bytes - 1) / upload.part_bytes);
  std::string label = hex_encode(digest(
      DigestKind::kSha256, fmt::format("{} {} {}", source.inode, source.size, source.mtime)));
  label.resize(kFolderLabelBytes);
  CO_TRY_STATUS(co_await find_upload(upload, label));
  if (upload.there.id.empty()) {
    CO_TRY_STATUS(co_await begin_upload(source, upload, std::move(label)));
  }
  std::vector<Task<Status>> senders;
  for (size_t i = 0; i < kFolderPartsAtOnce; ++i)
    senders.push_back(send_parts(source, upload, progress));
  Status sent = co_await together(std::move(senders));
  if (sent) sent = source.check_unchanged();
  CO_TRY(const std::shared_ptr<S3Client> client, co_await deps_.client());
  if (sent) sent = co_await complete_there(*client, upload.there, upload.parts, upload.count);
  if (!sent && concerns_one_file(sent.error())) co_await abort_there(*client, upload.there);
  co_return sent;
}

}  // namespace covey

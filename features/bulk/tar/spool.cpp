#include "features/bulk/tar/spool.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstring>

#include "base/core/check.h"

namespace covey {
namespace {

constexpr uint64_t kSealedPieceBytes = sealed_bytes(kSpoolPieceBytes);
constexpr uint64_t kChunksPerPiece = (kSealedPieceBytes - kSpoolPieceBytes) / kCipherTagBytes;
// The spool shares a disk with the metadata, whose writes must not fail because of it.
constexpr uint64_t kSpoolLeavesFree = kGiB, kSmallSpoolBytes = 2 * kMiB;

std::unexpected<Error> spool_error(int number) {
  return fail(number == ENOSPC || number == EDQUOT ? ErrorCode::kNoSpace : ErrorCode::kIo,
              std::string("temporary file in meta_dir: ") + std::strerror(number));
}

}  // namespace

ArchiveSpool::ArchiveSpool(Pool& pool, Rng& rng)
    : pool_(pool),
      key_(std::bit_cast<DataKey>(std::array{rng.next(), rng.next(), rng.next(), rng.next()})) {}

ArchiveSpool::~ArchiveSpool() {
  if (fd_ >= 0) pool_.submit([fd = fd_] { ::close(fd); }, [] {});
  sodium_memzero(key_.data(), key_.size());
}

Status ArchiveSpool::open(const std::string& folder, uint64_t expected_bytes) {
  std::string path = folder + "/archive-XXXXXX";
  fd_ = ::mkostemp(path.data(), O_CLOEXEC);
  if (fd_ < 0 || ::unlink(path.c_str()) != 0) return spool_error(errno);
  return check_space(expected_bytes);
}

Status ArchiveSpool::check_space(uint64_t more_bytes) const {
  if (size_ + more_bytes <= kSmallSpoolBytes) return {};
  struct statvfs disk{};
  if (::fstatvfs(fd_, &disk) != 0) return spool_error(errno);
  if (uint64_t{disk.f_bavail} * disk.f_frsize >= more_bytes + kSpoolLeavesFree) return {};
  return fail(ErrorCode::kNoSpace, "less than 1 GiB would remain free in this node's meta_dir");
}

Status ArchiveSpool::append(std::string_view piece) {
  CHECK(size_ % kSpoolPieceBytes == 0 && piece.size() <= kSpoolPieceBytes);
  TRY_STATUS(check_space(piece.size()));
  const Blob sealed =
      BodyCipher(fastest_cipher(), key_).seal(piece, size_ / kSpoolPieceBytes * kChunksPerPiece);
  for (size_t done = 0; done < sealed.size();) {
    const ssize_t written = ::write(fd_, sealed.view().data() + done, sealed.size() - done);
    if (written < 0) return spool_error(errno);
    done += static_cast<size_t>(written);
  }
  size_ += piece.size();
  return {};
}

ByteStream ArchiveSpool::read() const {
  return [this, offset = uint64_t{0}, sealed = std::string(),
          plain = Blob()]() mutable -> Result<std::string_view> {
    const size_t bytes = std::min<uint64_t>(kSpoolPieceBytes, size_ - offset);
    if (bytes == 0) return std::string_view();
    const uint64_t piece = offset / kSpoolPieceBytes;
    sealed.resize(sealed_bytes(bytes));
    if (::pread(fd_, sealed.data(), sealed.size(), static_cast<off_t>(piece * kSealedPieceBytes)) <
        0)
      return spool_error(errno);
    Result<Blob> opened = BodyCipher(fastest_cipher(), key_).open(sealed, piece * kChunksPerPiece);
    if (!opened) return fail(ErrorCode::kIo, "checksum mismatch in a temporary file in meta_dir");
    plain = std::move(*opened);
    offset += bytes;
    return plain.view();
  };
}

}  // namespace covey

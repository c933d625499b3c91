#include "features/bulk/tar/spool.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <vector>

#include "base/core/check.h"

namespace covey {
namespace {

constexpr size_t kSpoolTagBytes = crypto_aead_chacha20poly1305_ABYTES;
// The spool shares a disk with the metadata, whose writes must not fail because of it.
constexpr uint64_t kSpoolLeavesFree = kGiB, kSmallSpoolBytes = 2 * kMiB;

auto spool_nonce(uint64_t offset) {
  return std::bit_cast<std::array<unsigned char, crypto_aead_chacha20poly1305_NPUBBYTES>>(offset);
}

std::unexpected<Error> spool_error(int number) {
  return fail(number == ENOSPC || number == EDQUOT ? ErrorCode::kNoSpace : ErrorCode::kIo,
              std::string("temporary file in meta_dir: ") + std::strerror(number));
}

}  // namespace

ArchiveSpool::~ArchiveSpool() {
  if (fd_ >= 0) pool_.submit([fd = fd_] { ::close(fd); }, [] {});
  sodium_memzero(key_.data(), key_.size());
}

Status ArchiveSpool::open(const std::string& folder, uint64_t expected_bytes) {
  std::string path = folder + "/archive-XXXXXX";
  fd_ = ::mkostemp(path.data(), O_CLOEXEC);
  if (fd_ < 0 || ::unlink(path.c_str()) != 0) return spool_error(errno);
  crypto_aead_chacha20poly1305_keygen(key_.data());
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
  std::vector<unsigned char> sealed(piece.size() + kSpoolTagBytes);
  crypto_aead_chacha20poly1305_encrypt(
      sealed.data(), nullptr, reinterpret_cast<const unsigned char*>(piece.data()), piece.size(),
      nullptr, 0, nullptr, spool_nonce(size_).data(), key_.data());
  for (size_t done = 0; done < sealed.size();) {
    const ssize_t written = ::write(fd_, sealed.data() + done, sealed.size() - done);
    if (written < 0) return spool_error(errno);
    done += static_cast<size_t>(written);
  }
  size_ += piece.size();
  return {};
}

ByteStream ArchiveSpool::read() const {
  return [this, offset = uint64_t{0},
          buffer = std::vector<unsigned char>()]() mutable -> Result<std::string_view> {
    const size_t bytes = std::min<uint64_t>(kSpoolPieceBytes, size_ - offset);
    if (bytes == 0) return std::string_view();
    buffer.resize(bytes + kSpoolTagBytes);
    const auto position = static_cast<off_t>(offset + offset / kSpoolPieceBytes * kSpoolTagBytes);
    if (::pread(fd_, buffer.data(), buffer.size(), position) < 0) return spool_error(errno);
    if (crypto_aead_chacha20poly1305_decrypt(buffer.data(), nullptr, nullptr, buffer.data(),
                                             buffer.size(), nullptr, 0, spool_nonce(offset).data(),
                                             key_.data()) != 0)
      return fail(ErrorCode::kIo, "checksum mismatch in a temporary file in meta_dir");
    offset += bytes;
    return std::string_view(reinterpret_cast<const char*>(buffer.data()), bytes);
  };
}

}  // namespace covey

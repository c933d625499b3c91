// The file of the cluster's secrets, sealed by a key from elsewhere:
//
//   "sealed " + hexadecimal digits of a nonce and what libsodium's crypto_secretbox_easy makes of
//   the text that the file would have without a key
#include "peer/identity/secret_place.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sodium.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/text.h"
#include "base/os/blocking_files.h"
#include "peer/identity/identity.h"
#include "peer/identity/sealed_secrets.h"

namespace covey {
namespace {

constexpr std::string_view kCredential = "credential:", kFd = "fd:", kSealed = "sealed ";
constexpr std::string_view kPurpose = "covey secret_file 1";
constexpr size_t kKeyBytesMin = 16, kKeyBytesMax = 4096;
constexpr int kFdMin = 3, kFdMax = 1023;

std::string_view credential_in(const std::string& from) {
  return std::string_view(from).substr(kCredential.size());
}

int fd_in(const std::string& from) {
  const int fd = parse_number<int>(from.substr(std::min(kFd.size(), from.size()))).value_or(-1);
  return fd >= kFdMin && fd <= kFdMax ? fd : -1;
}

// What comes through a pipe can be read once, and is needed whenever the secrets change: it is kept
// in memory, under the same number.
Result<std::string> read_fd(int fd) {
  // The members of a disk set share the descriptor, and with it the offset.
  std::string stored(kKeyBytesMax, '\0');
  if (const ssize_t size = ::pread(fd, stored.data(), stored.size(), 0); size >= 0)
    return stored.substr(0, static_cast<size_t>(size));
  if (errno != ESPIPE)
    return fail(ErrorCode::kDenied,
                fmt::format("secret_file_key is set to fd:{}, but that file descriptor is not "
                            "open; run `covey serve {}< <(COMMAND)`, where COMMAND prints the key",
                            fd, fd));
  const std::string text = read_up_to(fd, kKeyBytesMax);
  const int kept = ::memfd_create("covey secret_file_key", MFD_CLOEXEC);
  const bool good = kept >= 0 &&
                    ::write(kept, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                    ::dup3(kept, fd, O_CLOEXEC) == fd;
  const std::string why = good ? "" : std::strerror(errno);
  if (kept >= 0) ::close(kept);
  if (!good) return fail(ErrorCode::kIo, "cannot keep the key for secret_file in memory: " + why);
  return text;
}

Result<std::string> read_credential(std::string_view name) {
  const char* folder = ::getenv("CREDENTIALS_DIRECTORY");
  const std::string path = fmt::format("{}/{}", folder ? folder : "", name);
  const int fd = folder ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : -1;
  if (fd < 0)
    return fail(
        ErrorCode::kDenied,
        fmt::format("secret_file is encrypted with the credential {0}, which systemd did not pass "
                    "to this process. The credential must be in /etc/credstore.encrypted, and the "
                    "service must have the line LoadCredentialEncrypted={0} (add it with "
                    "`systemctl edit covey`). To run a command, use: systemd-run -P -p User=covey "
                    "-p LoadCredentialEncrypted={0} covey ...",
                    name));
  std::string text = read_up_to(fd, kKeyBytesMax);
  ::close(fd);
  return text;
}

using Key = std::array<unsigned char, crypto_secretbox_KEYBYTES>;

Result<Key> key_of(const SecretPlace& place) {
  const bool credential = place.key_from.starts_with(kCredential);
  TRY(std::string text,
      credential ? read_credential(credential_in(place.key_from)) : read_fd(fd_in(place.key_from)));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  if (text.size() < kKeyBytesMin)
    return fail(ErrorCode::kInvalid, fmt::format("the key from {} must be at least {} bytes long; "
                                                 "generate one with `openssl rand -hex 32`",
                                                 place.key_from, kKeyBytesMin));
  CHECK(sodium_init() >= 0);
  Key key;
  CHECK(crypto_generichash(key.data(), key.size(),
                           reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                           reinterpret_cast<const unsigned char*>(kPurpose.data()),
                           kPurpose.size()) == 0);
  sodium_memzero(text.data(), text.size());
  return key;
}

unsigned char* bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

}  // namespace

bool valid_key_source(const std::string& from) {
  if (from.starts_with(kFd)) return fd_in(from) >= 0;
  if (!from.starts_with(kCredential)) return false;
  const std::string_view name = credential_in(from);
  return !name.empty() && name.front() != '.' && name.find('/') == std::string_view::npos;
}

bool is_sealed(std::string_view text) { return text.starts_with(kSealed); }

Result<std::string> seal_secrets(const SecretPlace& place, std::string_view text) {
  if (place.key_from.empty()) return std::string(text);
  TRY(Key key, key_of(place));
  std::string sealed(crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES + text.size(), '\0');
  const ClusterSecret random = ClusterSecret::random();
  static_assert(crypto_secretbox_NONCEBYTES <= sizeof random.bytes);
  std::copy_n(random.bytes.begin(), crypto_secretbox_NONCEBYTES, sealed.begin());
  crypto_secretbox_easy(bytes(sealed) + crypto_secretbox_NONCEBYTES,
                        reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                        bytes(sealed), key.data());
  sodium_memzero(key.data(), key.size());
  return std::string(kSealed) + hex_encode(sealed) + "\n";
}

Result<std::string> open_secrets(const SecretPlace& place, std::string text) {
  if (!is_sealed(text)) return text;
  if (place.key_from.empty())
    return fail(
        ErrorCode::kInvalid,
        place.file +
            " is encrypted; restore the previous secret_file_key setting, or fetch the secret from "
            "another node (run `covey invite` on that node, then `covey join TOKEN` on this one)");
  TRY(Key key, key_of(place));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  std::string sealed = hex_decode(std::string_view(text).substr(kSealed.size())).value_or("");
  constexpr size_t kExtra = crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES;
  std::string plain(std::max(sealed.size(), kExtra) - kExtra, '\0');
  const bool opened =
      sealed.size() > kExtra &&
      crypto_secretbox_open_easy(bytes(plain), bytes(sealed) + crypto_secretbox_NONCEBYTES,
                                 sealed.size() - crypto_secretbox_NONCEBYTES, bytes(sealed),
                                 key.data()) == 0;
  sodium_memzero(key.data(), key.size());
  if (opened) return plain;
  return fail(ErrorCode::kInvalid,
              fmt::format("{} cannot be decrypted with the key from {}; restore the original key, "
                          "or fetch the secret from another node (run `covey invite` on that node, "
                          "then `covey join TOKEN` on this one)",
                          place.file, place.key_from));
}

}  // namespace covey

#include "base/os/encrypted_folder.h"

#include <fcntl.h>
#include <linux/fscrypt.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>

#include "base/core/check.h"
#include "base/os/blocking_files.h"

namespace covey {
namespace {

class Folder {
 public:
  explicit Folder(const std::string& path)
      : path_(path), fd_(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {}

  int fd() const { return fd_.value; }
  // What errno says of a call that failed.
  std::unexpected<Error> failure(const std::string& what) const {
    const int error = errno;
    if (error == ENOTTY || error == EOPNOTSUPP)
      return fail(ErrorCode::kNotImplemented,
                  "the file system containing " + path_ +
                      " does not support directory encryption. On ext4, enable it with `tune2fs -O "
                      "encrypt DEVICE`, which also works while mounted (`findmnt -T " +
                      path_ + "` shows the device)");
    return fail(error == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo,
                "cannot " + what + " " + path_ + ": " + std::strerror(error));
  }

 private:
  std::string path_;
  Fd fd_;
};

using Policy = fscrypt_policy_v2;

// nullopt: it is not encrypted.
Result<std::optional<Policy>> policy_of(const Folder& folder) {
  fscrypt_get_policy_ex_arg asked{};
  asked.policy_size = sizeof asked.policy;
  if (::ioctl(folder.fd(), FS_IOC_GET_ENCRYPTION_POLICY_EX, &asked) == 0)
    return std::optional<Policy>(asked.policy.v2);
  if (errno == ENODATA) return std::optional<Policy>();
  return folder.failure("read the encryption policy of");
}

// The name under which the kernel knows the key.
Result<fscrypt_key_specifier> add_key(const Folder& folder, std::string_view key) {
  // The key follows the request.
  alignas(fscrypt_add_key_arg) std::array<char, sizeof(fscrypt_add_key_arg) + kFolderKeyBytes>
      bytes{};
  auto* asked = reinterpret_cast<fscrypt_add_key_arg*>(bytes.data());
  asked->key_spec.type = FSCRYPT_KEY_SPEC_TYPE_IDENTIFIER;
  asked->raw_size = kFolderKeyBytes;
  std::copy_n(key.data(), kFolderKeyBytes, bytes.data() + sizeof *asked);
  if (::ioctl(folder.fd(), FS_IOC_ADD_ENCRYPTION_KEY, asked) != 0)
    return folder.failure("load the encryption key for");
  return asked->key_spec;
}

Status encrypt(const Folder& folder, const fscrypt_key_specifier& key) {
  Policy policy{};
  policy.version = FSCRYPT_POLICY_V2;
  policy.contents_encryption_mode = FSCRYPT_MODE_AES_256_XTS;
  policy.filenames_encryption_mode = FSCRYPT_MODE_AES_256_CTS;
  policy.flags = FSCRYPT_POLICY_FLAGS_PAD_32;
  std::copy_n(key.u.identifier, sizeof policy.master_key_identifier, policy.master_key_identifier);
  if (::ioctl(folder.fd(), FS_IOC_SET_ENCRYPTION_POLICY, &policy) == 0) return {};
  return folder.failure("encrypt");
}

}  // namespace

Result<FolderState> folder_state(const std::string& path) {
  Folder folder(path);
  if (folder.fd() < 0) return folder.failure("open");
  TRY(std::optional<Policy> policy, policy_of(folder));
  if (policy) return FolderState::kEncrypted;
  std::error_code error;
  const bool empty = std::filesystem::is_empty(path, error);
  if (error) return fail(ErrorCode::kIo, "cannot list " + path + ": " + error.message());
  return empty ? FolderState::kEmpty : FolderState::kPlain;
}

Status open_encrypted_folder(const std::string& path, std::string_view key) {
  CHECK(key.size() == kFolderKeyBytes);
  TRY(FolderState state, folder_state(path));
  if (state == FolderState::kPlain)
    return fail(ErrorCode::kInvalid, path + " contains unencrypted files");
  Folder folder(path);
  TRY(fscrypt_key_specifier known, add_key(folder, key));
  if (state == FolderState::kEmpty) return encrypt(folder, known);
  TRY(std::optional<Policy> policy, policy_of(folder));
  const bool same =
      policy && std::equal(std::begin(policy->master_key_identifier),
                           std::end(policy->master_key_identifier), known.u.identifier);
  if (same) return {};
  return fail(ErrorCode::kDenied, path + " is encrypted with a different key");
}

}  // namespace covey

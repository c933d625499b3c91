#include "box/folder_keys.h"

#include <sodium.h>

#include "base/core/advice.h"
#include "base/core/ids.h"
#include "base/os/encrypted_folder.h"
#include "base/os/saved_text.h"
#include "peer/identity/private_file.h"
#include "store/crypt/cluster_sealer.h"

namespace covey {
namespace {

constexpr std::string_view kName = "folders";

ClusterSealer sealer_of(const SecretRing& secrets) {
  ClusterSealer sealer("covey folder key 1");
  sealer.use_secrets(raw_secrets(secrets));
  return sealer;
}

std::string key_file(const Config& config) { return config.secret_file + ".folders"; }

std::vector<std::string> folders_of(const Config& config) {
  std::vector<std::string> all = config.data_dirs;
  all.push_back(config.meta_dir);
  return all;
}

Status check_plain(const Config& config) {
  for (const std::string& folder : folders_of(config)) {
    TRY(FolderState state, folder_state(folder));
    if (state == FolderState::kEncrypted)
      return fail(ErrorCode::kInvalid,
                  folder + " is encrypted, but its key is missing; restore " + key_file(config) +
                      ". The directory cannot be read without this file. " + kRefillAdvice);
    if (state == FolderState::kPlain)
      return fail(ErrorCode::kInvalid,
                  folder +
                      " contains unencrypted files, and only an empty directory can be encrypted. "
                      "If `covey node check` confirms that the cluster can run without this node, "
                      "move all of its directories aside and restart it; its data will be restored "
                      "from the other nodes. Alternatively, set encrypt_folders = false");
  }
  return {};
}

Result<ClusterSealer::Opened> read_key(const Config& config, const SecretRing& secrets) {
  TRY(std::string text, read_private(key_file(config)));
  text = std::string(trim_blanks(decode_saved_text(text)));
  auto opened = sealer_of(secrets).open(hex_decode(text).value_or(""), kName);
  if (opened && opened->plain.size() == kFolderKeyBytes) return std::move(*opened);
  return fail(ErrorCode::kInvalid,
              key_file(config) + " cannot be decrypted with the cluster secret in " +
                  config.secret_file +
                  "; restore a backup that matches the current secret. Without one, the "
                  "directories cannot be read, and you must move the key file aside. " +
                  kRefillAdvice);
}

Status write_key(const Config& config, const SecretRing& secrets, std::string_view key) {
  return replace_private(key_file(config), hex_encode(sealer_of(secrets).seal(key, kName)) + "\n");
}

}  // namespace

Status unlock_folders(const Config& config, const SecretRing& secrets) {
  if (!config.encrypt_folders) return {};
  auto known = read_key(config, secrets);
  std::string key;
  if (known) {
    if (known->under_other) {
      TRY_STATUS(write_key(config, secrets, known->plain));
    }
    key = std::move(known->plain);
  } else if (known.is(ErrorCode::kNotFound)) {
    TRY_STATUS(check_plain(config));
    key.resize(kFolderKeyBytes);
    randombytes_buf(key.data(), key.size());
    TRY_STATUS(write_key(config, secrets, key));  // first: what is encrypted has a key
  } else {
    return std::unexpected<Error>(std::move(known).error());
  }
  for (const std::string& folder : folders_of(config)) {
    TRY_STATUS(open_encrypted_folder(folder, key));
  }
  return {};
}

Status reseal_folder_key(const Config& config, const SecretRing& secrets) {
  if (!config.encrypt_folders) return {};
  TRY(ClusterSealer::Opened known, read_key(config, secrets));
  if (!known.under_other) return {};
  return write_key(config, secrets, known.plain);
}

}  // namespace covey

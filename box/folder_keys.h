// The folders of a node, encrypted by the kernel where `encrypt_folders` is on: whoever finds its
// disks finds noise. One random key for all of them, sealed by the cluster secret, in a file beside
// secret_file.
#pragma once

#include "config/config.h"
#include "peer/identity/secrets.h"

namespace covey {

// Before anything in the folders is read. REQUIRES: they exist. Errors: kInvalid (they hold plain
// files; the key's file is missing or of another secret), as open_encrypted_folder. Blocks.
Status unlock_folders(const Config& config, const SecretRing& secrets);
// While the cluster's secret is rotated: the key is sealed by the one in use. Errors: kIo, kDenied.
Status reseal_folder_key(const Config& config, const SecretRing& secrets);

}  // namespace covey

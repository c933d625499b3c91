// The settings of MinIO that restrict access. Replacing MinIO must never make a store more open, so
// each of them is either honoured or refused. All errors are usage_error().
#pragma once

#include "cli/variables.h"

namespace covey {

// Reads the root key's files and then MINIO_CONFIG_ENV_FILE; each overrides what is set already.
// `image_defaults`: also the files that MinIO's container image reads without being told to.
Status load_minio_files(Variables& variables, bool image_defaults);

// Fails if a variable asks for a restriction that Covey does not have.
Status refuse_minio_restrictions(Variables& variables);

// Whether MinIO reads this value as false.
bool is_minio_off(const std::string& value);

// The folder in which MinIO would find a certificate without --certs-dir; empty: there is none.
std::string default_minio_certs();

}  // namespace covey

// Where a node keeps the cluster's secrets, and what they are sealed with there.
#pragma once

#include <string>

namespace covey {

struct SecretPlace {
  SecretPlace(std::string path, std::string from = {})  // NOLINT: a file is a place
      : file(std::move(path)), key_from(std::move(from)) {}
  std::string file;
  // "credential:NAME" (systemd gave it to this process) or "fd:N" (it was opened for this process):
  // a key that does not lie beside the file. Empty: the file holds the secrets as they are.
  std::string key_from;
};

// Whether a setting may say this.
bool valid_key_source(const std::string& from);

}  // namespace covey

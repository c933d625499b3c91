// What only the holders of the cluster secret can open: secrets in control tables. Sealed with
// XChaCha20-Poly1305 under a key derived from the cluster secret.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/result.h"

namespace covey {

// A control table with such secrets in it, while the cluster's secret is rotated.
class SealedTable {
 public:
  virtual ~SealedTable() = default;
  // As ClusterSealer has it.
  virtual void use_secrets(const std::vector<std::string>& cluster_secrets) = 0;
  // Rows that are not sealed under the secret in use.
  virtual size_t to_reseal() const = 0;
  // Seals them anew. What is deleted meanwhile stays deleted. Errors: as ControlTables::rewrite.
  virtual Task<Status> reseal(TimePoint deadline) = 0;
};

class ClusterSealer {
 public:
  // `purpose`: what is sealed under one does not open under another. REQUIRES: sodium_init() was
  // called.
  explicit ClusterSealer(std::string purpose) : purpose_(std::move(purpose)) {}

  // While the cluster's secret is rotated there are two: things are sealed under the first and
  // opened under either. REQUIRES: there is one, none is empty.
  void use_secrets(const std::vector<std::string>& cluster_secrets);

  // `name`: where it is kept; it opens nowhere else.
  std::string seal(std::string_view plain, std::string_view name) const;
  struct Opened {
    std::string plain;
    bool under_other = false;  // it is to be sealed anew
  };
  std::optional<Opened> open(std::string_view sealed, std::string_view name) const;
  // 32 bytes that only a holder of the secret in use can compute from `plain`.
  std::string fingerprint(std::string_view plain) const;

 private:
  std::string purpose_;
  std::vector<std::array<unsigned char, 32>> keys_;  // the one in use first
};

}  // namespace covey

#include "peer/identity/secrets.h"

#include <fmt/format.h>

#include "base/core/check.h"
#include "base/core/text.h"
#include "base/os/saved_text.h"
#include "peer/identity/private_file.h"
#include "peer/identity/sealed_secrets.h"

namespace covey {
namespace {

std::string_view next_line(std::string_view& text) {
  std::string_view line = take_item(text, '\n');
  while (!line.empty() && (line.back() == '\r' || line.back() == ' ')) line.remove_suffix(1);
  return line;
}

bool is_space(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

std::optional<SecretRing> parse(std::string_view text) {
  auto use = ClusterSecret::parse(next_line(text));
  if (!use) return std::nullopt;
  SecretRing ring(*use);
  if (is_space(text)) return ring;
  std::string_view line = next_line(text);
  for (auto [word, phase] : {std::pair(std::string_view("next "), SecretRing::Phase::kStaged),
                             std::pair(std::string_view("previous "), SecretRing::Phase::kActive)})
    if (line.starts_with(word)) {
      auto other = ClusterSecret::parse(line.substr(word.size()));
      if (!other) return std::nullopt;
      ring.phase = phase, ring.other = *other;
    }
  if (ring.settled()) return std::nullopt;
  if (is_space(text)) return ring;
  ring.forced = next_line(text) == "forced";
  return ring.forced && is_space(text) ? std::optional(ring) : std::nullopt;
}

std::string format(const SecretRing& ring) {
  std::string text = ring.use.hex() + "\n";
  if (ring.settled()) return text;
  text += (ring.phase == SecretRing::Phase::kStaged ? "next " : "previous ") + ring.other.hex();
  return text + (ring.forced ? "\nforced\n" : "\n");
}

// People put this file back from their backups.
std::string secrets_text(std::string_view bytes) {
  return std::string(trim_blanks(decode_saved_text(bytes)));
}

std::string no_secret(const std::string& file) {
  return fmt::format(
      "the cluster secret file {} does not exist. To fetch the secret from another node, run "
      "`covey invite` on that node, then `covey join TOKEN` on this one; this node keeps its data. "
      "Alternatively, restore a copy saved from `covey secret show`, and make it readable only by "
      "the user that covey runs as",
      file);
}

}  // namespace

std::vector<ClusterSecret> SecretRing::accepted() const {
  std::vector<ClusterSecret> all = {use};
  if (!settled()) all.push_back(other);
  return all;
}

SecretRing SecretRing::staged(const ClusterSecret& next) const {
  SecretRing ring(use);
  ring.phase = Phase::kStaged, ring.other = next;
  return ring;
}

SecretRing SecretRing::activated() const {
  CHECK(phase == Phase::kStaged);
  SecretRing ring(other);
  ring.phase = Phase::kActive, ring.other = use, ring.forced = forced;
  return ring;
}

SecretRing SecretRing::settled_down() const {
  CHECK(phase == Phase::kActive);
  return SecretRing(use);
}

std::string raw_secret(const ClusterSecret& secret) {
  return {reinterpret_cast<const char*>(secret.bytes.data()), secret.bytes.size()};
}

std::vector<std::string> raw_secrets(const SecretRing& ring) {
  std::vector<std::string> raw;
  for (const ClusterSecret& secret : ring.accepted()) raw.push_back(raw_secret(secret));
  return raw;
}

std::string secret_id(const ClusterSecret& secret) {
  return derive_key(secret, SecretUse::kName).substr(0, kSecretIdBytes);
}

std::optional<SecretRing> parse_secrets(std::string_view bytes) {
  return parse(secrets_text(bytes));
}

Result<SecretRing> load_secrets(const SecretPlace& place) {
  auto read = read_private(place.file);
  if (read.is(ErrorCode::kNotFound)) return fail(ErrorCode::kNotFound, no_secret(place.file));
  TRY(std::string text, std::move(read));
  TRY(text, open_secrets(place, secrets_text(text)));
  auto ring = parse(text);
  if (!ring)
    return fail(ErrorCode::kInvalid,
                place.file +
                    " must contain the cluster secret as 64 hexadecimal digits; copy it from "
                    "another node or run `covey join TOKEN`");
  return *ring;
}

Status replace_secrets(const SecretPlace& place, const SecretRing& ring) {
  TRY(std::string text, seal_secrets(place, format(ring)));
  Status done = replace_private(place.file, text);
  if (!done.is(ErrorCode::kDenied)) return done;
  return fail(ErrorCode::kDenied,
              done.error().message +
                  "; the secret file and its directory must be owned by the user that covey runs "
                  "as (use chown; under systemd, also set ReadWritePaths=)");
}

Result<bool> seal_if_plain(const SecretPlace& place) {
  if (place.key_from.empty()) return false;
  TRY(std::string text, read_private(place.file));
  if (is_sealed(secrets_text(text))) return false;
  TRY(SecretRing ring, load_secrets(place));
  TRY_STATUS(replace_secrets(place, ring));
  return true;
}

}  // namespace covey

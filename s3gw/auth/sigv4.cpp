#include "s3gw/auth/sigv4.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <sodium.h>

#include <cstdio>
#include <ctime>
#include <memory>
#include <unordered_map>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/utc_offset.h"
#include "store/objects/users/key_terms.h"

namespace covey::sigv4 {
namespace {

constexpr size_t kSigningKeysMax = 4096;
constexpr size_t kSha256Bytes = 32;

// OpenSSL's, which use the processor's SHA instructions. Looking an algorithm up costs more than a
// short hash does, so each thread keeps both.
struct Hashes {
  template <auto kFree>
  struct Free {
    template <class T>
    void operator()(T* object) const {
      kFree(object);
    }
  };
  std::unique_ptr<EVP_MD, Free<EVP_MD_free>> sha256{EVP_MD_fetch(nullptr, "SHA256", nullptr)};
  std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>> digest{EVP_MD_CTX_new()};
  std::unique_ptr<EVP_MAC_CTX, Free<EVP_MAC_CTX_free>> mac;
  std::string mac_key;  // setting a key costs two of a signature's six blocks

  Hashes() {
    std::unique_ptr<EVP_MAC, Free<EVP_MAC_free>> hmac(EVP_MAC_fetch(nullptr, "HMAC", nullptr));
    mac.reset(EVP_MAC_CTX_new(hmac.get()));
    char name[] = "SHA256";
    const OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, name, 0),
                                 OSSL_PARAM_END};
    CHECK(sha256 && digest && mac && EVP_MAC_CTX_set_params(mac.get(), params));
  }
  static Hashes& of_thread() {
    static thread_local Hashes hashes;
    return hashes;
  }
};

unsigned char* bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

const unsigned char* bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::optional<int> number(std::string_view digits) {
  int value = 0;
  for (char c : digits) {
    if (c < '0' || c > '9') return std::nullopt;
    value = value * 10 + (c - '0');
  }
  return value;
}

std::optional<WallTime> make_time(std::optional<int> year, std::optional<int> month,
                                  std::optional<int> day, std::optional<int> hour,
                                  std::optional<int> minute, std::optional<int> second) {
  if (!year || !month || !day || !hour || !minute || !second) return std::nullopt;
  if (*month < 1 || *month > 12 || *day < 1 || *day > 31 || *hour > 23 || *minute > 59 ||
      *second > 60)
    return std::nullopt;
  const std::chrono::sys_days date = std::chrono::year(*year) / *month / *day;
  const int64_t hours = int64_t{date.time_since_epoch().count()} * 24 + *hour;
  return WallTime{((hours * 60 + *minute) * 60 + *second) * 1000};
}

}  // namespace

std::string sha256_hex(std::string_view text) {
  Hashes& with = Hashes::of_thread();
  std::string digest(kSha256Bytes, '\0');
  CHECK(EVP_DigestInit_ex2(with.digest.get(), with.sha256.get(), nullptr) &&
        EVP_DigestUpdate(with.digest.get(), text.data(), text.size()) &&
        EVP_DigestFinal_ex(with.digest.get(), bytes(digest), nullptr));
  return hex_encode(digest);
}

std::string hmac(std::string_view key, std::string_view text) {
  Hashes& with = Hashes::of_thread();
  EVP_MAC_CTX* mac = with.mac.get();
  const bool has_key = !key.empty() && equal(key, with.mac_key);
  if (!has_key) with.mac_key = key;
  std::string digest(kSha256Bytes, '\0');
  size_t size = 0;
  CHECK(EVP_MAC_init(mac, has_key ? nullptr : bytes(with.mac_key), has_key ? 0 : key.size(),
                     nullptr) &&
        EVP_MAC_update(mac, bytes(text), text.size()) &&
        EVP_MAC_final(mac, bytes(digest), &size, digest.size()));
  return digest;
}

std::string hmac_hex(std::string_view key, std::string_view text) {
  return hex_encode(hmac(key, text));
}

std::string signing_key(const std::string& access_key, const std::string& secret,
                        const std::string& day, const std::string& region,
                        const std::string& service) {
  struct Known {
    std::string secret, key;
  };
  static thread_local std::unordered_map<std::string, Known> known;
  std::string name = concat({access_key, "/", day, "/", region, "/", service});
  auto it = known.find(name);
  if (it != known.end() && it->second.secret == secret) return it->second.key;
  if (known.size() >= kSigningKeysMax) known.clear();
  std::string key = hmac(hmac(hmac(hmac("AWS4" + secret, day), region), service), "aws4_request");
  known[std::move(name)] = {secret, key};
  return key;
}

std::optional<WallTime> parse_stamp(std::string_view t) {
  if (t.size() != 16 || t[8] != 'T' || t[15] != 'Z') return std::nullopt;
  return make_time(number(t.substr(0, 4)), number(t.substr(4, 2)), number(t.substr(6, 2)),
                   number(t.substr(9, 2)), number(t.substr(11, 2)), number(t.substr(13, 2)));
}

std::optional<std::string> stamp_of_http_date(std::string_view text) {
  std::tm utc{};
  std::string copy(text);
  const char* end = strptime(copy.c_str(), "%a, %d %b %Y %H:%M:%S", &utc);
  if (!end || (std::string_view(end) != " GMT" && std::string_view(end) != " UTC" &&
               std::string_view(end) != " +0000")) {
    return std::nullopt;
  }
  char stamp[32];
  std::strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
  return std::string(stamp);
}

std::optional<WallTime> parse_iso8601(std::string_view t) {
  if (t.size() < 20 || t[4] != '-' || t[7] != '-' || t[10] != 'T' || t[13] != ':' || t[16] != ':')
    return std::nullopt;
  const size_t zone = t.find_last_of("Z+-");
  const auto offset = parse_utc_offset(std::string(t.substr(zone)));
  const auto local =
      make_time(number(t.substr(0, 4)), number(t.substr(5, 2)), number(t.substr(8, 2)),
                number(t.substr(11, 2)), number(t.substr(14, 2)), number(t.substr(17, 2)));
  if (!local || !offset) return std::nullopt;
  return WallTime{local->ms - *offset};
}

std::optional<Credential> parse_credential(std::string_view text) {
  Credential credential;
  std::string* fields[] = {&credential.access_key, &credential.day, &credential.region,
                           &credential.service, &credential.terminator};
  for (size_t i = 0; i < 5; ++i) {
    size_t slash = text.find('/');
    if ((slash == std::string_view::npos) != (i == 4)) return std::nullopt;
    *fields[i] = text.substr(0, slash);
    // MinIO's admin clients sign for no region.
    if (fields[i]->empty() && fields[i] != &credential.region) return std::nullopt;
    if (i < 4) text.remove_prefix(slash + 1);
  }
  return credential;
}

bool takes_region(const Credential& credential, const Users& users, std::string_view region) {
  if (credential.region == region || region.empty()) return true;
  const auto key = users.find(credential.access_key);
  return key && is_from_minio(key->terms);
}

bool equal(std::string_view a, std::string_view b) {
  return a.size() == b.size() && sodium_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace covey::sigv4

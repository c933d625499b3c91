#include "store/objects/model/checksum.h"

#include <algorithm>
#include <array>

#include "base/core/crc64nvme.h"

namespace covey {
namespace {

// A reflected CRC.
struct Crc {
  unsigned bits;
  uint64_t polynomial;
};

Crc crc_of(DigestKind kind) {
  if (kind == DigestKind::kCrc32) return {32, 0xedb88320};
  if (kind == DigestKind::kCrc32c) return {32, 0x82f63b78};
  return {64, kCrc64NvmePolynomial};
}

// The product of two polynomials over GF(2), modulo the CRC's. The highest bit stands for x^0.
uint64_t multiply(const Crc& crc, uint64_t a, uint64_t b) {
  uint64_t product = 0;
  for (unsigned bit = crc.bits; bit-- > 0;) {
    product ^= b * (a >> bit & 1);
    b = b >> 1 ^ crc.polynomial * (b & 1);
  }
  return product;
}

// The CRC of A followed by B is crc(A) * x^(bits of B) + crc(B).
class CrcJoiner {
 public:
  explicit CrcJoiner(Crc crc) : crc_(crc), factor_(one()) {
    powers_[0] = one() >> 8;
    for (size_t i = 1; i < powers_.size(); ++i)
      powers_[i] = multiply(crc_, powers_[i - 1], powers_[i - 1]);
  }

  uint64_t join(uint64_t first, uint64_t second, uint64_t second_bytes) {
    if (second_bytes != factor_bytes_) {  // most uploads have parts of one size
      factor_bytes_ = second_bytes, factor_ = one();
      for (size_t i = 0; second_bytes != 0; ++i, second_bytes >>= 1)
        if (second_bytes & 1) factor_ = multiply(crc_, factor_, powers_[i]);
    }
    return multiply(crc_, first, factor_) ^ second;
  }

 private:
  uint64_t one() const { return uint64_t{1} << (crc_.bits - 1); }

  const Crc crc_;
  std::array<uint64_t, 64> powers_;  // the factors for 1, 2, 4, ... bytes
  uint64_t factor_, factor_bytes_ = 0;
};

std::unexpected<Error> invalid(std::string_view algorithm, std::string_view what) {
  return fail(ErrorCode::kInvalid, std::string(algorithm).append(what));
}

}  // namespace

const ChecksumAlgorithm* find_checksum_algorithm(std::string_view name) {
  auto found = std::find_if(std::begin(kChecksumAlgorithms), std::end(kChecksumAlgorithms),
                            [&](const ChecksumAlgorithm& a) { return a.name == name; });
  return found == std::end(kChecksumAlgorithms) ? nullptr : found;
}

Result<std::string> composite_checksum(std::string_view algorithm,
                                       const std::vector<std::string>& values) {
  const ChecksumAlgorithm* known = find_checksum_algorithm(algorithm);
  if (!known || !known->composite)
    return invalid(algorithm, " does not support composite checksums");
  std::string joined;
  for (const std::string& value : values) {
    auto raw = base64_decode(value, known->bytes);
    if (!raw) return invalid(algorithm, " checksum of a part is invalid");
    joined += *raw;
  }
  return base64_encode(digest(known->digest, joined)) + "-" + std::to_string(values.size());
}

Result<std::string> combine_full_object(
    std::string_view algorithm, const std::vector<std::pair<std::string, uint64_t>>& parts) {
  const ChecksumAlgorithm* known = find_checksum_algorithm(algorithm);
  if (!known || !known->full_object)
    return invalid(algorithm, " does not support full-object checksums");
  CrcJoiner joiner(crc_of(known->digest));
  uint64_t whole = 0;
  for (const auto& [value, size] : parts) {
    auto raw = base64_decode(value, known->bytes);
    if (!raw) return invalid(algorithm, " checksum of a part is invalid");
    uint64_t part = 0;
    for (unsigned char byte : *raw) part = part << 8 | byte;
    whole = joiner.join(whole, part, size);  // that of no bytes is 0
  }
  std::string raw;
  for (size_t i = known->bytes; i-- > 0;) raw.push_back(static_cast<char>(whole >> (8 * i)));
  return base64_encode(raw);
}

}  // namespace covey

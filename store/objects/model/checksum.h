// S3's checksums: the algorithms, and the checksums of multipart objects from those of their parts.
// Source: AWS, "Checking object integrity for data uploads in Amazon S3".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "store/objects/model/digest.h"

namespace covey {

struct ChecksumAlgorithm {
  std::string_view name;    // as x-amz-checksum-algorithm and <ChecksumCRC32C> say it
  std::string_view header;  // of a request, an answer or a trailer
  DigestKind digest;
  size_t bytes;  // before base64
  // What the checksum of an object in parts may be of: all its bytes, or its parts' checksums.
  bool full_object, composite;
};

// Everything that knows algorithms by name asks this table. Sorted by name, as AWS lists them.
inline constexpr ChecksumAlgorithm kChecksumAlgorithms[] = {
    {"CRC32", "x-amz-checksum-crc32", DigestKind::kCrc32, 4, true, true},
    {"CRC32C", "x-amz-checksum-crc32c", DigestKind::kCrc32c, 4, true, true},
    {"CRC64NVME", "x-amz-checksum-crc64nvme", DigestKind::kCrc64Nvme, 8, true, false},
    {"MD5", "x-amz-checksum-md5", DigestKind::kMd5, 16, false, true},
    {"SHA1", "x-amz-checksum-sha1", DigestKind::kSha1, 20, false, true},
    {"SHA256", "x-amz-checksum-sha256", DigestKind::kSha256, 32, false, true},
    {"SHA512", "x-amz-checksum-sha512", DigestKind::kSha512, 64, false, true},
    {"XXHASH128", "x-amz-checksum-xxhash128", DigestKind::kXxh128, 16, false, true},
    {"XXHASH3", "x-amz-checksum-xxhash3", DigestKind::kXxh3, 8, false, true},
    {"XXHASH64", "x-amz-checksum-xxhash64", DigestKind::kXxh64, 8, false, true},
};

// What an object gets whose writer chose none.
inline constexpr std::string_view kDefaultChecksum = "CRC64NVME";

// nullptr for what S3 does not know.
const ChecksumAlgorithm* find_checksum_algorithm(std::string_view name);

// The checksum of the parts' checksums, one after the other, and "-N". `values` are base64.
// kInvalid for an algorithm without this type or a value that does not decode.
Result<std::string> composite_checksum(std::string_view algorithm,
                                       const std::vector<std::string>& values);

// The checksum of all bytes, from (base64 checksum, size in bytes) of each part in order. Errors as
// above.
Result<std::string> combine_full_object(std::string_view algorithm,
                                        const std::vector<std::pair<std::string, uint64_t>>& parts);

}  // namespace covey

// The messages of MinIO's admin API that are encrypted with the caller's secret key.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey {

// Both take 64 MiB and about 0.1 s of CPU time, so call them on the pool.
// nullopt: the message is damaged, is for another secret, or has an unknown format.
std::optional<std::string> decrypt_minio_message(std::string_view secret, std::string_view message);
// `head`: kMinioHeadBytes random bytes. nullopt: that memory is not there.
inline constexpr size_t kMinioHeadBytes = 41;
std::optional<std::string> encrypt_minio_message(std::string_view secret, std::string_view plain,
                                                 std::string head);

}  // namespace covey

// Decrypts the answers of MinIO's admin API that are encrypted with the caller's secret key. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey {

// nullopt: the answer is damaged, is for another secret, or has an unknown format.
// It takes 64 MiB and about 0.1 s of CPU time, so call it on the pool.
std::optional<std::string> decrypt_minio_answer(std::string_view secret, std::string_view answer);

}  // namespace covey

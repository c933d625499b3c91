// MinioExpiries: asks MinIO when its service accounts expire. Releases before 2024-04 leave that
// out of their export. Each answer costs both sides about 0.1 s of CPU time.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "features/import/source/minio_export.h"
#include "remote/s3_client.h"

namespace covey {

class MinioExpiries {
 public:
  enum class Extent : uint8_t {
    kQuick,  // it asks for 2 s. The other accounts keep `lacks_expiry`
    kAll,
  };

  // `client` outlives it, and signs with the key of the root, which `old` has.
  MinioExpiries(Runtime runtime, S3Client& client, const rows::LinkRow& old)
      : runtime_(runtime), client_(client), root_(old.access_key()), secret_(old.secret_key()) {}

  // Gives the accounts that lack it their expiry. Writes are paused at the switch, so after 2 s it
  // uses answers of the last 15 minutes. `minio` outlives the task. Calls must not overlap.
  // Errors: kInvalid (MinIO does not tell), kCancelled.
  Task<Status> fill(MinioExport& minio, Extent extent);

 private:
  struct Answer {
    std::string secret;  // an account with another one was made anew
    std::optional<WallTime> ends;
    TimePoint at;
  };

  Task<Result<nlohmann::json>> ask(std::string question, std::string field, std::string value);
  // One answer has all accounts of a user. False: it has no dates, as before 2023-06.
  Task<bool> ask_user(const MinioExport& minio, std::string user);
  Task<Status> ask_account(std::string name, MinioExport::ServiceAccount account);

  Runtime runtime_;
  S3Client& client_;
  const std::string root_, secret_;
  std::map<std::string, Answer> answers_;  // by access key
};

}  // namespace covey

// What an import reads of another store: any archive is read or refused, and any policy becomes one
// that Covey takes and that gives no right outside of S3.
// sources: features/import/source/minio_zip.cpp features/import/source/minio_policy.cpp
// sources: features/import/source/bucket_settings_policy.cpp store/policy/*.cpp
// packages: libxxhash zlib
#include "features/import/source/bucket_settings_policy.h"
#include "features/import/source/minio_policy.h"
#include "features/import/source/minio_zip.h"
#include "store/policy/policy.h"
#include "tests/fuzz/input.h"

using namespace covey;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)read_zip(text, 1 << 20);
  if (const CarriedPolicy carried = carry_minio_policy(text, {}); !carried.document.empty()) {
    const auto policy = Policy::read(carried.document);
    CHECK(policy && check_user_policy(*policy));
    const RequestContext context;
    for (const char* action : {"iam:CreateUser", "covey:ManageUsers"})
      CHECK(policy->ask({{false, "id", "name"}, action, "*", "id", {}, context}).answer !=
            Policy::Ruling::Answer::kAllow);
  }
  for (const bool minio : {false, true}) {
    std::vector<std::string> notes;
    const auto kept = carry_bucket_policy({"b", text, minio}, notes);
    CHECK(!kept || check_bucket_policy(*Policy::read(*kept), "b"));
  }
  return 0;
}

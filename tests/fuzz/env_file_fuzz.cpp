// MINIO_CONFIG_ENV_FILE in UTF-8 or UTF-16. Errors never quote the file, which contains secrets.
// sources: cli/minio_settings.cpp cli/variables.cpp base/os/saved_text.cpp
#include <sys/mman.h>
#include <unistd.h>

#include "cli/minio_settings.h"
#include "tests/fuzz/input.h"

namespace covey {

// Avoids compiling the admin client for this one function.
std::unexpected<Error> usage_error(std::string what) {
  return fail(ErrorCode::kInvalid, std::move(what));
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const int kFile = ::memfd_create("env", 0);
  CHECK(::ftruncate(kFile, 0) == 0 && std::cmp_equal(::pwrite(kFile, data, size, 0), size));
  ::clearenv();  // the caller's variables could name other files
  ::setenv("MINIO_CONFIG_ENV_FILE", ("/proc/self/fd/" + std::to_string(kFile)).c_str(), 1);
  Variables variables;
  Status status = load_minio_files(variables, false);
  if (status) status = refuse_minio_restrictions(variables);
  CHECK(status || status.error().message.find("s3cret") == std::string::npos);
  for (const std::string& name : variables.unused("")) {
    CHECK(name.find_first_of("=\n") == name.npos);
    for (const std::string& item : variables.list(name))
      CHECK(!item.empty() && item.find_first_of(", \n") == item.npos);
  }
  return 0;
}

}  // namespace covey

#include "features/apply/file/load_file.h"

#include <cstdlib>
#include <filesystem>

#include "base/os/saved_text.h"
#include "features/apply/file/read_file.h"

namespace covey {
namespace {

constexpr size_t kReferredBytesMax = 64 << 10;

// An empty secret is a mistake much more often than a wish.
Result<std::string> referred_value(const std::string& reference, const std::string& file) {
  const std::string name = reference.substr(reference.find(':') + 1);
  const bool is_variable = reference.starts_with("env:");
  std::string text;
  if (is_variable) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
    if (const char* value = std::getenv(name.c_str())) text = value;
  } else {
    const std::filesystem::path beside = std::filesystem::path(file).parent_path() / name;
    TRY(text, read_saved_text(beside, kReferredBytesMax));
  }
  std::erase(text, '\r');
  if (const std::string_view value = trim_blanks(text); !value.empty()) return std::string(value);
  return fail(ErrorCode::kInvalid, is_variable
                                       ? "environment variable " + name + " is unset or empty"
                                       : name + " is empty");
}

}  // namespace

Result<api::ClusterFile> load_cluster_file(const std::string& path) {
  api::ClusterFile loaded{path};
  TRY(loaded.text, read_saved_text(path, kClusterFileBytesMax));
  auto resolve = [&](const std::string& reference) -> Result<std::string> {
    TRY(const std::string value, referred_value(reference, path));
    return loaded.values[reference] = value;
  };
  TRY_STATUS(read_cluster_file(path, loaded.text, resolve));
  return loaded;
}

}  // namespace covey

#include "box/check_note.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/core/limits.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

// A memory card reads this much in two seconds.
constexpr uint64_t kCheckedFirstBytesMax = 64 * kMiB;
constexpr const char* kNoteOfDamage = "damaged\n";

// Another one after each start of the machine.
std::string machine_boot() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return "boot " + id + "\n";
}

}  // namespace

// A process that died before its check had passed may have died of damage, and would do so again.
// That is not to be feared where the whole machine went down.
bool CheckNote::begin_unchecked() {
  std::error_code error;
  const uint64_t bytes = std::filesystem::file_size(meta_dir_ + "/meta.mdb", error);
  if (error || bytes <= kCheckedFirstBytesMax) return false;
  const std::string last = read_private(path()).value_or(""), boot = machine_boot();
  return last != kNoteOfDamage && last != boot && replace_private(path(), boot);
}

void CheckNote::end() {
  if (!damaged_) (void)::unlink(path().c_str());
}

void CheckNote::found_damage() {
  damaged_ = true;
  (void)replace_private(path(), kNoteOfDamage);
}

}  // namespace covey

#include "box/metadata_place.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "base/os/in_place.h"
#include "gossip/ring/layout.h"
#include "peer/identity/private_file.h"
#include "proto/protocol.h"
#include "store/meta/snapshot_format.h"

namespace covey {
namespace {

// Two more than a store that copies nothing: they wait to be copied.
constexpr size_t kJournalFilesMax = 8;

bool has_file(const std::string& folder, bool (*wanted)(std::string_view)) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error))
    if (wanted(entry.path().filename().string())) return true;
  return false;
}

bool is_journal(std::string_view name) { return name.starts_with("journal-"); }

std::string level_file(const Config& config) { return config.meta_dir + "/level"; }

}  // namespace

std::vector<std::string> journal_dirs(const Config& config) {
  std::vector<std::string> dirs = {config.meta_dir + "/journal"};
  for (const std::string& dir : config.data_dirs) dirs.push_back(MetaFolders(dir).journal());
  return dirs;
}

std::string identity_copy(const Config& config) {
  return MetaFolders(config.data_dirs.front()).top + "/node";
}

KvOptions kv_options(const Config& config) {
  KvOptions options;
  MetaFolders folders(config.data_dirs.front());
  options.dir = config.meta_dir;
  options.journal_dir = config.journal == "meta" ? config.meta_dir + "/journal" : folders.journal();
  options.other_journal_dirs = journal_dirs(config);
  std::erase(options.other_journal_dirs, options.journal_dir);
  options.archive_dir = folders.archive();
  options.journal_files_max = kJournalFilesMax;
  return options;
}

Status keep_metadata_in_place(const Config& config) {
  const KvOptions options = kv_options(config);
  TRY_STATUS(keep_in_place(options.dir, "meta.mdb"));
  return keep_in_place(options.journal_dir, "journal-");
}

Status metadata_not_lost(const Config& config) {
  if (std::filesystem::exists(config.meta_dir + "/meta.mdb")) return {};
  for (const std::string& dir : config.data_dirs) {
    MetaFolders folders(dir);
    bool there = has_file(folders.journal(), is_journal) ||
                 has_file(folders.archive(), is_journal) ||
                 has_file(folders.snapshots(), is_snapshot_name);
    if (!there) continue;
    return fail(
        ErrorCode::kCorrupt,
        fmt::format(
            "{} contains no metadata, but {} contains metadata backups from this node. If the "
            "other nodes are healthy, run `covey meta rebuild --node` to rejoin with a new ID. If "
            "most nodes have lost their metadata, run `covey meta rebuild --cluster` on each of "
            "them. Do not delete the backup directory, because it may contain the last copy of the "
            "metadata. To start as an empty node instead, move all data_dirs aside",
            config.meta_dir, folders.top));
  }
  return {};
}

Status check_level(const Config& config) {
  auto kept = read_private(level_file(config));
  if (kept.is(ErrorCode::kNotFound)) return {};
  TRY_STATUS(kept);
  uint32_t level = 0;
  const char* end = kept->data() + kept->size();
  auto [rest, wrong] = std::from_chars(kept->data(), end, level);
  if (wrong != std::errc() || level == 0)
    return fail(ErrorCode::kCorrupt,
                level_file(config) + " does not contain a valid number; remove the file");
  if (level > kClusterLevel) return std::unexpected<Error>(outdated_release(level, kClusterLevel));
  return {};
}

Status keep_level(const Config& config, uint32_t level) {
  const std::string text = std::to_string(level) + "\n";
  auto kept = read_private(level_file(config));
  if (kept && *kept == text) return {};
  if (kept) return replace_private(level_file(config), text);
  return write_private(level_file(config), text);
}

}  // namespace covey

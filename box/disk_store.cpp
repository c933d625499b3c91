#include "box/disk_store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <map>
#include <thread>

#include "base/core/log.h"
#include "base/core/text.h"
#include "base/os/blocking_files.h"
#include "base/os/interfaces.h"
#include "base/os/uv_socket.h"
#include "box/diagnosis.h"
#include "cluster/members/member_file.h"
#include "peer/identity/private_file.h"
#include "peer/identity/sealed_secrets.h"

namespace covey {
namespace {

// A hard disk needs about half of this to spin up.
constexpr std::chrono::seconds kDiskRespondsWithin(20);

// The first port of a free block, below the ports that the kernel gives to outgoing connections.
// It follows from the S3 port, so that stores that are created together get different blocks.
uint16_t free_port_block(uint16_t s3_port) {
  constexpr uint32_t kLowest = 10'000, kBlock = 2 * kSetDisksMax, kBlocks = 300;
  const auto is_free = [](uint32_t first) {
    for (uint32_t port = first; port < first + kBlock; ++port)
      if (Fd(listen_on({"127.0.0.1", static_cast<uint16_t>(port)}).value_or(-1)).value < 0)
        return false;
    return true;
  };
  uint32_t first = 0;
  for (uint32_t tried = 0; tried < kBlocks; ++tried) {
    first = kLowest + (s3_port + tried) % kBlocks * kBlock;
    if (is_free(first)) break;
  }
  return static_cast<uint16_t>(first);
}

Status create_disk_dir(const std::string& dir) {
  std::error_code error;
  if (std::filesystem::create_directories(dir, error)) {
    TRY_STATUS(sync_folder(std::filesystem::path(dir).parent_path()));
  }
  if (error) return fail(ErrorCode::kIo, fmt::format("cannot create {}: {}", dir, error.message()));
  if (::access(dir.c_str(), W_OK) != 0)
    return fail(ErrorCode::kDenied,
                fmt::format("cannot write to {}; mount it writable, with the owner {}:{}", dir,
                            ::geteuid(), ::getegid()));
  if (std::string cause = diagnose_private_files(dir); !cause.empty())
    return fail(ErrorCode::kIo, std::move(cause));
  return {};
}

}  // namespace

DiskStore::DiskStore(std::vector<std::string> dirs) : dirs_(std::move(dirs)) {
  for (size_t i = 0; i < size(); ++i) is_busy_.push_back(std::make_shared<std::atomic<bool>>());
}

template <class T>
Result<T> DiskStore::on_disk(size_t i, std::function<Result<T>()> work) {
  const auto timeout = fail(ErrorCode::kTimeout, dirs_[i] + " is not responding");
  if (is_busy_[i]->exchange(true)) return timeout;
  std::packaged_task<Result<T>()> task([work = std::move(work), is_busy = is_busy_[i]] {
    Result<T> result = work();
    *is_busy = false;
    return result;
  });
  std::future<Result<T>> result = task.get_future();
  std::thread thread(std::move(task));
  if (result.wait_for(kDiskRespondsWithin) != std::future_status::ready) {
    thread.detach();
    return timeout;
  }
  thread.join();
  return result.get();
}

void DiskStore::survey_all(const std::vector<uint32_t>& running) {
  surveys_.clear();
  for (size_t i = 0; i < size(); ++i) {
    Result<DiskSurvey> survey = on_disk<DiskSurvey>(
        i, [dir = dirs_[i], test_lock = running[i] == 0] { return survey_disk(dir, test_lock); });
    if (!survey) survey = DiskSurvey{.place = {dirs_[i]}, .error = survey.error().message};
    if (survey->is_locked) survey->error = "another covey process is using " + dirs_[i];
    surveys_.push_back(std::move(*survey));
  }
}

bool DiskStore::has_lost(size_t i, uint32_t number) const {
  const std::optional<DiskLabel>& label = surveys_[i].label;
  const bool has_responded = !surveys_[i].device.empty();
  return has_responded && (!label || label->set.id != set_.id || label->number != number);
}

// A single node becomes the first disk. Its cluster exists, and it keeps serving while the others
// are filled.
Status DiskStore::adopt_node(size_t i) {
  DiskSurvey& survey = surveys_[i];
  TRY(const Config config, parse_existing_config(*survey.settings, dirs_[i] + "/covey.toml"));
  const auto members = load_members(config.member_file());
  if (!config.seeds.empty() || (members && members->size() > 1))
    return fail(ErrorCode::kInvalid, dirs_[i] +
                                         " is a node of a cluster; to give it more disks, list "
                                         "them under data_dirs in its covey.toml");
  set_.is_created = ::access(config.identity_file().c_str(), F_OK) == 0 || config.encrypt_folders;
  set_.disks.resize(1);
  set_.settings = *survey.settings;
  set_.root_key = survey.root_key;
  survey.label = {set_, 1};
  // The ports after a single node's may be taken, and its setup may have written an absolute path.
  std::vector<SettingValue> defaults = {{"gossip_listen", toml_text(Config().listen_gossip)},
                                        {"rpc_listen", toml_text(Config().listen_rpc)}};
  std::error_code error;
  if (std::filesystem::equivalent(config.secret_file, dirs_[i] + "/secret", error))
    defaults.emplace_back("secret_file", toml_text("secret"));
  TRY(set_.settings, with_settings(set_.settings, config.file, defaults));
  survey.root_key.clear();  // so that it is written to its new place
  return {};
}

Status DiskStore::begin_set() {
  set_.id = ClusterSecret::random().hex().substr(0, 32);
  set_.zone = is_word(host_name(), "-_.", 63) ? host_name() : "machine";
  for (size_t i = 0; i < size(); ++i)
    if (surveys_[i].settings && surveys_[i].error.empty()) return adopt_node(i);
  return {};
}

Result<Config> DiskStore::check_settings(const DiskSet& set) const {
  size_t named = 0;  // errors name the file that was edited
  for (size_t i = 0; i < size(); ++i)
    if (surveys_[i].settings == set.settings) named = i;
  TRY(const Config shared, parse_existing_config(set.settings, dirs_[named] + "/covey.toml"));
  Config member = shared;
  TRY_STATUS(apply_disk_label({set, 1}, member));
  // An absolute path would be right on one disk only.
  TRY(member, parse_existing_config(set.settings, dirs_[(named + 1) % size()] + "/covey.toml"));
  TRY_STATUS(apply_disk_label({set, 1}, member));
  return shared;
}

DiskSet DiskStore::plan() {
  DiskSet next = set_;
  assignments_ = assign_disks(surveys_, next);
  const auto check = [&](const std::string& text) -> Status {
    DiskSet changed = next;
    changed.settings = text;
    TRY_STATUS(check_settings(changed));
    return {};
  };
  next.settings = take_edited_settings(surveys_, set_, check, assignments_);
  return next;
}

Result<Config> DiskStore::open(const ChangeSettings& change_settings) {
  const std::vector<uint32_t> none(size());
  survey_all(none);
  const auto locked = std::ranges::count_if(surveys_, &DiskSurvey::is_locked);
  if (locked > 0 && 2 * locked >= std::ranges::count_if(surveys_, &DiskSurvey::has_node))
    return fail(ErrorCode::kAlreadyExists,
                std::ranges::find_if(surveys_, &DiskSurvey::is_locked)->error + "; stop it first");
  TRY(const std::optional<DiskSet> found, find_disk_set(surveys_));
  if (found) set_ = *found;
  is_stored_ = found.has_value();
  if (!found) {
    TRY_STATUS(begin_set());
  }
  const bool has_settings = found || !set_.disks.empty();
  DiskSet next = plan();
  // A directory that cannot be read might hold the store that the command line means.
  const bool needs_all = !found || !set_.is_created;
  for (const DiskAssignment& one : assignments_)
    if (needs_all && !one.error.empty()) return fail(ErrorCode::kInvalid, one.error);
  next.first_port = std::max<uint16_t>(next.first_port, 1);
  TRY(Config config, check_settings(next));
  TRY(next.settings,
      change_settings(config.file, has_settings ? std::optional(next.settings) : std::nullopt));
  TRY(config, check_settings(next));
  if (!found) next.first_port = free_port_block(parse_listen(config.listen_s3)->port);
  // A key that arrives through a pipe can be read only once, so this must precede the members.
  TRY_STATUS(seal_secrets(config.secrets(), ""));
  for (size_t i = 0; i < size() && !found; ++i) {
    TRY_STATUS(on_disk<void>(i, [dir = dirs_[i]] { return create_disk_dir(dir); }));
  }
  is_created_ = set_.is_created;
  write_all(std::move(next), none);
  for (const DiskAssignment& one : assignments_)
    if (needs_all && !one.error.empty()) return fail(ErrorCode::kIo, one.error);
  return config;
}

void DiskStore::refresh(const std::vector<uint32_t>& running) {
  survey_all(running);
  write_all(plan(), running);
}

// A disk that was absent during a forced rotation has an outdated secret, so the majority decides.
Result<SecretRing> DiskStore::current_secret(const std::string& key_source) {
  std::map<std::string, size_t> counts;
  Result<SecretRing> best = fail(ErrorCode::kNotFound, "no disk has the cluster secret");
  bool is_missing = true;
  for (size_t i = 0; i < size(); ++i) {
    if (!assignments_[i].error.empty() || !surveys_[i].has_secret) continue;
    is_missing = false;
    const SecretPlace place(dirs_[i] + "/secret", key_source);
    Result<SecretRing> ring = on_disk<SecretRing>(i, [place] { return load_secrets(place); });
    const size_t count = ring ? ++counts[secret_id(ring->use)] : 0;
    if (!best || count > counts[secret_id(best->use)]) best = std::move(ring);
  }
  if (is_missing && !is_created_) return SecretRing(ClusterSecret::random());
  return best;
}

// After a crash, a shared file that differs from its label counts as an edit. Files therefore
// precede a new label, except the first one, without which they would be another store's.
Status DiskStore::write_disk(size_t i) {
  DiskSurvey& survey = surveys_[i];
  const DiskLabel label{set_, assignments_[i].number};
  const bool keeps_settings = survey.settings == set_.settings;
  if (survey.label == label && keeps_settings && survey.root_key == set_.root_key &&
      survey.has_secret)
    return {};
  TRY(const Config config, check_settings(set_));
  const SecretPlace secret_place(dirs_[i] + "/secret", config.secret_file_key);
  std::optional<SecretRing> secret;
  if (!survey.has_secret) {
    TRY(secret, current_secret(config.secret_file_key));
  }
  // An adopted node has a label only in memory, and must stay as it is if none can be written.
  const bool is_first_label = !survey.label || !is_stored_;
  TRY_STATUS(on_disk<void>(i, [=, dir = dirs_[i], survey = survey]() -> Status {
    if (is_first_label) {
      TRY_STATUS(create_disk_dir(dir));
      TRY_STATUS(save_disk_label(dir, label));
      ::unlink((dir + kAllowInitFile).c_str());
    }
    if (secret) {
      TRY_STATUS(replace_secrets(secret_place, *secret));
    }
    if (!keeps_settings) {
      TRY_STATUS(replace_private(dir + "/covey.toml", label.set.settings));
    }
    if (survey.root_key != label.set.root_key) {
      TRY_STATUS(replace_private(dir + kRootKeyFile, label.set.root_key));
    }
    return is_first_label ? Status() : save_disk_label(dir, label);
  }));
  if (!survey.label) log_info("initialized {} as {}", dirs_[i], disk_name(label.number));
  survey.has_secret = true;
  return {};
}

void DiskStore::write_all(DiskSet next, const std::vector<uint32_t>& running) {
  next.is_created = is_created_;
  std::vector<size_t> order;
  for (size_t i = 0; i < size(); ++i) {
    const DiskSurvey& survey = surveys_[i];
    if (!assignments_[i].error.empty() || (running[i] != 0 && has_lost(i, running[i]))) continue;
    if (running[i] != 0 && !survey.settings) continue;  // an editor may be replacing the file
    if (survey.label && !survey.root_key.empty() && survey.root_key != survey.label->set.root_key)
      next.root_key = survey.root_key;
    // An adopted node needs its label before any other disk has one.
    order.insert(survey.label ? order.begin() : order.end(), i);
  }
  if (next != set_) ++next.generation;
  set_ = std::move(next);
  std::vector<DiskPlace> places;
  for (const size_t i : order) {
    const Status written = write_disk(i);
    if (written) places.push_back(surveys_[i].place);
    is_stored_ = is_stored_ || written;
    // A full disk still serves reads and deletes, as long as its settings are current.
    const DiskSurvey& survey = surveys_[i];
    const bool can_serve =
        is_stored_ && survey.label && survey.has_secret && survey.settings == set_.settings;
    if (!written && !can_serve) assignments_[i].error = written.error().message;
    if (!is_stored_) return;
  }
  if (std::exchange(remembered_, places) == places) return;
  if (const Status remembered = remember_places(places); !remembered)
    log_warn(
        "{}. Without that file or entries in /etc/fstab, a start with no disk mounted creates a "
        "new store; set XDG_STATE_HOME to a writable directory",
        remembered.error().message);
}

}  // namespace covey

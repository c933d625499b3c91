// DiskStore: the directories of a disk set, as the supervisor keeps them. It creates the set,
// initializes empty disks, and copies the shared files to all of them.
//
// A disk that hangs must not stop the others, so all file access runs on a thread with a deadline.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "box/disk_plan.h"
#include "peer/identity/secrets.h"

namespace covey {

class DiskStore {
 public:
  // Applies the command line to the text of covey.toml, which is nullopt for a new store.
  using ChangeSettings =
      std::function<Result<std::string>(const std::string& file, std::optional<std::string> text)>;

  // `dirs` are absolute.
  explicit DiskStore(std::vector<std::string> dirs);

  // Finds or creates the set, and returns its settings. It writes nothing before all checks have
  // passed. Errors: kInvalid, kAlreadyExists (another process serves it), kDenied, kIo.
  Result<Config> open(const ChangeSettings& change_settings);
  // Surveys the directories again. `running` has the number of the disk whose member runs in each
  // one, or 0. A directory is not initialized while a member runs in it.
  void refresh(const std::vector<uint32_t>& running);
  // Takes effect with the next refresh().
  void set_created() { is_created_ = true; }

  const DiskSet& set() const { return set_; }
  size_t size() const { return dirs_.size(); }
  const std::string& dir(size_t i) const { return dirs_[i]; }
  const DiskSurvey& survey(size_t i) const { return surveys_[i]; }
  const DiskAssignment& assignment(size_t i) const { return assignments_[i]; }
  // Whether the last survey got an answer, and it was not the label of this disk.
  bool has_lost(size_t i, uint32_t number) const;

 private:
  template <class T>
  Result<T> on_disk(size_t i, std::function<Result<T>()> work);
  void survey_all(const std::vector<uint32_t>& running);
  Status begin_set();
  Status adopt_node(size_t i);
  Result<Config> check_settings(const DiskSet& set) const;
  Result<SecretRing> current_secret(const std::string& key_source);
  DiskSet plan();
  Status write_disk(size_t i);
  void write_all(DiskSet next, const std::vector<uint32_t>& running);

  std::vector<std::string> dirs_;
  std::vector<std::shared_ptr<std::atomic<bool>>> is_busy_;  // a thread still works on it
  std::vector<DiskSurvey> surveys_;
  std::vector<DiskAssignment> assignments_;
  DiskSet set_;
  bool is_created_ = false;
  bool is_stored_ = false;             // at least one disk has a label
  std::vector<DiskPlace> remembered_;  // the last ones given to remember_places()
};

}  // namespace covey

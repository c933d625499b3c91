#include "tests/sim/sim_files.h"

#include <algorithm>

#include "base/core/check.h"

namespace covey {

std::string SimFiles::folder_of(const std::string& path) {
  size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

SimFiles::Entries SimFiles::copy(const Entries& entries) {
  Entries copies;
  for (const auto& [path, inode] : entries)
    copies[path] = std::make_shared<SimInode>(inode->copy());
  return copies;
}

std::shared_ptr<const SimFiles::Image> SimFiles::image() const {
  return std::make_shared<const Image>(Image{copy(entries_)});
}

void SimFiles::put_back(const Image& image) {
  entries_ = copy(image.entries);
  durable_entries_ = entries_;
  unsynced_.clear();
}

SimFiles::Folder SimFiles::copy_folder(const std::string& path) const {
  Folder files;
  for (const auto& [entry, inode] : entries_)
    if (folder_of(entry) == path) files[entry.substr(path.size() + 1)] = inode;
  return copy(files);
}

SimFiles::Folder SimFiles::take_folder(const std::string& path) {
  sync_folder(path, unsynced_.size());
  Folder files;
  for (const std::string& name : names_in(path)) {
    const std::string entry = path + "/" + name;
    files[name] = find(entry);
    entries_.erase(entry);
    durable_entries_.erase(entry);
  }
  folders_.erase(path);
  return files;
}

void SimFiles::put_folder(const std::string& path, const Folder& files) {
  make_folder(path);
  for (const auto& [name, inode] : files) change({"", path + "/" + name, inode});
  sync_folder(path, unsynced_.size());
}

SimFiles::InodeRef SimFiles::find(const std::string& path) const {
  auto it = entries_.find(path);
  return it == entries_.end() ? nullptr : it->second;
}

void SimFiles::apply(Entries& entries, const Change& change) {
  if (!change.gone.empty()) entries.erase(change.gone);
  if (!change.made.empty()) entries[change.made] = change.inode;
}

void SimFiles::change(Change change) {
  apply(entries_, change);
  unsynced_.push_back(std::move(change));
}

void SimFiles::sync_folder(const std::string& path, size_t covered) {
  std::vector<Change> rest;
  for (size_t i = 0; i < unsynced_.size(); ++i) {
    Change& change = unsynced_[i];
    bool here = (!change.gone.empty() && folder_of(change.gone) == path) ||
                (!change.made.empty() && folder_of(change.made) == path);
    if (here && i < covered)
      apply(durable_entries_, change);
    else
      rest.push_back(std::move(change));
  }
  unsynced_ = std::move(rest);
}

void SimFiles::make_folder(const std::string& path) {
  for (size_t at = path.find('/', 1); at != std::string::npos; at = path.find('/', at + 1))
    folders_.insert(path.substr(0, at));
  folders_.insert(path);
}

std::vector<std::string> SimFiles::names_in(const std::string& folder) const {
  std::set<std::string> names;
  std::string prefix = folder.empty() || folder.back() == '/' ? folder : folder + "/";
  auto add = [&](const std::string& entry) {
    if (entry.size() > prefix.size() && entry.starts_with(prefix))
      names.insert(entry.substr(prefix.size(), entry.find('/', prefix.size()) - prefix.size()));
  };
  for (auto& [entry, inode] : entries_) add(entry);
  for (const std::string& known : folders_) add(known);
  return {names.begin(), names.end()};
}

void SimFiles::lose_power(Rng* rng) {
  for (Change& change : unsynced_)
    if (rng && rng->chance(0.5)) apply(durable_entries_, change);
  unsynced_.clear();
  entries_ = durable_entries_;
  std::set<SimInode*> seen;
  for (auto& [path, inode] : entries_)
    if (seen.insert(inode.get()).second) inode->crash(rng);
}

void SimFiles::clear() {
  entries_.clear();
  durable_entries_.clear();
  folders_ = {"", "/", "."};
}

void SimFiles::flip_bit(const std::string& path, uint64_t offset, uint8_t bit) {
  CHECK(exists(path));
  entries_[path]->flip_bit(offset, bit);
}

void SimFiles::cut_file(const std::string& path, uint64_t size) {
  CHECK(exists(path));
  entries_[path]->cut(size);
}

uint64_t SimFiles::file_size(const std::string& path) const {
  InodeRef inode = find(path);
  return inode ? inode->size() : 0;
}

uint64_t SimFiles::written_bytes(const std::string& path) const {
  InodeRef inode = find(path);
  return inode ? inode->written_bytes() : 0;
}

std::string SimFiles::content(const std::string& path, uint64_t offset, size_t size_bytes) const {
  InodeRef inode = find(path);
  if (!inode || offset >= inode->size()) return "";
  return inode->read(offset, std::min<uint64_t>(size_bytes, inode->size() - offset));
}

std::vector<std::string> SimFiles::paths() const {
  std::vector<std::string> out;
  for (auto& [path, inode] : entries_) out.push_back(path);
  return out;
}

uint64_t SimFiles::used_bytes() const {
  uint64_t sum = 0;
  for (auto& [path, inode] : entries_) sum += inode->size();
  return sum;
}

}  // namespace covey

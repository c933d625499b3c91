#include "tests/sim/sim_inode.h"

#include <algorithm>
#include <cstring>

#include "base/core/check.h"

namespace covey {

std::string SimInode::read(uint64_t offset, size_t size_bytes) const {
  if (offset >= size_) return {};
  std::string out(std::min<uint64_t>(size_bytes, size_ - offset), '\0');
  for (size_t done = 0; done < out.size();) {
    uint64_t at = offset + done;
    size_t inside = at % kSimSectorBytes;
    size_t n = std::min(kSimSectorBytes - inside, out.size() - done);
    auto sector = sectors_.find(at / kSimSectorBytes);
    if (sector != sectors_.end()) std::memcpy(out.data() + done, sector->second.data() + inside, n);
    done += n;
  }
  return out;
}

void SimInode::write_sector(uint64_t index, const Sector& bytes, uint64_t number) {
  auto [sector, fresh] = sectors_.try_emplace(index, Sector{});
  older_[index].push_back({sector->second, number});
  sector->second = bytes;
}

void SimInode::set_size(uint64_t size, uint64_t number) {
  if (size == size_) return;
  if (size < size_) {  // what is cut off reads as zeros should the file grow again
    std::vector<uint64_t> cut;
    for (auto& [index, bytes] : sectors_)
      if ((index + 1) * kSimSectorBytes > size) cut.push_back(index);
    for (uint64_t index : cut) {
      Sector bytes = sectors_[index];
      size_t keep = index * kSimSectorBytes < size ? size - index * kSimSectorBytes : 0;
      std::fill(bytes.begin() + keep, bytes.end(), '\0');
      write_sector(index, bytes, number);
    }
  }
  older_sizes_.emplace_back(size_, number);
  size_ = size;
}

void SimInode::write(uint64_t offset, std::string_view bytes, uint64_t number) {
  for (size_t done = 0; done < bytes.size();) {
    uint64_t at = offset + done;
    size_t inside = at % kSimSectorBytes;
    size_t n = std::min(kSimSectorBytes - inside, bytes.size() - done);
    uint64_t index = at / kSimSectorBytes;
    auto old = sectors_.find(index);
    Sector sector = old == sectors_.end() ? Sector{} : old->second;
    std::memcpy(sector.data() + inside, bytes.data() + done, n);
    write_sector(index, sector, number);
    done += n;
  }
  set_size(std::max(size_, offset + bytes.size()), number);
}

void SimInode::make_durable(uint64_t number) {
  for (auto it = older_.begin(); it != older_.end();) {
    // Up to the last write that reached the disk; those before it do not matter any more.
    auto last = std::find_if(it->second.rbegin(), it->second.rend(),
                             [&](const OldVersion& old) { return old.replaced_by <= number; });
    it->second.erase(it->second.begin(), last.base());
    it = it->second.empty() ? older_.erase(it) : std::next(it);
  }
  std::erase_if(older_sizes_, [&](auto& old) { return old.second <= number; });
}

void SimInode::forsake(uint64_t number) {
  for (auto& [index, versions] : older_)
    for (OldVersion& old : versions)
      if (old.replaced_by <= number) old.replaced_by = UINT64_MAX;
}

void SimInode::crash(Rng* rng) {
  for (auto& [index, versions] : older_) {
    size_t pick = rng ? rng->below(versions.size() + 1) : 0;
    if (pick < versions.size()) sectors_[index] = versions[pick].bytes;
  }
  older_.clear();
  if (!older_sizes_.empty()) {
    size_t pick = rng ? rng->below(older_sizes_.size() + 1) : 0;
    if (pick < older_sizes_.size()) size_ = older_sizes_[pick].first;
  }
  older_sizes_.clear();
  uint64_t end = (size_ + kSimSectorBytes - 1) / kSimSectorBytes;
  std::erase_if(sectors_, [&](auto& sector) { return sector.first >= end; });
  if (size_t tail = size_ % kSimSectorBytes; tail && sectors_.contains(end - 1)) {
    Sector& last = sectors_[end - 1];
    std::fill(last.begin() + static_cast<std::ptrdiff_t>(tail), last.end(), '\0');
  }
}

uint64_t SimInode::written_bytes() const {
  uint64_t end = 0;
  for (auto& [index, sector] : sectors_) end = std::max(end, (index + 1) * kSimSectorBytes);
  return std::min(end, size_);
}

SimInode SimInode::copy() const {
  SimInode made;
  made.size_ = size_;
  made.sectors_ = sectors_;
  return made;
}

void SimInode::flip_bit(uint64_t offset, uint8_t bit) {
  CHECK(offset < size_);
  Sector& sector = sectors_.try_emplace(offset / kSimSectorBytes).first->second;
  sector[offset % kSimSectorBytes] ^= static_cast<char>(1u << (bit % 8));
}

void SimInode::cut(uint64_t size) {
  if (size >= size_) return;
  set_size(size, 0);  // as old as can be: no crash brings it back
  make_durable(0);
  older_.erase(older_.lower_bound(size / kSimSectorBytes), older_.end());
  older_sizes_.clear();
}

}  // namespace covey

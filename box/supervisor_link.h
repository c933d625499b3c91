// SupervisorLink: what the members of a disk set inherit from their supervisor. All of them accept
// connections from the same sockets, so a member that dies or hangs gets no new clients.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"

namespace covey {

// One directory, as the supervisor last saw it.
struct DiskState {
  std::string name;  // of its member; empty: it has none
  std::string path;
  std::string device;  // empty: not in use
  std::string error;   // why no member runs there; empty: one does
  bool is_listed = true;
};

class SupervisorLink {
 public:
  // For the supervisor. The sockets are bound, and the first member that is ready listens on them.
  // Errors: kUnavailable.
  Status open(const Config& config);
  void close_sockets();
  void publish(const std::vector<DiskState>& states);
  void set_store(uint32_t disks, bool is_new) { disks_ = disks, is_new_ = is_new; }

  // Whether a member has opened the S3 port.
  bool is_serving() const;

  // For members.
  const std::vector<int>& s3_sockets() const { return s3_sockets_; }
  const std::vector<int>& console_sockets() const { return console_sockets_; }
  uint32_t disks() const { return disks_; }
  bool is_new() const { return is_new_; }
  // True for one process at a time, until that process ends.
  bool try_lock() const;
  const std::vector<DiskState>& states();
  void request_reload() const;

 private:
  std::vector<int> s3_sockets_, console_sockets_;
  int shared_file_ = -1;  // in memory; holds the states and the lock
  std::string published_;
  std::vector<DiskState> states_;
  uint32_t disks_ = 0;
  bool is_new_ = false;
};

}  // namespace covey

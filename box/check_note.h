// CheckNote: decides whether a start checks all of the metadata before it serves. A large file is
// checked as it is read instead, unless there is reason to doubt it (adr/0001-absence.md).
//
// The note is the file `unchecked` in meta_dir. Blocks.
#pragma once

#include <string>

namespace covey {

class CheckNote {
 public:
  explicit CheckNote(std::string meta_dir) : meta_dir_(std::move(meta_dir)) {}

  // False: the start has to check everything first.
  bool begin_unchecked();
  // Everything was checked, or the node stops in order.
  void end();
  // The next start checks everything first.
  void found_damage();

 private:
  std::string path() const { return meta_dir_ + "/unchecked"; }

  std::string meta_dir_;
  bool damaged_ = false;
};

}  // namespace covey

// What a holder knows of keys: the state that a quorum reported, or that it wrote itself, under its
// ballot. Good as long as the ballot is held.
#pragma once

#include <list>
#include <string>
#include <unordered_map>

#include "store/register/entry.h"

namespace covey {

inline constexpr size_t kLearntKeysMax = 8192;

struct KeyState {
  bool present = false;
  Entry entry;
  bool chosen = false;     // committed, or a full quorum reported its rank
  bool on_quorum = false;  // a quorum reported its rank; a full one, unless it is committed
  Rank floor;
  Ballot ballot;  // under which it was learnt
  NodeId from;    // of a state in doubt: a replica that has it
  // What goes along when it is sent again: of a state in doubt, the rows it was accepted with.
  Companions companions;
  // Only the holder's own replica has said this. A row that is made from it needs it as a guard.
  std::optional<KeySummary> unconfirmed;
};

// Of a row that was chosen under a held ballot.
inline KeyState state_after(Entry entry) {
  KeyState state;
  state.present = state.chosen = true;
  state.ballot = entry.rank.ballot;
  state.entry = std::move(entry);
  return state;
}

// The states of the keys that were written last.
class LearntStates {
 public:
  void keep(const std::string& store_key, KeyState state);
  // nullptr: not known under this ballot. Borrowed until the next call.
  const KeyState* find(const std::string& store_key, const Ballot& ballot) const;
  void forget(const std::string& store_key);
  void clear();
  size_t size() const { return states_.size(); }

 private:
  struct Learnt {
    KeyState state;
    std::list<std::string>::iterator age;
  };
  std::unordered_map<std::string, Learnt> states_;
  std::list<std::string> ages_;  // newest first
};

}  // namespace covey

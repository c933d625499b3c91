// RecentRows: small or missing rows that were lately looked up in one state of LMDB. Every write
// asks for the same few, such as its bucket's fence and its partition's promise.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey {

class RecentRows {
 public:
  using Value = std::optional<std::string>;  // nullopt: there is no such row

  // Null: it is not known in this state.
  const Value* find(const std::shared_ptr<const void>& state, std::string_view key) {
    if (state_.owner_before(state) || state.owner_before(state_)) state_ = state, ++states_;
    const Slot& slot = slot_of(key);
    return slot.state == states_ && slot.key == key ? &slot.value : nullptr;
  }
  // In the state of the last find().
  void keep(std::string_view key, const Value& value) {
    if (value && value->size() > kValueBytesMax) return;
    Slot& slot = slot_of(key);
    slot.state = states_, slot.key = key, slot.value = value;
  }

 private:
  static constexpr size_t kSlots = 256, kValueBytesMax = 64;
  struct Slot {
    uint64_t state = 0;
    std::string key;
    Value value;
  };
  Slot& slot_of(std::string_view key) {
    return slots_[std::hash<std::string_view>()(key) % kSlots];
  }

  std::weak_ptr<const void> state_;  // weak: an old state keeps LMDB from using free pages
  uint64_t states_ = 0;
  std::array<Slot, kSlots> slots_;
};

}  // namespace covey

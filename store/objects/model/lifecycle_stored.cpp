// The stored form of the rules: the format (u8), then members in their order. Numbers are varints,
// times u64 (milliseconds since 1970), texts and lists begin with their length, and what may be
// absent with a byte that says whether it is there.
#include <concepts>
#include <type_traits>

#include "base/core/codec.h"
#include "store/objects/model/lifecycle.h"

namespace covey {
namespace {

constexpr uint8_t kFormat = 1;

template <class T, class Structure>
concept Is = std::same_as<std::remove_const_t<T>, Structure>;

// ---- what the structures consist of, in their order on disk

template <class Pass, Is<LifecycleFilter> T>
void members(Pass& pass, T& of) {
  pass.one(of.form), pass.one(of.prefix), pass.one(of.tags);
  pass.one(of.larger_than), pass.one(of.smaller_than);
}
template <class Pass, Is<LifecycleTransition> T>
void members(Pass& pass, T& of) {
  pass.one(of.storage_class), pass.one(of.days), pass.one(of.date), pass.one(of.keep);
}
template <class Pass, Is<LifecycleRule> T>
void members(Pass& pass, T& of) {
  pass.one(of.id), pass.one(of.enabled), pass.one(of.filter);
  pass.one(of.expire_days), pass.one(of.expire_date), pass.one(of.expire_lone_markers);
  pass.one(of.expire_past_days), pass.one(of.keep_past), pass.one(of.abort_uploads_days);
  pass.one(of.transitions), pass.one(of.past_transitions);
}
template <class Pass, Is<Lifecycle> T>
void members(Pass& pass, T& of) {
  pass.one(of.minimum_size), pass.one(of.rules);
}

// ---- writing and reading one

struct Saving {
  Writer& w;
  void one(const std::string& text) { w.bytes(text); }
  void one(const uint32_t& number) { w.varint(number); }
  void one(const uint64_t& number) { w.varint(number); }
  void one(const bool& flag) { w.u8(flag ? 1 : 0); }
  void one(const WallTime& time) { w.u64(static_cast<uint64_t>(time.ms)); }
  void one(const LifecycleFilter::Form& form) { w.u8(static_cast<uint8_t>(form)); }
  void one(const std::pair<std::string, std::string>& tag) { one(tag.first), one(tag.second); }
  template <class T>
  void one(const std::optional<T>& value) {
    one(value.has_value());
    if (value) one(*value);
  }
  template <class T>
  void one(const std::vector<T>& list) {
    w.varint(list.size());
    for (const T& each : list) one(each);
  }
  template <class T>
  void one(const T& structure) {
    members(*this, structure);
  }
};

struct Loading {
  Reader& r;
  void one(std::string& text) { text = r.bytes(); }
  void one(uint32_t& number) { number = static_cast<uint32_t>(r.varint()); }
  void one(uint64_t& number) { number = r.varint(); }
  void one(bool& flag) { flag = r.u8() != 0; }
  void one(WallTime& time) { time.ms = static_cast<int64_t>(r.u64()); }
  void one(LifecycleFilter::Form& form) { form = static_cast<LifecycleFilter::Form>(r.u8()); }
  void one(std::pair<std::string, std::string>& tag) { one(tag.first), one(tag.second); }
  template <class T>
  void one(std::optional<T>& value) {
    if (r.u8() != 0) one(value.emplace());
  }
  template <class T>
  void one(std::vector<T>& list) {
    const uint64_t size = r.varint();
    for (uint64_t i = 0; i < size && r.ok(); ++i) one(list.emplace_back());
  }
  template <class T>
  void one(T& structure) {
    members(*this, structure);
  }
};

}  // namespace

std::string save_lifecycle(const Lifecycle& lifecycle) {
  std::string stored;
  Writer w(stored);
  w.u8(kFormat);
  Saving saving{w};
  saving.one(lifecycle);
  return stored;
}

Lifecycle load_lifecycle(std::string_view stored) {
  Lifecycle lifecycle;
  Reader r(stored);
  if (r.u8() != kFormat) return {};
  Loading loading{r};
  loading.one(lifecycle);
  if (!r.done()) return {};
  return lifecycle;
}

}  // namespace covey

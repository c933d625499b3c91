// Writer and Reader for fixed binary formats (journal, segments, ranks, keys). Little-endian unless
// named _be; big-endian integers make keys sort like their numbers. Reader never reads past its
// input: after the first short read every call returns zero and ok() is false.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace covey {

static_assert(std::endian::native == std::endian::little);

class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  void u8(uint8_t v) { out_.push_back(static_cast<char>(v)); }
  void u16(uint16_t v) { little(v, 2); }
  void u32(uint32_t v) { little(v, 4); }
  void u64(uint64_t v) { little(v, 8); }
  void u16_be(uint16_t v) { big(v, 2); }
  void u32_be(uint32_t v) { big(v, 4); }
  void u64_be(uint64_t v) { big(v, 8); }
  void varint(uint64_t v) {
    for (; v >= 0x80; v >>= 7) u8(static_cast<uint8_t>(v | 0x80));
    u8(static_cast<uint8_t>(v));
  }
  void raw(std::string_view bytes) { out_.append(bytes); }
  // A varint length, then the bytes.
  void bytes(std::string_view b) { varint(b.size()), raw(b); }

 private:
  void little(uint64_t v, int n) {
    out_.append(reinterpret_cast<const char*>(&v), static_cast<size_t>(n));
  }
  void big(uint64_t v, int n) { little(__builtin_bswap64(v << (64 - 8 * n)), n); }
  std::string& out_;
};

class Reader {
 public:
  explicit Reader(std::string_view in) : in_(in) {}

  uint8_t u8() {
    if (in_.empty()) return bad(), 0;
    const auto byte = static_cast<uint8_t>(in_.front());
    in_.remove_prefix(1);
    return byte;
  }
  uint16_t u16() { return little<uint16_t>(); }
  uint32_t u32() { return little<uint32_t>(); }
  uint64_t u64() { return little<uint64_t>(); }
  uint16_t u16_be() { return __builtin_bswap16(u16()); }
  uint32_t u32_be() { return __builtin_bswap32(u32()); }
  uint64_t u64_be() { return __builtin_bswap64(u64()); }
  uint64_t varint() {
    uint64_t value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      uint8_t byte = u8();
      value |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (!(byte & 0x80)) return value;
    }
    return bad(), 0;
  }
  // The next n bytes, borrowed from the input.
  std::string_view raw(size_t n) {
    if (n > in_.size()) return bad(), std::string_view();
    std::string_view out = in_.substr(0, n);
    in_.remove_prefix(n);
    return out;
  }
  std::string_view bytes() {
    uint64_t n = varint();
    return n > in_.size() ? (bad(), std::string_view()) : raw(static_cast<size_t>(n));
  }

  bool ok() const { return ok_; }
  // All input was read and nothing was missing.
  bool done() const { return ok_ && in_.empty(); }
  std::string_view rest() const { return in_; }

 private:
  void bad() { ok_ = false, in_ = {}; }
  template <class T>
  T little() {
    T v = 0;
    if (in_.size() < sizeof v) return bad(), v;
    std::memcpy(&v, in_.data(), sizeof v);
    in_.remove_prefix(sizeof v);
    return v;
  }
  std::string_view in_;
  bool ok_ = true;
};

}  // namespace covey

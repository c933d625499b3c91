// without counters: u64 session | u64 sequence
// with counters:    u64 session | counters | u8 length of both | u64 0 | u64 sequence
#include "cluster/amnesia/trailer.h"

#include "base/core/codec.h"

namespace covey {
namespace {

constexpr size_t kPlainTrailerBytes = 16;

}  // namespace

void put_trailer(std::string& head, const Trailer& trailer) {
  const size_t begin = head.size();
  Writer w(head);
  w.u64(trailer.session);
  if (const auto& counters = trailer.counters) {
    w.varint(counters->recoveries), w.varint(counters->received), w.varint(counters->stored);
    w.u8(counters->in_order ? 1 : 0);
    w.u64(counters->your_session);
    w.varint(counters->your_sequence), w.varint(counters->your_received);
    w.u8(static_cast<uint8_t>(head.size() - begin));
    w.u64(0);
  }
  w.u64(trailer.sequence);
}

std::optional<Trailer> take_trailer(std::string& head) {
  if (head.size() < kPlainTrailerBytes) return std::nullopt;
  size_t begin = head.size() - kPlainTrailerBytes;
  Reader end(std::string_view(head).substr(begin));
  Trailer trailer{end.u64(), end.u64()};
  if (trailer.session == 0) {
    const size_t length = begin == 0 ? 0 : static_cast<uint8_t>(head[--begin]);
    if (length > begin) return std::nullopt;
    begin -= length;
    Reader r(std::string_view(head).substr(begin, length));
    trailer.session = r.u64();
    trailer.counters = {static_cast<uint32_t>(r.varint()),
                        r.varint(),
                        r.varint(),
                        r.u8() != 0,
                        r.u64(),
                        r.varint(),
                        r.varint()};
    if (!r.ok() || trailer.session == 0) return std::nullopt;
  }
  head.resize(begin);
  return trailer;
}

}  // namespace covey

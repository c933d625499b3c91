// A message can take a hundred times its bytes in memory: an empty field of two bytes may be a
// whole row. What others send is counted before it is parsed.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <string_view>

#include "base/core/codec.h"

namespace covey {

// Takes the fields of the encoded message, and of those within it, off `budget`. A message counts
// as four, and packed numbers as their bytes. False: the budget is used up, or it does not decode.
// REQUIRES: the type does not contain itself.
inline bool count_fields(std::string_view bytes, const google::protobuf::Descriptor& type,
                         size_t& budget) {
  using Field = google::protobuf::FieldDescriptor;
  Reader r(bytes);
  while (r.ok() && !r.done()) {
    const uint64_t tag = r.varint();
    const Field* field = type.FindFieldByNumber(static_cast<int>(tag >> 3));
    const bool message = field && field->type() == Field::TYPE_MESSAGE;
    size_t cost = message ? 4 : 1;
    switch (tag & 7) {
      case 0: r.varint(); break;
      case 1: r.raw(8); break;
      case 5: r.raw(4); break;
      case 2: {
        const std::string_view inner = r.bytes();
        if (field && field->is_packable()) cost += inner.size();
        if (message && !count_fields(inner, *field->message_type(), budget)) return false;
        break;
      }
      default: return false;
    }
    if (cost > budget) return false;
    budget -= cost;
  }
  return r.ok();
}

}  // namespace covey

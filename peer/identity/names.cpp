#include "peer/identity/names.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/text.h"

namespace covey {
namespace {

constexpr size_t kNumbersMax = 10'000;

// As find_node() does, people do not tell "Pi" from "pi".
bool same(std::string_view a, std::string_view b) {
  auto low = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [&](char x, char y) { return low(x) == low(y); });
}

// "pi" -> "pi-2", "pi-2" -> "pi-3".
std::string next_name(const std::string& name) {
  size_t dash = name.rfind('-');
  size_t number = 1;
  std::string stem = name;
  if (dash != std::string::npos && dash > 0) {
    const auto found = parse_number<size_t>(name.substr(dash + 1));
    if (found && *found < kNumbersMax) number = *found, stem.resize(dash);
  }
  std::string tail = "-" + std::to_string(number + 1);
  return stem.substr(0, kNodeNameBytesMax - tail.size()) + tail;
}

}  // namespace

bool Names::kept_for_another(std::string_view name, const std::string& box) const {
  return std::any_of(given_.begin(), given_.end(), [&](const Given& given) {
    return given.box != box && same(given.name.name, name);
  });
}

GivenName Names::give(const NameRequest& wish, const std::vector<NameHolder>& holders,
                      TimePoint now) {
  // A box keeps its id from one command to the next.
  const std::string box = wish.node.is_zero() ? wish.box : wish.node.hex();
  auto holder_of = [&](const std::string& name) {
    auto at = std::find_if(holders.begin(), holders.end(), [&](const NameHolder& holder) {
      return holder.node != wish.node && same(holder.name, name);
    });
    return at == holders.end() ? nullptr : &*at;
  };
  for (const Given& given : given_) {
    // A box that has joined under that name and was wiped since is judged anew.
    const bool unused = given.name.why == GivenName::Why::kHeir || !holder_of(given.name.name);
    if (given.box == box && given.wished == wish.name && given.until > now && unused)
      return given.name;
  }
  std::erase_if(given_, [&](const Given& old) { return old.until <= now || old.box == box; });
  GivenName out;
  out.name = wish.name.substr(0, kNodeNameBytesMax);
  const bool own = std::any_of(holders.begin(), holders.end(), [&](const NameHolder& holder) {
    return holder.node == wish.node && same(holder.name, out.name);
  });
  if (own) return out;
  const NameHolder* holder = holder_of(out.name);
  if (holder && holder->silent) {
    out.silent_s = static_cast<uint32_t>(*holder->silent / std::chrono::seconds(1));
    const bool gone = wish.exact && *holder->silent >= heir_after_;
    const bool same_box = holder->host == wish.host && (wish.exact || !holder->behind_router);
    if (gone || same_box) out.why = GivenName::Why::kHeir;
  }
  if ((holder && out.why != GivenName::Why::kHeir) || kept_for_another(out.name, box)) {
    out.why = GivenName::Why::kTaken;
    for (size_t i = 0; i < kNumbersMax; ++i) {
      out.name = next_name(out.name);
      if (!holder_of(out.name) && !kept_for_another(out.name, box)) break;
    }
    if (wish.exact) return out;
  }
  if (given_.size() >= kNamesGivenMax) given_.erase(given_.begin());
  given_.push_back({out, wish.name, box, now + kNameKeptFor});
  return out;
}

std::string encode(const NameRequest& wish) {
  std::string bytes;
  Writer writer(bytes);
  writer.bytes(wish.name);
  writer.u8(wish.exact);
  writer.raw(wish.node.view());
  writer.bytes(wish.box);
  writer.bytes(wish.host);
  return bytes;
}

std::string encode(const GivenName& name) {
  std::string bytes;
  Writer writer(bytes);
  writer.bytes(name.name);
  writer.u8(static_cast<uint8_t>(name.why));
  writer.u32(name.silent_s);
  return bytes;
}

Result<NameRequest> decode_name_request(std::string_view bytes) {
  Reader reader(bytes);
  NameRequest wish;
  wish.name = std::string(reader.bytes());
  wish.exact = reader.u8() != 0;
  if (auto node = NodeId::from_bytes(reader.raw(NodeId::kSize))) wish.node = NodeId{*node};
  wish.box = std::string(reader.bytes());
  wish.host = std::string(reader.bytes());
  if (!reader.done() || wish.name.empty())
    return fail(ErrorCode::kInvalid, "cannot decode a node name request");
  return wish;
}

Result<GivenName> decode_given_name(std::string_view bytes) {
  Reader reader(bytes);
  GivenName name;
  name.name = std::string(reader.bytes());
  const uint8_t why = reader.u8();
  name.silent_s = reader.u32();
  if (!reader.done() || name.name.empty() || why > static_cast<uint8_t>(GivenName::Why::kTaken))
    return fail(ErrorCode::kInvalid, "cannot decode a node name response");
  name.why = static_cast<GivenName::Why>(why);
  return name;
}

}  // namespace covey

#include "cluster/members/peer_list.h"

#include <unistd.h>

#include <utility>

#include "base/core/log.h"
#include "base/core/text.h"
#include "base/os/saved_text.h"
#include "peer/identity/private_file.h"

namespace covey {

Status PeerList::load() {
  constexpr size_t kFileBytesMax = 64 << 10;
  if (::access(path_.c_str(), F_OK) != 0) return {};
  TRY(const std::string text, read_saved_text(path_, kFileBytesMax));
  for (std::string_view rest = text; !rest.empty();)
    if (const auto name = trim_blanks(take_item(rest, '\n')); !name.empty())
      names_.emplace_back(name);
  return {};
}

Task<void> PeerList::update(Pool& pool, std::shared_ptr<const LayoutState> layout, NodeId self) {
  if (!layout || layout->joint()) co_return;
  // A node that has lost its volume, or is evicted, keeps the list until it is a member again.
  const bool is_member = layout->current.find(self) != nullptr;
  if (!is_member && (!layout->has_departed(self) || layout->is_evicted(self))) co_return;
  std::vector<std::string> names;
  for (const Member& member : layout->current.members)
    if (is_member && member.id != self) names.push_back(member.name);
  if (names == names_) co_return;
  auto save = [path = path_, text = joined(names, "\n") + "\n"] {
    return replace_private(path, text);
  };
  const Status saved = co_await pool.run(std::move(save));
  if (saved) names_ = std::move(names);
  if (!saved && !std::exchange(warned_, true))
    log_warn(
        "{}. Without that file, this node will create a second cluster if it loses its "
        "directories. To prevent this, set `seeds` on this node or COVEY_PEERS on all nodes",
        saved.error().message);
}

}  // namespace covey

#include "cluster/layout/own_address.h"

#include <algorithm>

#include "store/meta/node_rows.h"

namespace covey {

bool OwnAddress::look(const std::vector<std::string>& now) {
  // A box without a network, or one that may not ask, learns nothing.
  const bool blind = std::all_of(now.begin(), now.end(), [](const std::string& host) {
    return host.starts_with("127.") || host == "::1";
  });
  if (advertise_.empty() || blind) return false;
  const bool here = std::find(now.begin(), now.end(), advertise_) != now.end();
  if (here) had_ = advertise_;
  const bool before = outdated_;
  outdated_ = !here && had_ == advertise_;
  return outdated_ != before;
}

Result<std::string> load_kept_address(Kv& kv) {
  TRY(auto stored, kv.get(node_row_key(kOwnAddressRow)));
  return stored ? std::move(stored->bytes) : std::string();
}

Task<Status> save_kept_address(Kv& kv, std::string address) {
  WriteBatch batch;
  batch.put(node_row_key(kOwnAddressRow), std::move(address));
  batch.use_reserve();  // as the others' addresses
  co_return co_await kv.write(std::move(batch));
}

}  // namespace covey

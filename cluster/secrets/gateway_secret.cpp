#include "cluster/secrets/gateway_secret.h"

#include <algorithm>

#include "base/core/log.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kGatewayAsksMax = 16;        // addresses at a time
constexpr size_t kGatewayDatagramsMax = 256;  // between two looks

}  // namespace

bool GatewaySecret::hears_majority() const {
  const Replicas members = all_members(deps_.topology);
  std::vector<NodeId> heard;
  const Gossip::Members seen = deps_.gossip.members();
  for (const MemberView& node : *seen)
    if (node.state == MemberState::kAlive) heard.push_back(node.id);
  return is_majority(members.sets.current, heard);
}

void GatewaySecret::look(const std::vector<Address>& seeds) {
  opened_ = 0;
  asked_.reset();
  if (!deps_.topology.layout() || !deps_.topology.is_gateway() || hears_majority()) return;
  asked_ = new_gateway_request(deps_.identity.id, deps_.secrets.use);
  for (size_t i = 0; i < std::min(seeds.size(), kGatewayAsksMax); ++i)
    deps_.gossip.gossip().ask_unsealed(seeds[i], encode(*asked_));
}

void GatewaySecret::hear(const Address& from, const std::string& datagram) {
  const auto layout = deps_.topology.layout();
  if (!layout || opened_ >= kGatewayDatagramsMax) return;
  if (asked_) {
    ++opened_;
    const auto granted = read_granted_secret(deps_.identity, *asked_, datagram);
    if (!granted || layout->member(granted->member) == nullptr) return;
    asked_.reset();
    deps_.take(granted->secret);
    return;
  }
  const std::optional<GatewayRequest> request = read_gateway_request(datagram);
  const GatewayNode* gateway = request ? layout->gateway(request->gateway) : nullptr;
  if (gateway == nullptr || layout->member(deps_.identity.id) == nullptr) return;
  for (const ClusterSecret& secret : deps_.secrets.accepted())
    if (secret_id(secret) == request->secret_id) return;
  // A member that is cut off may be the one with the old secret, or with an old list of gateways.
  if (!hears_majority()) return;
  ++opened_;
  log_info("gateway {} missed a secret rotation; sending it the current cluster secret",
           gateway->name);
  deps_.gossip.gossip().send_unsealed(from,
                                      grant_secret(deps_.identity, *request, deps_.secrets.use));
}

}  // namespace covey

#include "cluster/members/own_meta.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/os/address.h"
#include "base/os/interfaces.h"
#include "config/own_addresses.h"
#include "proto/protocol.h"
#include "report/version.h"

namespace covey {

Status OwnMeta::load(Kv& kv) {
  kv_ = &kv;
  TRY(kept_, load_kept_address(kv));
  const auto is_numeric = [](const std::string& host) {
    return to_sockaddr({host, 0}).has_value();
  };
  const auto numeric = std::ranges::find_if(config_.advertise, is_numeric);
  address_ = OwnAddress(numeric == config_.advertise.end() ? "" : *numeric, kept_);
  (void)look();
  first_places_ = places().value_or(std::vector<Address>());
  return {};
}

MemberMeta OwnMeta::meta() const {
  auto told = [this](const std::string& listen) {
    Address address = *parse_listen(listen);
    if (std::string host = address_.advertised(); !host.empty()) address.host = std::move(host);
    return address;
  };
  MemberMeta meta;
  meta.name = config_.name;
  meta.zone = config_.zone;
  meta.role = config_.role;
  meta.version = kCoveyVersion;
  meta.level = kClusterLevel;
  meta.gossip = told(config_.listen_gossip);
  meta.rpc = told(config_.listen_rpc);
  meta.s3 = told(config_.listen_s3);
  meta.hosts = hosts_;
  meta.capacity_bytes = capacity_bytes_;
  meta.free_bytes = free_bytes_;
  return meta;
}

void OwnMeta::set_space(uint64_t capacity_bytes, uint64_t free_bytes) {
  capacity_bytes_ = capacity_bytes, free_bytes_ = free_bytes;
}

// An `advertise` that does not hold any more is not told any more.
bool OwnMeta::look() {
  const bool outdated = address_.look(all_hosts());
  const std::vector<std::string> before = std::exchange(hosts_, find_hosts());
  return outdated || hosts_ != before;
}

std::vector<std::string> OwnMeta::advertised() const {
  std::vector<std::string> hosts = config_.advertise;
  if (address_.outdated()) std::erase(hosts, address_.advertise());
  return hosts;
}

// An operator who names an address of the box has chosen a network, such as a VPN. Else the box's
// own addresses let its neighbours reach it without the router.
std::vector<std::string> OwnMeta::find_hosts() const {
  std::vector<std::string> hosts = advertised();
  const std::vector<std::string> own = all_hosts();
  const bool chosen = std::ranges::find_first_of(hosts, own) != hosts.end();
  if (!chosen && unspecified(parse_listen(config_.listen_rpc)->host)) {
    hosts.clear();
    for (Address& place : places().value_or(std::vector<Address>()))
      hosts.push_back(std::move(place.host));
  }
  std::erase(hosts, address_.advertised());
  if (hosts.size() > kMemberHostsMax) hosts.resize(kMemberHostsMax);
  return hosts;
}

Task<Status> OwnMeta::save() {
  if (address_.kept() == kept_) co_return Status();
  std::string kept = address_.kept();
  CO_TRY_STATUS(co_await save_kept_address(*kv_, kept));
  kept_ = std::move(kept);
  co_return Status();
}

Result<std::vector<Address>> OwnMeta::places() const {
  Config told = config_;
  told.advertise = advertised();
  return own_addresses(told);
}

bool OwnMeta::has_moved() const {
  return places().value_or(std::vector<Address>()) != first_places_;
}

std::vector<Problem> OwnMeta::problems() const {
  if (!address_.outdated()) return {};
  Problem problem;
  problem.kind = "advertise-outdated", problem.node = config_.name;
  problem.what =
      fmt::format("node {}: `advertise` is set to {}, but the machine's address has changed",
                  config_.name, address_.advertise());
  problem.over = "node " + config_.name + ": `advertise` matches the machine's address again";
  problem.means =
      "the node no longer advertises the old address; the other nodes have discovered the new one";
  problem.next = {fmt::format(
      "on {}, correct or remove the setting in {}, then restart the node: systemctl restart covey",
      config_.name, config_.file)};
  return {problem};
}

}  // namespace covey

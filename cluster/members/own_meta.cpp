#include "cluster/members/own_meta.h"

#include <fmt/format.h>

#include "base/os/interfaces.h"
#include "config/own_addresses.h"
#include "proto/protocol.h"
#include "report/version.h"

namespace covey {

Status OwnMeta::load(Kv& kv) {
  kv_ = &kv;
  TRY(kept_, load_kept_address(kv));
  address_ = OwnAddress(config_.advertise, kept_);
  (void)address_.look(all_hosts());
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
  meta.version = kCoveyVersion;
  meta.level = kClusterLevel;
  meta.gossip = told(config_.listen_gossip);
  meta.rpc = told(config_.listen_rpc);
  meta.s3 = told(config_.listen_s3);
  meta.capacity_bytes = capacity_bytes_;
  meta.free_bytes = free_bytes_;
  return meta;
}

void OwnMeta::set_space(uint64_t capacity_bytes, uint64_t free_bytes) {
  capacity_bytes_ = capacity_bytes, free_bytes_ = free_bytes;
}

// An `advertise` that does not hold any more is not told any more.
bool OwnMeta::look() { return address_.look(all_hosts()); }

Task<Status> OwnMeta::save() {
  if (address_.kept() == kept_) co_return Status();
  std::string kept = address_.kept();
  CO_TRY_STATUS(co_await save_kept_address(*kv_, kept));
  kept_ = std::move(kept);
  co_return Status();
}

Result<std::vector<Address>> OwnMeta::places() const {
  Config told = config_;
  told.advertise = address_.advertised();
  return own_addresses(told);
}

bool OwnMeta::has_moved() const {
  return places().value_or(std::vector<Address>()) != first_places_;
}

std::vector<Problem> OwnMeta::problems() const {
  if (!address_.outdated()) return {};
  Problem problem;
  problem.kind = "advertise-outdated", problem.node = config_.name;
  problem.what = fmt::format("node {}: `advertise` is {}, and this box has another address now",
                             config_.name, address_.advertise());
  problem.over = "node " + config_.name + ": `advertise` is an address of its box";
  problem.means = "the node no longer announces it: the others found the new address";
  problem.next = {
      fmt::format("on {}: correct or remove that line of {}, then systemctl restart "
                  "covey",
                  config_.name, config_.file)};
  return {problem};
}

}  // namespace covey

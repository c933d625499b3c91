// LinkClients: clients of linked sites. All work on the same few keys, and on the newest versions
// of them, so that the sites often decide about one version without knowing of each other.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/link_log.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class LinkClients {
 public:
  using At = std::shared_ptr<Incarnation>;
  // `sites` and `log` outlive it.
  LinkClients(World& world, const std::vector<BucketRef>& sites, LinkLog& log, SimRng rng)
      : world_(world), sites_(sites), log_(log), rng_(rng) {}

  // One client's work.
  Task<void> run();
  // Writes the same object to each key of the first two sites.
  Task<void> seed(At at);
  // Cuts the node off, with writes of the first site that are in doubt on it.
  Task<void> leave_doubts(At at);
  // The longest pause of a client.
  Duration think_max() const;
  size_t copies() const { return copies_; }

  // Every version of the site.
  Task<Result<SiteListing>> list(At at, size_t site);
  // Whether the version has the bytes that were written, and whether its lock stops a removal.
  // Empty: it does.
  Task<std::string> examine(At at, size_t site, SiteVersion version);

 private:
  Task<void> write(At at, std::string key);
  Task<void> operate(At at, LinkDeed deed);
  Task<Result<SiteVersion>> describe(At at, size_t site, ListedVersion listed);
  Task<Result<SiteVersion>> pick_version(At at, size_t site, std::string key);
  ObjectAttributes new_write(LinkDeed& deed);
  void add_wanted_tag(LinkDeed& deed, std::map<std::string, std::string>& tags);
  ObjectLock new_retention();
  size_t body_bytes();

  Task<void> put(At at, LinkDeed deed);
  Task<void> upload(At at, LinkDeed deed);
  Task<void> copy(At at, LinkDeed deed);
  Task<void> remove(At at, LinkDeed deed);
  Task<void> change_detail(At at, LinkDeed deed);
  Task<void> change_lock(At at, LinkDeed deed);
  Task<void> lock_at_other_site(At at, LinkDeed deed);
  // Takes the answer down: the version that it names, or an error.
  void record(const At& at, LinkDeed deed, Result<std::string> answer);

  World& world_;
  const std::vector<BucketRef>& sites_;
  LinkLog& log_;
  SimRng rng_;
  std::map<int, std::vector<Chunk>> bodies_;  // by write
  int last_number_ = 3'000'000;               // other clients' writes have lower numbers
  size_t copies_ = 0;
};

}  // namespace covey::sim

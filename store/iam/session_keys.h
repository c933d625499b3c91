// SessionKeys: the keys under which sessions (session.h) are sealed, in the control table
// "session-keys", so that every node has all of them. They are sealed themselves, under the
// cluster's secret.
//
// The first session of a cluster makes a key, and so does one now and then after it: no other
// writes anything. Two nodes may make one at the same time; both count. A key seals new sessions
// for 30 days, and opens them until the last one has ended. When the cluster's secret is rotated,
// the older keys seal no new sessions. So somebody who knew the old secret can use copied keys no
// longer than a session lasts.
#pragma once

#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "store/crypt/cluster_sealer.h"
#include "store/table/control.h"

namespace covey {

// The longest that AWS gives: GetSessionToken.
inline constexpr std::chrono::hours kSessionMax{36};

struct SessionKey {
  static constexpr size_t kNameBytes = 8;
  std::string name;  // kNameBytes
  std::array<unsigned char, 32> bytes{};
  WallTime ends;  // it opens no session any more
};

class SessionKeys : public SealedTable {
 public:
  // `tables` and `clock` outlive it. The secrets as for use_secrets(). REQUIRES: sodium_init() was
  // called.
  SessionKeys(ControlTables& tables, Clock& clock, const std::vector<std::string>& cluster_secrets);

  // nullptr: this node knows no such key, or it has ended.
  const SessionKey* find(std::string_view name) const;
  // One to seal a session with; makes it where there is none. Errors: as ControlTables::put.
  Task<Result<SessionKey>> to_seal(TimePoint deadline);
  // Ends all sessions, including those forged with a stolen key. Errors: as ControlTables::put.
  Task<Status> drop_all(TimePoint deadline);

  void use_secrets(const std::vector<std::string>& cluster_secrets) final;
  size_t to_reseal() const override { return to_reseal_.size(); }
  Task<Status> reseal(TimePoint deadline) override;

 private:
  void reload(std::string_view row_key);
  std::string sealed_row(const SessionKey& key) const;
  const SessionKey* newest() const;
  Task<Result<SessionKey>> make(TimePoint deadline);
  Task<Status> drop_ended(TimePoint deadline);

  ControlTables& tables_;
  Clock& clock_;
  ClusterSealer sealer_;
  std::map<std::string, SessionKey> keys_;  // by their names in hexadecimal, as rows have them
  std::set<std::string> to_reseal_;
  Semaphore making_{1};
  std::optional<SessionKey> draft_;  // its write failed; it is tried again, so rows do not pile up
};

}  // namespace covey

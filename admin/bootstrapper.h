// Bootstrapper: brings the root key and the buckets of `covey serve FOLDER` into the store, at
// every start.
#pragma once

#include <optional>
#include <string>

#include "base/async/scope.h"
#include "config/bootstrap.h"
#include "config/config.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"

namespace covey {

class Bootstrapper {
 public:
  // The references outlive it, and it outlives the tasks of `scope`.
  Bootstrapper(Bootstrap wanted, const Config& config, Clock& clock, Scope& scope,
               Accounts& accounts, Buckets& buckets)
      : wanted_(std::move(wanted)),
        config_(config),
        clock_(clock),
        scope_(scope),
        accounts_(accounts),
        buckets_(buckets) {}

  // Completes when only the wanted root key works; a change of it waits for a majority. A new store
  // also waits for its buckets. An existing one has data to serve, so it waits only a few seconds.
  Task<Status> run(bool is_new_store);
  // Prints how to reach the store. `console_port` 0: there is no console.
  void greet(uint16_t console_port) const;

 private:
  // The root key of the last start, from a file of meta_dir or one that a disk set shares.
  struct Note {
    std::string access_key, user_id;
    bool generated = false;
    bool operator==(const Note&) const = default;
  };
  std::string note_file() const;
  Note read_note() const;
  Status keep_note(const Note& note) const;

  Task<Status> make_first_key();
  Task<Status> set_root_key(Note before);
  Task<Status> settle_key();
  Task<Status> settle_rest();
  Task<void> retry_rest(TimePoint until);  // and then in the background
  TimePoint soon() const { return clock_.after(std::chrono::seconds(3)); }

  const Bootstrap wanted_;
  const Config& config_;
  Clock& clock_;
  Scope& scope_;
  Accounts& accounts_;
  Buckets& buckets_;
  std::optional<AccessKey> root_;
  bool printed_key_ = false, has_buckets_ = false;
};

}  // namespace covey

#include "store/meta/journal_upkeep.h"

#include <utility>

#include "base/core/log.h"

namespace covey {

JournalUpkeep::JournalUpkeep(Loop& loop, Scope& scope, JournalFiles& files, Durability& durability,
                             Relief& relief, std::function<bool()> may_archive)
    : loop_(loop),
      scope_(scope),
      files_(files),
      durability_(durability),
      relief_(relief),
      may_archive_(std::move(may_archive)) {}

void JournalUpkeep::files_released() {
  if (files_.spares() > 1) no_space_ = false;
}

void JournalUpkeep::start_refill() {
  if (refilling_ || durability_.failed() || !files_.wants_spare()) return;
  refilling_ = true;
  scope_.spawn(refill());
}

void JournalUpkeep::start_archiving() {
  if (archiving_ || durability_.failed() || !files_.wants_archiving()) return;
  archiving_ = true;
  scope_.spawn(archive_closed());
}

// A file that cannot be copied is used again all the same: rebuilds then need a newer snapshot.
Task<void> JournalUpkeep::archive_closed() {
  archiving_ = true;
  co_await loop_.yield();
  while (files_.wants_archiving() && !durability_.failed()) {
    bool allowed = !may_archive_ || may_archive_();
    Status kept = fail(ErrorCode::kNoSpace, "the data disk is low on space");
    if (allowed) kept = co_await files_.archive_next();
    bool skip = !kept && !kept.is(ErrorCode::kIo);
    if (skip) {
      if (!std::exchange(skip_told_, true))
        log_warn("cannot archive a metadata journal file: {}", kept.error().message);
      files_.skip_archiving();
    } else if (!kept) {
      durability_.stop(kept.error());
    } else {
      skip_told_ = false;
    }
    relief_.post();
    start_refill();
  }
  co_await files_.remove_foreign();
  archiving_ = false;
}

Task<void> JournalUpkeep::refill() {
  co_await files_.remove_foreign();
  while (files_.wants_spare() && !durability_.failed()) {
    Status made = co_await files_.make_spare();
    no_space_ = made.is(ErrorCode::kNoSpace);
    if (no_space_)
      log_warn("no space for another metadata journal file: {}", to_string(made.error()));
    if (!made && !no_space_ && !made.is(ErrorCode::kOverloaded)) durability_.stop(made.error());
    if (!made) break;
    relief_.post();
  }
  refilling_ = false;
}

}  // namespace covey

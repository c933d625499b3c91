// Makes events of a page of changes. A change row that was written again may stand without the
// head that it came with, or in the place of a change that was not told yet. Such a row says only
// that its thing may have changed: the event tells what stands.
#pragma once

#include <string>
#include <vector>

#include "proto/events.pb.h"
#include "store/register/service.h"

namespace covey {

struct PlacedEvent {
  Rank position;
  std::string change_key;
  rows::Event event;  // only `key` and `change` are set
};

// In the order of their positions. It takes the changes out of `page`, and cuts the page where half
// the time is over: each look-up asks a quorum. Errors: as Registers::read.
Task<Result<std::vector<PlacedEvent>>> events_of(RegisterService& registers, PartitionId partition,
                                                 ChangePage& page, const Clock& clock,
                                                 TimePoint deadline);

// The same for a link. It compares what stands by itself, so nothing is looked up.
std::vector<PlacedEvent> changes_of(ChangePage& page);

}  // namespace covey

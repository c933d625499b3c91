// The carrier to any S3 store: it makes the current object of each key equal there, with its
// headers, metadata and tags. Ids, dates and ACLs stay here. So do locks, but on the way back of
// an import.
#pragma once

#include <memory>

#include "features/replication/core/carrier.h"

namespace covey {

std::unique_ptr<Carrier> plain_carrier(const rows::LinkRow& link, CarrierDeps deps);

// Whose fault an error of a request about one key is. `store_works`: the store has answered another
// request since.
SendOutcome plain_outcome(const Error& error, bool store_works = false);

}  // namespace covey

// The carriers of a real node.
#pragma once

#include "features/replication/core/carrier.h"

namespace covey {

// To Covey over HTTP, or to any S3 store for a link that is `plain`.
CarrierMaker carrier_maker();

}  // namespace covey

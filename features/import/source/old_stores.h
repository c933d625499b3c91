// The OldStore of a real node: MinIO or any other store, over S3.
#pragma once

#include "base/async/runtime.h"
#include "features/import/core/import_table.h"

namespace covey {

class Accounts;

// `accounts` outlives the maker and its stores. The stores work only on the thread of a UvLoop.
OldStoreMaker old_store_maker(Runtime runtime, Accounts& accounts);

}  // namespace covey

// Compares an import's buckets with those of the old store, a page at a time.
//
// Before the switch both sides have to list the same. Afterwards every imported version that stands
// has to be there, and every version there has to be here, unless a client has removed it. Of a key
// that clients have changed since, the way back brings only the current object.
//
// The listing that the import has copied may have left keys out, so the check does not rest on it.
// It lists with another page size, then with another call, and then asks for the store's own count.
#pragma once

#include <string>

#include "features/import/core/imports.h"
#include "features/replication/core/links.h"
#include "store/objects/store.h"

namespace covey {

// Everything outlives the call.
struct CheckedImport {
  Runtime runtime;
  Store& store;
  OldStore& old;
  ImportStatus status;
  Links* links = nullptr;  // which have the way back; null: nothing was sent back
  ImportCheck::Depth depth = ImportCheck::Depth::kSample;
};
// As Imports::check.
Task<Result<ImportCheck>> check_import(const CheckedImport& import, std::string cursor);

}  // namespace covey

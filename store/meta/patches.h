// Patches: changes of one byte in existing rows. The journal gets a short note instead of the rows
// (docs/internals/formats/journal.md).
#pragma once

#include "store/meta/kv.h"

namespace covey {

// As Kv::write_deferred, but on a full or overloaded disk the rows may bypass the journal.
// REQUIRES: `rows` has only puts, whose values differ from the current ones at `offset` and nowhere
// else.
Status write_patched(Kv& kv, WriteBatch rows, size_t offset);

// The rows that a replayed batch has patched. Call it before any later batch is applied.
WriteBatch patched_rows(Kv& kv, const WriteBatch& replayed);

}  // namespace covey

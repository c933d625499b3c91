// What two clusters make of one version that both have changed (adr/0018-replication.md). No clock
// has a say, and the order of merges does not matter. Pure.
#pragma once

#include <cstdint>

#include "proto/rows.pb.h"
#include "store/objects/model/lock.h"

namespace covey {

// Which thing of a version has changed. The numbers are stored.
enum class Aspect : uint8_t {
  kObject = 0,   // a version was made; of order 0: the key was written or deleted
  kRemoval = 1,  // a version of another order was removed
  kTags = 2,
  kAcl = 3,
  kRetention = 4,
  kLegalHold = 5,
  kStorageClass = 6,
  kLink = 7,         // nothing that clients see, but links have to compare the version
  kTagsRemoval = 8,  // only in the key of a change row, so that it does not replace that of kTags
};
// Those that go over links.
inline constexpr Aspect kMergedAspects[] = {Aspect::kTags, Aspect::kAcl, Aspect::kRetention,
                                            Aspect::kLegalHold};

// A client of the bucket with this mark has changed the tags or the ACL.
uint64_t next_stamp(uint64_t stamp, uint64_t mark);
// Likewise a lock: `said` replaces all statements of that aspect which the version has.
void say_lock(rows::HeadRow& version, Aspect aspect, const rows::LockMessage& said, uint64_t mark);

// A version that arrives without a retention gets its bucket's default. That is no statement: it
// binds here alone, and no other cluster can replace it.
void retain_by_default(rows::HeadRow& version, const rows::LockMessage& retention);
// Leaves the locks that other clusters are to hear of.
void drop_default_retention(rows::HeadRow& version);

// Takes over what `theirs` knows of the aspect. False: `mine` knew it all, and is unchanged.
bool merge_aspect(rows::HeadRow& mine, const rows::HeadRow& theirs, Aspect aspect);
// The same for retention and legal hold together.
bool merge_locks(rows::HeadRow& mine, const rows::HeadRow& theirs);

// Whether `mine` has a change of its tags, ACL or locks that `theirs` lacks.
bool knows_more(const rows::HeadRow& mine, rows::HeadRow theirs);

// Buckets that got the same file before they had versions each have a "null" version of it. These
// twins count as one version. Either may be a grave.
bool are_twins(const rows::HeadRow& a, const rows::HeadRow& b);

// A grave takes the place of a version, or the other way round. The bucket may have sent its
// changes on, so it must not forget them, or use one of their stamps again.
void inherit(rows::HeadRow& next, const rows::HeadRow& last);
// What is left of a removed version: its name, and the locks, tags and ACL that it had.
rows::HeadRow grave_of(const rows::HeadRow& version, int64_t now_ms);
// Whether the version has a lock that its removal had not seen, be it over or not.
bool outweighs(const rows::HeadRow& version, const rows::HeadRow& grave);
// Each bucket that changes a lock adds a statement, and leaves its mark.
inline constexpr int kLockStatementsMax = 64;
bool has_few_statements(const rows::HeadRow& version);
bool has_locks(const rows::HeadRow& version);

// As in lock.h, for every statement that binds the version.
Status may_remove(const rows::HeadRow& version, const LockPass& pass);
Status may_retain(const rows::HeadRow& version, const rows::LockMessage& next,
                  const LockPass& pass);

}  // namespace covey

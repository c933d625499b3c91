// The versions of what nodes send to each other (proto/peers.h).
#pragma once

#include <cstdint>

namespace covey {

// Raise this number with every change that an older node would refuse or, worse, misread. Nodes
// with different numbers do not talk to each other; the calling node logs why.
inline constexpr uint32_t kPeerProtocol = 1;

// The cluster's level: which messages, fields and rows its nodes may use
// (docs/internals/adr/0012-levels.md). This is the highest level that this release knows; it also
// knows all lower levels. Messages, fields and rows that an older release would not understand get
// the next number. They are sent and stored only when the layout's level has reached that number.
inline constexpr uint32_t kClusterLevel = 19;
// From these levels on every node applies the policies of buckets and users, and knows sessions,
// roles and groups.
inline constexpr uint32_t kPolicyLevel = 2;
inline constexpr uint32_t kIamLevel = 2;
inline constexpr uint32_t kEncryptionLevel = 2;
// The bodies of an object can be moved to another version of their encryption key.
inline constexpr uint32_t kRewrapLevel = 3;
inline constexpr uint32_t kExternalKeyLevel = 3;  // older releases would add own versions
// A partition may have more replicas than the others. The partition of the buckets' rows does.
inline constexpr uint32_t kBucketCopiesLevel = 4;
// The order of a version names its bucket and is never given twice (adr/0013-versions.md).
inline constexpr uint32_t kOrderLevel = 5;
inline constexpr uint32_t kEventsLevel = 5;  // buckets may have subscribers (0017-notifications.md)
inline constexpr uint32_t kLinkLevel = 6;    // buckets may be linked (adr/0018-replication.md)
// Versions may have far bodies and the ids of another store (docs/internals/adr/0019-migration.md).
inline constexpr uint32_t kImportLevel = 7;
inline constexpr uint32_t kErasureLevel = 8;  // bodies may be coded (adr/0020-erasure-coding.md)
// Blocks travel in pieces and are forwarded; a proposal names a ballot (adr/0025-slow-lines.md).
inline constexpr uint32_t kSlowLinesLevel = 9;
// A write across sites takes one round trip (adr/0026-one-round-trip.md).
inline constexpr uint32_t kOneRoundTripLevel = 10;
inline constexpr uint32_t kRolesLevel = 11;       // arbiters and gateways (adr/0028-roles.md)
inline constexpr uint32_t kLocalReadsLevel = 12;  // read leases (adr/0029-local-reads.md)
inline constexpr uint32_t kInlineTailLevel = 13;  // a head may hold the end of its inline body
// Any key may have limits, and a session may have policies that its role lacks.
inline constexpr uint32_t kKeyLimitsLevel = 14;
inline constexpr uint32_t kRestoreLevel = 14;  // whichever node comes first does a restore's work
// Revocations outrank changes, deleted accounts are erased, and sessions depend on their key's
// secret (adr/0037-accounts.md).
inline constexpr uint32_t kAccountsLevel = 15;
// An inline body may be a block, and may have up to 64 KiB (adr/0039-small-objects.md).
inline constexpr uint32_t kMovedBodiesLevel = 16;
inline constexpr uint32_t kPackedRowsLevel = 16;   // formats/metadata.md
inline constexpr uint32_t kSelfHealingLevel = 17;  // adr/0040-self-healing.md
inline constexpr uint32_t kToleranceLevel = 18;    // adr/0042-two-failures.md
inline constexpr uint32_t kCompressionLevel = 19;  // formats/compression.md

}  // namespace covey

// A version on its way between two clusters. It has what clients see, and nothing of where or how
// its body is kept. `version` is the random part of its id. Pure.
#pragma once

#include "proto/rows.pb.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

// Its name, its size and all that can change: enough to compare. Also of a grave.
rows::HeadRow brief_version(const rows::HeadRow& version);
rows::HeadRow whole_version(const rows::HeadRow& version);

// What this bucket makes of a version or a grave that another cluster sent: `id` is set, and
// `version` is left to whoever stores the body. The bucket's owner owns it. Errors: kInvalid.
Result<rows::HeadRow> admit_version(const BucketState& bucket, const rows::HeadRow& sent);
// Of a multipart object, without extents. Errors: kInvalid.
Result<rows::ManifestPart> admit_part(const rows::ManifestPart& sent);
// What to ask of ObjectEncryption. The keys of the other cluster mean nothing here.
Encryption encryption_here(const BucketState& bucket, const rows::HeadRow& sent);

// Whether clients can be shown this row of another store. Errors: kInvalid.
Status check_foreign_version(const rows::HeadRow& version);

}  // namespace covey

// Framed Snappy and its superset S2, with which minio-go compresses archives. Debian has no C
// library for S2. Format: the section "Format Extensions" of klauspost/compress, s2/README.md.
#pragma once

#include "features/bulk/tar/byte_stream.h"

namespace covey {

// Errors of the stream: kInvalid, kIncompleteBody, and those of `source`.
ByteStream decoded_s2(ByteStream source);

}  // namespace covey

// Decompression of archives. libarchive's filters are not used: they have no memory limit, do not
// verify gzip's checksum, and lack S2.
#pragma once

#include "features/bulk/tar/byte_stream.h"

namespace covey {

// Detects gzip, zstd, LZ4, bzip2, Snappy or S2 in the first piece, and passes anything else
// through. Errors of the stream: kInvalid, kIncompleteBody, and those of `source`.
Result<ByteStream> decompressed(ByteStream source);

}  // namespace covey

// x-amz-checksum-*: what a request says of a checksum. Source: AWS, "Checking object integrity for
// data uploads in Amazon S3". Errors are InvalidRequest with AWS's texts.
#pragma once

#include <string>
#include <string_view>

#include "s3gw/http/http.h"
#include "store/objects/model/checksum.h"

namespace covey {

// The algorithm whose header (or trailer) has this name, in lower case; nullptr: none.
const ChecksumAlgorithm* algorithm_of_header(std::string_view name);

struct SentChecksum {
  const ChecksumAlgorithm* algorithm = nullptr;  // nullptr: the client sends none
  std::string value;                             // base64; empty: it comes as a trailer
};

// The checksum of the request's body: a header, or announced by x-amz-trailer.
Result<SentChecksum> read_body_checksum(const HttpRequest& request);

// The checksum of a whole object made of parts, which CompleteMultipartUpload carries as a header.
// The value may end in "-N".
Result<SentChecksum> read_object_checksum(const HttpRequest& request);

// An algorithm by name, in whatever case.
Result<const ChecksumAlgorithm*> read_checksum_algorithm(std::string_view name);

}  // namespace covey

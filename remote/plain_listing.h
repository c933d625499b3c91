// The XML answers of another store, and the listing of its objects.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "remote/s3_client.h"
#include "s3gw/xml/xml.h"

namespace covey {

// As parse_xml(), but text may have the control characters that XML forbids. Ceph repeats keys with
// them in markers and prefixes, which it does not encode.
Result<XmlNode> parse_store_xml(std::string_view text);
// The NextContinuationToken, with its blanks: Ceph's is a key.
std::string next_token(const XmlNode& list);

// The answer's document, whose root must have this name. Errors: those of S3Client::call(), also
// for an error that comes under status 200; kUnavailable (another document).
Task<Result<XmlNode>> ask_document(S3Client& client, S3Call call, const char* root);

// The <Key> of an entry of `list`, decoded if the list says that it is encoded.
std::string listed_key(const XmlNode& list, const XmlNode& entry);
// 0 if there is none.
uint64_t listed_number(const XmlNode& entry, std::string_view name);

struct ListingThere {
  struct Object {
    std::string key;
    uint64_t size = 0;
    std::string etag;  // as it was listed
  };
  std::vector<Object> objects;  // by key; not empty if there are `more`
  bool more = false;
};
// At most `limit` objects whose keys are above `after`. Errors: as ask_document(); kNotImplemented
// (the store does not list in the order of the keys).
Task<Result<ListingThere>> list_there(S3Client& client, std::string bucket, std::string after,
                                      size_t limit);

}  // namespace covey

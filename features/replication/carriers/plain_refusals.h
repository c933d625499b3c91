// What some S3 stores do not take, and how a plain link finds that out without writing an object:
// it begins an upload with the header, and aborts it.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "remote/s3_client.h"

namespace covey {

inline constexpr const char* kTaggingHeader = "x-amz-tagging";
inline constexpr const char* kRedirectHeader = "x-amz-website-redirect-location";

struct OptionalHeader {
  const char *name, *sample;
  const char* what;  // for people
};
// R2 and B2 refuse a whole object for one of these.
inline constexpr OptionalHeader kOptionalHeaders[] = {{kTaggingHeader, "covey=test", "tags"},
                                                      {kRedirectHeader, "/", "website redirects"}};

// Names from kOptionalHeaders.
using RefusedHeaders = std::vector<std::string>;

inline bool refuses(const RefusedHeaders& refused, std::string_view name) {
  return std::ranges::count(refused, name) > 0;
}

// For people.
inline std::vector<std::string> left_out_by(const RefusedHeaders& refused) {
  std::vector<std::string> words;
  for (const OptionalHeader& header : kOptionalHeaders)
    if (refuses(refused, header.name)) words.emplace_back(header.what);
  return words;
}

// nullopt: the link's store was never tried.
inline std::optional<RefusedHeaders> remembered_refusals(const rows::LinkRow& link) {
  if (link.tried_address() != link.address()) return std::nullopt;
  return RefusedHeaders(link.refused_headers().begin(), link.refused_headers().end());
}

struct StoreTrial {
  RefusedHeaders refused;
  // For people: a right that the key lacks. That can be mended, so nothing is left out for it.
  std::string warning;
};
// Errors: as ask_document(); is_declined() if no upload of `key` can begin at all.
Task<Result<StoreTrial>> try_store(S3Client& client, std::string bucket, std::string key);

}  // namespace covey

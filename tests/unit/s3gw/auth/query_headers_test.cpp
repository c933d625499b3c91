// Headers in the query of a presigned URL.
#include "s3gw/auth/query_headers.h"

#include "s3gw/errors/errors.h"
#include "store/objects/model/digest.h"
#include "tests/unit/test.h"

using namespace covey;

static Result<Headers> read(QueryParams params, Headers sent = {}, int64_t body_bytes = 4) {
  HttpRequest request;
  request.headers = std::move(sent);
  request.content_length = body_bytes;
  return headers_in_query(request, params);
}

TEST_CASE("x-amz-* but what belongs to the signature") {
  auto found = read({{"X-Amz-Algorithm", "a"},
                     {"X-Amz-Credential", "a"},
                     {"X-Amz-Date", "a"},
                     {"X-Amz-Expires", "1"},
                     {"X-Amz-SignedHeaders", "host"},
                     {"X-Amz-Signature", "a"},
                     {"X-Amz-Security-Token", "a"},
                     {"x-id", "PutObject"},
                     {"partNumber", "1"},
                     {"X-Amz-Meta-A", "1 2"},
                     {"x-amz-tagging", "a=b"}});
  REQUIRE(found);
  EXPECT(*found == Headers{{"x-amz-meta-a", "1 2"}, {"x-amz-tagging", "a=b"}});
}

TEST_CASE("a header beside its parameter") {
  EXPECT(read({{"x-amz-acl", "private"}}, {{"x-amz-acl", "private"}})->empty());
  auto differs = read({{"x-amz-acl", "private"}}, {{"x-amz-acl", "public-read"}});
  REQUIRE_FALSE(differs);
  EXPECT(is(differs.error(), S3Code::kInvalidRequest));
}

TEST_CASE("what could be no header") {
  for (QueryParams bad :
       {QueryParams{{"x-amz-meta-a b", "1"}}, QueryParams{{"x-amz-meta-a", "\r\nb: c"}},
        QueryParams{{"x-amz-meta-a", std::string(1, '\0')}}}) {
    auto found = read(bad);
    REQUIRE_FALSE(found);
    EXPECT(is(found.error(), S3Code::kInvalidArgument));
  }
}

TEST_CASE("the checksum of an empty body says nothing about another") {
  QueryParams crc32 = {{"x-amz-checksum-crc32", "AAAAAA=="}};
  QueryParams sha256 = {
      {"x-amz-checksum-sha256", base64_encode(Digest(DigestKind::kSha256).finish())}};
  EXPECT(read(crc32)->empty());
  EXPECT(read(sha256)->empty());
  EXPECT(read(crc32, {}, 0)->size() == 1);
  EXPECT(read({{"x-amz-checksum-crc32", "AAAAAQ=="}})->size() == 1);
}

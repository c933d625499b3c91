#include <fmt/format.h>

#include "features/replication/carriers/plain_carrier.h"
#include "remote/s3_address.h"
#include "remote/s3_answer.h"
#include "remote/s3_signing.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

Error s3_answer(int status, std::string_view code, std::string_view more = "") {
  S3Reply reply;
  reply.status = status;
  if (!code.empty()) reply.body = fmt::format("<Error><Code>{}</Code>{}</Error>", code, more);
  return error_of_answer(reply);
}

}  // namespace

TEST_CASE("the address of a store is a scheme, a host and a port") {
  EXPECT(parse_s3_address("https://s3.example/")->authority() == "s3.example");
  EXPECT(parse_s3_address("http://s3.example:443")->authority() == "s3.example:443");
  EXPECT(parse_s3_address("http://[fd00::7]")->authority() == "[fd00::7]");
  EXPECT(parse_s3_address("https://s3.example:9")->of_bucket("b")->authority() == "b.s3.example:9");
  EXPECT(parse_s3_address("http://192.0.2.7")->of_bucket("b").is(ErrorCode::kInvalid));
  EXPECT(parse_s3_address("http://host")->of_bucket("a/b").is(ErrorCode::kInvalid));
  for (const char* wrong : {"", "host", "ftp://host", "http://", "http://host/b", "http://host:0",
                            "http://a b", "http://user:hidden@host"}) {
    CAPTURE(wrong);
    const auto parsed = parse_s3_address(wrong);
    REQUIRE(parsed.is(ErrorCode::kInvalid));
    EXPECT(parsed.error().message.find("hidden") == std::string::npos);
  }
}

TEST_CASE("a header cannot bring a line of its own into a request") {
  S3Call call;
  call.headers.emplace_back("x-amz-meta-a", "b\r\nx-amz-acl: public-read");
  EXPECT(RequestSigner({}, WallTime()).head(call, "host", true).is(ErrorCode::kInvalid));
}

TEST_CASE("the error of another store says what to do, in harmless characters") {
  const Error region = s3_answer(400, "AuthorizationHeaderMalformed",
                                 "<Message>a\nb</Message><Region>eu-west-1</Region>");
  EXPECT(region.message ==
         "the remote store returned 400 AuthorizationHeaderMalformed: a?b. Check --region and the "
         "access key. The store's region is eu-west-1");
  EXPECT(refusal_of(region).status == 400);
  EXPECT(refusal_of(region).code == "AuthorizationHeaderMalformed");
  EXPECT(s3_answer(404, "NoSuchBucket").code == ErrorCode::kNoSuchBucket);
  EXPECT(s3_answer(404, "").code == ErrorCode::kNotFound);
  EXPECT(refusal_of(Error(ErrorCode::kDenied, "", "AccessDenied")).status == 0);
}

TEST_CASE("only an answer that is about the object refuses it") {
  using Kind = SendOutcome::Kind;
  const auto kind = [](int status, const char* code) {
    return plain_outcome(s3_answer(status, code)).kind;
  };
  EXPECT(kind(400, "InvalidStorageClass") == Kind::kRefused);
  EXPECT(kind(501, "NotImplemented") == Kind::kRefused);
  EXPECT(kind(403, "AccessDenied") == Kind::kFault);
  EXPECT(kind(500, "InternalError") == Kind::kFault);
  EXPECT(kind(400, "BadDigest") == Kind::kFault);
  EXPECT(kind(403, "SignatureDoesNotMatch") == Kind::kAway);
  EXPECT(kind(400, "AuthorizationHeaderMalformed") == Kind::kAway);
  EXPECT(kind(400, "RequestTimeout") == Kind::kAway);
  EXPECT(kind(404, "NoSuchBucket") == Kind::kAway);
  EXPECT(kind(301, "PermanentRedirect") == Kind::kAway);
  EXPECT(kind(503, "SlowDown") == Kind::kAway);
}

TEST_CASE("an error is the object's if the store answers other requests") {
  using Kind = SendOutcome::Kind;
  const auto kind = [](int status, const char* code) {
    return plain_outcome(s3_answer(status, code), true).kind;
  };
  EXPECT(kind(403, "SignatureDoesNotMatch") == Kind::kRefused);
  EXPECT(kind(403, "") == Kind::kFault);
  EXPECT(kind(507, "") == Kind::kFault);
  EXPECT(kind(503, "SlowDown") == Kind::kAway);
  EXPECT(plain_outcome(Error(ErrorCode::kCancelled, ""), true).kind == Kind::kAway);
}

TEST_CASE("wide spaces are those that Unicode calls white space") {
  for (const char* wide : {"9.41\u202fAM", "\u00a0", "a\u2000", "a \u200a b", "\u3000a"})
    EXPECT(has_wide_space(wide));
  for (const char* other : {"", "a  b\t", "\u200b", "\u00e0", "\xa0", "\xe2\x80"})
    EXPECT_FALSE(has_wide_space(other));
}

}  // namespace covey

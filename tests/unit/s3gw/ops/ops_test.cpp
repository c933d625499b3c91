#include "base/core/limits.h"
#include "s3gw/errors/errors.h"
#include "s3gw/ops/encoded_words.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "s3gw/xml/xml.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("XML reads back what was written, whatever the text") {
  XmlWriter xml("Delete");
  xml.element("Key", "a<b>&\"'ü\t");
  auto root = parse_xml(xml.take());
  REQUIRE(root.has_value());
  EXPECT(root->name == "Delete");
  EXPECT(root->child("Key")->text == "a<b>&\"'ü\t");
}

TEST_CASE("XML that only an attacker sends is refused") {
  std::string deep, wide = "<a>";
  for (int i = 0; i < 100'000; ++i) deep += "<a>";
  for (size_t i = 0; i <= kXmlNodesMax; ++i) wide += "<b/>";
  for (std::string bad :
       {std::string("<!DOCTYPE a [<!ENTITY x \"y\">]><a>&x;</a>"), std::string("<?php x?><a/>"),
        std::string("<a>"), std::string(), std::string("<a/>x"), deep, wide + "</a>"}) {
    auto root = parse_xml(bad);
    REQUIRE_FALSE(root.has_value());
    EXPECT(is(root.error(), S3Code::kMalformedXML));
  }
  auto large = parse_xml(std::string(kXmlBodyBytesMax + 1, ' '));
  REQUIRE_FALSE(large.has_value());
  EXPECT(is(large.error(), S3Code::kMaxMessageLengthExceeded));
}

TEST_CASE("elements that nobody knows are refused, wherever they stand") {
  const std::string_view shape = "A(B(C D(*)) E)";
  auto code_of = [shape](const char* text) {
    auto root = parse_xml(text);
    REQUIRE(root.has_value());
    Status good = check_shape(*root, shape);
    return good ? std::string_view("good") : describe(answer_of(good.error(), false)).name;
  };
  for (const char* good :
       {"<A/>", "<A><B/><B><C/></B><E/></A>", "<A><B><D><X><Y/></X></D></B></A>"})
    EXPECT(code_of(good) == "good");
  for (const char* bad : {"<A><C/></A>", "<A><B><E/></B></A>", "<A><B><C><C/></C></B></A>",
                          "<A><E><X/></E></A>", "<A><AB/></A>"})
    EXPECT(code_of(bad) == "MalformedXML");
  EXPECT(code_of("<A><B><DefaultEventHold/></B></A>") == "NotImplemented");
}

TEST_CASE("every error code of the layers below has an answer") {
  EXPECT(answer_of({ErrorCode::kConflict, {}, {}}, true) == S3Code::kConditionalRequestConflict);
  EXPECT(answer_of({ErrorCode::kConflict, {}, {}}, false) == S3Code::kSlowDown);
  EXPECT(answer_of({ErrorCode::kNoSpace, {}, {}}, false) == S3Code::kInsufficientStorage);
  EXPECT(answer_of({ErrorCode::kUnknownOutcome, {}, {}}, true) == S3Code::kServiceUnavailable);
  // What a disk, a table or another node says is no fault of the client's.
  for (ErrorCode inner : {ErrorCode::kNotFound, ErrorCode::kInvalid, ErrorCode::kTooLarge,
                          ErrorCode::kAlreadyExists, ErrorCode::kCorrupt, ErrorCode::kIo})
    EXPECT(answer_of({inner, "an inner text", {}}, false) == S3Code::kInternalError);
  for (ErrorCode inner : {ErrorCode::kTimeout, ErrorCode::kCancelled, ErrorCode::kStale})
    EXPECT(answer_of({inner, {}, {}}, false) == S3Code::kServiceUnavailable);
  EXPECT(answer_of({ErrorCode::kDenied, {}, "no such code"}, false) == S3Code::kAccessDenied);
}

TEST_CASE("what went wrong inside is not told to clients") {
  Error inner{ErrorCode::kPreconditionFailed, "the condition does not hold", "If-Match"};
  EXPECT(client_message(inner, answer_of(inner, true)) ==
         "At least one of the pre-conditions you specified did not hold");
  Error disk{ErrorCode::kCorrupt, "/var/lib/covey/3: a checksum differs", {}};
  EXPECT(client_message(disk, answer_of(disk, false)) == describe(S3Code::kInternalError).message);
  Error written = s3_error(S3Code::kInvalidRequest, "Say which.").error();
  EXPECT(client_message(written, answer_of(written, false)) == "Say which.");
}

TEST_CASE("an S3 code survives the way through an Error") {
  Error error = s3_error(S3Code::kXAmzContentSHA256Mismatch, "why").error();
  EXPECT(answer_of(error, false) == S3Code::kXAmzContentSHA256Mismatch);
  EXPECT(is(error, S3Code::kXAmzContentSHA256Mismatch));
  EXPECT_FALSE(is(error, S3Code::kBadDigest));
  EXPECT(describe(S3Code::kAccessDenied).status == 403);
  EXPECT(describe(S3Code::kXAmzContentSHA256Mismatch).name == "XAmzContentSHA256Mismatch");
}

TEST_CASE("dates") {
  WallTime time{1795234506000};
  EXPECT(iso8601(time) == "2026-11-21T04:15:06.000Z");
  EXPECT(parse_date("Sat, 21 Nov 2026 04:15:06 GMT") == time);
  EXPECT(parse_date("Saturday, 21-Nov-26 04:15:06 GMT") == time);
  EXPECT(parse_date("Sat Nov 21 04:15:06 2026") == time);
  EXPECT(parse_date("2026-11-21T04:15:06Z") == time);
  EXPECT_FALSE(parse_date("yesterday"));
  EXPECT(iso8601({951782400000}) == "2000-02-29T00:00:00.000Z");
}

TEST_CASE("metadata beyond ASCII becomes encoded words") {
  EXPECT(encoded_words("a b=?_\t~") == "a b=?_\t~");
  EXPECT(encoded_words("") == "");
  EXPECT(encoded_words("ü") == "=?UTF-8?B?w7w=?=");
  EXPECT(encoded_words("Miniö a_b=c?") == "=?UTF-8?Q?Mini=C3=B6_a=5Fb=3Dc=3F?=");
  EXPECT(encoded_words("\xfc") == "=?UTF-8?B?w7w=?=");  // ISO 8859-1
  EXPECT(encoded_words("a\r\nb: c") == "=?UTF-8?Q?a=0D=0Ab:_c?=");
  // No word is longer than 75 characters or ends inside a character.
  std::string many;
  for (int i = 0; i < 16; ++i) many += "日";
  EXPECT(encoded_words(many) ==
         "=?UTF-8?B?5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel5pel?= "
         "=?UTF-8?B?5pel?=");
}

TEST_CASE("metadata that can be no header is counted") {
  ObjectInfo info;
  info.user_metadata = {{"a b", "1"}, {"a\r\nb: c", "2"}, {"good", "ü"}};
  HttpResponse reply;
  set_object_headers(reply, info);
  std::map<std::string, std::string> headers(reply.headers.begin(), reply.headers.end());
  EXPECT(headers["x-amz-missing-meta"] == "2");
  EXPECT(headers["x-amz-meta-good"] == "=?UTF-8?B?w7w=?=");
  EXPECT_FALSE(headers.contains("x-amz-meta-a b"));
}

TEST_CASE("ranges") {
  EXPECT(read_range("bytes=0-0")->last == 0);
  EXPECT(read_range("bytes=5-")->first == 5);
  EXPECT(read_range("bytes=-3")->suffix == 3);
  for (auto bad :
       {"bytes=", "bytes=-", "bytes=2-1", "bytes=a-b", "0-1", "bytes=0-1,3-4", "bytes=1"})
    EXPECT_FALSE(read_range(bad));
}

TEST_CASE("bucket names by AWS's rules") {
  for (auto good : {"abc", "a.b-c", "123", "my-bucket.2026"}) EXPECT(valid_bucket_name(good));
  for (auto bad :
       {"ab", "Abc", "a_b", "-ab", "ab-", "a..b", "192.168.5.4", "xn--abc", "ab-s3alias"})
    EXPECT_FALSE(valid_bucket_name(bad));
  EXPECT_FALSE(valid_bucket_name(std::string(64, 'a')));
}

TEST_CASE("tags, ETags, encodings") {
  auto tags = parse_tag_header("a=1&b=c%20d+e");
  REQUIRE(tags.has_value());
  EXPECT(tags->at("b") == "c d e");
  EXPECT_FALSE(parse_tag_header("a=1&a=2").has_value());
  EXPECT_FALSE(parse_tag_header("a=%2").has_value());
  EXPECT(unquote_etag(" W/\"x\" ") == "x");
  std::string out;
  append_url_encoded(out, "a b+c/ü");
  EXPECT(out == "a%20b%2Bc/%C3%BC");
  EXPECT(is_utf8("ü€😀"));
  for (auto bad : {"\xff", "\xc0\x80", "\xed\xa0\x80", "\xe2\x82", "\xf4\x90\x80\x80"})
    EXPECT_FALSE(is_utf8(bad));
}

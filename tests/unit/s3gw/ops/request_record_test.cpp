#include "s3gw/ops/request_record.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a request's line has its fields in order and leaves out what is empty") {
  RequestRecord record;
  record.began = {1797547007069};
  record.request_id = "0123456789ABCDEF";
  record.remote = "192.0.2.7:40312";
  record.method = "PUT";
  record.operation = "UploadPart";
  record.action = "s3:PutObject";
  record.bucket = "photos";
  record.key = "a b";
  record.outcome.status = 403;
  record.error = "AccessDenied";
  record.bytes_in = 4096;
  record.first_byte = std::chrono::microseconds(1045);
  record.total = std::chrono::milliseconds(20);
  record.complete = false;
  EXPECT(to_json_line(record, "pi1") ==
         "{\"time\":\"2026-12-17T22:36:47.069Z\",\"node\":\"pi1\",\"remote\":\"192.0.2.7:40312\","
         "\"request_id\":\"0123456789ABCDEF\",\"method\":\"PUT\",\"operation\":\"UploadPart\","
         "\"action\":\"s3:PutObject\",\"bucket\":\"photos\",\"key\":\"a b\",\"status\":403,"
         "\"error\":\"AccessDenied\",\"bytes_in\":4096,\"bytes_out\":0,\"first_byte_ms\":1.045,"
         "\"total_ms\":20.000,\"cut_off\":true}");
}

TEST_CASE("no text of a client breaks a line or its JSON") {
  auto quoted = [](std::string_view text) {
    std::string out;
    append_json_string(out, text);
    return out;
  };
  EXPECT(quoted("a\"b\\c\n\x01\x7f") == "\"a\\\"b\\\\c\\u000a\\u0001\\u007f\"");
  const std::string plain(40, '~');
  EXPECT(quoted(plain) == '"' + plain + '"');
  for (const char special : {'"', '\\', '\x1f', '\x7f', '\x80'})
    EXPECT(quoted(plain + special) != '"' + plain + special + '"');
  EXPECT(quoted("für 木") == "\"für 木\"");
  EXPECT(quoted("f\xfc"
                "r 木\xe6") == "\"f\xef\xbf\xbdr 木\xef\xbf\xbd\"");
  EXPECT(quoted(std::string_view("\0", 1)) == "\"\\u0000\"");
}

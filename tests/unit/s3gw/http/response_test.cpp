#include "s3gw/http/response.h"

#include "tests/unit/test.h"

using namespace covey;
using namespace std::string_literals;

TEST_CASE("no control character leaves in a header, wherever its value came from") {
  HttpResponse response;
  response.set("X-A", "a\r\nSet-Cookie: b\0c\x7f\x1b\td"s);
  std::string head = format_head(response, Framing(), "now");
  EXPECT(head == "HTTP/1.1 200 OK\r\nX-A: a  Set-Cookie: b c  \td\r\nDate: now\r\n\r\n");
}

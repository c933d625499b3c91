#include "features/events/targets/connection.h"
#include "tests/unit/test.h"

namespace covey {

TEST_CASE("a webhook's signature is the HMAC of id, time and body") {
  std::string key;
  for (char byte = 0; byte < 32; ++byte) key.push_back(byte);
  // From Python: base64.b64encode(hmac.digest(bytes(range(32)), b"ID.TIME.BODY", "sha256"))
  EXPECT(
      webhook_signature(key, "0123456789abcdef0123456789abcdef", 1700000000, R"({"Records":[]})") ==
      "v1,iUmLUPiuMNUKMu3WPxwQgmMVTTD20erJC/DFLK+RAng=");
}

TEST_CASE("only a status that is about the event refuses it") {
  using Kind = SendOutcome::Kind;
  const auto expect = [](Kind kind, std::initializer_list<int> statuses) {
    for (const int status : statuses) {
      CAPTURE(status);
      EXPECT(webhook_outcome(status).kind == kind);
    }
  };
  expect(Kind::kTaken, {200, 202, 204});
  expect(Kind::kRefused, {400, 409, 410, 413, 415, 422});
  expect(Kind::kFault, {500});
  expect(Kind::kAway, {301, 307, 401, 403, 404, 405, 407, 408, 429, 501, 502, 503, 504, 999});
}

}  // namespace covey

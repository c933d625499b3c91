#include "admin/audit.h"
#include "report/json.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

std::string line_of(const std::string& method, const std::string& target, const Json& body,
                    int status, const Json& answer) {
  HttpRequest request;
  request.method = method, request.target = target;
  request.remote = "uid 0";
  request.headers = {{std::string(kOperatorHeader), "alice"}};
  HttpResponse response;
  response.status = status;
  response.body = Blob::own(dump(answer));
  return audit_line(request, dump(body), response, {1797547007069}, "pi1");
}

}  // namespace

TEST_CASE("the audit log says who did what, and keeps no secret") {
  const Json body = {
      {"name", "backup"}, {"secret_key", "s3cr3t"}, {"token", "t0ken"}, {"user", ""}};
  const Json answer = {{"access_key", "CVAAA"}, {"secret_key", "s3cr3t"}};
  EXPECT(line_of("POST", "/v1/keys", body, 200, answer) ==
         "{\"time\":\"2026-12-17T22:36:47.069Z\",\"node\":\"pi1\",\"remote\":\"uid 0\","
         "\"user\":\"alice\",\"operation\":\"POST keys\",\"with\":{\"name\":\"backup\"},"
         "\"status\":200,\"access_key\":\"CVAAA\"}");
  const std::string refused =
      line_of("DELETE", "/v1/buckets/photos", {}, 409, {{"message", "not empty"}});
  EXPECT(
      refused.ends_with("\"operation\":\"DELETE buckets/photos\",\"status\":409,"
                        "\"reason\":\"not empty\"}"));
}

TEST_CASE("every request to the admin API that is no question is an act") {
  EXPECT(is_act("POST", "/v1/keys"));
  EXPECT(is_act("DELETE", "/v1/keys/CV1"));
  EXPECT(is_act("POST", "/v1/a-new-command"));
  EXPECT(is_act("POST", "/v1/layout/apply"));
  EXPECT_FALSE(is_act("POST", "/v1/layout/plan"));
  EXPECT_FALSE(is_act("POST", "/v1/layout/recovery"));  // what would be lost
  EXPECT_FALSE(is_act("GET", "/v1/keys"));
}

TEST_CASE("the audit log has the address of a target as lists show it") {
  Json body{{"name", "kitchen"}};
  body["secrets"] = {{"address", "https://a.example/in?t=s3cr3t"}, {"signing_key", "s3cr3t"}};
  const Json answer = {{"address", "https://a.example/in"}, {"signing_key", "s3cr3t"}};
  EXPECT(line_of("POST", "/v1/targets/add", body, 200, answer)
             .ends_with("\"with\":{\"name\":\"kitchen\"},\"status\":200,"
                        "\"address\":\"https://a.example/in\"}"));
}

TEST_CASE("the audit log has a link's address and key, and never its secret") {
  Json body{{"name", "core"}, {"key", "CVAAA"}};
  body["secrets"] = {{"address", "https://u:s3cr3t@a.example"}, {"secret_key", "s3cr3t"}};
  EXPECT(line_of("POST", "/v1/links/add", body, 200, {{"address", "https://a.example"}})
             .ends_with("\"with\":{\"name\":\"core\",\"key\":\"CVAAA\"},\"status\":200,"
                        "\"address\":\"https://a.example\"}"));
  EXPECT(line_of("POST", "/v1/links/set", body, 400, {{"message", "no"}}).find("s3cr3t") ==
         std::string::npos);
}

TEST_CASE("the audit log keeps no field that the call does not declare") {
  for (const char* target : {"/v1/keys", "/v1/a-new-command"})
    EXPECT(line_of("POST", target, {{"sekret", "s3cr3t"}}, 400, {}).find("s3cr3t") ==
           std::string::npos);
}

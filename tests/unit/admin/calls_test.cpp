// The JSON of declared messages, and the routes of declared calls.
#include "admin/routes.h"
#include "proto/admin.api.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

template <class Message>
std::string read_and_written(std::string_view json) {
  Message message;
  const Status read = api::read_json(json, message);
  return read ? api::write_json(message) : read.error().message;
}

std::optional<size_t> call_of(std::string_view method, std::string_view target,
                              std::string_view body = "") {
  Json fields = request_fields(body).value();
  const api::Route* route = match_route(method, target, fields);
  return route ? std::optional(route->call) : std::nullopt;
}

}  // namespace

TEST_CASE("a message keeps its order, its zeros and all 64 bits of its numbers") {
  EXPECT(read_and_written<api::Count>(R"({"bytes":18446744073709551615,"later":1,"next":null})") ==
         R"({"objects":0,"bytes":18446744073709551615,"done":false})");
  EXPECT(read_and_written<api::Box>("{}") == R"({"node":"","others":[],"buckets":[]})");
  EXPECT(api::write_json(api::ByName{"\xff\""}) == "{\"name\":\"\uFFFD\\\"\"}");
}

TEST_CASE("null, a missing field and a missing flattened message stay what they are") {
  for (const char* json : {"{}", R"({"bytes":null})", R"({"bytes":0,"objects":null})"})
    EXPECT(read_and_written<api::Quota>(json) == json);
  EXPECT(read_and_written<api::LayoutChange>(R"({"epoch":2})") == R"({"epoch":2})");
  api::LayoutChange change;
  REQUIRE(api::read_json(R"({"left_ms":5})", change));
  EXPECT(change.progress.value().left_ms == 5);
}

TEST_CASE("a field of a wrong type is named, and the others are read") {
  for (const char* json : {R"({"bytes":-1})", R"({"bytes":1.5})", R"({"bytes":"1"})"})
    EXPECT(read_and_written<api::Quota>(json).starts_with(
        "the field \"bytes\" must be a non-negative"));
  EXPECT(read_and_written<api::Quota>("{") == "the body is not valid JSON");
  api::LayoutEdit edit;
  EXPECT(api::read_json(R"({"remove":"pi1","accepted":true})", edit).is(ErrorCode::kInvalid));
  EXPECT(edit.accepted);
}

TEST_CASE("every declared route leads to its own call") {
  for (const api::Route& route : api::routes()) {
    const std::string path =
        path_field(route).empty() ? std::string(route.path) : path_with(route, "x");
    const std::string body = route.when.empty() ? "" : dump(Json{{route.when, true}});
    CAPTURE(path);
    EXPECT(call_of(route.method, path, body) == route.call);
    EXPECT(call_of(route.method, path + "/?a=b", body) == route.call);
    EXPECT_FALSE(call_of("PUT", path, body));
  }
  EXPECT(call_of("GET", "/v1/users", R"({"user":""})") == api::kListUsers.number);
  EXPECT(call_of("POST", "/v1/secret", R"({"show":"yes"})") == api::kShowSecret.number);
  EXPECT_FALSE(call_of("DELETE", "/v1/buckets/photos/quota"));
}

TEST_CASE("the path outweighs the body") {
  Json fields{{"bucket", "other"}};
  REQUIRE(match_route("POST", "/v1/buckets/photos/quota", fields));
  EXPECT(text_of(fields, "bucket") == "photos");
}

TEST_CASE("the console seals the answers that hold a secret, and no others") {
  for (const api::Route& route : api::routes())
    if (!route.console.empty())
      EXPECT(route.secret_answer == (route.console == "create-key" || route.console == "invite" ||
                                     route.console == "add-target"));
}

}  // namespace covey

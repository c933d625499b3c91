#include "store/objects/model/cors.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

CorsRules two_rules() {
  CorsRule pages{"pages", {"GET"}, {"https://*.example.org", "http://localhost:8080"}, {}, {}, {}};
  CorsRule uploads{"", {"PUT", "POST"}, {"*"}, {"x-amz-meta-*", "Content-Type"}, {"ETag"}, 600};
  return {pages, uploads};
}

bool may(std::string_view origin, std::string_view method, std::vector<std::string> headers = {}) {
  return find_cors_rule(two_rules(), origin, method, headers) != nullptr;
}

}  // namespace

TEST_CASE("rules survive their text; what cannot be read allows nothing") {
  CorsRules back = load_cors(save_cors(two_rules()));
  REQUIRE(back.size() == 2);
  EXPECT(back[0].id == "pages");
  EXPECT(back[0].origins.size() == 2);
  EXPECT(back[1].headers.front() == "x-amz-meta-*");
  EXPECT(back[1].exposed.front() == "ETag");
  EXPECT(back[1].max_age_seconds == 600u);
  EXPECT(load_cors("").empty());
  EXPECT(load_cors("oGET before any rule\n").empty());
  EXPECT(load_cors(save_cors(two_rules()) + "?later\n").empty());
}

TEST_CASE("origin, method and every header have to fit one rule") {
  EXPECT(may("https://a.example.org", "GET"));
  EXPECT(may("http://localhost:8080", "GET"));
  EXPECT_FALSE(may("https://example.org", "GET"));
  EXPECT_FALSE(may("https://a.example.org.evil.com", "GET"));
  EXPECT_FALSE(may("http://localhost:80801", "GET"));
  EXPECT_FALSE(may("https://a.example.org", "DELETE"));
  EXPECT_FALSE(may("https://a.example.org", "GET", {"content-type"}));
  EXPECT(may("null", "PUT", {"content-type", "X-Amz-Meta-Color"}));
  EXPECT_FALSE(may("null", "PUT", {"content-type", "authorization"}));
  EXPECT(allowed_origin(two_rules()[1], "https://a") == "*");
  EXPECT(allowed_origin(two_rules()[0], "https://a") == "https://a");
}

// Tokens of web identities. The signatures are those of RFC 7515, appendix A.2 and A.3.
#include "s3gw/iam/jwt.h"

#include <sodium.h>

#include "s3gw/iam/oidc.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr char kClaims[] =
    "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlf"
    "Q";
const std::string kRsaToken =
    std::string("eyJhbGciOiJSUzI1NiJ9.") + kClaims +
    ".cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5"
    "jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L"
    "07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUi"
    "pUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
const std::string kEcToken =
    std::string("eyJhbGciOiJFUzI1NiJ9.") + kClaims +
    ".DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q";
constexpr char kKeys[] =
    R"({"keys":[{"kty":"oct","k":"AAAA"},{"kty":"RSA","kid":"r","n":)"
    R"("ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2m)"
    R"(JPMEzP1Pt0Bm4)"
    R"(d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpa)"
    R"(SHSXndS5z5rexM)"
    R"(dbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5Ih)"
    R"(lJH7aGhyxXFvUK)"
    R"(-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ","e":"AQAB"},)"
    R"({"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",)"
    R"("y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})";

// Made for this test: the keys and a token of each of the other algorithms.
constexpr char kOtherKeys[] =
    R"({"keys":[{"kty":"RSA","n":"zLxnnG2leNvZG_gI9bxGjhkkP26rZva6P48ksd6EeyEGGOpRWvcJ1deCa)"
    R"(5fUOjyjm4iayZIAfgZnCm9GcUkWtOkcM9HUWyPyMGW0G4iZBoNdSWTnoasBsG0tVvApucuCUG49vbZpKcB-t)"
    R"(_NJ6LsYd3C1b8HGGei1FspiBk7cPiM4UXrUpiqN94cxVH6LuC0H6OOC9OsHnAVlOkv-o-vy5dKxR4p441qNM)"
    R"(-QGKonrwG-wniooRBawCPLM0pL5IOCWhkr5OcGepSUrT-5Yuu-H7uQtglelbbGzihepQmCZAFfLKdm5IR-lg)"
    R"(vnsOHO-n2lvHLAVOOF0EOah-VGzhVR_4w","e":"AQAB"},{"kty":"EC","crv":"P-384","x":"nM-cUU)"
    R"(U9RovtcIv179Mp_vd-GJ6RsY5UbmFgd0kSAeoEcVBF8woZ5LoVcFbvKFwf","y":"H_Zn28jMwqzhLza9VDj)"
    R"(rA4VHjRy7JH478RHYuSd2y-9EitCbdkZsYGCxCk9h5fZK"},{"kty":"EC","crv":"P-521","x":"AXQho)"
    R"(rvgFTCAWwOWkhy8GpfnKFR9x9SZalKsfHnb7FxHi5OtVaY0Z7AQqB2fYE4G6gnxc7tLLkODZu3ZXkKYsuWQ")"
    R"(,"y":"AFvte_th24PKBBNwGeeEwVlw0e5458G7gD2pZ0n51C8gAQ0mQye9YgKwAineQ7PTjtvbocgdkLOGkU)"
    R"(IHwiAYHDWh"}]})";
const std::string kOtherTokens[] = {
    "eyJhbGciOiJSUzM4NCJ9.eyJzdWIiOiJqb2IifQ.pqEH2rh3qL8ZLNzvDIQyIthlXUzNHTyw4nMJ781-bETV"
    "8aOdrvY0FXOSVSEJGHifE9iRnRImqmo4Hg68mi0D2CKfu44KOngMmDVaxxDN8Bdm2tT2CRWkRwieykouWDd5"
    "a477mR7dcI_HN4YlIr2OAjFFUYzJQTrWkCYs2atLMjhhN1_-SOHGwcf-FZE7moXrLayTbv-WkuLasvQDYlZK"
    "248XlIaFhwAfTAd4FFJHFKGdsyrkpQ-nbdei0TbLjjxUcw0tyODfx5M5Lro3GFqkNM1CGQH59S1ITA3S-A3c"
    "81kmOxy7hOvGoeGEx6tNDiXnVsOj5ahuTkS8i4oBszWDug",
    "eyJhbGciOiJSUzUxMiJ9.eyJzdWIiOiJqb2IifQ.KCC4iVfQHGT59n7hs8kl3dImYV3TdsNY0UwVA5bH78Kp"
    "d9Yuz1bD9lSzVy-G6VYUY59E4dw3zxeEAeGQXuEmhLeurVbQoMlctGJp_bdrEJxB28-n_mpoVFzDmlc4e-pI"
    "ZtyUlYef4RkCLartN7-jnWVkjC3oIsmnUYiO8_ky6Z9xuBc0H6hV1sNEcJbHrFuQ3Gpv_1i5k0XKqAqeqzzM"
    "IISFHE5mAZl3RCIF2vXi4uYx_ULI6ikhXfjw-gVEvZH0ANu9ymtMM9iFjHYyyf6KX95WBzHu7zcMJFXVqBlQ"
    "rgFJRpBFilQNVYcMgaDGVMG4VYmYEHarTIWmUFxm9IcB9A",
    "eyJhbGciOiJFUzM4NCJ9.eyJzdWIiOiJqb2IifQ.OLP7UiDZL58Hr6af8f8U0lpGWea5bb4r26mZ7NEAZffl"
    "TT7zJUBwlndEnm8sgmemCE4m_QygfgiWa1ayznDjlv9AiGFdgqSJe0Un9pm0uRmTtQt7EAVCNRQ19oonwJk_",
    "eyJhbGciOiJFUzUxMiJ9.eyJzdWIiOiJqb2IifQ.AJ7VPDeL1ToAkA6OqHv4jTJsWoY5EPacTLlu44VFgmTL"
    "1ZLwnyVHxkri23E4F16cfiHa1SCfmy0OhjND6xkF8JwuAPJ6IRPufjb3Tz7RrAKW0z5Yytl1z0CsH1Byi5iB"
    "IIzSIBBPzZISka9OOAEEd6oOwzHf39m9TwrJyEk22a1AqExS"};

}  // namespace

TEST_CASE("RS256 and ES256, each by its own kind of key") {
  REQUIRE(sodium_init() >= 0);
  const auto keys = read_web_keys(kKeys);
  REQUIRE(keys);
  REQUIRE(keys->size() == 2);  // a secret that both sides know proves nothing here
  const auto rsa = read_jwt(kRsaToken), ec = read_jwt(kEcToken);
  REQUIRE(rsa);
  REQUIRE(ec);
  EXPECT(rsa->claim("iss") == "joe");
  EXPECT(rsa->expires_s == 1300819380);
  EXPECT(is_signed_by(*rsa, keys->at(0)));
  EXPECT(is_signed_by(*ec, keys->at(1)));
  EXPECT_FALSE(is_signed_by(*rsa, keys->at(1)));
  EXPECT_FALSE(is_signed_by(*ec, keys->at(0)));
  for (Jwt token : {*rsa, *ec}) {
    const WebKey& key = keys->at(token.algorithm == "RS256" ? 0 : 1);
    token.signed_part.back() = token.signed_part.back() == 'A' ? 'B' : 'A';
    EXPECT_FALSE(is_signed_by(token, key));
  }
  for (const char* algorithm : {"none", "HS256", ""}) {
    Jwt token = *rsa;
    token.algorithm = algorithm;
    for (const WebKey& key : *keys) EXPECT_FALSE(is_signed_by(token, key));
  }
}

TEST_CASE("the other algorithms, each by the key that it is for") {
  REQUIRE(sodium_init() >= 0);
  const auto keys = read_web_keys(kOtherKeys);
  REQUIRE(keys);
  REQUIRE(keys->size() == 3);
  constexpr size_t kKeyOf[] = {0, 0, 1, 2};
  for (size_t i = 0; i < 4; ++i) {
    auto token = read_jwt(kOtherTokens[i]);
    REQUIRE(token);
    CAPTURE(token->algorithm);
    for (size_t k = 0; k < keys->size(); ++k)
      EXPECT(is_signed_by(*token, keys->at(k)) == (k == kKeyOf[i]));
    token->signed_part.back() = token->signed_part.back() == 'A' ? 'B' : 'A';
    EXPECT_FALSE(is_signed_by(*token, keys->at(kKeyOf[i])));
    token = read_jwt(kOtherTokens[i]);
    token->algorithm = token->algorithm.substr(0, 2) + "256";
    EXPECT_FALSE(is_signed_by(*token, keys->at(kKeyOf[i])));
  }
}

TEST_CASE("tags for a session stand in a token in two ways") {
  REQUIRE(sodium_init() >= 0);
  auto read = [](const std::string& claims) {
    std::string text(claims.size() * 2, '\0');
    sodium_bin2base64(text.data(), text.size(),
                      reinterpret_cast<const unsigned char*>(claims.data()), claims.size(),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    auto token = read_jwt("e30." + std::string(text.c_str()) + ".");
    REQUIRE(token);
    std::string found;
    for (const auto& [key, values] : token->tags)
      for (const std::string& value : values)
        found.append(key).append("=").append(value).append(" ");
    for (const std::string& key : token->transitive_tags) found += ">" + key;
    return found;
  };
  const std::string tags =
      R"({"principal_tags":{"team":["red"],"no":"7"},"transitive_tag_keys":["team"]})";
  EXPECT(read(R"({"https://aws.amazon.com/tags":)" + tags + "}") == "no=7 team=red >team");
  EXPECT(read(R"({"https://aws.amazon.com/tags":[)" + tags + "]}") == "no=7 team=red >team");
  EXPECT(read(R"({"https://aws.amazon.com/tags/principal_tags/team":"red",)"
              R"("https://aws.amazon.com/tags/transitive_tag_keys":["team"]})") ==
         "team=red >team");
  EXPECT(read(R"({"https://aws.amazon.com/tags":"red"})") == "");
  EXPECT(read(R"({"https://aws.amazon.com/tags":{"principal_tags":["red"]}})") == "");
}

TEST_CASE("what is no token") {
  REQUIRE(sodium_init() >= 0);
  // The last one says "crit".
  for (const char* text : {"", ".", "..", "a.b.c", "e30.e30", "e30.e30.e30.e30", "W10.e30.",
                           "e30.e30.=", "eyJhbGciOiJSUzI1NiIsImNyaXQiOlsieCJdfQ.e30.AAAA"})
    EXPECT_FALSE(read_jwt(text));
  EXPECT(read_jwt("e30.e30."));
  EXPECT_FALSE(read_jwt("e30.e30." + std::string(20'000, 'A')));
}

TEST_CASE("keys come over TLS, or from this box") {
  for (const char* good : {"https://a.example/id", "http://127.0.0.1:8080", "http://localhost/x",
                           "http://[::1]:1/", "https://a.example:8443"})
    EXPECT(check_issuer_url(good));
  for (const char* bad : {"", "https://", "http://a.example", "http://127.0.0.1.example",
                          "http://localhost.example:1/", "http://me@127.0.0.1",
                          "file:///etc/passwd", "https://a.example?x", "http://[::1"})
    EXPECT_FALSE(check_issuer_url(bad));
}

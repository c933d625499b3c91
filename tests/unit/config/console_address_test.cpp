#include "config/console_address.h"

#include "tests/unit/test.h"

namespace covey {

TEST_CASE("the console's default keeps away from what older settings use") {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"", "0.0.0.0:3903"},
      {"s3_listen = '127.0.0.1:9000'", "127.0.0.1:3903"},
      {"s3_listen = '[::]:3900'", "[::]:3903"},
      {"admin_listen = '127.0.0.1:3903'", "0.0.0.0:3904"},
      {"admin_listen = '0.0.0.0:3903'\nrpc_listen = '0.0.0.0:3904'", "0.0.0.0:3905"},
      {"rpc_listen = '127.0.0.1:4101'", "none"},
      {"rpc_listen = '127.0.0.1:4101'\nconsole_listen = '127.0.0.1:80'", "127.0.0.1:80"},
      {"console_listen = 'off'", "none"}};
  for (const auto& one : cases) {
    const auto config = parse_config(one.first, "/etc/covey.toml");
    REQUIRE(config);
    const auto address = console_address(*config);
    EXPECT((address ? address->str() : "none") == one.second);
  }
}

TEST_CASE("a console on the S3 port or without a port is refused") {
  EXPECT_FALSE(parse_config("console_listen = '0.0.0.0:3900'", "/etc/covey.toml"));
  EXPECT_FALSE(parse_config("console_listen = 'on'", "/etc/covey.toml"));
}

}  // namespace covey

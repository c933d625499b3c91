#include "cli/cloud_config.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

CardOptions card() {
  return {"pi2", "attic", {"--arbiter"}, "covey2-token", "ssh-ed25519 AAAA me@desk\n", ""};
}
bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("a card's file names the box, lets its owner in, and joins") {
  std::string text = *cloud_config(card());
  EXPECT(text.starts_with("#cloud-config\n"));
  EXPECT(has(text, "hostname: \"pi2\"\n"));
  EXPECT(has(text, "users:\n  - name: \"pi\"\n"));
  EXPECT(has(text, "  - default\nssh_authorized_keys: [\"ssh-ed25519 AAAA me@desk\"]\n"));
  EXPECT(has(text, "Storage=persistent"));
  EXPECT(has(text, "systemctl, enable, --now, --no-block, ssh]\n"));
  EXPECT(has(text, "covey join \"$@\" --serve"));
  EXPECT(has(text,
             "    - \"covey2-token\"\n    - --name\n    - \"pi2\"\n    - \"--zone\"\n    - "
             "\"attic\"\n    - \"--arbiter\"\n"));
  EXPECT_FALSE(has(text, "packages:"));

  CardOptions plain = card();
  plain.zone.clear(), plain.ssh_keys.clear(), plain.sources = "Types: deb\nURIs: http://pi1\n";
  text = *cloud_config(plain);
  EXPECT_FALSE(has(text, "--zone"));
  EXPECT_FALSE(has(text, "ssh"));  // nobody could log in anyway
  EXPECT(has(text, "systemctl mask --now userconfig"));
  EXPECT(has(text, "    content: |\n      Types: deb\n      URIs: http://pi1\n"));
  EXPECT(has(text, "packages: [covey]\n"));
}

TEST_CASE("a card's file holds no private key, and no name that no host can have") {
  CardOptions wrong = card();
  wrong.ssh_keys = "-----BEGIN OPENSSH PRIVATE KEY-----\n";
  EXPECT(cloud_config(wrong).is(ErrorCode::kInvalid));
  for (const char* name : {"", "pi 2", "-pi", "pi_2", "pi2.local"}) {
    wrong = card();
    wrong.name = name;
    EXPECT(cloud_config(wrong).is(ErrorCode::kInvalid));
  }
}

TEST_CASE("a named user is the only one, and gets the keys and sudo") {
  CardOptions options = card();
  options.user = "alice", options.ssh_keys = "ssh-ed25519 A\r\n\r\nssh-rsa B\r\n";
  const std::string text = *cloud_config(options);
  EXPECT(has(text, "users:\n  - name: \"alice\"\n"));
  EXPECT(
      has(text, "NOPASSWD:ALL\"\n    ssh_authorized_keys: [\"ssh-ed25519 A\", \"ssh-rsa B\"]\n"));
  EXPECT_FALSE(has(text, "default"));
  for (const char* user : {"root", "covey", "Alice", "-a", "1", "a b"}) {
    options.user = user;
    EXPECT(cloud_config(options).is(ErrorCode::kInvalid));
  }
}

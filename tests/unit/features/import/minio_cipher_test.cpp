#include "features/import/source/minio_cipher.h"

#include "base/core/ids.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

TEST_CASE("an answer of MinIO is decrypted only if it is whole, and only with its secret") {
  std::string hex;
  SUBCASE("AES, from MinIO 2023-08") {
    hex =
        "9ca3208e8e23a5d62a97b9a7a8a308685bc14e012358b2f440cfbd888e0b18620068fbea62"
        "661e2fc677e91e31c861e062fbc043d0d609d6ea5f101405572620729094c779c073748120";
  }
  SUBCASE("ChaCha20, from MinIO 2023-08 with GODEBUG=cpu.aes=off") {
    hex =
        "d14e7e35e72e675d62ab153ee222601cb21fc4f0c2f1e85812198b9c6cf6a92b01f4fcd4ab"
        "473a2b9e072c6cd4f7933453194f63d6ff1d9ee5cad6ff65661421ab2e14456099bad7dccb";
  }
  SUBCASE("PBKDF2, made with Python's cryptography") {
    hex =
        "2b813d47450b2e5ad1b3aa6e11f91528b2cc92d325b24b64ea9de81fa7a6161102b8b1681a"
        "fab01de395096931bc6f36e609b12d98fbe25a9b0d77e915a62b6dc93805e24f7282854694";
  }
  const std::string answer = *hex_decode(hex);
  EXPECT(decrypt_minio_message("root-secret", answer) == R"({"accounts":null})");
  EXPECT_FALSE(decrypt_minio_message("other-secret", answer));
  // In the salt, the algorithms, the nonce, the text and the tag.
  for (const size_t at : {0U, 32U, 40U, 45U, 73U}) {
    std::string damaged = answer;
    damaged[at] ^= 4;
    EXPECT_FALSE(decrypt_minio_message("root-secret", damaged));
    EXPECT_FALSE(decrypt_minio_message("root-secret", answer.substr(0, at)));
  }
}

TEST_CASE("a message of any length is decrypted again, but not without its last fragment") {
  constexpr size_t kFragment = 16384, kTag = 16;
  for (const size_t bytes : {size_t{0}, kFragment, 2 * kFragment + 1}) {
    const std::string plain(bytes, 'x');
    const std::string message =
        encrypt_minio_message("secret", plain, std::string(kMinioHeadBytes, 'r')).value_or("");
    EXPECT(decrypt_minio_message("secret", message) == plain);
    if (bytes > kFragment)
      EXPECT_FALSE(decrypt_minio_message("secret", message.substr(0, message.size() - 1 - kTag)));
  }
}

}  // namespace
}  // namespace covey

#include "base/core/text.h"

#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("only ASCII letters change their case") {
  EXPECT(lower("@AZ[Ä") == "@az[Ä");
  EXPECT(upper("`az{ä") == "`AZ{ä");
}

TEST_CASE("a word has letters, digits and the given characters") {
  EXPECT(is_word("aZ-9", "-", 4));
  EXPECT_FALSE(is_word("aZ-9", "-", 3));
  for (const char* text : {"", "a_b", "ä"}) EXPECT_FALSE(is_word(text, "-"));
  EXPECT_FALSE(is_word(std::string(1, '\0'), "-"));
}

TEST_CASE("trimming removes only the given blanks") {
  EXPECT(trim("\t a b\n ") == "a b\n");
  EXPECT(trim(" \ta ", " ") == "\ta");
  EXPECT(trim_space(" \r\n\t").empty());
}

TEST_CASE("lists keep empty items in their middle") {
  std::string_view list = "a,,b";
  for (const char* item : {"a", "", "b", ""}) EXPECT(take_item(list, ',') == item);
  EXPECT(joined({"", "a", "", "b"}, ",") == "a,,b");
  EXPECT(has_word("get put", "put"));
  EXPECT_FALSE(has_word("get put", "pu"));
}

TEST_CASE("a number fills the text and fits its type") {
  EXPECT(parse_number("18446744073709551615") == UINT64_MAX);
  for (const char* text : {"", "-1", "+1", " 1", "1 ", "0x1", "18446744073709551616"})
    EXPECT_FALSE(parse_number(text).has_value());
  EXPECT(parse_number<int>("-07") == -7);
  EXPECT_FALSE(parse_number<uint16_t>("65536").has_value());
  EXPECT((parse_number<int, 16>("fF") == 255));
}

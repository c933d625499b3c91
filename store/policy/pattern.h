// Texts of a policy with wildcards and variables: "arn:aws:s3:::home/${aws:username}/*".
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/core/text.h"

namespace covey {

// Wildcards stand in a compiled text as bytes that no UTF-8 has.
inline constexpr char kAnyText = '\xff';       // *
inline constexpr char kAnyCharacter = '\xfe';  // ?

struct Pattern {
  struct Variable {
    size_t at = 0;    // in `text`, where its value goes
    std::string key;  // a condition key as it was written
    std::optional<std::string> otherwise;
  };
  std::string text;
  std::vector<Variable> variables;  // in their order

  using ValueOf = std::function<std::optional<std::string>(std::string_view key)>;
  // With the variables' values in it; nullopt: one has none.
  std::optional<std::string> filled(const ValueOf& value_of) const;
  // What matches everything that the pattern can match, whatever its variables say.
  std::string widest() const;
};

// `wildcards`: * and ? mean something. `variables`: ${...} does. Errors: kInvalid.
Result<Pattern> read_pattern(std::string_view text, bool wildcards, bool variables);

// Whether all of `text` matches the compiled `pattern`. Each comparison takes one of `steps`; false
// when they are used up.
bool matches(std::string_view pattern, std::string_view text, size_t& steps);
// Whether some text matches that begins with `begin` and goes on.
bool matches_below(std::string_view pattern, std::string_view begin);

}  // namespace covey

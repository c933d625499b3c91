// SEEDED_BUG("name"): a bug that a simulation can switch on, to show that its checkers find it. The
// condition stands beside the rule that the bug breaks.
//
//   if (!SEEDED_BUG("register-relay-skipped")) ...
//
// In released programs it is the constant `false`. Only the test variants of the libraries
// (`seeded` in meson.build, built with COVEY_SEEDED_BUGS) contain the bugs. One bug is on at
// a time, by its name, which starts with the layer.
#pragma once

#ifdef COVEY_SEEDED_BUGS

#include <cstdlib>
#include <string_view>

namespace covey {
// The name of the bug that is on; empty: none. Set before anything runs.
inline std::string_view seeded_bug = [] {
  const char* name = std::getenv("COVEY_SEEDED_BUG");
  return name ? name : "";
}();
}  // namespace covey

#define SEEDED_BUG(name) (::covey::seeded_bug == std::string_view(name))

#else

#define SEEDED_BUG(name) false

#endif

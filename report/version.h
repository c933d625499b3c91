// The release of this program. meson.build holds its number.
#pragma once

namespace covey {

extern const char* const kCoveyVersion;
// Of the sources, with "-dirty" if they were changed; "unknown" without git. Only cli/ links it, so
// that a new commit relinks few programs.
extern const char* const kCoveyCommit;

}  // namespace covey

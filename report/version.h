// The version of this program.
#pragma once

namespace covey {

// From meson.build, followed by "+dev" unless the sources are those of the release tag.
extern const char* const kCoveyVersion;
// Followed by "-dirty" if the sources were changed; "unknown" without git.
extern const char* const kCoveyCommit;

}  // namespace covey

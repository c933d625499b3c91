// Which parts of a stored object row differ between objects (store/meta/row_templates.h).
#pragma once

#include <string_view>
#include <vector>

#include "store/meta/row_templates.h"

namespace covey {

// A GapFinder. Templates outlive their objects, so they get no field that describes one object's
// content, such as user metadata or tags. A field that this release does not know is a gap.
bool find_row_gaps(std::string_view key, std::string_view row, std::vector<RowGap>& gaps);

}  // namespace covey

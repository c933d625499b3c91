// The text of `covey doctor`: errors first, then warnings. Identical results of several nodes are
// printed once. Pure.
#pragma once

#include <string>

#include "cli/screen.h"
#include "proto/admin.api.h"

namespace covey {

// `verbose` adds the checks that passed.
std::string doctor_text(const api::DoctorReport& report, bool verbose, const Screen& screen);

}  // namespace covey

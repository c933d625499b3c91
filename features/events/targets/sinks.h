// The kinds of targets that Covey sends to, behind one function.
#pragma once

#include <string>

#include "base/core/result.h"
#include "features/events/core/sink.h"

namespace covey {

// Checks what an operator said of a target, and fills in the defaults of its kind. It connects to
// nothing. Errors: kInvalid, which names the option of `covey event target add` to correct.
Status complete_target(rows::TargetRow& target);

// Whether this box can send to targets of this kind. Errors: kNotImplemented, which names the
// package to install.
Status check_library(rows::TargetRow::Kind kind);

// The address without what may be secret in it, for lists and logs.
std::string shown_address(const rows::TargetRow& target);

// `region`: of the cluster, for the records.
SinkMaker sink_maker(std::string region);

}  // namespace covey

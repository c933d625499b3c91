// The lines that a listener gets (listen.h). Pure. They are written in format.cpp, with the
// records.
#pragma once

#include <string>
#include <string_view>

#include "proto/events.pb.h"

namespace covey {

// Appends {"Records":[...],"Position":"..."} and a line break. The record is MinIO's, with the key
// as it is. Without `event` the line has no record, and without `position` no such member.
void append_listener_line(std::string& out, const rows::Event* event, std::string_view position,
                          std::string_view region);

}  // namespace covey

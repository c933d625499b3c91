// The names by which clients ask for events. Pure.
// Source: AWS, "Event notification types and destinations", S3 user guide.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "proto/events.pb.h"

namespace covey {

// The changes that `asked` means ("s3:ObjectCreated:*"), as EventRules::Rule::names has them, for a
// receiver of this format. 0: Covey never causes such an event. nullopt: neither AWS nor MinIO has
// the name.
std::optional<uint32_t> changes_named(std::string_view asked, rows::TargetRow::Format format);

}  // namespace covey

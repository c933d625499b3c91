// The process's limit on file descriptors: how it is divided, and whether it was reached.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/core/result.h"

namespace covey {

// Raises the soft limit to the hard limit. Shells usually set the soft limit to 1,024.
void raise_descriptor_limit();
uint64_t descriptor_limit();

// Upper bounds for the consumers that grow with data or load. Together they leave descriptors for
// the metadata, the logs and the connections between nodes.
struct DescriptorBudget {
  size_t segment_files = 0;  // each may take two descriptors, one of them for direct I/O
  size_t s3_connections = 0;
  size_t console_connections = 0;  // and as many again for the metrics port
};
DescriptorBudget descriptor_budget(uint64_t limit = descriptor_limit());

// Classifies the errno of a file operation: kNoSpace, kOverloaded (no descriptor is free, which
// says nothing about the disk) or kIo. Any thread.
ErrorCode file_error_code(int error_number);

// Records that an operation failed, or a connection was refused, because of the limit. Any thread.
void note_descriptor_shortage();
// Whether no descriptor is free now, or a shortage was recorded within the last minute.
bool has_descriptor_shortage();

}  // namespace covey

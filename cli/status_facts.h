// The labelled lines of `covey status`. A line is left out unless it tells the reader something,
// and a figure that is unknown is never shown as zero. Pure.
#pragma once

#include <string>
#include <vector>

#include "proto/admin.api.h"

namespace covey {

// For example "Capacity" and "72.1 GiB free of 252.0 GiB". A label has at most 10 characters.
struct StatusFact {
  std::string label;
  std::string text;
};

std::vector<StatusFact> status_facts(const api::ClusterStatus& status, bool verbose);

// "3 copies", "2 copies and an arbiter". Earlier releases report 0 for `object_copies`.
std::string copies_text(uint64_t copies, uint64_t object_copies);
// Whether local reads are on, and what they save. Empty: they are off, and would save little.
std::string local_reads_text(const api::LocalReads& reads);

}  // namespace covey

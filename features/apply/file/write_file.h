// Writes values as a cluster file has them. Pure.
#pragma once

#include "features/apply/file/schema.h"
#include "proto/admin.api.h"

namespace covey {

// On one line. REQUIRES: !holds_secret(field, value).
std::string value_text(const FileField& field, const Doc& value);

// Appends an entry with these fields. Secrets become files in the folder `secrets_in`; if that is
// empty, comments.
void write_entry(const FileField& section, const std::string& name, const Doc& fields,
                 const std::string& secrets_in, api::ExportedFile& out);

}  // namespace covey

// Cluster files. `covey apply` accepts what `covey export` writes for the entries of a valid file.
// sources: features/apply/file/read_file.cpp features/apply/file/write_file.cpp
// sources: features/apply/file/schema.cpp config/times.cpp config/units.cpp config/template.cpp
// sources: report/json.cpp s3gw/ops/text.cpp store/policy/*.cpp
// packages: libxxhash
#include "features/apply/file/read_file.h"
#include "features/apply/file/write_file.h"
#include "tests/fuzz/input.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  auto read = [](std::string_view text) {
    return read_cluster_file("f", std::string(text),
                             [](const std::string&) { return "http://host/secret"; });
  };
  auto write = [](const FileContents& contents) {
    api::ExportedFile out;
    for (const auto& [section, entries] : contents.sections)
      for (auto [name, entry] : entries) {
        // The export omits defaults, and this one has no written form.
        if (entry.fields.value("hours", Doc()) == "") entry.fields.erase("hours");
        write_entry(file_section(section), name, entry.fields, "secrets", out);
      }
    return out.text;
  };
  round_trip(text_of(data, size), read, write);
  return 0;
}

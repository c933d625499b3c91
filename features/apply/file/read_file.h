// Reads a cluster file, and checks all that needs no cluster. Pure.
#pragma once

#include <map>

#include "base/core/result.h"
#include "features/apply/file/schema.h"

namespace covey {

inline constexpr size_t kClusterFileBytesMax = 2 << 20;

// The mistakes in one file.
class Mistakes {
 public:
  explicit Mistakes(std::string file) : file_(std::move(file)) {}
  void add(uint32_t line, std::string what) { all_.emplace(line, std::move(what)); }
  bool empty() const { return all_.empty(); }
  // kInvalidArgument, with a line "FILE:LINE: what" for each of the first mistakes.
  std::unexpected<Error> error() const;

 private:
  std::string file_;
  std::multimap<uint32_t, std::string> all_;
};

struct FileEntry {
  Doc fields = Doc::object();  // those that the file names
  uint32_t line = 0;
  std::map<std::string, uint32_t, std::less<>> lines;  // of its fields
  uint32_t line_of(std::string_view field) const {
    const auto at = lines.find(field);
    return at == lines.end() ? line : at->second;
  }
};

struct FileContents {
  std::string file;
  std::string name;  // files with different names do not prune each other's entries
  bool prune = false;
  std::map<std::string_view, std::map<std::string, FileEntry>> sections;  // all of them
};

// Gives the value of "env:NAME" or "file:PATH".
using ResolveValue = std::function<Result<std::string>(const std::string& reference)>;
// Errors: Mistakes::error().
Result<FileContents> read_cluster_file(const std::string& file, std::string text,
                                       const ResolveValue& resolve);

// As the values of a kDocument field are compared. What is no JSON stays as it is.
std::string compact_document(std::string_view text);
// As the values of a kHours field are compared.
std::string hours_text(uint32_t from_minute, uint32_t until_minute);

}  // namespace covey

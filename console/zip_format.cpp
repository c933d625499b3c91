#include "console/zip_format.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <ctime>

namespace covey {
namespace {

constexpr uint64_t kSeeZip64 = 0xffffffff, kCountSeeZip64 = 0xffff;
constexpr uint64_t kVersionPlain = 20, kVersionZip64 = 45, kMadeOnUnix = 3 << 8;
constexpr uint64_t kCrcFollows = 1 << 3, kNamesInUtf8 = 1 << 11;
constexpr uint64_t kRegularFile = uint64_t{0100644} << 16;

struct ZipField {
  uint64_t value;
  int bytes;
};
void put_fields(std::string& out, std::initializer_list<ZipField> fields) {
  for (const ZipField& field : fields)
    for (int i = 0; i < field.bytes; ++i) out.push_back(static_cast<char>(field.value >> (8 * i)));
}

uint64_t dos_time(WallTime time) {
  const time_t seconds = time.ms / 1000;
  tm at{};
  gmtime_r(&seconds, &at);
  const int day = (std::clamp(at.tm_year - 80, 0, 127) << 9) | ((at.tm_mon + 1) << 5) | at.tm_mday;
  const int second = (at.tm_hour << 11) | (at.tm_min << 5) | (at.tm_sec / 2);
  return (static_cast<uint64_t>(day) << 16) | static_cast<uint64_t>(second);
}

// A key may be "../../.bashrc", "/etc/passwd" or "C:\x".
std::string contained_name(std::string_view name) {
  std::string out;
  for (size_t at = 0; at <= name.size();) {
    const size_t end = std::min(name.find('/', at), name.size());
    const std::string_view part = name.substr(at, end - at);
    if (at > 0) out += '/';
    out += part.find_first_not_of(". ") == std::string_view::npos ? "_" : part;
    at = end + 1;
  }
  std::replace_if(
      out.begin(), out.end(), [](unsigned char c) { return c == '\\' || c < ' '; }, '_');
  if (out.size() > 1 && out[1] == ':') out[1] = '_';
  return out;
}

}  // namespace

// The local header has the sizes, too, so that programs which read in one pass find the file's end.
void ZipFormat::append_header(std::string& out, bool central) const {
  const bool zip64 = file_.size_bytes >= kSeeZip64 || (central && file_.offset >= kSeeZip64);
  const uint64_t size = zip64 ? kSeeZip64 : file_.size_bytes;
  std::string extra;
  if (zip64) {
    put_fields(extra,
               {{1, 2}, {central ? 24u : 16u, 2}, {file_.size_bytes, 8}, {file_.size_bytes, 8}});
    if (central) put_fields(extra, {{file_.offset, 8}});
  }
  // The "extended timestamp": DOS times have no time zone.
  put_fields(extra,
             {{0x5455, 2}, {5, 2}, {1, 1}, {static_cast<uint64_t>(file_.modified.ms / 1000), 4}});
  out += central ? "PK\1\2" : "PK\3\4";
  if (central) put_fields(out, {{kMadeOnUnix | kVersionZip64, 2}});
  put_fields(out, {{zip64 ? kVersionZip64 : kVersionPlain, 2}, {kCrcFollows | kNamesInUtf8, 2}});
  put_fields(out, {{0, 2}, {dos_time(file_.modified), 4}, {file_.crc, 4}, {size, 4}, {size, 4}});
  put_fields(out, {{file_.name.size(), 2}, {extra.size(), 2}});
  if (central) put_fields(out, {{0, 6}, {kRegularFile, 4}, {zip64 ? kSeeZip64 : file_.offset, 4}});
  out.append(file_.name).append(extra);
}

std::string ZipFormat::begin_file(std::string_view name, uint64_t size_bytes, WallTime modified) {
  file_ = {contained_name(name), size_bytes, offset_, modified};
  while (!names_.insert(file_.name).second) file_.name += "~" + std::to_string(names_.size());
  std::string out;
  append_header(out, false);
  offset_ += out.size() + size_bytes;
  return out;
}

void ZipFormat::add(std::string_view piece) {
  file_.crc =
      crc32_gzip_refl(file_.crc, reinterpret_cast<const uint8_t*>(piece.data()), piece.size());
}

std::string ZipFormat::end_file() {
  append_header(directory_, true);
  const int width = file_.size_bytes >= kSeeZip64 ? 8 : 4;
  std::string out = "PK\7\10";
  put_fields(out, {{file_.crc, 4}, {file_.size_bytes, width}, {file_.size_bytes, width}});
  offset_ += out.size();
  return out;
}

std::string ZipFormat::end_archive() {
  const uint64_t files = names_.size(), size = directory_.size();
  std::string out = std::move(directory_);
  if (offset_ >= kSeeZip64 || files >= kCountSeeZip64) {
    out += "PK\6\6";
    put_fields(out, {{44, 8}, {kVersionZip64, 2}, {kVersionZip64, 2}, {0, 8}});
    put_fields(out, {{files, 8}, {files, 8}, {size, 8}, {offset_, 8}});
    out += "PK\6\7";
    put_fields(out, {{0, 4}, {offset_ + size, 8}, {1, 4}});
  }
  const uint64_t count = std::min(files, kCountSeeZip64);
  out += "PK\5\6";
  put_fields(
      out, {{0, 4}, {count, 2}, {count, 2}, {size, 4}, {std::min(offset_, kSeeZip64), 4}, {0, 2}});
  return out;
}

}  // namespace covey

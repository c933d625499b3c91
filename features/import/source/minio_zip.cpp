#include "features/import/source/minio_zip.h"

#define ZLIB_CONST
#include <zlib.h>

namespace covey {
namespace {

constexpr std::string_view kZipEnd = "PK\5\6", kZipEntry = "PK\1\2", kZipFile = "PK\3\4";
constexpr size_t kZipEndBytes = 22, kZipEntryBytes = 46, kZipFileBytes = 30;
constexpr size_t kZipStored = 0, kZipDeflated = 8;

std::unexpected<Error> damaged_zip() {
  return fail(ErrorCode::kInvalid, "the ZIP archive is damaged or incomplete");
}

// Little-endian. REQUIRES: the record has these bytes.
size_t zip_number(std::string_view record, size_t at, size_t bytes) {
  size_t number = 0;
  for (size_t i = bytes; i-- > 0;) number = number << 8 | static_cast<uint8_t>(record[at + i]);
  return number;
}

// The archive from `at` on, if a record of this kind begins there.
Result<std::string_view> zip_record(std::string_view archive, size_t at, std::string_view kind,
                                    size_t bytes) {
  if (at > archive.size() || archive.size() - at < bytes || !archive.substr(at).starts_with(kind))
    return damaged_zip();
  return archive.substr(at);
}

Result<std::string> inflated(std::string_view packed, size_t size) {
  std::string plain(size, '\0');
  z_stream stream{};
  if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) return damaged_zip();
  stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_out = static_cast<uInt>(size);
  const bool whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  if (!whole) return damaged_zip();
  return plain;
}

// Sizes come from the entry of the directory: a writer that streams leaves them out before a file.
Result<std::string> zip_content(std::string_view archive, std::string_view entry) {
  const size_t method = zip_number(entry, 10, 2), packed_size = zip_number(entry, 20, 4);
  TRY(const std::string_view file,
      zip_record(archive, zip_number(entry, 42, 4), kZipFile, kZipFileBytes));
  const size_t begin = kZipFileBytes + zip_number(file, 26, 2) + zip_number(file, 28, 2);
  if (begin + packed_size > file.size()) return damaged_zip();
  std::string content;
  if (method == kZipDeflated) {
    TRY(content, inflated(file.substr(begin, packed_size), zip_number(entry, 24, 4)));
  } else if (method == kZipStored && packed_size == zip_number(entry, 24, 4)) {
    content = file.substr(begin, packed_size);
  } else {
    return damaged_zip();
  }
  const uLong sum = crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size());
  if (sum != zip_number(entry, 16, 4)) return damaged_zip();
  return content;
}

}  // namespace

Result<std::map<std::string, std::string>> read_zip(std::string_view archive, size_t bytes_max) {
  TRY(const std::string_view end,
      zip_record(archive, archive.rfind(kZipEnd), kZipEnd, kZipEndBytes));
  std::map<std::string, std::string> files;
  size_t at = zip_number(end, 16, 4), bytes = 0;
  for (size_t left = zip_number(end, 10, 2); left > 0; --left) {
    TRY(const std::string_view entry, zip_record(archive, at, kZipEntry, kZipEntryBytes));
    bytes += zip_number(entry, 24, 4);
    if (bytes > bytes_max)
      return fail(ErrorCode::kTooLarge, "the files in the ZIP archive are too large");
    const size_t name_bytes = zip_number(entry, 28, 2);
    TRY(files[std::string(entry.substr(kZipEntryBytes, name_bytes))], zip_content(archive, entry));
    at += kZipEntryBytes + name_bytes + zip_number(entry, 30, 2) + zip_number(entry, 32, 2);
  }
  return files;
}

}  // namespace covey

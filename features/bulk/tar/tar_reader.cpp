#include "features/bulk/tar/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <charconv>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr size_t kTarSupplyBytes = 32 * kKiB, kTarHeaderBytesMax = 128 * kKiB;

// Each record is "LENGTH NAME=VALUE\n". The path is taken from here because libarchive converts it
// to the locale.
bool read_pax_records(std::string_view text, TarEntry& entry) {
  std::optional<std::string_view> path, sparse_path;
  while (!text.empty()) {
    size_t length = 0;
    std::from_chars(text.begin(), text.end(), length);
    const size_t blank = text.find(' '), equals = text.find('=');
    if (length > text.size() || blank >= equals || equals >= length || text[length - 1] != '\n')
      return false;
    const std::string_view name = text.substr(blank + 1, equals - blank - 1);
    const std::string_view value = text.substr(equals + 1, length - equals - 2);
    if (name == "path") path = value;
    if (name == "GNU.sparse.name") sparse_path = value;
    if (name.starts_with("minio.")) entry.records.emplace_back(name, value);
    text.remove_prefix(length);
  }
  if (sparse_path || path) entry.name = sparse_path ? *sparse_path : *path;
  return true;
}

// `headers`: the extension headers of one entry, followed by its own header.
Status read_extensions(std::string_view headers, TarEntry& entry) {
  constexpr size_t kSizeAt = 124, kSizeBytes = 12, kTypeAt = 156;
  while (headers.size() >= kTarBlockBytes) {
    const char type = headers[kTypeAt];
    if (type == '\0' || type == 'S' || (type >= '0' && type <= '7')) return {};
    if (std::string_view("xgLK").find(type) == std::string_view::npos)
      return fail(
          ErrorCode::kInvalid,
          "unsupported entry type (incremental and multi-volume archives are not supported)");
    const size_t size =
        std::strtoull(std::string(headers, kSizeAt, kSizeBytes).c_str(), nullptr, 8);
    headers.remove_prefix(kTarBlockBytes);
    if (type == 'x' && !read_pax_records(headers.substr(0, size), entry)) break;
    headers.remove_prefix(std::min(headers.size(), size + -size % kTarBlockBytes));
  }
  return fail(ErrorCode::kInvalid, "invalid PAX header");
}

TarEntry::Kind tar_kind(archive_entry* header) {
  if (archive_entry_hardlink(header)) return TarEntry::Kind::kHardLink;
  if (archive_entry_filetype(header) == AE_IFDIR) return TarEntry::Kind::kDirectory;
  return archive_entry_filetype(header) == AE_IFREG ? TarEntry::Kind::kFile
                                                    : TarEntry::Kind::kOther;
}

}  // namespace

TarReader::TarReader(ByteStream source, bool needs_end_marker)
    : source_(std::move(source)),
      needs_end_marker_(needs_end_marker),
      archive_(archive_read_new()) {
  archive_read_support_format_tar(archive_);
}

TarReader::~TarReader() { archive_read_free(archive_); }

uint64_t TarReader::position() const {
  return opened_ ? static_cast<uint64_t>(archive_filter_bytes(archive_, 0)) : 0;
}

std::string_view TarReader::supplied_since(uint64_t start) const {
  return std::string_view(window_).substr(start - window_start_);
}

Result<std::string_view> TarReader::supply() {
  const uint64_t keep_from = header_start_.value_or(position());
  window_.erase(0, keep_from - std::exchange(window_start_, keep_from));
  if (window_.size() > kTarHeaderBytesMax)
    return fail(ErrorCode::kInvalid, "an entry has more than 128 KiB of headers");
  if (unsupplied_.empty()) {
    TRY(unsupplied_, source_());
  }
  const std::string_view piece = unsupplied_.substr(0, kTarSupplyBytes);
  unsupplied_.remove_prefix(piece.size());
  source_ended_ = piece.empty();
  window_.append(piece);
  return piece;
}

std::unexpected<Error> TarReader::error() const {
  if (!supply_status_) return std::unexpected(supply_status_.error());
  if (source_ended_) return truncated_archive();
  return fail(ErrorCode::kInvalid, opened_ ? "invalid tar header" : "not a tar archive");
}

// Reading to the end also verifies the checksum of the compression.
Status TarReader::check_end(uint64_t start) {
  const std::string rest = std::string(supplied_since(start)).append(unsupplied_);
  TRY(const uint64_t padding, read_padding(rest, source_));
  if (needs_end_marker_ && padding < kTarBlockBytes) return truncated_archive();
  return {};
}

Result<std::optional<TarEntry>> TarReader::next() {
  auto on_read = [](archive*, void* self, const void** data) -> la_ssize_t {
    auto& reader = *static_cast<TarReader*>(self);
    const Result<std::string_view> piece = reader.supply();
    if (!piece) return reader.supply_status_ = std::unexpected(piece.error()), ARCHIVE_FATAL;
    *data = piece->data();
    return static_cast<la_ssize_t>(piece->size());
  };
  // The limit for headers also covers the padding, in which a false size could hide terabytes.
  header_start_ = position();
  const int ready = opened_ ? archive_read_data_skip(archive_)
                            : archive_read_open(archive_, this, nullptr, on_read, nullptr);
  if (!opened_ && source_ended_ && window_.empty() && !needs_end_marker_) return std::nullopt;
  if (ready != ARCHIVE_OK) return error();
  opened_ = true;
  const uint64_t start = header_start_.emplace(position());
  archive_entry* header = nullptr;
  const int status = archive_read_next_header(archive_, &header);
  header_start_.reset();
  TRY_STATUS(supply_status_);
  if (status == ARCHIVE_EOF) {
    TRY_STATUS(check_end(start));
    return std::nullopt;
  }
  // It warns of every name that the locale cannot represent.
  if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return error();
  const char* name = archive_entry_pathname(header);
  TarEntry entry{tar_kind(header), name ? name : "",
                 static_cast<uint64_t>(archive_entry_size(header))};
  TRY_STATUS(read_extensions(supplied_since(start).substr(0, position() - start), entry));
  if (entry.kind == TarEntry::Kind::kDirectory && entry.size > 0)
    return fail(ErrorCode::kInvalid, "an entry whose name ends with a slash must be empty");
  return entry;
}

Result<std::string> TarReader::read(size_t bytes) {
  std::string data(bytes, '\0');
  for (size_t done = 0; done < bytes;) {
    la_ssize_t got = archive_read_data(archive_, data.data() + done, bytes - done);
    // It returns 0 once at the start of a sparse file's last hole.
    if (got == 0) got = archive_read_data(archive_, data.data() + done, bytes - done);
    if (got <= 0) return error();
    done += static_cast<size_t>(got);
  }
  return data;
}

}  // namespace covey

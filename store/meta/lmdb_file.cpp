#include "store/meta/lmdb_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include "base/core/limits.h"
#include "base/os/blocking_files.h"
#include "base/os/descriptors.h"

namespace covey {
namespace {

// LMDB 0.9's file, on machines of 64 bits and little-endian.
static_assert(sizeof(size_t) == 8 && std::endian::native == std::endian::little);
constexpr size_t kMetaBytes = 24 + 2 * LmdbTree::kBytes + 16;
constexpr uint32_t kLmdbMagic = 0xBEEFC0DE, kDataVersion = 1;
constexpr uint16_t kBranch = 0x01, kLeaf = 0x02, kOverflow = 0x04, kMetaPage = 0x08;
constexpr uint16_t kIntegerKey = 0x08, kNoSubdir = 0x4000;  // of the free list's database
constexpr uint64_t kPageBytesMin = 512, kPageBytesMax = 64 * kKiB;
// The last pages of a transaction may be free again before they are written.
constexpr uint64_t kUnwrittenPagesMax = 64 * 1024;

size_t even(size_t n) { return (n + 1) & ~size_t{1}; }

}  // namespace

LmdbNode LmdbNode::parse(const char* at, bool leaf) {
  const auto flags = load_native<uint16_t>(at + 4), key_bytes = load_native<uint16_t>(at + 6);
  const uint64_t size = load_native<uint32_t>(at) | (leaf ? 0 : uint64_t{flags} << 32);
  const uint64_t value_bytes = !leaf ? 0 : flags & kLongValue ? sizeof(uint64_t) : size;
  const char* key = at + kLmdbNodeHeaderBytes;
  return {flags, size, {key, key_bytes}, {key + key_bytes, value_bytes}};
}

LmdbNode LmdbPage::node(size_t i) const {
  return LmdbNode::parse(bytes.data() + lmdb_node_offset(bytes.data(), i), leaf);
}

std::unexpected<Error> LmdbFile::damaged(uint64_t page, std::string_view how) const {
  return fail(ErrorCode::kCorrupt, fmt::format("page {} of {}: {}", page, name_, how));
}

LmdbFile::~LmdbFile() {
  if (fd_ >= 0) ::close(fd_);
}

Result<std::unique_ptr<LmdbFile>> LmdbFile::open(std::string name,
                                                 std::optional<uint64_t> transaction) {
  std::unique_ptr<LmdbFile> file(new LmdbFile(std::move(name)));
  TRY_STATUS(file->open_file(transaction));
  return file;
}

// A sector that cannot be read is as lost as one that reads wrong.
Status LmdbFile::read(char* to, uint64_t bytes, uint64_t at) const {
  for (uint64_t done = 0; done < bytes;) {
    ssize_t n = ::pread(fd_, to + done, bytes - done, static_cast<off_t>(at + done));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0)
      return fail(ErrorCode::kCorrupt,
                  fmt::format("cannot read {} at byte {}: {}", name_, at + done,
                              n < 0 ? std::strerror(errno) : "unexpected end of file"));
    done += static_cast<uint64_t>(n);
  }
  return {};
}

LmdbTree LmdbTree::parse(const char* at) {
  LmdbTree db;
  db.flags = load_native<uint16_t>(at + 4);
  db.depth = load_native<uint16_t>(at + 6);
  db.branches = load_native<uint64_t>(at + 8);
  db.leaves = load_native<uint64_t>(at + 16);
  db.overflows = load_native<uint64_t>(at + 24);
  db.entries = load_native<uint64_t>(at + 32);
  db.root = load_native<uint64_t>(at + 40);
  return db;
}

Result<LmdbFile::State> LmdbFile::read_state(uint64_t at, size_t number) const {
  char bytes[kLmdbPageHeaderBytes + kMetaBytes];
  TRY_STATUS(read(bytes, sizeof bytes, at));
  const char* body = bytes + kLmdbPageHeaderBytes;
  if (load_native<uint16_t>(bytes + 10) != kMetaPage || load_native<uint32_t>(body) != kLmdbMagic)
    return damaged(number, "not a meta page");
  State meta;
  meta.version = load_native<uint32_t>(body + 4);
  meta.page_bytes = load_native<uint32_t>(body + 24);  // stands in the free list's record
  meta.free = LmdbTree::parse(body + 24);
  meta.main = LmdbTree::parse(body + 24 + LmdbTree::kBytes);
  meta.last_page = load_native<uint64_t>(body + 24 + 2 * LmdbTree::kBytes);
  meta.transaction = load_native<uint64_t>(body + 24 + 2 * LmdbTree::kBytes + 8);
  if (!std::has_single_bit(meta.page_bytes) || meta.page_bytes < kPageBytesMin ||
      meta.page_bytes > kPageBytesMax)
    return damaged(number, "invalid page size");
  // Transaction n is written to meta page n mod 2; a new file has number 0 on both.
  if (meta.transaction != 0 && meta.transaction % 2 != number)
    return damaged(number, "the transaction is recorded on the wrong meta page");
  return meta;
}

Status LmdbFile::open_file(std::optional<uint64_t> transaction) {
  fd_ = ::open(name_.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat about{};
  if (fd_ < 0 || ::fstat(fd_, &about) != 0)
    return fail(errno == ENOENT ? ErrorCode::kNotFound : file_error_code(errno),
                fmt::format("cannot open {}: {}", name_, std::strerror(errno)));
  TRY(State first, read_state(0, 0));
  TRY(State second, read_state(first.page_bytes, 1));
  if (first.version != second.version) return damaged(1, "the meta pages have different versions");
  if (first.version != kDataVersion)
    return fail(
        ErrorCode::kInvalid,
        fmt::format("{} uses an unsupported LMDB format; run the version that wrote it", name_));
  if (first.page_bytes != second.page_bytes)
    return damaged(1, "the meta pages have different page sizes");
  state_ = first.transaction < second.transaction ? second : first;
  if (transaction) {
    state_ = *transaction % 2 == 0 ? first : second;
    if (state_.transaction != *transaction)
      return fail(ErrorCode::kOverloaded, "the metadata was modified before it could be checked");
  } else if (first.transaction + 1 != second.transaction &&
             second.transaction + 1 != first.transaction &&
             first.transaction + second.transaction != 0) {
    return damaged(0, "the meta pages have non-consecutive transaction IDs");
  }
  pages_ = (static_cast<uint64_t>(about.st_size) + state_.page_bytes - 1) / state_.page_bytes;
  if (state_.last_page >= pages_ + kUnwrittenPagesMax)
    return damaged(0, "reference to pages beyond the end of the file");
  if ((state_.free.flags & ~kNoSubdir) != kIntegerKey || state_.main.flags != 0)
    return damaged(0, "unexpected database flags");
  return {};
}

void LmdbFile::read_at_random() const { (void)::posix_fadvise(fd_, 0, 0, POSIX_FADV_RANDOM); }

void LmdbFile::prefetch(const LmdbPage& branch, size_t first_node, size_t count) const {
  for (size_t i = first_node; i < std::min(first_node + count, branch.nodes); ++i)
    if (const uint64_t page = branch.node(i).size; page < pages_)
      prefetch(page * state_.page_bytes, (page + 1) * state_.page_bytes);
}

void LmdbFile::prefetch(uint64_t begin, uint64_t end) const { prefetch_file(fd_, begin, end); }

Result<LmdbPage> LmdbFile::page(uint64_t number, bool leaf) const {
  if (number < 2 || number > state_.last_page) return damaged(number, "no such page");
  LmdbPage page{number, std::vector<char>(state_.page_bytes), 0, leaf};
  TRY_STATUS(read(page.bytes.data(), state_.page_bytes, number * state_.page_bytes));
  const char* header = page.bytes.data();
  const auto lower = load_native<uint16_t>(header + 12), upper = load_native<uint16_t>(header + 14);
  if (load_native<uint64_t>(header) != number) return damaged(number, "page number mismatch");
  if (load_native<uint16_t>(header + 10) != (leaf ? kLeaf : kBranch))
    return damaged(number, "unexpected page type");
  if (lower <= kLmdbPageHeaderBytes || lower % 2 != 0 || lower > upper || upper > state_.page_bytes)
    return damaged(number, "invalid page bounds");
  page.nodes = lmdb_node_count(header);
  TRY_STATUS(check_nodes(page));
  return page;
}

// The nodes fill the page from its upper bound to its end, each byte once.
Status LmdbFile::check_nodes(const LmdbPage& page) const {
  const size_t upper = load_native<uint16_t>(page.bytes.data() + 14);
  std::vector<std::pair<size_t, size_t>> spans;  // begin, end
  spans.reserve(page.nodes);
  for (size_t i = 0; i < page.nodes; ++i) {
    const size_t at = lmdb_node_offset(page.bytes.data(), i);
    if (at < upper || at + kLmdbNodeHeaderBytes > page.bytes.size())
      return damaged(page.number, "a row is outside the page bounds");
    const LmdbNode node = page.node(i);
    const uint64_t bytes = kLmdbNodeHeaderBytes + node.key.size() + node.value.size();
    if (bytes > page.bytes.size() - at)
      return damaged(page.number, "a row extends beyond the end of the page");
    spans.emplace_back(at, at + even(bytes));
  }
  std::sort(spans.begin(), spans.end());
  size_t end = upper;
  for (const auto& [begins, ends] : spans) {
    if (begins != end) return damaged(page.number, "rows overlap or are not contiguous");
    end = ends;
  }
  if (end != page.bytes.size())
    return damaged(page.number, "the last row does not end at the end of the page");
  return {};
}

Result<uint64_t> LmdbFile::long_value_at(const LmdbPage& page, const LmdbNode& node) const {
  const auto first = load_native<uint64_t>(node.value.data());
  if (first >= pages_ ||
      (kLmdbPageHeaderBytes - 1 + node.size) / state_.page_bytes >= pages_ - first)
    return damaged(page.number, "a value extends beyond the end of the file");
  return first;
}

Result<uint32_t> LmdbFile::read_long_value(uint64_t first_page, uint64_t bytes,
                                           std::string& value) const {
  char header[kLmdbPageHeaderBytes];
  TRY_STATUS(read(header, sizeof header, first_page * state_.page_bytes));
  const auto pages = load_native<uint32_t>(header + 12);
  if (load_native<uint64_t>(header) != first_page ||
      load_native<uint16_t>(header + 10) != kOverflow ||
      pages < (kLmdbPageHeaderBytes - 1 + bytes) / state_.page_bytes + 1 ||
      first_page + pages - 1 > state_.last_page)
    return damaged(first_page, "invalid overflow page header");
  value.resize(bytes);
  TRY_STATUS(read(value.data(), bytes, first_page * state_.page_bytes + kLmdbPageHeaderBytes));
  return pages;
}

}  // namespace covey

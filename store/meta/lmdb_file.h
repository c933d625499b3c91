// LmdbFile: the pages of one state of an LMDB file, read without LMDB. Each page is checked as far
// as it can be by itself (docs/internals/formats/metadata.md, Checking).
//
// Blocks. For files of 64-bit machines, as LMDB's own.
#pragma once

#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace covey {

inline constexpr size_t kLmdbTreeLevelsMax = 32;
inline constexpr size_t kLmdbPageHeaderBytes = 16;
inline constexpr size_t kLmdbNodeHeaderBytes = 8;

// What LMDB records of a tree.
struct LmdbTree {
  static constexpr uint64_t kNoPage = ~uint64_t{0};
  static constexpr size_t kBytes = 48;
  static LmdbTree parse(const char* at);

  uint16_t flags = 0, depth = 0;
  uint64_t branches = 0, leaves = 0, overflows = 0, entries = 0, root = kNoPage;
};

struct LmdbNode {
  static constexpr uint16_t kLongValue = 0x01, kDatabase = 0x02;
  // What the node's header says, which is not known to be true.
  static LmdbNode parse(const char* at, bool leaf);

  uint16_t flags = 0;
  uint64_t size = 0;  // of the value; in a branch: the page below
  std::string_view key;
  std::string_view value;  // of a long one: the number of its first page
};

struct LmdbPage {
  // Borrowed from the page. REQUIRES: i < nodes.
  LmdbNode node(size_t i) const;

  uint64_t number = 0;
  std::vector<char> bytes;
  size_t nodes = 0;
  bool leaf = false;
};

template <typename T>
T load_native(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

// What a page's header says.
inline size_t lmdb_node_count(const char* page) {
  const size_t lower = load_native<uint16_t>(page + 12);
  return lower < kLmdbPageHeaderBytes ? 0 : (lower - kLmdbPageHeaderBytes) / 2;
}
inline size_t lmdb_node_offset(const char* page, size_t i) {
  return load_native<uint16_t>(page + kLmdbPageHeaderBytes + 2 * i);
}

class LmdbFile {
 public:
  // `transaction`: the state to read, which a reader keeps from being overwritten. nullopt: the
  // newest; nobody writes. Errors: kCorrupt, kNotFound, kIo.
  static Result<std::unique_ptr<LmdbFile>> open(std::string name,
                                                std::optional<uint64_t> transaction);
  ~LmdbFile();
  LmdbFile(const LmdbFile&) = delete;

  struct State {
    LmdbTree free, main;
    uint32_t version = 0;
    uint64_t page_bytes = 0, last_page = 0, transaction = 0;
  };
  const State& state() const { return state_; }
  const std::string& name() const { return name_; }
  uint64_t pages() const { return pages_; }

  // From now on the kernel reads no more than is asked for.
  void read_at_random() const;
  // Asks the disk for the pages below these nodes of a branch, all at once, and does not wait.
  void prefetch(const LmdbPage& branch, size_t first_node, size_t count) const;
  // The same for the bytes in [begin, end). An unreadable sector among them is no error.
  void prefetch(uint64_t begin, uint64_t end) const;
  // Errors of these: kCorrupt.
  Result<LmdbPage> page(uint64_t number, bool leaf) const;
  // The first page of a node's long value. The value ends within the file.
  Result<uint64_t> long_value_at(const LmdbPage& page, const LmdbNode& node) const;
  // Returns how many pages it takes.
  Result<uint32_t> read_long_value(uint64_t first_page, uint64_t bytes, std::string& value) const;
  std::unexpected<Error> damaged(uint64_t page, std::string_view how) const;

 private:
  explicit LmdbFile(std::string name) : name_(std::move(name)) {}
  Status open_file(std::optional<uint64_t> transaction);
  Result<State> read_state(uint64_t at, size_t number) const;
  Status read(char* to, uint64_t bytes, uint64_t at) const;
  Status check_nodes(const LmdbPage& page) const;

  std::string name_;
  int fd_ = -1;
  uint64_t pages_ = 0;
  State state_;
};

}  // namespace covey

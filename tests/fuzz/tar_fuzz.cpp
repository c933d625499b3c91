// The archives of bulk uploads; and what we write must be read back.
// sources: features/bulk/tar/tar_*.cpp features/bulk/tar/s2.cpp
// sources: features/bulk/tar/decompress.cpp
// packages: libarchive zlib libzstd liblz4
// libraries: bz2
#include "features/bulk/tar/decompress.h"
#include "features/bulk/tar/tar_reader.h"
#include "features/bulk/tar/tar_writer.h"
#include "tests/fuzz/input.h"

namespace covey {
namespace {

ByteStream in_pieces(std::string_view bytes) {
  return [bytes]() mutable -> Result<std::string_view> {
    const std::string_view piece = bytes.substr(0, 300);
    bytes.remove_prefix(piece.size());
    return piece;
  };
}

void read_all(ByteStream stream) {
  TarReader reader(std::move(stream), true);
  for (auto entry = reader.next(); entry && *entry; entry = reader.next())
    if ((*entry)->size > 100'000 || !reader.read((*entry)->size)) return;
}

}  // namespace
}  // namespace covey

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  const std::string_view input = text_of(data, size);
  if (auto stream = decompressed(in_pieces(input))) read_all(std::move(*stream));

  std::string name = "k" + std::string(input.substr(0, 1000)) + "k";
  std::erase(name, '\0');  // no key or file name has it
  std::string tar;
  append_tar_entry(tar, name, {{"a", name}}, input);
  append_tar_end(tar);
  TarReader reader(in_pieces(tar), true);
  const auto entry = reader.next();
  CHECK(entry && *entry && (*entry)->name == name && (*entry)->records.at(0).second == name);
  CHECK(reader.read(size).value_or("?") == input);

  // The first header stays, because a fuzzer cannot guess its checksum.
  tar.replace(kTarBlockBytes, size / 2, input.substr(size - size / 2));
  read_all(in_pieces(tar));
  return 0;
}

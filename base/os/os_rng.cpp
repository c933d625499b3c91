#include "base/os/os_rng.h"

#include <sodium.h>

#include <algorithm>
#include <chrono>

namespace covey {
namespace {

void fill_from_kernel(void* bytes, size_t size) {
  randombytes_sysrandom_implementation.buf(bytes, size);
  mix_with_clock({static_cast<unsigned char*>(bytes), size});
}

template <class Word>
Word word_from_kernel() {
  Word word = 0;
  fill_from_kernel(&word, sizeof word);
  return word;
}

bool use_kernel_and_clock() {
  static randombytes_implementation mixed = randombytes_sysrandom_implementation;
  mixed.random = word_from_kernel<uint32_t>;
  mixed.buf = fill_from_kernel;
  return sodium_init() >= 0 && randombytes_set_implementation(&mixed) == 0;
}

}  // namespace

OsRng::OsRng() {
  static const bool ready = use_kernel_and_clock();
  CHECK(ready);
}

uint64_t OsRng::next() { return word_from_kernel<uint64_t>(); }

void mix_with_clock(std::span<unsigned char> bytes) {
  auto now = static_cast<uint64_t>(std::chrono::system_clock::now().time_since_epoch().count());
  for (unsigned char& byte : bytes.first(std::min(bytes.size(), sizeof now))) {
    byte ^= static_cast<unsigned char>(now);
    now >>= 8;
  }
}

}  // namespace covey

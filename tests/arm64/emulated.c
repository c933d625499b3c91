// Loaded into each process that qemu-aarch64-static runs. With PLAIN_CPU set, the processor says that it has no AES, SHA, CRC or atomic
// instructions, as some arm64 boxes (Raspberry Pi 3 and 4 have no AES). Libraries then take the code that works everywhere.
// PLAIN_CPU=pi4 keeps the CRC instructions, as the Raspberry Pi 4 does.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

unsigned long getauxval(unsigned long what) {
  unsigned long (*real)(unsigned long) = (unsigned long (*)(unsigned long))dlsym(RTLD_NEXT, "getauxval");
  const char* plain = getenv("PLAIN_CPU");
  if (!plain) return real(what);
  if (what == AT_HWCAP) return HWCAP_FP | HWCAP_ASIMD | (strcmp(plain, "pi4") ? 0 : HWCAP_CRC32 | HWCAP_CPUID);
  return what == AT_HWCAP2 ? 0 : real(what);
}

// The emulator asks for as much memory as a process maps of a file, and LMDB maps 64 GiB. It also keeps a table for each address
// that was ever mapped, and by itself never takes one twice.
void* mmap(void* at, size_t size, int access, int flags, int file, off_t offset) {
  if (!at && file >= 0) at = (void*)(1UL << 44);
  return (void*)syscall(SYS_mmap, at, size, access, flags | MAP_NORESERVE, file, offset);
}
void* mmap64(void* at, size_t size, int access, int flags, int file, off_t offset) {
  return mmap(at, size, access, flags, file, offset);
}

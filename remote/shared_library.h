// SharedLibrary: a client library that is loaded on first use, so that a node which does not need
// it spends no memory on it.
#pragma once

#include <dlfcn.h>

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

class SharedLibrary {
 public:
  // Loads the first of these files that the box has. It is never unloaded.
  explicit SharedLibrary(const std::vector<std::string>& files);

  // Null if it is not there, and then check() fails.
  template <class Function>
  Function* find(const char* name) {
    void* found = handle_ ? dlsym(handle_, name) : nullptr;
    if (handle_ && !found) lacking_ = name;
    return reinterpret_cast<Function*>(found);
  }
  // Errors: kNotImplemented, which names the package.
  Status check(std::string_view package) const;

 private:
  void* handle_ = nullptr;
  std::string first_file_, lacking_;
};

// A member of a struct whose first member is `SharedLibrary library`. It has the name and the type
// that the library's header gives the function.
#define COVEY_LOADED(name) decltype(&::name) name = library.find<decltype(::name)>(#name)

// The one object of such a struct, whose start() is called once. A failure is not remembered: the
// operator may install the package while the node runs. Any thread.
template <class Functions>
Result<const Functions*> load_functions() {
  static std::mutex mutex;
  static const Functions* loaded = nullptr;
  const std::lock_guard lock(mutex);
  if (loaded) return loaded;
  auto functions = std::make_unique<Functions>();
  TRY_STATUS(functions->library.check(Functions::kPackage));
  if constexpr (requires { functions->start(); }) functions->start();
  return loaded = functions.release();
}

template <class Functions>
Status check_functions() {
  TRY_STATUS(load_functions<Functions>());
  return {};
}

}  // namespace covey

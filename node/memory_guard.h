// MemoryGuard: the last resort behind MemoryBudget, which paces what is under way. It gives memory
// back that the allocator keeps. If the process still holds nearly as much as memory_cap allows, it
// tells clients to slow down: first those with a large body, later the others.
#pragma once

#include <cstdint>

#include "base/async/clock.h"
#include "s3gw/http/http.h"

namespace covey {

// Anonymous memory of this process (RssAnon): what mapped files occupy the kernel takes back by
// itself.
uint64_t anonymous_bytes();

class MemoryGuard final : public HttpHandler {
 public:
  MemoryGuard(HttpHandler& inner, Clock& clock, uint64_t cap_bytes)
      : inner_(inner), clock_(clock), cap_bytes_(cap_bytes) {}
  ~MemoryGuard() override { stop(); }
  // Samples from now on. Loop thread only.
  void start();
  void stop();

  Task<HttpResponse> handle(HttpRequest& request) override;
  HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override {
    return inner_.refuse(request, status, why);
  }
  void set_cap(uint64_t cap_bytes) { cap_bytes_ = cap_bytes; }
  uint64_t refused() const { return refused_; }

 private:
  void tick();
  void sample();
  HttpResponse slow_down(HttpRequest& request);

  HttpHandler& inner_;
  Clock& clock_;
  uint64_t cap_bytes_;
  TimerId timer_ = 0;
  bool short_ = false, over_ = false;  // for large bodies, for every request
  TimePoint sampled_, given_back_;
  uint64_t refused_ = 0;
};

}  // namespace covey

#include "s3gw/http/loop_thread.h"

namespace covey {

HttpLoopThread::HttpLoopThread(std::string name, UvLoop& home, HttpHandler& handler,
                               HttpLimits limits, HttpRelay::Prepare prepare)
    : home_(home),
      loop_(std::move(name)),
      relay_({loop_, there_}, {home, at_home_}, handler, std::move(prepare)),
      connections_(loop_, handler, &relay_, std::move(limits)) {
  loop_.start();
}

HttpLoopThread::~HttpLoopThread() { loop_.join(); }

void HttpLoopThread::add(int fd, std::string remote, std::shared_ptr<TlsContext> tls) {
  connections_.expect();
  loop_.post([this, fd, remote = std::move(remote), tls = std::move(tls)] {
    connections_.add(fd, false, remote, tls);
  });
}

void HttpLoopThread::tick(HttpTick tick) {
  loop_.post([this, tick] { connections_.tick(tick); });
}

Task<void> HttpLoopThread::stop(TimePoint deadline) {
  Event stopped;
  loop_.post([this, deadline, &stopped] { stopping_.spawn(stop_there(deadline, stopped)); });
  co_await stopped.wait();
  co_await at_home_.join();
}

// The home gets the ends of all exchanges before it hears that this loop has stopped.
Task<void> HttpLoopThread::stop_there(TimePoint deadline, Event& stopped) {
  co_await connections_.stop(deadline);
  co_await there_.join();
  co_await loop_.yield();  // the last answer has let go of its exchange by then
  home_.post([&stopped] { stopped.set(); });
}

}  // namespace covey

// An HTTP request to another server, its answer, and how to connect.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "store/objects/model/body.h"

namespace covey {

struct HttpOptions {
  enum class Verify : uint8_t {
    kHost,
    kPinned,  // `ca` is the server's own certificate, for whatever host
    kNothing,
  };
  Verify verify = Verify::kHost;
  std::string ca;  // PEM; empty: the system's authorities
  std::string_view trust_advice = "check the host name and the --ca option";  // a literal
  std::string certificate, key;                                               // PEM, for mutual TLS
  std::string unix_socket;      // connect there, whatever the host
  bool direct = false;          // never through a proxy
  bool ends_on_signal = false;  // a signal handler that runs ends a blocking call
  bool status_only = false;     // a blocking call waits for a body only to keep the connection

  Duration connect_within = std::chrono::seconds(15);  // with name lookup, proxy and TLS
  Duration stall = std::chrono::seconds(60);           // the longest time in which no byte moves
  Duration answer_within{};  // from sending to the answer's end; 0: no limit
  Duration total_within{};   // the same with connecting
};

using HttpFields = std::vector<std::pair<std::string, std::string>>;

struct HttpCall {
  std::string method = "GET";
  std::string origin;  // "https://host:port"
  std::string target;  // path and query, sent exactly so
  HttpFields headers;  // only Content-Length is added, and Host if it is missing
  Blob body;
  uint64_t stream_bytes = 0;  // instead of `body`, so many bytes follow in pieces
};

struct HttpReply {
  int status = 0;
  HttpFields headers;  // names in lower case
  std::string body;
  // Instead of `body`. It ends before its client does. An unread rest closes the connection.
  std::unique_ptr<BodyReader> stream;

  // The first value of that name; empty: there is none.
  std::string_view header(std::string_view name) const {
    for (const auto& [has, value] : headers)
      if (has == name) return value;
    return {};
  }
};

}  // namespace covey

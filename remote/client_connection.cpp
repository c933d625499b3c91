#include "remote/client_connection.h"

#include <fmt/format.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <system_error>

#include "base/core/human.h"
#include "remote/curl_setup.h"
#include "s3gw/http/header_text.h"
#include "s3gw/xml/xml.h"

namespace covey {
namespace {

constexpr long kStepEveryMs = 100;  // to check the limits of time
constexpr size_t kAnswerHeadBytesMax = 128 << 10;
// Left alone, libcurl reads megabytes in one step.
constexpr size_t kStepBytesMax = 128 << 10;
// What the kernel holds beyond the bytes that are on their way.
constexpr int kUnsentBytesMax = 128 << 10;
constexpr int kCurlTooLarge = 100;  // CURLE_TOO_LARGE; before 8.6 it was CURLE_OUT_OF_MEMORY

std::string errno_text(int number) { return std::generic_category().message(number); }

int unsent_bytes(int socket) {
  int bytes = 0;
  return ioctl(socket, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

}  // namespace

struct ClientConnection::Callbacks {
  static int open_socket(Transfer* transfer, curlsocktype, curl_sockaddr* to) {
    transfer->connected = false;
    const int made = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    setsockopt(made, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytesMax, sizeof kUnsentBytesMax);
    return made;
  }

  static int close_socket(ClientConnection* self, int socket) {
    if (self->socket_ == socket) self->socket_ = -1;
    // A request that was given up must not arrive later.
    const linger at_once{1, 0};
    if (self->reply().status == 0 && unsent_bytes(socket) > 0)
      setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    return close(socket);
  }

  static int watch_socket(CURL*, int socket, int what, ClientConnection* self, void*) {
    epoll_event event{.data = {.fd = socket}};
    if (what & CURL_POLL_IN) event.events |= EPOLLIN;
    if (what & CURL_POLL_OUT) event.events |= EPOLLOUT;
    if (event.events == 0) {
      epoll_ctl(self->epoll_, EPOLL_CTL_DEL, socket, nullptr);
      return 0;
    }
    if (self->transfer_.connected) self->socket_ = socket;
    if (epoll_ctl(self->epoll_, EPOLL_CTL_ADD, socket, &event) == 0) return 0;
    return epoll_ctl(self->epoll_, EPOLL_CTL_MOD, socket, &event);
  }

  static int before_sending(Transfer* transfer, char*, char*, int, int) {
    transfer->connected = true;
    transfer->sent = transfer->moved = Steady::now();
    const int most = transfer->call.stream_bytes > 0 ? 1 : 2;
    return ++transfer->sends <= most ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
  }

  static size_t send_piece(char* into, size_t, size_t most, Transfer* transfer) {
    const size_t size = transfer->piece.view().copy(into, most);
    transfer->piece = transfer->piece.slice(size);
    transfer->paused = size == 0 && transfer->given_bytes < transfer->call.stream_bytes;
    return transfer->paused ? CURL_READFUNC_PAUSE : size;
  }

  static size_t take_header(const char* bytes, size_t, size_t size, ClientConnection* self) {
    if ((self->transfer_.head_bytes += size) > kAnswerHeadBytesMax) return 0;
    HttpReply& reply = self->reply();
    if (reply.status != 0) return size;  // a trailer
    const std::string_view line = trim_space({bytes, size});
    if (line.starts_with("HTTP/")) {
      reply.headers.clear();  // of a 1xx
    } else if (bytes[0] == ' ' || bytes[0] == '\t') {
      if (!reply.headers.empty()) reply.headers.back().second.append(" ").append(line);
    } else if (const size_t colon = line.find(':'); colon != std::string_view::npos) {
      reply.headers.emplace_back(lower(line.substr(0, colon)), trim_space(line.substr(colon + 1)));
    } else if (const long status = self->info(CURLINFO_RESPONSE_CODE);
               line.empty() && status >= 200) {
      reply.status = static_cast<int>(status);
    }
    return size;
  }

  static size_t take_body(const char* bytes, size_t, size_t size, Transfer* transfer) {
    if (transfer->reply.status == 0) return 0;  // what follows a 101 has no end
    if ((transfer->step_bytes += size) > kStepBytesMax) return CURL_WRITEFUNC_PAUSE;
    transfer->reply.body.append(bytes, size);
    return size;
  }
};

ClientConnection::~ClientConnection() {
  if (!curl_) return;
  curl_->curl_multi_remove_handle(multi_, easy_);
  curl_->curl_easy_cleanup(easy_);
  curl_->curl_multi_cleanup(multi_);
  curl_->curl_slist_free_all(headers_);
  close(epoll_);
  ERR_clear_error();
}

Status ClientConnection::set_up() {
  if (curl_) return {};
  const auto loaded = load_functions<Curl>();
  if (!loaded) return fail(ErrorCode::kUnavailable, loaded.error().message);
  epoll_ = epoll_create1(EPOLL_CLOEXEC);
  if (epoll_ < 0)
    return fail(ErrorCode::kUnavailable, "cannot set up a connection: " + errno_text(errno));
  curl_ = *loaded;
  easy_ = curl_->curl_easy_init();
  multi_ = curl_->curl_multi_init();
  curl_->curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 1L);
  curl_->curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, Callbacks::watch_socket);
  curl_->curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  const auto hook = [this](CURLoption name, auto function, CURLoption data_name, void* data) {
    curl_->curl_easy_setopt(easy_, name, function);
    curl_->curl_easy_setopt(easy_, data_name, data);
  };
  hook(CURLOPT_OPENSOCKETFUNCTION, Callbacks::open_socket, CURLOPT_OPENSOCKETDATA, &transfer_);
  hook(CURLOPT_CLOSESOCKETFUNCTION, Callbacks::close_socket, CURLOPT_CLOSESOCKETDATA, this);
  hook(CURLOPT_PREREQFUNCTION, Callbacks::before_sending, CURLOPT_PREREQDATA, &transfer_);
  hook(CURLOPT_READFUNCTION, Callbacks::send_piece, CURLOPT_READDATA, &transfer_);
  hook(CURLOPT_HEADERFUNCTION, Callbacks::take_header, CURLOPT_HEADERDATA, this);
  hook(CURLOPT_WRITEFUNCTION, Callbacks::take_body, CURLOPT_WRITEDATA, &transfer_);
  static_assert(sizeof curl_error_ >= CURL_ERROR_SIZE);
  curl_->curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, curl_error_.data());
  set_connection_options(*curl_, easy_, options_);
  return {};
}

Status ClientConnection::start(HttpCall call) {
  TRY_STATUS(set_up());
  curl_->curl_multi_remove_handle(multi_, easy_);
  curl_->curl_slist_free_all(std::exchange(headers_, nullptr));
  transfer_ = {.call = std::move(call)};
  TRY(const S3Address to, parse_s3_address(transfer_.call.origin));
  transfer_.server = options_.unix_socket.empty() ? to.server.str() : options_.unix_socket;
  transfer_.proxy = proxy_variable(options_, to);
  TRY_STATUS(set_call_options(*curl_, easy_, transfer_.call, headers_));
  curl_->curl_easy_setopt(easy_, CURLOPT_PROXY, transfer_.proxy ? getenv(transfer_.proxy) : "");
  // libcurl 7.88 would reuse a connection on which the server's goodbye waits to be read.
  pollfd idle{socket_, POLLIN, 0};
  curl_->curl_easy_setopt(easy_, CURLOPT_FRESH_CONNECT, long{poll(&idle, 1, 0) != 0});
  if (curl_->curl_multi_add_handle(multi_, easy_) == CURLM_OK) return {};
  return fail(ErrorCode::kUnavailable, "libcurl cannot start a request");
}

void ClientConnection::step() {
  if (result()) return;
  const bool was_full = std::exchange(transfer_.step_bytes, 0) > kStepBytesMax;
  if (std::exchange(transfer_.paused, false) || was_full)
    curl_->curl_easy_pause(easy_, CURLPAUSE_CONT);
  epoll_event event{};
  const bool ready = epoll_wait(epoll_, &event, 1, 0) == 1;
  if (ready) reset_stall();
  if (ready && transfer_.connected) socket_ = event.data.fd;
  int count = 0;
  curl_->curl_multi_socket_action(multi_, ready ? event.data.fd : CURL_SOCKET_TIMEOUT, 0, &count);
  ERR_clear_error();  // the thread's other TLS connections read the same queue
  const CURLMsg* end = curl_->curl_multi_info_read(multi_, &count);
  if (!end) return check_time();
  if (end->data.result != CURLE_OK || reply().status == 0) return explain(end->data.result);
  transfer_.result.emplace();
  transfer_.call.body = transfer_.piece = {};  // an idle connection holds no body
}

void ClientConnection::check_time() {
  if (!transfer_.connected) return;  // libcurl limits that
  // On a slow line the kernel is still sending long after the last write.
  const int before = std::exchange(transfer_.unsent_bytes, unsent_bytes(socket_));
  if (transfer_.unsent_bytes < before) reset_stall();
  const Duration within = options_.answer_within;
  if (within.count() > 0 && Steady::now() - transfer_.sent >= within)
    end_with(ErrorCode::kTimeout, "no response within " + human_span(ms_of(within)));
  else if (Steady::now() - transfer_.moved >= options_.stall)
    end_with(ErrorCode::kTimeout, "no data transferred for " + human_span(ms_of(options_.stall)));
}

// libcurl's own text is used for TLS alone: elsewhere it may repeat the password of a proxy.
void ClientConnection::explain(int curl_code) {
  using enum ErrorCode;
  if (const long status = info(CURLINFO_HTTP_CONNECTCODE); status >= 300)
    return end_with(kUnavailable, fmt::format("the proxy returned status {} for CONNECT", status));
  const int number = static_cast<int>(info(CURLINFO_OS_ERRNO));
  switch (curl_code) {
    case CURLE_COULDNT_RESOLVE_HOST: return end_with(kUnavailable, "cannot resolve the host name");
    case CURLE_OPERATION_TIMEDOUT: {
      const Duration limit = transfer_.connected ? options_.total_within : options_.connect_within;
      return end_with(kTimeout, "no response within " + human_span(ms_of(limit)));
    }
    case CURLE_PEER_FAILED_VERIFICATION:
      return end_with(kDenied, fmt::format("the server certificate is not trusted ({}); {}",
                                           curl_error_.data(), options_.trust_advice));
    case CURLE_SSL_CONNECT_ERROR:
      return end_with(
          kDenied,
          fmt::format("TLS handshake failed ({}); check that the server uses HTTPS on this port",
                      curl_error_.data()));
    case CURLE_SSL_CACERT_BADFILE:
      return end_with(
          kInvalid, fmt::format("cannot read the trusted certificates; {}", options_.trust_advice));
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return end_with(kUnavailable, "the response is not valid HTTP; check the scheme and port");
    case CURLE_WRITE_ERROR:
    case CURLE_OUT_OF_MEMORY:
    case kCurlTooLarge: return end_with(kTooLarge, "the response headers are too long");
    case CURLE_OK:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_FAIL_REWIND:
    case CURLE_ABORTED_BY_CALLBACK:
      return end_with(kUnavailable, "the server closed the connection");
    case CURLE_COULDNT_CONNECT: transfer_.connect_errno = number; [[fallthrough]];
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
      if (number != 0) return end_with(kUnavailable, errno_text(number));
      [[fallthrough]];
    default: end_with(kUnavailable, curl_->curl_easy_strerror(static_cast<CURLcode>(curl_code)));
  }
}

void ClientConnection::end_with(ErrorCode code, const std::string& why) {
  std::string text = transfer_.connected
                         ? fmt::format("the connection to {} failed: {}", transfer_.server, why)
                         : fmt::format("cannot connect to {}: {}", transfer_.server, why);
  if (transfer_.proxy && !transfer_.connected)
    text += fmt::format(" (the proxy in {} is used unless the host is listed in no_proxy)",
                        transfer_.proxy);
  std::ranges::replace_if(text, is_control, '?');  // a certificate may have any name
  transfer_.result.emplace(fail(code, std::move(text)));
  curl_->curl_multi_remove_handle(multi_, easy_);
}

long ClientConnection::info(int name) const {
  static_assert(std::is_same_v<long, curl_off_t>);
  long value = 0;
  curl_->curl_easy_getinfo(easy_, static_cast<CURLINFO>(name), &value);
  return value;
}

int ClientConnection::wait_ms() const {
  if (transfer_.step_bytes > kStepBytesMax || (transfer_.paused && !transfer_.piece.empty()))
    return 0;
  long ms = -1;
  curl_->curl_multi_timeout(multi_, &ms);
  return static_cast<int>(ms < 0 ? kStepEveryMs : std::min(ms, kStepEveryMs));
}

bool ClientConnection::wants_piece() const {
  return transfer_.connected && transfer_.piece.empty() &&
         transfer_.given_bytes < transfer_.call.stream_bytes;
}

void ClientConnection::give_piece(Blob piece) {
  transfer_.given_bytes += piece.size();
  transfer_.piece = std::move(piece);
  reset_stall();
}

uint64_t ClientConnection::sent_body_bytes() const { return info(CURLINFO_SIZE_UPLOAD_T); }

static bool closes_after(const HttpReply& reply) {
  return lower(reply.header("connection")) == "close" ||
         (reply.header("content-length").empty() && reply.header("transfer-encoding").empty());
}

Result<HttpReply> ClientConnection::fetch(HttpCall call, size_t body_bytes_max) {
  TRY_STATUS(start(std::move(call)));
  while (!result()) {
    pollfd sockets{epoll_, POLLIN, 0};
    if (poll(&sockets, 1, wait_ms()) < 0 && options_.ends_on_signal)
      end_with(ErrorCode::kCancelled, "interrupted by a signal");
    step();
    if (reply().body.size() > body_bytes_max)
      end_with(ErrorCode::kTooLarge,
               fmt::format("the response is larger than {} bytes", body_bytes_max));
    if (options_.status_only && !result() && reply().status != 0 && closes_after(reply()))
      end_with(ErrorCode::kCancelled, "the response body is not needed");
  }
  if (!*result()) return std::unexpected(result()->error());
  return std::move(reply());
}

}  // namespace covey

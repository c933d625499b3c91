// libcurl's functions, and its options for a call. The library is loaded on first use.
#pragma once

#include <curl/curl.h>

#include "remote/http_call.h"
#include "remote/s3_address.h"
#include "remote/shared_library.h"

namespace covey {

struct Curl {
  static constexpr std::string_view kPackage = "libcurl4";
  SharedLibrary library{{"libcurl.so.4"}};
  COVEY_LOADED(curl_global_init);
  COVEY_LOADED(curl_easy_init);
  COVEY_LOADED(curl_easy_cleanup);
  COVEY_LOADED(curl_easy_setopt);
  COVEY_LOADED(curl_easy_getinfo);
  COVEY_LOADED(curl_easy_pause);
  COVEY_LOADED(curl_easy_strerror);
  COVEY_LOADED(curl_multi_init);
  COVEY_LOADED(curl_multi_cleanup);
  COVEY_LOADED(curl_multi_setopt);
  COVEY_LOADED(curl_multi_add_handle);
  COVEY_LOADED(curl_multi_remove_handle);
  COVEY_LOADED(curl_multi_socket_action);
  COVEY_LOADED(curl_multi_timeout);
  COVEY_LOADED(curl_multi_info_read);
  COVEY_LOADED(curl_slist_append);
  COVEY_LOADED(curl_slist_free_all);
  void start() const { curl_global_init(CURL_GLOBAL_DEFAULT); }
};

// The environment variable that names the proxy for this server; null: there is none. libcurl
// applies no_proxy.
const char* proxy_variable(const HttpOptions& options, const S3Address& to);

void set_connection_options(const Curl& curl, CURL* easy, const HttpOptions& options);
// `call` outlives the transfer, and so do `headers`, which the caller frees. Errors: kInvalid.
Status set_call_options(const Curl& curl, CURL* easy, const HttpCall& call, curl_slist*& headers);

}  // namespace covey

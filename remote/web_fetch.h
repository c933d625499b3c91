// WebFetch: small questions to servers elsewhere by HTTP, as for the keys of identity providers. It
// blocks threads of its own, never the loop or the disks.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/core/result.h"
#include "base/os/uv_pool.h"

namespace covey {

struct WebQuestion {
  std::string url;
  std::string json;           // is posted; empty: a GET
  std::string form;           // likewise, as application/x-www-form-urlencoded
  std::string authorization;  // the value of that header; empty: there is none
  // The first line of the file becomes the header's value; empty: there is none.
  std::string secret_header, secret_file;
  std::string certificate, key;  // PEM files by which the server knows us; empty: it does not
  std::string ca;                // a PEM file of whom we trust; empty: the system's
  bool patient = false;          // as for Fetch (s3gw/iam/oidc.h)
};
struct WebAnswer {
  int status = 0;
  std::string location;  // of a redirection
  std::string body;
};

class WebFetch {
 public:
  // `threads`: how many requests run at a time.
  explicit WebFetch(size_t threads = 2);

  // Any answer, within the time and size limits of a Fetch (s3gw/iam/oidc.h). Follows no
  // redirection. Errors: kUnavailable, kInvalid (a file cannot be used); both say why. Loop thread
  // only.
  Task<Result<WebAnswer>> ask(WebQuestion question);
  // The body of a 200. Errors: kUnavailable, which says what was asked and why it failed.
  Task<Result<std::string>> get(std::string url, bool patient);

 private:
  UvPool pool_;
};

}  // namespace covey

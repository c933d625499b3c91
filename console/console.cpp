#include "console/console.h"

#include "console/pages.h"

namespace covey {

Task<HttpResponse> Console::handle(HttpRequest& request) {
  static constexpr std::string_view kFiles = "/-/console/", kApi = "/-/api/", kZip = "/-/zip/";
  const std::string_view target = request.target, path = target.substr(0, target.find('?'));
  const std::string_view query = target.substr(std::min(path.size() + 1, target.size()));
  if (request.method == "GET" || request.method == "HEAD") {
    if ((path == "/" && named_access_key(request).empty()) || path == "/-/sso")
      co_return own_file(request, "index.html");
    if (path == "/favicon.ico" && named_access_key(request).empty())
      co_return own_file(request, "mark.svg");
    if (path.starts_with(kFiles)) co_return own_file(request, path.substr(kFiles.size()));
    if (path == "/-/preview") co_return preview_page(request, query);
  }
  HttpResponse response;
  if (path.starts_with(kApi))
    response = co_await api_.answer(request, std::string(path.substr(kApi.size())));
  else if (path.starts_with(kZip) && request.method == "GET")
    response = co_await zips_.download(request, std::string(path.substr(kZip.size())));
  else
    response = co_await s3_.handle(request);
  make_inert(response);
  co_return response;
}

HttpResponse Console::refuse(HttpRequest& request, int status, std::string_view why) {
  HttpResponse response = s3_.refuse(request, status, why);
  make_inert(response);
  return response;
}

}  // namespace covey

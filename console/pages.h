// What a browser may do with each answer on the console's port. Only the console's own files may
// run: an object is text, a picture, a recording or a download, and never a page or a script.
#pragma once

#include <string_view>

#include "s3gw/http/http.h"

namespace covey {

// One of the console's own files, or 404.
HttpResponse own_file(const HttpRequest& request, std::string_view name);
// The page inside the preview's frame. `query`: kind=img|video|audio&src=PATH&name=TEXT.
HttpResponse preview_page(const HttpRequest& request, std::string_view query);
// For every other answer. An object's stored type moves to x-covey-content-type.
void make_inert(HttpResponse& response);

}  // namespace covey

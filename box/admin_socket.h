// The location of the admin API's Unix socket. It is in meta_dir, unless that file system has no
// sockets, as with many shared folders of virtual machines. It is then in a private folder below
// /dev/shm or /tmp, and meta_dir/admin.sock.path names it.
#pragma once

#include <functional>

#include "config/config.h"

namespace covey {

// `listen` fails with kInvalid if it cannot create a socket at the path. REQUIRES: meta_dir is
// locked.
Status open_admin_socket(const Config& config,
                         const std::function<Status(const std::string&)>& listen);
// The path to which commands connect.
std::string find_admin_socket(const Config& config);

}  // namespace covey

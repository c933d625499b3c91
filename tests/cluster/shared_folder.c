// For LD_PRELOAD: like a shared folder of a virtual machine, the node's folders hold neither Unix
// sockets nor hard links.
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

int bind(int fd, const struct sockaddr* address, socklen_t size) {
  const char* path = ((const struct sockaddr_un*)address)->sun_path;
  if (address->sa_family != AF_UNIX || strncmp(path, "/dev/shm/", 9) == 0)
    return (int)syscall(SYS_bind, fd, address, size);
  errno = EOPNOTSUPP;
  return -1;
}

int link(const char* from, const char* to) {
  errno = EPERM;
  return -1;
}

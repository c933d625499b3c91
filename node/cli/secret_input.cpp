#include "node/cli/secret_input.h"

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>

#include "base/core/human.h"

namespace covey {

static constexpr size_t kOptionFileBytesMax = 32 * 1024;  // half of a request to the admin API

static Result<std::string> option_file(const char* option, const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kOptionFileBytesMax + 1, '\0');
  if (file) file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad())
    return fail(ErrorCode::kInvalid,
                fmt::format("{}: cannot read {}: {}", option, path, std::strerror(errno)));
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.empty() || text.size() > kOptionFileBytesMax)
    return fail(ErrorCode::kInvalid, fmt::format("{}: {} must have 1 byte to {}", option, path,
                                                 human_size(kOptionFileBytesMax)));
  return text;
}

Result<std::string> secret_from_stdin(const std::string& what) {
  termios before{};
  const bool terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (terminal) {
    termios quiet = before;
    quiet.c_lflag = (quiet.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    fmt::print(stderr, "{}: ", what);
  }
  std::string secret;
  std::getline(std::cin, secret);
  if (terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
  if (secret.ends_with('\r')) secret.pop_back();
  if (secret.empty())
    return fail(ErrorCode::kInvalid, "the " + what + " is missing on standard input");
  return secret;
}

Result<std::string> secret_file(const char* option, const std::string& path) {
  TRY(std::string secret, option_file(option, path));
  secret.erase(secret.find_last_not_of(" \r\n") + 1);
  return secret;
}

Result<std::string> certificates_file(const std::string& path) {
  TRY(std::string pem, option_file("--ca", path));
  // Here, because the audit log keeps requests that the node refuses.
  if (pem.find("PRIVATE KEY") != std::string::npos)
    return fail(ErrorCode::kInvalid, "--ca: the file holds a private key; give only certificates");
  return pem;
}

}  // namespace covey

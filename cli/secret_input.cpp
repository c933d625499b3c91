#include "cli/secret_input.h"

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include <iostream>

#include "base/core/human.h"
#include "base/core/utf8.h"
#include "base/os/saved_text.h"

namespace covey {
namespace {

constexpr size_t kOptionFileBytesMax = 32 * 1024;  // half of a request to the admin API

Result<std::string> option_file(const char* option, const std::string& path) {
  Result<std::string> text = read_saved_text(path, kOptionFileBytesMax);
  if (text && trim_blanks(*text).empty()) text = fail(ErrorCode::kInvalid, path + " is empty");
  if (text) return text;
  return fail(ErrorCode::kInvalid, fmt::format("{}: {}", option, text.error().message));
}

bool is_whole_line(std::string_view bytes) {
  if (!is_utf16(bytes)) return bytes.ends_with('\n');
  const bool big_endian = bytes[0] == '\xfe' || bytes[0] == '\0';
  return bytes.size() % 2 == 0 &&
         bytes.ends_with(std::string_view(big_endian ? "\0\n" : "\n\0", 2));
}

// It reads no further than the line, since another secret may follow, and the pipe may stay open.
std::string line_from_stdin(size_t& bytes_left) {
  std::string bytes;
  for (char c = 0; bytes_left > 0 && !is_whole_line(bytes) && std::cin.get(c); --bytes_left)
    bytes += c;
  std::string line = decode_saved_text(bytes);
  if (line.ends_with('\n')) line.pop_back();
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

// `source`: where it comes from, for messages.
Result<std::string> one_secret(std::string text, Blanks blanks, const std::string& source) {
  const std::string_view trimmed = trim_blanks(text);
  // JSON would carry other characters to the node.
  if (!is_utf8(text) || text.find('\0') != std::string::npos)
    return fail(ErrorCode::kInvalid, source + " is not valid UTF-8 or UTF-16; save it as UTF-8");
  if (trimmed.find('\n') != std::string::npos)
    return fail(ErrorCode::kInvalid,
                source + " contains more than one line; provide only the secret");
  const bool is_one_line = text.find('\n') == std::string::npos;
  return blanks == Blanks::kKept && is_one_line ? text : std::string(trimmed);
}

}  // namespace

Result<std::string> secret_from_stdin(const std::string& what, Blanks blanks) {
  termios before{};
  const bool terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (terminal) {
    termios quiet = before;
    quiet.c_lflag = (quiet.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    fmt::print(stderr, "{}: ", what);
  }
  size_t bytes_left = kOptionFileBytesMax;
  std::string line = line_from_stdin(bytes_left);
  while (!terminal && line.empty() && bytes_left > 0 && std::cin)
    line = line_from_stdin(bytes_left);
  if (terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
  const std::string source = "the " + what + " on standard input";
  if (bytes_left == 0)
    return fail(ErrorCode::kInvalid,
                fmt::format("{} is longer than {}", source, human_size(kOptionFileBytesMax)));
  TRY(std::string secret, one_secret(std::move(line), blanks, source));
  if (secret.empty())
    return fail(ErrorCode::kInvalid, "no " + what + " was provided on standard input");
  return secret;
}

Result<std::string> secret_file(const char* option, const std::string& path, Blanks blanks) {
  TRY(std::string text, option_file(option, path));
  text.erase(text.find_last_not_of(" \r\n") + 1);
  return one_secret(std::move(text), blanks, fmt::format("{}: {}", option, path));
}

void warn_of_blanks(const std::string& what, const std::string& secret) {
  if (trim_blanks(secret) == secret) return;
  fmt::print(stderr, "! the {} begins or ends with whitespace, which is treated as part of it\n",
             what);
}

Result<std::string> certificates_file(const std::string& path) {
  TRY(std::string pem, option_file("--ca", path));
  // Here, because the audit log keeps requests that the node refuses.
  if (pem.find("PRIVATE KEY") != std::string::npos)
    return fail(ErrorCode::kInvalid,
                "--ca: the file contains a private key; provide only certificates");
  return pem.erase(0, pem.find(trim_blanks(pem)));
}

}  // namespace covey

// AWS's error codes as an enum, and the mapping from an Error of any layer to one of them.
// codes.inc is the one table of name, HTTP status and default message.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

enum class S3Code : uint8_t {
#define S3_CODE(name, status, message) k##name,
#define S3_CODE_AS(name, text, status, message) k##name,
#include "s3gw/errors/codes.inc"
#undef S3_CODE
#undef S3_CODE_AS
};

struct S3CodeRow {
  std::string_view name;  // as it appears in <Code>
  int status;
  std::string_view message;
};
const S3CodeRow& describe(S3Code code);

// An Error that is answered with exactly this code. An empty `message` means the default message.
// Error::detail holds the code's name.
std::unexpected<Error> s3_error(S3Code code, std::string message = {});
// True for an Error made by s3_error() with this code.
bool is(const Error& error, S3Code code);

// The code with which `error` is answered: that of s3_error(), else one for its ErrorCode.
// `conditional`: the request carried If-Match or If-None-Match.
S3Code answer_of(const Error& error, bool conditional);
// The message for the client: AWS's text, unless the error has a message for clients, from
// s3_error() or with kNotImplemented or kBadDigest. All other messages are for the log.
std::string_view client_message(const Error& error, S3Code answer);

// A message of the store, with the capital letter and the period that S3's messages have.
std::string as_sentence(std::string_view message);

}  // namespace covey

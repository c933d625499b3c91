// The answer of another store: its HTTP, and what its errors mean. Pure.
#pragma once

#include <llhttp.h>

#include <string>
#include <string_view>

#include "remote/s3_client.h"

namespace covey {

class AnswerParser {
 public:
  // `to_head`: the request was a HEAD, whose answer has no body.
  explicit AnswerParser(bool to_head);
  AnswerParser(const AnswerParser&) = delete;

  // Empty `bytes`: the server has closed the connection.
  // Errors: kUnavailable (it is not HTTP, or it was cut off), kTooLarge (its headers).
  Status feed(std::string_view bytes);

  bool has_begun() const { return begun_; }
  bool has_head() const { return reply.status != 0; }
  bool is_complete() const { return complete_; }
  bool leaves_connection_clean() const { return complete_ && keeps_open_; }

  S3Reply reply;  // `body` has what was fed and not taken out yet

 private:
  static const llhttp_settings_t& settings();
  int end_head();

  llhttp_t parser_;
  const bool to_head_;
  size_t idle_bytes_ = 0;  // fed since the last byte of the body
  bool begun_ = false, in_name_ = false, keeps_open_ = false, complete_ = false;
};

// The error for an answer that is no success. refusal_of() reads it. `token_advice`: S3Remote's.
Error error_of_answer(const S3Reply& reply, std::string_view token_advice = {});

}  // namespace covey

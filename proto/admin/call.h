// The calls of the admin API, as proto/admin/generate declares them. See options.proto.
#pragma once

#include <span>
#include <string_view>

namespace covey::api {

// Lists of fields have spaces between the names.
struct Route {
  size_t call;  // the place of the call's first route
  std::string_view method, path, when;
  int within_s;
  size_t body_kib;
  bool changes;
  std::string_view audited_request, audited_answer;  // the fields that the audit log keeps
  bool secret_answer;
  std::string_view console, action, console_fields;
};
std::span<const Route> routes();

template <class RequestMessage, class AnswerMessage>
struct Call {
  using Request = RequestMessage;
  using Answer = AnswerMessage;
  size_t number;
  const Route& route() const { return routes()[number]; }
};

}  // namespace covey::api

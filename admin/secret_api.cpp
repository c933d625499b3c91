#include "admin/secret_api.h"

#include "admin/reply.h"

namespace covey {

Task<HttpResponse> SecretApi::invite(std::string method, Json wish) {
  if (method != "POST") co_return error_reply(ErrorCode::kInvalid, "invite takes POST");
  std::chrono::seconds valid(number_of(wish, "expires_s"));
  if (valid < std::chrono::seconds(1) || valid > kInvitationMax)
    co_return error_reply(ErrorCode::kInvalid, "an invitation is good for 1s to 30d: --expires 1h");
  auto token = sources_.invitation(valid);
  if (!token) co_return error_reply(token.error());
  co_return reply(200, Json{{"token", *token}, {"expires_s", valid.count()}});
}

Task<HttpResponse> SecretApi::secret(std::string method, Json wish) {
  if (method == "POST") {
    if (flag_of(wish, "show")) co_return reply(200, Json{{"secret", sources_.show()}});
    bool force = flag_of(wish, "force");
    Status begun = co_await sources_.rotate(force);
    if (!begun) co_return error_reply(begun.error());
  } else if (method != "GET") {
    co_return error_reply(ErrorCode::kInvalid, "secret takes GET and POST");
  }
  co_return reply(200, sources_.rotation());
}

}  // namespace covey

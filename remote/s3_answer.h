// What the errors of another store mean. Pure.
#pragma once

#include <string_view>

#include "remote/s3_client.h"

namespace covey {

// The error for an answer that is no success. refusal_of() reads it. `token_advice`: S3Remote's.
Error error_of_answer(const S3Reply& reply, std::string_view token_advice = {});

}  // namespace covey

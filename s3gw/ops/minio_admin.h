// `mc admin` and MinIO's SDKs ask for /minio/admin/...: an API of their own, which is not S3.
// GatewaySettings::minio_admin answers a part. For the rest they are told which command does it.
#pragma once

#include "s3gw/ops/call.h"

namespace covey {

// nullopt: the request is not for that API. Where somebody has a bucket called "minio" every
// request is for its objects. Errors: NotImplemented, which names the command.
Task<Result<std::optional<HttpResponse>>> answer_minio_admin(Call& call);
// The answer to what was refused so: its clients read JSON. nullopt: the error is another.
std::optional<HttpResponse> minio_admin_reply(const Call& call, const Error& error);

}  // namespace covey

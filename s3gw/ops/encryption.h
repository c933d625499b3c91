// Server-side encryption: what requests say of it and what answers tell, and the setting
// ?encryption of a bucket (settings.cpp).
// Source: AWS, "Specifying server-side encryption", S3 user guide.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

// Refuses headers that contradict each other, that say half of what they must, or that the
// operation does not take. Errors: InvalidArgument, NotImplemented.
Status check_encryption_headers(const Call& call);
// What a request wants for the object that it makes; kNone: it says nothing.
// REQUIRES: check_encryption_headers() found nothing.
Encryption read_encryption(const Call& call);
// The client's key of SSE-C, 32 bytes; empty: none. `of`: "x-amz-", or "x-amz-copy-source-" for the
// source's. Errors: InvalidArgument.
Result<std::string> read_client_key(const Call& call, std::string_view of = "x-amz-");
// How the object is encrypted that was read or made.
void set_encryption_headers(const Call& call, const Encryption& encryption, HttpResponse& reply);

Result<std::optional<std::string>> parse_encryption_rule(SettingPut& put, const XmlNode& root);
std::string show_encryption_rule(std::string_view kept);
// Whether what is not told otherwise is encrypted here.
bool encrypts_always(const Call& call);

}  // namespace covey

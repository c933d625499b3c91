// What the main families of S3 clients need, tried against an endpoint.
#pragma once

#include "doctor/finding.h"
#include "doctor/s3_session.h"

namespace covey {

// Makes the session's bucket, tries everything in it at once, and removes it. Blocking.
Findings try_clients(const S3Session& session);

}  // namespace covey

// What /metrics says of this node's disks, logs and rows, beside what the admin API knows
// (admin/metrics.cpp).
#pragma once

#include "box/disk_watch.h"
#include "logs/bucket_logs.h"
#include "logs/request_log.h"
#include "node/storage.h"
#include "report/metric_text.h"

namespace covey {

// `capacity_bytes`: what this node offers.
void tell_disks(MetricText& out, const DiskWatch& disks, uint64_t capacity_bytes,
                const BoxSpace& space);
void tell_waits(MetricText& out, Duration longest_turn, const DiskWaits& disks);
// `buckets`: null before S3 is served.
void tell_logs(MetricText& out, RequestLog& requests, const BucketLogs* buckets);
void tell_cipher(MetricText& out, const CipherChoice& choice);
void tell_rows(MetricText& out, Storage& storage);
void tell_lines(MetricText& out, const Lines& lines);

}  // namespace covey

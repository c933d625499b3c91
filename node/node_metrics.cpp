#include "node/node_metrics.h"

#include "admin/room.h"

namespace covey {

void tell_disks(MetricText& out, const DiskWatch& disks, uint64_t capacity_bytes,
                const BoxSpace& space) {
  out.add("covey_capacity_bytes", "Storage capacity that this node offers to the cluster.",
          capacity_bytes);
  out.add("covey_metadata_used_bytes",
          "Size of the metadata on this node, including the smallest objects.", space.row_bytes);
  out.add("covey_room_bytes", "Free space for objects on this node.", room_on(space));
  out.family(
      "covey_disk_size_bytes",
      "Size of each disk that this node uses, labelled with the first directory on the disk.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.total_bytes);
  out.family("covey_disk_total_bytes", "Deprecated: use covey_disk_size_bytes.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.total_bytes);
  out.family("covey_disk_free_bytes", "Free space on each disk.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.free_bytes);
}

void tell_waits(MetricText& out, Duration longest_turn, const DiskWaits& disks) {
  auto seconds = [](Duration time) { return std::chrono::duration<double>(time).count(); };
  out.add("covey_loop_longest_turn_seconds",
          "Longest event loop stall in the last one to two minutes.", seconds(longest_turn));
  Duration longest{0};
  for (const auto& [folder, wait] : disks.recent()) longest = std::max(longest, wait.took);
  out.add(
      "covey_disk_longest_wait_seconds",
      "Longest sync or metadata read in the last ten minutes, or 0 if all took less than 0.25 s.",
      seconds(longest));
}

void tell_logs(MetricText& out, RequestLog& requests, const BucketLogs* buckets) {
  out.add("covey_access_log_dropped_lines_total",
          "Access log lines dropped because the disk was too slow.", requests.dropped());
  out.add("covey_object_log_dropped_lines_total",
          "Records that could not be written to the object log.", requests.objects().dropped());
  if (buckets)
    out.add("covey_bucket_log_dropped_lines_total",
            "Bucket log lines (?logging) that could not be stored.", buckets->dropped());
}

void tell_lines(MetricText& out, const Lines& lines) {
  const LineLoad sent = lines.load(LineWay::kOut), fetched = lines.load(LineWay::kIn);
  out.family("covey_line_bytes_total",
             "Bytes of block data transferred in chunks between nodes, for client requests or for "
             "repair.");
  out.line({{"way", "out"}, {"for", "clients"}}, sent.bytes);
  out.line({{"way", "out"}, {"for", "repair"}}, sent.background_bytes);
  out.line({{"way", "in"}, {"for", "clients"}}, fetched.bytes);
  out.line({{"way", "in"}, {"for", "repair"}}, fetched.background_bytes);
  out.add("covey_line_wait_seconds",
          "Age of the oldest queued block transfer for a client request.",
          std::chrono::duration<double>(std::max(sent.longest_wait, fetched.longest_wait)).count());
}

void tell_cipher(MetricText& out, const CipherChoice& choice) {
  out.family("covey_cipher_info", "Cipher that this node uses for new objects.");
  out.line({{"cipher", cipher_name(choice.cipher())}}, 1);
}

void tell_rows(MetricText& out, Storage& storage) {
  const RowSync::Totals sync = storage.rows().sync().totals();
  out.add("covey_sync_comparisons_total", "Partitions that were compared with other nodes.",
          sync.catch_ups);
  out.add("covey_sync_rows_pulled_total", "Metadata records received from other nodes.",
          sync.rows_pulled);
  out.add("covey_sync_attachments_pulled_total",
          "Auxiliary metadata records received from other nodes.", sync.attachments_pulled);
  out.add("covey_sync_pulled_bytes_total", "Bytes of metadata received from other nodes.",
          sync.bytes_pulled);
  out.add("covey_sync_rows_served_total", "Metadata records sent to other nodes.",
          sync.rows_served);
  out.add("covey_sync_rows_settled_total",
          "Metadata records that this node confirmed with a quorum.", sync.settled);
  out.add("covey_tombstones_collected_total",
          "Tombstones of deleted objects that were permanently removed.",
          sync.tombstones_collected);
  out.add("covey_versions_reclaimed_total", "Overwritten versions whose space was reclaimed.",
          storage.reclaimed().reclaimed);

  const MergedRows::Progress merged = storage.rows().merged().progress();
  out.add("covey_available_hints",
          "Metadata records of `available` buckets that are queued on this node for unreachable "
          "replicas.",
          merged.hints);
  out.add("covey_available_rows_owed",
          "Metadata records of `available` buckets that are missing on at least one replica.",
          merged.owed);
  out.add("covey_available_rows_handed_over_total",
          "Metadata records of `available` buckets that were delivered to their replicas.",
          merged.handed_over);
  out.add("covey_available_writes_below_majority_total",
          "Writes to `available` buckets that did not reach a majority of the replicas.",
          merged.fewer_copies);
  out.add("covey_available_clocks_ahead_total",
          "Metadata records with timestamps far in the future.", merged.clock_ahead);
  out.add("covey_available_writes_lost_total",
          "Writes that were superseded by a concurrent write and became noncurrent versions.",
          storage.rows().conflicts().lost());
  out.add("covey_available_versions_dropped_total",
          "Noncurrent versions dropped because the limit was exceeded.",
          storage.rows().conflicts().dropped());
}

}  // namespace covey

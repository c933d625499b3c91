#include "node/node_metrics.h"

#include "admin/room.h"

namespace covey {

void tell_disks(MetricText& out, const DiskWatch& disks, uint64_t capacity_bytes,
                const BoxSpace& space) {
  out.add("covey_capacity_bytes", "How much data this node offers to store.", capacity_bytes);
  out.add("covey_metadata_used_bytes", "Metadata and bodies up to 4 KiB on this node.",
          space.row_bytes);
  out.add("covey_room_bytes", "How many more bytes of objects this node has room for.",
          room_on(space));
  out.family("covey_disk_size_bytes",
             "The size of each disk that this node uses, named by its first folder there.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.total_bytes);
  out.family("covey_disk_total_bytes", "Old: use covey_disk_size_bytes.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.total_bytes);
  out.family("covey_disk_free_bytes", "Free space on each disk.");
  for (const DiskWatch::One& disk : disks.disks())
    out.line({{"disk", disk.folders.front()}}, disk.space.free_bytes);
}

void tell_waits(MetricText& out, Duration longest_turn, const DiskWaits& disks) {
  auto seconds = [](Duration time) { return std::chrono::duration<double>(time).count(); };
  out.add(
      "covey_loop_longest_turn_seconds",
      "The longest time in which this node could answer nobody, in the last one or two minutes.",
      seconds(longest_turn));
  Duration longest{0};
  for (const auto& [folder, wait] : disks.recent()) longest = std::max(longest, wait.took);
  out.add("covey_disk_longest_wait_seconds",
          "The longest sync or metadata read of the last ten minutes; 0: none took 0.25 s.",
          seconds(longest));
}

void tell_logs(MetricText& out, RequestLog& requests, const BucketLogs* buckets) {
  out.add("covey_access_log_dropped_lines_total",
          "Lines that are missing, because the disk was too slow for them.", requests.dropped());
  out.add("covey_object_log_dropped_lines_total", "Records that the object log could not store.",
          requests.objects().dropped());
  if (buckets)
    out.add("covey_bucket_log_dropped_lines_total",
            "Lines of buckets' logs (?logging) that could not be stored.", buckets->dropped());
}

void tell_lines(MetricText& out, const Lines& lines) {
  const LineLoad sent = lines.load(LineWay::kOut), fetched = lines.load(LineWay::kIn);
  out.family(
      "covey_line_bytes_total",
      "Bytes of blocks that crossed a line in pieces, for this node's clients or for repair.");
  out.line({{"way", "out"}, {"for", "clients"}}, sent.bytes);
  out.line({{"way", "out"}, {"for", "repair"}}, sent.background_bytes);
  out.line({{"way", "in"}, {"for", "clients"}}, fetched.bytes);
  out.line({{"way", "in"}, {"for", "repair"}}, fetched.background_bytes);
  out.add("covey_line_wait_seconds", "How long the oldest block of a client has waited for a line.",
          std::chrono::duration<double>(std::max(sent.longest_wait, fetched.longest_wait)).count());
}

void tell_cipher(MetricText& out, const CipherChoice& choice) {
  out.family("covey_cipher_info", "The cipher that this node gives to new objects.");
  out.line({{"cipher", cipher_name(choice.cipher())}}, 1);
}

void tell_rows(MetricText& out, Storage& storage) {
  const RowSync::Totals sync = storage.rows().sync().totals();
  out.add("covey_sync_comparisons_total", "Partitions that were compared with other nodes.",
          sync.catch_ups);
  out.add("covey_sync_rows_pulled_total", "Rows that this node received from other nodes.",
          sync.rows_pulled);
  out.add("covey_sync_attachments_pulled_total",
          "Attachments that this node received from other nodes.", sync.attachments_pulled);
  out.add("covey_sync_pulled_bytes_total", "Bytes of these rows and attachments.",
          sync.bytes_pulled);
  out.add("covey_sync_rows_served_total", "Rows that other nodes received from this one.",
          sync.rows_served);
  out.add("covey_sync_rows_settled_total", "Rows whose state this node had settled by a quorum.",
          sync.settled);
  out.add("covey_tombstones_collected_total", "Rows of deleted objects that were removed for good.",
          sync.tombstones_collected);
  out.add("covey_versions_reclaimed_total", "Replaced versions whose space was given back.",
          storage.reclaimed().reclaimed);

  const MergedRows::Progress merged = storage.rows().merged().progress();
  out.add("covey_available_hints", "Rows of available buckets that wait here for their replicas.",
          merged.hints);
  out.add("covey_available_rows_owed", "Rows of available buckets that some replica lacks.",
          merged.owed);
  out.add("covey_available_rows_handed_over_total",
          "Rows of available buckets that were delivered to their replicas.", merged.handed_over);
  out.add("covey_available_writes_below_majority_total",
          "Writes to available buckets that fewer than a majority had.", merged.fewer_copies);
  out.add("covey_available_clocks_ahead_total", "Rows from clocks that are far ahead.",
          merged.clock_ahead);
  out.add("covey_available_writes_lost_total",
          "Concurrent writes that lost, and are noncurrent versions now.",
          storage.rows().conflicts().lost());
  out.add("covey_available_versions_dropped_total", "Noncurrent versions dropped as too many.",
          storage.rows().conflicts().dropped());
}

}  // namespace covey

#include "cli/commands.h"

#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a change of the layout says for whom it waits, and why") {
  api::LayoutChange change{.epoch = 3};
  EXPECT(change_progress(change).starts_with("waiting for the coordinator node"));
  change.progress = api::ChangeProgress{.partition_copies_to_move = 80,
                                        .partition_copies_moved = 12,
                                        .bytes_to_move = 8ull << 30,
                                        .bytes_moved = 1ull << 30,
                                        .partitions_to_settle = 256,
                                        .partitions_settled = 100,
                                        .left_ms = 59'500};
  change.progress->nodes = {{.name = "pi1", .partitions = 12, .partitions_done = 12},
                            {.name = "pi2", .partitions = 40, .error = "no space"},
                            {.name = "pi3", .away = true, .partitions = 28}};
  EXPECT(change_progress(change) ==
         "12 of 80 partition replicas moved (1.0 GiB of 8.0 GiB), 100 of 256 partitions "
         "synchronized, about 60 s left; waiting for pi2 (40 replicas to fetch; no space), pi3 "
         "(28 replicas to fetch; not responding)");
  change.progress->nodes.clear();
  change.progress->waits = "3 partitions have lost their quorum: start the nodes that are down";
  EXPECT(change_progress(change).ends_with(
      "left; 3 partitions have lost their quorum: start the nodes that are down"));
}

"""Work that reads in the order of the disk stays compatible with the last release, which reads by ID: snapshots, the scrub's position
and refills. Node 1 always runs that release, so the cluster's level does not rise."""
import pytest

from local import LocalCluster, running, wait_until
from release import RELEASES, built
from test_rebuild import Kept, lose_metadata, rebuild
from test_rollbacks import stop
from test_scrub import SMALL, check, fill, repair, scrubbed

pytestmark = pytest.mark.long  # the program of the old release has to be built
NEW = None


@pytest.fixture(scope="module")
def old():
    return built(RELEASES[0]["commit"])


@pytest.fixture
def mixed(request, old):
    yield from running(request, LocalCluster("disk-order"), covey=old)


def switch(cluster, k, covey):
    stop(cluster, k)
    cluster.start(k, covey=covey)


def test_each_release_restores_the_snapshot_of_the_other(mixed, old):
    switch(mixed, 2, NEW)
    mixed.wait_healthy()
    kept = Kept(mixed, "restored")
    kept.put("short", rounds=3)
    kept.put("long" * 150)
    for k in mixed.nodes:
        assert mixed.covey(k, "meta", "snapshot", timeout=120).returncode == 0
    lose_metadata(mixed, 1, 2, 3)
    for k, reader in (1, old), (2, old), (3, NEW):
        mixed.program = reader
        said = rebuild(mixed, k, "--cluster")
        assert "snapshot-" in said
        assert "skipped" not in said
        mixed.start(k, wait=False, covey=reader)
    mixed.wait_healthy()
    kept.check()


def test_each_release_finishes_the_scrub_of_the_other(mixed, old):
    mixed.client(1).create_bucket(Bucket="scrubbed")
    fill(mixed, "scrubbed", 30, "scrub", sizes=[4_000_000])
    for first, second in (NEW, old), (old, NEW):
        switch(mixed, 2, first)
        passes = repair(mixed, 2, "start")["passes"]
        wait_until("it has read a block", lambda: repair(mixed, 2, "status")["checked_blocks"] > 0)
        repair(mixed, 2, "pause")
        switch(mixed, 2, second)
        repair(mixed, 2, "resume")
        wait_until("the scrub ends", lambda passes=passes: repair(mixed, 2, "status")["passes"] > passes)
        found = repair(mixed, 2, "status")
        assert found["checked_blocks"] >= 30 * 4
        assert found["bad_blocks"] == 0


def test_each_release_is_refilled_by_the_other(mixed, old):
    mixed.client(1).create_bucket(Bucket="refilled")
    digests = fill(mixed, "refilled", 1000, "refill", sizes=SMALL)
    stored = mixed.metrics(1)["block_used_bytes"]
    for k, covey in (3, NEW), (2, old):
        mixed.wipe(k)
        mixed.start(k, covey=covey)
        wait_until(f"node {k} has every block", lambda k=k: mixed.metrics(k)["block_used_bytes"] >= stored, seconds=240)
        mixed.wait_healthy()
        assert scrubbed(mixed, k)["checked_blocks"] == len(digests)
    check(mixed, "refilled", digests, [2])

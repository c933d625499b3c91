"""Disks that fail without a request noticing. No verdict may rest on them."""
import json
import os
import random
import shutil
import signal
import subprocess
import urllib.error
import urllib.request

import pytest
from local import LONG, NO_DISK_WARNING, LocalCluster, running, unwrapped, wait_until
from two_disks import TwoDisks, kill_disk, make_unopenable, unplug, zero

pytestmark = pytest.mark.long


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("quiet-disks", capacity="1GiB", settings=[NO_DISK_WARNING]))


def filled(cluster, coded):
    store = TwoDisks(cluster, coded)
    store.fill(12)
    wait_until("node 2 may be unplugged", lambda: store.check(2).get("safe"))
    return store


def stop(cluster, k):
    os.kill(cluster.pid(k), signal.SIGTERM)
    wait_until(f"node {k} has stopped", lambda: not cluster.pid(k))


def is_spare(cluster, k):
    try:
        return urllib.request.urlopen(f"http://{cluster.host(k)}:{cluster.port(k, 'admin')}/health/spare", timeout=120).status == 200
    except urllib.error.HTTPError as refusal:
        assert refusal.code == 503
        return False


@pytest.mark.extended
def test_the_blocks_of_a_segment_that_cannot_be_opened_are_repaired(three):
    store = filled(three, coded=True)
    for path in store.segments(1):
        make_unopenable(path)
    store.scrub(1)
    store.wipe_when_approved(2)
    assert three.problems(3)["files-unreadable"]["node"] == "node1"
    three.kill(1)  # so that no open file serves the blocks
    three.start(1)
    store.read_all(3)


def test_segments_that_cannot_be_written_are_read_and_need_no_repair(three):
    store = filled(three, coded=True)
    stop(three, 1)
    subprocess.run(["chattr", "+i", *store.segments(1)], check=True)
    three.start(1)
    store.scrub(1)
    found = store.repair(1, "status")
    assert found["checked_blocks"] > 0 and found["bad_blocks"] == found["repaired"] == 0
    store.wipe_when_approved(2)
    store.read_all(3)


@pytest.mark.extended
def test_a_dead_disk_that_no_request_touches_is_not_relied_on(three):
    store = filled(three, coded=True)
    kill_disk(store.disk(1))
    store.wipe_when_approved(2)
    assert three.problems(3)["disk-failed"]["disk"] == store.disk(1) + "/covey"
    store.read_all(3)


def test_a_file_system_that_has_shut_down_is_noticed_without_a_request(three):
    store = filled(three, coded=False)
    kill_disk(store.disk(1))
    wait_until("the disk is named", lambda: {"disk-failed", "disk-missing"} & set(three.problems(2)))


def test_segments_that_were_zeroed_during_a_stop_are_found_at_the_start(three):
    store = filled(three, coded=True)
    for _ in range(2):  # a start cuts the last segment to its records, and the next stop records that
        stop(three, 1)
        three.start(1)
    store.repair(1, "pause")
    stop(three, 1)
    for path in store.segments(1):
        zero(path)
    for _ in range(2):  # a restart must not end the doubt
        three.start(1)
        problem = wait_until("it is a problem", lambda: three.problems(3).get("disk-unverified"))
        assert problem["node"] == "node1" and "covey repair resume" in problem["next"][-1]
        told = store.check(2)
        assert not told["safe"] and told["without_blocks"] > 0 and not three.status(3)["healthy"]
        stop(three, 1)
    three.start(1)
    store.repair(1, "resume")
    store.wipe_when_approved(2)
    store.read_all(3)


def test_the_spare_check_samples_a_disk_that_was_zeroed_under_its_node(three):
    store = filled(three, coded=True)
    wait_until("node 2 is spare", lambda: is_spare(three, 2))
    for path in store.segments(1):
        zero(path)
    wait_until("node 2 is spare again", lambda: is_spare(three, 2))
    three.wipe(2)
    store.read_all(3)


def test_a_removal_waits_until_the_remaining_nodes_can_read_their_copies(three):
    store = filled(three, coded=False)
    for k in (1, 2):
        for path in store.segments(k):
            zero(path)
    removed = three.covey(1, "node", "remove", "node3", "--yes", timeout=300)
    assert removed.returncode == 0, removed.stderr
    three.wipe(3)
    store.read_all(1)


def test_a_node_whose_metadata_is_gone_is_not_relied_on(three):
    store = filled(three, coded=False)
    rows = os.path.join(three.dir, "node1", "meta", "meta.mdb")
    os.rename(rows, rows + ".away")
    told = store.check(2)
    assert not told["safe"] and any("node1" in reason and "meta.mdb" in reason for reason in told["reasons"])
    os.rename(rows + ".away", rows)
    three.wait_healthy()


def test_status_and_the_verdict_show_the_age_of_their_evidence(three):
    store = filled(three, coded=False)
    store.scrub(1)
    others = {node["name"]: node for node in store.check(2)["others"]}
    assert set(others) == {"node1", "node3"} and all(node["sampled"] for node in others.values())
    assert "scrubbed_ago_ms" in others["node1"] and "scrubbed_ago_ms" not in others["node3"]
    assert "node3: disks passed a spot check; last complete scrub: unknown" in three.covey(1, "node", "check", "node2").stdout
    reads = next(node for node in three.status(2)["nodes"] if node["name"] == "node1")["disk_reads"]
    assert [(disk["path"], "read_ago_ms" in disk) for disk in reads["disks"]] == [(store.disk(1) + "/covey", True)], json.dumps(reads)
    assert f"node1: {store.disk(1)}/covey last read " in unwrapped(three.covey(2, "status", "--verbose").stdout)


class Ruin:
    """The faults of the randomized test. Each ruins the second disk of one node, or some of its segments."""

    def __init__(self, store, rng, k):
        self.store, self.cluster, self.rng, self.k = store, store.cluster, rng, k
        self.folder = store.disk(k) + "/covey/segments"
        subprocess.run(["cp", "-a", "--sparse=always", self.folder, self.folder + ".older"], check=True)

    def while_stopped_or_not(self, change):
        how = self.rng.choice([None, stop, LocalCluster.kill])
        print("  the node is", how.__name__ if how else "running")
        if how:
            how(self.cluster, self.k)
        change()
        if how:
            self.cluster.start(self.k)

    def dead(self):
        kill_disk(self.store.disk(self.k))

    def unplugged(self):
        if self.rng.random() < 0.5:
            kill_disk(self.store.disk(self.k))
        unplug(self.cluster, self.store.disk(self.k))

    def zeroed(self):
        self.while_stopped_or_not(lambda: [zero(path) for path in self.store.segments(self.k)])

    def older(self):
        self.while_stopped_or_not(lambda: (shutil.rmtree(self.folder), os.rename(self.folder + ".older", self.folder)))

    def overwrite(self, path):
        with open(path, "r+b") as file:
            written = max(1, len(file.read().rstrip(b"\0")))
            for _ in range(3):
                file.seek(self.rng.randrange(written))
                file.write(self.rng.randbytes(8))

    def shorten(self, path):
        os.truncate(path, self.rng.randrange(1 + os.path.getsize(path) // 8))

    def single_segments(self):
        def damage():
            segments = self.store.segments(self.k)
            for path in self.rng.sample(segments, self.rng.randint(1, len(segments))):
                how = self.rng.choice([self.overwrite, self.shorten, zero, os.unlink, make_unopenable])
                print("  ", how.__name__, path)
                how(path)

        self.while_stopped_or_not(damage)
        self.store.scrub(self.k)


@pytest.mark.parametrize("coded", [False, True], ids=["copies", "coded"])
def test_whenever_a_node_may_be_unplugged_it_can_be_wiped(three, coded):
    seed = int(os.environ.get("COVEY_SEED", random.randrange(1 << 32)))
    print("COVEY_SEED", seed)
    rng, store = random.Random(seed), TwoDisks(three, coded)
    faults = [Ruin.dead, Ruin.unplugged, Ruin.zeroed, Ruin.older, Ruin.single_segments] * LONG
    rng.shuffle(faults)
    store.fill(4)
    for fault in faults:
        victim, leaving, other = rng.sample(list(three.nodes), 3)
        print(f"{fault.__name__} on node {victim}; node {leaving} is wiped")
        ruin = Ruin(store, rng, victim)
        store.fill(2)
        fault(ruin)
        store.wipe_when_approved(leaving)
        # The victim restarts, so that its open files serve nothing. With copies, it must do alone.
        three.kill(victim, other)
        if fault in (Ruin.dead, Ruin.unplugged):
            store.replace_disk(victim)
        shutil.rmtree(ruin.folder + ".older", ignore_errors=True)
        if not coded:
            shutil.rmtree(store.disk(other) + "/covey/segments")
            shutil.rmtree(os.path.join(three.dir, f"node{other}", "data", "segments"))
            os.mkdir(store.disk(other) + "/covey/segments")
        three.start_together([victim, other])
        store.read_all(rng.choice([victim, other]))
        store.replace(leaving)

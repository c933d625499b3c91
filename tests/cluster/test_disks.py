"""Disks that leave and return, and what `covey status` and `covey node check` say meanwhile."""
import json
import os
import shutil
import subprocess
import time

import pytest
from local import LocalCluster, noise, running, served, wait_until
from process import ENDS_WITHIN_S, set_lines
from release import built, named

pytestmark = pytest.mark.extended

MIB = 1 << 20
FORGETFUL_RELEASE = "0a131fa"  # it forgets the blocks of a disk that is away, and notes no mount points


class Shelf:
    """A cluster whose nodes have a slow folder, `usb`, for the class GLACIER_IR."""

    def __init__(self, cluster, program=None):
        self.cluster, self.bodies = cluster, {}
        cluster.program = program
        cluster.kill_all()
        for k in cluster.nodes:
            set_lines(self.path(k, "covey.toml"), data_dirs=f'["{self.path(k, "data")}", {{ path = "{self.path(k, "usb")}", tier = "slow" }}]')
            cluster.start(k, wait=False, covey=program)
        cluster.wait_healthy()
        served(cluster.client(1).create_bucket, Bucket="shelf")

    def path(self, k, name):
        return os.path.join(self.cluster.dir, f"node{k}", name)

    def fill(self, count, size, *form):
        """Returns when the objects are on the slow disks."""
        for n in range(count):
            self.bodies[str(n)] = os.urandom(size)
            served(self.cluster.client(1, timeout=120).put_object, Bucket="shelf", Key=str(n), Body=self.bodies[str(n)], StorageClass="GLACIER_IR")
        assert self.cluster.covey(1, "class", "set", "GLACIER_IR", "--slow", *form).returncode == 0
        share = count * size // (2 if form else 1)

        def has_moved(k):
            numbers = self.cluster.metrics(k)
            return numbers["block_slow_bytes"] >= share * 0.9 and numbers["block_used_bytes"] < numbers["block_slow_bytes"] + share / 5

        for k in self.cluster.nodes:
            wait_until(f"node {k} has moved its share", lambda k=k: has_moved(k), 300, pause=0.5)

    def compact(self):
        """The only node gives up what the objects have left on its fast disk. A start closes that segment."""
        self.cluster.kill(1)
        self.cluster.start(1, covey=self.cluster.program)
        wait_until("it has compacted", lambda: self.cluster.metrics(1)["block_reclaimable_bytes"] < MIB)

    def reads_all(self, k):
        s3 = self.cluster.client(k, timeout=120)
        return all(served(s3.get_object, Bucket="shelf", Key=key)["Body"].read() == body for key, body in self.bodies.items())

    def wait_for_compaction(self, k):
        def passes():
            return self.cluster.metrics(k).get('job_passes_total{name="compaction"}', 0)

        before = passes()
        wait_until("compaction has had its turn", lambda: passes() >= before + 2)

    def check(self, k):
        """What `covey node check` says of node K."""
        done = self.cluster.covey(1, "node", "check", f"node{k}", "--json")
        told = json.loads(done.stdout)
        assert done.returncode == (0 if told["safe"] else 1)
        return told


@pytest.fixture
def one(request):
    yield from running(request, LocalCluster("disks-one", nodes=1))


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("disks-three"))


@pytest.fixture(params=[pytest.param(None, id="this"), pytest.param(FORGETFUL_RELEASE, marks=pytest.mark.long)])
def earlier(request):
    """A cluster of one node, and the program that runs it until the test goes on with this tree's."""
    program = request.param and built(named(request.param)["commit"])
    for cluster in running(request, LocalCluster("disks-earlier", nodes=1), covey=program):
        yield cluster, program


def test_a_disk_that_was_away_for_a_start_has_its_objects(earlier):
    cluster, program = earlier
    shelf = Shelf(cluster, program)
    shelf.fill(5, 3 * MIB)
    shelf.compact()
    usb = shelf.path(1, "usb")
    cluster.kill(1)
    os.rename(usb, usb + ".away")
    cluster.start(1, covey=program)
    wait_until("the loss is told", lambda: "data-lost" in cluster.problems(1))
    shelf.wait_for_compaction(1)
    cluster.tool("down")
    shutil.rmtree(usb)
    os.rename(usb + ".away", usb)
    cluster.program = None
    cluster.up()
    shelf.wait_for_compaction(1)
    wait_until("all objects are whole", lambda: shelf.reads_all(1))
    cluster.wait_healthy()


@pytest.mark.long
def test_a_folder_that_vanishes_under_the_only_node_returns_without_a_restart(one):
    shelf = Shelf(one)
    shelf.fill(3, 3 * MIB)
    shelf.compact()
    usb, pid = shelf.path(1, "usb"), one.pid(1)
    os.rename(usb, usb + ".away")
    problem = wait_until("it is a problem", lambda: one.problems(1).get("disk-missing"))
    assert (problem["severity"], problem["disk"]) == ("broken", usb)
    assert one.covey(1, "status").returncode == 1
    shelf.wait_for_compaction(1)
    os.rename(usb + ".away", usb)
    one.wait_healthy()
    assert shelf.reads_all(1) and one.pid(1) == pid


def test_no_box_may_go_while_another_lacks_its_share_of_coded_objects(three):
    shelf = Shelf(three)
    shelf.fill(20, 4 * MIB - 1000, "--coded")
    wait_until("node 3 may be unplugged", lambda: shelf.check(3)["safe"])

    # Without a folder, node 2 cannot fetch what it lacks. So this state lasts.
    for name in ("usb", "data/segments"):
        os.rename(shelf.path(2, name), shelf.path(2, name) + ".away")
    wait_until("node 2 says what it lacks", lambda: {"disk-missing", "blocks-missing"} <= set(three.problems(1)))
    told = shelf.check(3)
    assert not told["safe"] and told["without_blocks"] > 0 and told["without_quorum"] == 0
    assert "could become unreadable: node node2 is missing blocks" in told["reasons"][0]
    assert three.status(1)["summary"].startswith("not healthy: node node2: cannot read data directory")
    wait_until("it says why", lambda: "a data directory is missing" in three.problems(1)["blocks-missing"]["means"])
    assert shelf.check(2)["safe"] and shelf.reads_all(2)
    three.kill(3)
    shown = wait_until("node 3 is missed", lambda: (now := three.status(1))["summary"].startswith("degraded") and now)
    assert "all data is available" not in shown["summary"] and not shown["serves_all"]
    three.start(3)

    # It starts with an empty slow disk. The first yes has to be true.
    three.kill(2)
    os.rename(shelf.path(2, "data/segments.away"), shelf.path(2, "data/segments"))
    three.start(2, wait=False)
    wait_until("node 3 may be unplugged again", lambda: shelf.check(3)["safe"], pause=0.01)
    three.pause(3)
    assert three.metrics(2)["partitions_incomplete"] == 0
    three.kill(3)
    assert shelf.reads_all(1)


@pytest.mark.long
def test_a_full_box_beside_one_that_is_away_refuses_uploads_in_the_headline(new_cluster):
    cluster = new_cluster("disks-full", capacity="200MiB")
    if not cluster.mount_small_disk("node3/data", 288):
        pytest.skip("only root can mount a small disk")
    s3 = cluster.up().client(1, timeout=120)
    served(s3.create_bucket, Bucket="full")
    for n in range(20):
        served(s3.put_object, Bucket="full", Key=str(n), Body=noise(10 * MIB))
    wait_until("node 3 is full", lambda: "disk-full" in cluster.problems(1))
    told = json.loads(cluster.covey(1, "node", "check", "node2", "--json").stdout)
    assert not told["safe"] and told["without_uploads"] == 256
    cluster.kill(2)
    shown = wait_until("node 2 is missed", lambda: (now := cluster.status(1))["summary"].startswith("degraded") and now)
    assert shown["summary"].endswith("; uploads larger than 4 KiB are rejected for all keys")
    assert cluster.refusal(1)


def refusal_to_start(cluster):
    done = cluster.covey(1, "serve", timeout=ENDS_WITHIN_S)
    assert done.returncode != 0
    return done.stderr


def unmount(cluster, path):
    subprocess.run(["umount", path], check=True)
    cluster.mounts.remove(path)


@pytest.mark.parametrize("below", ["", "/covey"], ids=["the mount point", "a folder on the disk"])
def test_a_node_does_not_start_on_an_empty_mount_point_of_another_disk(earlier, below):
    cluster, program = earlier
    if not cluster.mount_small_disk("srv", 200) or not cluster.mount_small_disk("srv/usb", 200):
        pytest.skip("only root can mount a small disk")
    point, config = os.path.join(cluster.dir, "srv/usb"), os.path.join(cluster.dir, "node1/covey.toml")
    cluster.mounts.reverse()  # the inner one is unmounted first
    cluster.kill(1)
    set_lines(config, data_dirs=f'["{cluster.dir}/node1/data", "{point}{below}"]')
    cluster.start(1, covey=program)
    cluster.kill(1)
    unmount(cluster, point)
    assert f"{point}{below} is empty, and its disk is not mounted" in refusal_to_start(cluster)
    assert not [name for _, _, names in os.walk(point) for name in names]

    os.makedirs(f"{point}{below}/segments")  # as the message says, to go on without that disk
    cluster.start(1)
    cluster.wait_healthy()


def test_the_journals_disk_is_missed_before_anything_is_written_and_a_new_slow_disk_is_taken(new_cluster):
    cluster = new_cluster("disks-journal", nodes=1, capacity="200MiB")
    if not cluster.mount_small_disk("node1", 600) or not cluster.mount_small_disk("node1/data", 400):
        pytest.skip("only root can mount a small disk")
    cluster.mount_small_disk("node1/usb", 200)
    cluster.mounts.reverse()
    shelf = Shelf(cluster.up())
    served(cluster.client(1).put_object, Bucket="shelf", Key="last", Body=b"only in the journal")
    cluster.kill(1)
    data, aside = shelf.path(1, "data"), os.path.join(cluster.dir, "aside")
    os.mkdir(aside)
    subprocess.run(["mount", "--bind", data, aside], check=True)
    cluster.mounts.append(aside)
    subprocess.run(["umount", data], check=True)
    assert f"its disk is not mounted at {data}" in refusal_to_start(cluster)
    assert not os.listdir(data)

    subprocess.run(["mount", "--bind", aside, data], check=True)
    unmount(cluster, shelf.path(1, "usb"))
    cluster.mount_small_disk("node1/usb", 200)
    cluster.mounts.sort(key=len, reverse=True)
    cluster.start(1)
    assert served(cluster.client(1).get_object, Bucket="shelf", Key="last")["Body"].read() == b"only in the journal"


@pytest.mark.long
def test_a_job_that_keeps_failing_is_a_problem(one):
    shelf = Shelf(one)
    s3, began = one.client(1), time.monotonic()
    usb = shelf.path(1, "usb")
    served(s3.put_object, Bucket="shelf", Key="cold", Body=os.urandom(3 * MIB), StorageClass="GLACIER_IR")
    os.rename(usb, usb + ".away")
    assert one.covey(1, "class", "set", "GLACIER_IR", "--slow").returncode == 0
    problem = wait_until("it is a problem", lambda: one.problems(1).get("job-failing"), 300, pause=1)
    assert "job classes keeps failing" in problem["what"] and time.monotonic() - began > 60
    os.rename(usb + ".away", usb)
    wait_until("it is over", lambda: "job-failing" not in one.problems(1), pause=1)

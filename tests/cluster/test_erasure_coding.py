"""Coded objects and slow disks, as an operator meets them. COVEY_CODED_MIB says how much the long test codes."""
import json
import os
import time

import pytest

from load import Load
from local import served, unwrapped, wait_until
from process import OwnNode, set_lines
from stored_objects import StoredObjects

pytestmark = pytest.mark.extended

MIB = 1 << 20
CODED_MIB = int(os.environ.get("COVEY_CODED_MIB", "400"))
PATIENCE_S = 300 + CODED_MIB // 10


class Coded(StoredObjects):
    """A cluster whose class STANDARD_IA is coded, and the objects that stand in it."""

    def __init__(self, cluster):
        super().__init__(cluster, "cold")

    def run(self, *args):
        done = self.cluster.covey(1, *args, timeout=PATIENCE_S)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def put(self, key, size, **more):
        body = os.urandom(size)
        served(self.s3.put_object, Bucket="cold", Key=key, Body=body, **more)
        self.remember(key, body)
        return body

    def factor(self):
        """What the blocks of all running nodes take, by the size of the objects."""
        return sum(self.cluster.metrics(k)["block_used_bytes"] for k in self.cluster.nodes if self.cluster.pid(k)) / self.bytes

    def wait_factor(self, least, most):
        wait_until(f"the objects take {least} to {most} times their size", lambda: least <= self.factor() <= most, PATIENCE_S, pause=0.5)

    def wait_members(self, *numbers):
        def settled():
            shown = self.cluster.status(numbers[0])
            members = sorted(node["name"] for node in shown.get("nodes", []) if node["role"] == "member" and node["answers"])
            return members == [f"node{k}" for k in numbers] and not shown["layout"]["changing"] and shown["healthy"]

        wait_until(f"the members are {numbers}", settled, PATIENCE_S, pause=0.5)


@pytest.fixture
def coded(new_cluster):
    made = new_cluster("forms", capacity="70GiB", settings=['reclaim_delay = "10s"'])
    return Coded(made.up())


def test_a_class_is_coded_and_becomes_copies_again(coded):
    cluster = coded.cluster
    body = coded.put("before", 34 * MIB, StorageClass="STANDARD_IA")
    before = coded.s3.head_object(Bucket="cold", Key="before")
    coded.run("class", "pause")
    assert "lost if a second node" in coded.run("class", "set", "standard_ia", "--coded")
    assert "default storage class: STANDARD_IA" in coded.run("class", "default", "cold", "STANDARD_IA")
    coded.put("after", 34 * MIB)
    coded.run("class", "set", "STANDARD_IA", "--coded")  # a change makes every node count at once
    wait_until("the status says what is left", lambda: "pending erasure coding will free" in cluster.covey(2, "status").stdout)
    coded.wait_factor(3, 3.01)
    coded.run("class", "resume")
    coded.wait_factor(1.5, 1.52)
    wait_until("the status says what is coded", lambda: "losing two nodes would destroy" in unwrapped(cluster.covey(2, "status").stdout))
    assert "freed by erasure coding" in cluster.covey(3, "status", "--jobs").stdout
    after = coded.s3.head_object(Bucket="cold", Key="before")
    assert all(before[name] == after[name] for name in ("ETag", "LastModified", "StorageClass"))
    assert [one["StorageClass"] for one in coded.s3.list_objects_v2(Bucket="cold")["Contents"]] == ["STANDARD_IA"] * 2

    cluster.kill(3)
    coded.reads_all(1, 2)
    for first in range(5, len(body), 5 * MIB):
        assert served(coded.s3.get_object, Bucket="cold", Key="before", Range=f"bytes={first}-{first + 99}")["Body"].read() == body[first:first + 100]
    wait_until("the status says what the next loss takes", lambda: "coded-at-risk" in cluster.problems(1))
    cluster.start(3)

    coded.run("class", "set", "STANDARD_IA", "--copies")
    coded.wait_factor(3, 3.01)
    coded.reads_all(3)


def test_wrong_words_change_nothing(coded):
    for words, said in ((["set", "GLACIER", "--coded"], "valid classes are REDUCED_REDUNDANCY, STANDARD"), (["set", "STANDARD"], "is required"),
                        (["set", "STANDARD", "--coded", "--copies"], "cannot be used together"), (["default", "nothing", "STANDARD_IA"], "bucket nothing")):
        done = coded.cluster.covey(1, "class", *words)
        assert done.returncode != 0 and said in done.stderr, done.stderr
    assert not any(one["coded"] or one["slow"] for one in json.loads(coded.run("class", "list", "--json"))["classes"])


@pytest.mark.long
def test_the_hottest_copy_decides(coded):
    """A rename is a copy and a delete. The copies stand in other partitions than their blocks."""
    coded.run("class", "set", "STANDARD_IA", "--coded")
    coded.put("first", 34 * MIB)
    for n in range(8):
        coded.s3.copy_object(Bucket="cold", Key=f"copy{n}", CopySource="cold/first", StorageClass="STANDARD_IA")
    coded.s3.delete_object(Bucket="cold", Key="first")
    coded.digests = {"copy7": coded.digests["first"]}
    coded.wait_factor(1.5, 1.52)
    coded.s3.create_bucket(Bucket="hot")
    coded.s3.copy_object(Bucket="hot", Key="copy", CopySource="cold/copy3")
    coded.wait_factor(3, 3.01)
    coded.reads_all(1)


@pytest.mark.long
def test_coded_objects_outlive_every_change_under_load(coded):
    cluster, began = coded.cluster, time.monotonic()

    def step(what):
        print(f"{time.monotonic() - began:.0f} s: {what}; the blocks take {coded.factor():.3f} times the objects' size", flush=True)

    coded.run("class", "set", "STANDARD", "--coded")
    coded.s3.create_bucket(Bucket="load")
    size = 100 * MIB if CODED_MIB > 2000 else 17 * MIB
    for n in range(CODED_MIB * MIB // size):
        coded.put(f"object{n}", size)
        if n % 40 == 39:  # so that the disk need not hold three copies of everything
            coded.wait_factor(1.5, 1.6)
    step("written")
    coded.wait_factor(1.5, 1.52)
    step("coded")

    def used(k):
        return cluster.metrics(k)["block_used_bytes"]

    def on_disk():
        folders = [os.path.join(cluster.dir, f"node{k}", "data", "segments") for k in cluster.nodes]
        return sum(entry.stat().st_size for folder in folders for entry in os.scandir(folder))

    wait_until("the disks have the space back", lambda: on_disk() < 1.53 * coded.bytes + 3 * 128 * MIB, PATIENCE_S, pause=1)
    step(f"compacted to {on_disk() / coded.bytes:.3f}")
    with Load(cluster, "load", writers=3, pause=0.1 + CODED_MIB / 50_000) as load:
        load.wait_for(10, 1)
        cluster.wipe(3)
        coded.reads_all(1, 2)
        step("read without node 3")
        cluster.start(3)
        wait_until("its heir is taken in",
                   lambda: (shown := cluster.status(3)).get("layout", {}).get("changing") or shown.get("healthy"), PATIENCE_S, pause=0.05)
        cluster.kill_all()
        cluster.start_together([1, 2, 3], wait=False)
        coded.wait_members(1, 2, 3)
        # The load's objects take room on every node, so node 3 is compared with another one.
        wait_until("node 3 holds only its column", lambda: used(3) < used(1) + 0.2 * coded.bytes, PATIENCE_S, pause=0.5)
        step("node 3 is replaced, through a power cut")
        cluster.add("zone2")
        coded.wait_members(1, 2, 3, 4)
        coded.run("node", "remove", "--yes", "node2")
        coded.wait_members(1, 3, 4)
        wait_until("node 2 has handed over all", lambda: used(2) == 0, PATIENCE_S, pause=0.5)
        cluster.kill(2)
        step("node 2 is drained")
    load.clients = [cluster.client(k) for k in (1, 3, 4)]
    load.check()
    cluster.kill(3)  # the two others hold only what was computed or moved
    coded.reads_all(1, 4)
    cluster.start(3)
    cluster.kill(1)
    coded.reads_all(3, 4)
    step("read")


@pytest.mark.long
def test_two_nodes_get_copies_before_the_third_leaves(coded):
    coded.run("class", "set", "STANDARD", "--coded")
    for n in range(8):
        coded.put(f"object{n}", 17 * MIB)
    coded.wait_factor(1.5, 1.52)
    coded.run("node", "remove", "--yes", "node3")
    coded.cluster.kill(3)
    assert all(coded.cluster.metrics(k)["block_used_bytes"] >= coded.bytes for k in (1, 2))
    coded.wait_factor(2, 2.01)
    coded.reads_all(1, 2)


@pytest.mark.long
def test_one_box_that_is_left_names_the_coded_objects_as_lost_and_goes_on(coded):
    cluster = coded.cluster
    coded.run("class", "set", "STANDARD_IA", "--coded")
    coded.put("coded", 68 * MIB, StorageClass="STANDARD_IA")
    coded.wait_factor(1.5, 1.52)
    del coded.digests["coded"]
    coded.put("copies", 5 * MIB)
    wait_until("node 1 has its copy", lambda: cluster.metrics(1)["block_used_bytes"] > 39 * MIB)
    cluster.kill(2, 3)
    wait_until("the plan names the loss", lambda: "! all erasure-coded objects in 256 of 256" in cluster.covey(1, "recover", "node2", "node3").stdout, pause=1)
    wait_until("the cluster is recovered", lambda: cluster.covey(1, "recover", "node2", "node3", "--accept-loss").returncode == 0, pause=1)
    cluster.add("zone2")
    cluster.add("zone3")

    def is_whole():
        shown = cluster.status(1)
        return shown["layout"]["copies"] == 3 and not shown["layout"]["changing"]

    wait_until("there are three members again", is_whole, PATIENCE_S)
    wait_until("the loss is told", lambda: "coded" in cluster.problems(1).get("data-lost", {}).get("what", ""))
    coded.s3.delete_object(Bucket="cold", Key="coded")
    coded.wait_members(1, 4, 5)
    cluster.kill(1)
    coded.reads_all(4, 5)


def test_a_slow_class_moves_to_the_slow_folder(tmp_path):
    with OwnNode(tmp_path, data_dirs='["data", { path = "usb", tier = "slow" }]') as node:
        node.start()
        s3 = node.client(node.new_key("user"))
        s3.create_bucket(Bucket="tiers")
        body = os.urandom(5 * MIB)
        for key, size, name in (("hot", 5 * MIB, "STANDARD"), ("cold", 3 * MIB, "GLACIER_IR"), ("small", 100_000, "GLACIER_IR")):
            s3.put_object(Bucket="tiers", Key=key, Body=body[:size], StorageClass=name)

        def slow_bytes():
            return json.loads(node.covey("status", "--json").stdout)["nodes"][0]["slow_used_bytes"]

        assert slow_bytes() == 0
        assert node.covey("class", "set", "GLACIER_IR", "--slow").returncode == 0
        wait_until("the body has moved", lambda: 3 * MIB < slow_bytes() < 3 * MIB + 100_000)
        assert "slow disks 3.0 MiB used" in unwrapped(node.covey("status").stdout)
        assert s3.get_object(Bucket="tiers", Key="cold")["Body"].read() == body[:3 * MIB]


@pytest.mark.long
def test_a_full_fast_disk_is_no_full_box(new_cluster):
    cluster = new_cluster("tiers", nodes=1)
    if not cluster.mount_small_disk("node1", 600):
        pytest.skip("only root can mount a small disk")
    cluster.up().kill(1)
    folder = os.path.join(cluster.dir, "node1")
    set_lines(os.path.join(folder, "covey.toml"), data_dirs=f'["{folder}/data", {{ path = "{cluster.dir}/usb", tier = "slow" }}]')
    cluster.start(1)
    coded = Coded(cluster)
    for n in range(45):
        coded.put(f"object{n}", 20 * MIB)
        coded.put(f"small{n}", 100)
    wait_until("a fifth of the fast disk is free", lambda: (space := os.statvfs(folder)).f_bavail >= space.f_blocks // 5)
    wait_until("nothing is wrong with it", lambda: not [one for one in cluster.problems(1).values() if folder in one["what"]])
    assert cluster.status(1)["healthy"]
    cluster.kill(1)
    cluster.start(1)
    coded.reads_all(1)

"""Two data nodes and an arbiter. With COVEY_LONG=25, 5 GB are stored, and 500 MB are written in each outage."""
import hashlib
import json
import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from load import Load
from local import LONG, LocalCluster, running, served, status_of, unwrapped, wait_until
from process import OwnNode, set_lines
from release import built, named

MB = 1_000_000
OBJECT_BYTES = 10 * MB
ARBITER = 3


@pytest.fixture
def three(request):
    """The arbiter's disk has 1 GB."""
    made = LocalCluster("arbiter", arbiter=ARBITER, capacity="10GiB")
    if not made.mount_small_disk(f"node{ARBITER}", 953):
        made.capacity = "1GB"
    yield from running(request, made)


def config(cluster, k):
    return os.path.join(cluster.dir, f"node{k}", "covey.toml")


def block_bytes(cluster, k):
    return cluster.metrics(k)["block_used_bytes"]


def restart_with(cluster, k, **settings):
    cluster.kill(k)
    set_lines(config(cluster, k), **settings)
    cluster.start(k)


def change_role(cluster, k, role):
    restart_with(cluster, k, role=f'"{role}"')
    assert wait_until("it waits for a yes", lambda: cluster.problems(k).get("role-waits"))["node"] == f"node{k}"
    cluster.wait_healthy()
    done = cluster.covey(k, "layout", "apply", "--yes", timeout=300)
    assert done.returncode == 0, done.stderr


def wait_at_rest(cluster, arbiters=(ARBITER,)):
    def is_at_rest(k):
        status = cluster.status(k)
        roles = {int(node["name"][4:]): node["arbiter"] for node in status.get("nodes", []) if node["member"] and node["answers"]}
        return status.get("fully_replicated") and not status["layout"]["changing"] and roles == {k: k in arbiters for k in cluster.nodes}
    for k in cluster.nodes:
        wait_until(f"node {k} is at rest", lambda k=k: is_at_rest(k), seconds=120 * LONG, pause=0.5)
    for k in arbiters:
        wait_until("the arbiter has no blocks", lambda k=k: block_bytes(cluster, k) == 0, seconds=120 * LONG)


class Objects:
    """Large objects, and what each was written with."""

    def __init__(self, cluster):
        self.cluster, self.digests = cluster, {}
        served(cluster.client(1).create_bucket, Bucket="large")

    def write(self, k, size):
        client = self.cluster.client(k, timeout=120)

        def put(key):
            body = random.randbytes(OBJECT_BYTES)
            served(client.put_object, Bucket="large", Key=key, Body=body)
            return key, hashlib.sha256(body).digest()

        with ThreadPoolExecutor(2) as pool:
            self.digests |= pool.map(put, [f"{len(self.digests) + n}" for n in range(size // OBJECT_BYTES)])

    def check(self, k):
        client = self.cluster.client(k, timeout=120)
        for key, digest in self.digests.items():
            assert hashlib.sha256(served(client.get_object, Bucket="large", Key=key)["Body"].read()).digest() == digest, key

    def size(self):
        return len(self.digests) * OBJECT_BYTES


def test_any_one_of_the_three_may_die(three):
    objects = Objects(three)
    objects.write(ARBITER, 20 * MB)
    wait_at_rest(three)
    assert all(objects.size() <= block_bytes(three, k) < 1.01 * objects.size() for k in (1, 2))
    said = unwrapped(three.covey(1, "status").stdout)
    assert said.startswith("healthy: 3 nodes, tolerates 1 failure"), said
    assert "2 copies and an arbiter" in said and "online, arbiter" in said and "while a data node is down (about" in said, said
    assert three.status(1)["room"]["bytes"] > 0.9 * min(node["capacity_bytes"] for node in three.status(1)["nodes"][:2])
    check = three.covey(ARBITER, "node", "check", "node1")
    assert check.returncode == 0 and "existing objects in 256 partitions would have only one copy" in check.stdout, check.stdout
    assert "only one copy" not in three.covey(1, "node", "check", f"node{ARBITER}").stdout

    three.kill(2)
    objects.write(1, 20 * MB)
    assert block_bytes(three, ARBITER) >= 20 * MB
    assert "arbiter node3 stores the second copy" in three.problems(1)["one-copy"]["means"]
    assert "covey join TOKEN --name node2" in three.problems(1)["node-down"]["next"][-1]
    assert three.covey(1, "node", "check", f"node{ARBITER}").returncode == 1

    # Node 2 has never met the new objects, and the only other data node is gone.
    three.kill(1)
    three.start(2, wait=False)
    wait_until("node 2 serves", lambda: three.client(2).head_bucket(Bucket="large"))
    objects.check(2)
    assert block_bytes(three, ARBITER) >= 20 * MB, "node 1 has not said that it has them"
    three.start(1)
    wait_at_rest(three)


@pytest.mark.long
def test_each_is_wiped_and_replaced_under_load(three):
    objects = Objects(three)
    objects.write(1, 200 * MB * LONG)
    served(three.client(1).create_bucket, Bucket="load")
    with Load(three, "load", writers=3, pause=0.2) as load:
        for k in three.nodes:
            alive = 2 if k == 1 else 1
            three.wipe(k)
            objects.write(alive, 20 * MB * LONG)
            print(f"without node {k}: {three.covey(alive, 'status').stdout}")
            three.start(k)
            wait_at_rest(three)
            load.wait_for(10, k)
    load.check()
    wait_at_rest(three)
    for k in (1, 2):
        three.kill(3 - k)
        objects.check(k)
        three.start(3 - k)
        wait_at_rest(three)


@pytest.mark.long
def test_a_full_arbiter_refuses_blocks_and_goes_on_voting(three):
    restart_with(three, ARBITER, capacity='"200MB"')
    wait_at_rest(three)
    objects = Objects(three)
    three.kill(2)
    client = three.client(1)
    with pytest.raises(ClientError) as refused:
        objects.write(1, 300 * MB)
    assert status_of(refused.value) == 507
    assert 100 * MB < block_bytes(three, ARBITER) < 175 * MB
    wait_until("status tells of it", lambda: "uploads larger than 4 KiB are rejected" in three.status(1)["summary"])
    assert not three.status(1)["serves_all"] and three.status(1)["arbiters"][0]["room_bytes"] == 0
    assert "start or replace the offline data node" in three.problems(1)["disk-full"]["next"][0]
    client.put_object(Bucket="large", Key="small", Body=b"fits")
    assert client.get_object(Bucket="large", Key="small")["Body"].read() == b"fits"
    three.start(2)
    wait_at_rest(three)
    segments = os.path.join(three.dir, f"node{ARBITER}", "data", "segments")
    wait_until("compaction has removed the full segments", lambda: len(os.listdir(segments)) <= 1)
    three.kill(1)
    objects.write(2, 50 * MB)
    objects.check(2)


@pytest.mark.long
def test_an_arbiter_becomes_a_data_node_and_back(three):
    objects = Objects(three)
    objects.write(1, 40 * MB)
    change_role(three, ARBITER, "data")
    wait_at_rest(three, arbiters=())
    assert block_bytes(three, ARBITER) >= objects.size()
    assert three.covey(1, "class", "set", "STANDARD", "--coded").returncode == 0
    wait_until("all is coded", lambda: all(block_bytes(three, k) < 0.7 * objects.size() for k in three.nodes), seconds=300)
    change_role(three, 1, "arbiter")
    wait_at_rest(three, arbiters=(1,))
    assert "Erasure coding is not used" in three.covey(1, "class", "list").stdout
    three.kill(2)
    objects.check(3)


@pytest.mark.long
def test_an_arbiter_alone_has_names_without_bodies(three):
    Objects(three).write(1, 10 * MB)
    plan = json.loads(three.covey(1, "layout", "plan", "--remove", "node2", "--json").stdout)
    assert any("arbiter node3 would store all objects" in danger for danger in plan["dangers"]), plan
    three.kill(1, 2)
    wait_until("it says what is lost", lambda: "which stores only metadata" in three.covey(ARBITER, "recover", "node1", "node2").stdout)
    assert "stores only their metadata" in three.covey(ARBITER, "recover", "--read-only").stdout
    assert [one["Key"] for one in three.client(ARBITER).list_objects_v2(Bucket="large")["Contents"]] == ["0"]


@pytest.mark.long
def test_a_cluster_of_three_copies_takes_an_arbiter_only_after_a_yes(cluster, tmp_path):
    token = json.loads(cluster.covey(1, "invite", "--json").stdout)["token"]
    with OwnNode(tmp_path / "tiny", made=("join", token, "--arbiter"), name="tiny") as node:
        node.start()
        wait_until("it says why it waits", lambda: "number of copies from 3 to 2" in cluster.problems(1).get("no-member", {}).get("what", ""))
        refused = cluster.covey(1, "node", "add", "tiny")
        assert refused.returncode == 1 and "2 copies instead of 3" in refused.stderr
        assert cluster.status(1)["layout"]["object_copies"] == 3
        assert cluster.covey(1, "node", "add", "tiny", "--yes").returncode == 0
        assert cluster.status(1)["layout"]["object_copies"] == 2


@pytest.fixture
def two_sites(request):
    """Nodes 1 and 4 at one site, 2 and 5 at another."""
    yield from running(request, LocalCluster("arbiter", nodes=5, zones=3, arbiter=ARBITER))


@pytest.mark.long
def test_two_sites_of_two_boxes_survive_the_loss_of_one(two_sites):
    objects = Objects(two_sites)
    objects.write(1, 100 * MB)
    wait_at_rest(two_sites)
    two_sites.kill(1, 4)
    objects.write(2, 100 * MB)
    objects.check(5)
    two_sites.start_together((1, 4))
    wait_at_rest(two_sites)
    two_sites.kill(2, 5)
    objects.check(4)


@pytest.fixture
def earlier_release(request):
    yield from running(request, LocalCluster("arbiter", nodes=2), covey=built(named("0a131fa")["commit"]))


@pytest.mark.long
@pytest.mark.parametrize("role", ["--arbiter", "--gateway"])
def test_an_earlier_release_never_takes_it_for_a_data_node(earlier_release, tmp_path, role):
    token = json.loads(earlier_release.covey(1, "invite", "--json").stdout)["token"]
    with OwnNode(tmp_path / "new", made=("join", token, role)) as node:
        node.launch()
        wait_until("it says why it waits", lambda: "all members are upgraded to this release" in unwrapped(node.covey("status").stdout))
        assert [one["name"] for one in earlier_release.status(1)["nodes"] if one["role"] != "waits"] == ["node1", "node2"]

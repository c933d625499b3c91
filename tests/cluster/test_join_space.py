"""A new node with too little free space neither joins nor delays the replacement of a failed one."""
import os

import pytest
from local import NO_DISK_WARNING, noise, served, wait_until

pytestmark = pytest.mark.long
MIB = 1 << 20


@pytest.fixture
def three(new_cluster):
    """It holds 150 MiB in two zones, so a node in a third zone would get all of that. Node 4 has a disk of its own."""
    cluster = new_cluster("join-space", zones=2, capacity="600MiB", settings=[NO_DISK_WARNING]).up()
    if not cluster.mount_small_disk("node4/data", 600):
        pytest.skip("only root can mount a small disk")
    s3 = cluster.client(1, timeout=120)
    served(s3.create_bucket, Bucket="data")
    for n in range(30):
        served(s3.put_object, Bucket="data", Key=str(n), Body=noise(5 * MIB))
    return cluster


def fill_disk_of_node4(cluster, left_bytes):
    path = f"{cluster.dir}/node4/data/other"
    with open(path, "wb") as file:
        space = os.statvfs(path)
        os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_frsize - left_bytes)
    return path


def members(cluster):
    """By name, the IDs of the members that answer."""
    return {node["name"]: node["id"] for node in cluster.status(1).get("nodes", []) if node["member"] and node["answers"]}


def replace_node2(cluster):
    before = wait_until("node 2 answers", lambda: members(cluster).get("node2"))
    cluster.wipe(2)
    cluster.start(2)
    wait_until("node 2 is replaced", lambda: members(cluster).get("node2", before) != before)
    wait_until("uploads work", lambda: cluster.refusal(1) == "")


def test_a_node_joins_only_once_it_has_the_space(three):
    other = fill_disk_of_node4(three, 200 * MIB)
    three.add("zone3")
    problem = wait_until("the lack of space is reported", lambda: three.problems(1).get("no-space-to-join"))
    assert problem["node"] == "node4" and not three.status(1)["layout"]["changing"]
    replace_node2(three)
    assert "node4" not in members(three)
    os.unlink(other)
    wait_until("node 4 has joined", lambda: "node4" in members(three), 300)


def test_a_join_that_runs_out_of_space_gives_way_to_a_replacement(three):
    three.kill(1, 3)  # without a majority the join cannot begin
    three.add("zone3")
    fill_disk_of_node4(three, 10 * MIB)  # which the node notices only after half a minute
    three.start_together([1, 3])
    wait_until("the join is held up", lambda: "no-space-to-join" in (told := three.problems(1)) or "waiting for free space" in told.get("layout-change", {}).get("what", ""))
    replace_node2(three)

"""Clocks that are wrong: a node that a majority contradicts answers by the others' time; of two nodes none is believed more."""
import json
import os
import subprocess
import time

import pytest
from botocore.exceptions import ClientError

from local import TREE, LocalCluster, running, status_of, unwrapped, wait_until

pytestmark = pytest.mark.long
OFF_S = 84 * 3600
WRONG_CLOCK = os.path.join(TREE, "tests", "operator", "wrong_clock.c")


@pytest.fixture(scope="module")
def file_cluster(request):
    yield from running(request, LocalCluster("clocks"))


def restart(made, k, seconds):
    """Node K goes on with a clock that is off by so much; its monotonic clock is not touched."""
    made.kill(k)
    library = os.path.join(made.dir, "wrong_clock.so")
    if not os.path.exists(library):
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", WRONG_CLOCK, "-o", library], check=True)
    wrong = {"LD_PRELOAD": library, "WRONG_CLOCK_S": str(seconds)} if seconds else {}
    kept = {name: os.environ.get(name) for name in wrong}
    os.environ.update(wrong)
    try:
        made.start(k)
    finally:
        for name, value in kept.items():
            os.environ.pop(name) if value is None else os.environ.update({name: value})


def refuses(client):
    try:
        client.list_buckets()
        return False
    except ClientError as e:
        assert e.response["Error"]["Code"] == "RequestTimeTooSkewed", e
        assert status_of(e) == 403
        return True


@pytest.mark.parametrize("seconds", [-OFF_S, OFF_S], ids=["behind", "ahead"])
def test_a_wrong_clock_is_named_and_not_used(cluster, bucket, seconds):
    restart(cluster, 2, seconds)
    client = cluster.client(2)
    client.put_object(Bucket=bucket, Key="k", Body=b"v")
    modified = client.head_object(Bucket=bucket, Key="k")["LastModified"].timestamp()
    assert abs(modified - time.time()) < 600, "Last-Modified follows the wrong clock"
    for k in cluster.nodes:
        told = wait_until(f"node {k} names the wrong clock", lambda k=k: cluster.problems(k).get("clock-wrong"))
        assert told["node"] == "node2" and told["severity"] == "warning", told
        assert ("3 days behind" if seconds < 0 else "3 days ahead") in told["what"], told
    cluster.wait_healthy()
    cluster.check_told()
    restart(cluster, 2, 0)
    wait_until("it is right again", lambda: "clock-wrong" not in cluster.problems(1))


def test_two_nodes_with_different_clocks(request):
    made = LocalCluster("two-clocks", nodes=2)
    for two in running(request, made):
        restart(two, 2, -OFF_S)
        for k in two.nodes:
            told = wait_until(f"node {k} says that the clocks differ", lambda k=k: two.problems(k).get("clocks-differ"))
            assert told["severity"] == "broken" and told["refuses_writes"], told
            assert two.covey(k, "status").returncode == 1
        assert refuses(two.client(2)) and not refuses(two.client(1))
        two.check_told()
        assert json.loads(two.covey(1, "status", "--json").stdout)["healthy"] is False


def test_clocks_in_1970_have_no_vote(cluster, bucket):
    def blamed():
        return {one["node"] for one in cluster.status(1)["problems"] if one["kind"] == "clock-wrong"}

    back_to_1970 = 60 - int(time.time())
    for k in (2, 3):
        restart(cluster, k, back_to_1970)
    wait_until("status names the two wrong clocks", lambda: blamed() == {"node2", "node3"})
    cluster.wait_healthy()
    for client in cluster.clients():
        client.put_object(Bucket=bucket, Key="k", Body=b"v")
        assert abs(client.head_object(Bucket=bucket, Key="k")["LastModified"].timestamp() - time.time()) < 600
    findings = unwrapped(cluster.covey(1, "doctor").stdout)
    assert "node2 reports an implausible date" in findings and "ahead of the other nodes" not in findings

    restart(cluster, 1, back_to_1970)
    wait_until("status says that node 1 has no time", lambda: "implausible date" in cluster.status(2)["summary"])
    assert refuses(cluster.client(1)) and not cluster.status(2)["healthy"]
    for k in cluster.nodes:
        restart(cluster, k, 0)

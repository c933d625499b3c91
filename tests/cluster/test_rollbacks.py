"""Nodes that are restored from backups: a rejection lasts, change logs stay correct on older metadata, and a cluster whose nodes
were backed up one after another continues from the newest."""
import os
import pathlib
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
import release
from botocore.exceptions import ClientError
from local import NO_DISK_WARNING, UNKNOWN_ERRORS, LocalCluster, running, served, unwrapped, wait_until

pytestmark = pytest.mark.long
BUCKET = "rollbacks"
BOTH = ("meta", "data")
LARGE_PARTITIONS = 2600  # more than 256 objects in each of the bucket's eight partitions


def started(request, covey=None, **options):
    for cluster in running(request, LocalCluster("rollbacks", settings=[NO_DISK_WARNING, 'reclaim_delay = "2s"'], **options), covey):
        cluster.wait_healthy()
        served(cluster.client(1).create_bucket, Bucket=BUCKET)
        yield cluster


@pytest.fixture
def three(request):
    yield from started(request)


@pytest.fixture
def old():
    return release.built(release.named("cae779d")["commit"])


def stop(cluster, k):
    os.kill(cluster.pid(k), signal.SIGTERM)
    wait_until(f"node {k} stops", lambda: not cluster.pid(k))


def back_up(cluster, k, covey=None):
    """Stops the node for its backup, as VM backup tools can."""
    stop(cluster, k)
    for part in BOTH:
        shutil.copytree(f"{cluster.dir}/node{k}/{part}", f"{cluster.dir}/backup{k}/{part}", ignore=shutil.ignore_patterns("*.sock"))
    cluster.start(k, covey=covey)


def restore(cluster, k, parts=BOTH):
    for part in parts:
        shutil.rmtree(f"{cluster.dir}/node{k}/{part}")
        shutil.copytree(f"{cluster.dir}/backup{k}/{part}", f"{cluster.dir}/node{k}/{part}")


def put(cluster, k, objects):
    s3 = cluster.client(k, timeout=120)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda key: served(s3.put_object, Bucket=BUCKET, Key=key, Body=objects[key]), objects))
    return objects


def contents(cluster, k):
    s3 = cluster.client(k)
    pages = served(lambda: list(s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)))
    keys = [entry["Key"] for page in pages for entry in page.get("Contents", [])]
    return {key: served(s3.get_object, Bucket=BUCKET, Key=key)["Body"].read() for key in keys}


def ids(cluster, k):
    return {node["name"]: node["id"] for node in cluster.status(k).get("nodes", []) if node["member"]}


def wait_settled(cluster):
    cluster.wait_healthy()
    wait_until("the layout change ends", lambda: not cluster.status(1)["layout"]["changing"])
    cluster.wait_healthy()


def wait_rejected(cluster, k):
    def says_so():
        return any(one["node"] == f"node{k}" and "its disk" in one["what"] and "waiting for a majority" not in one["what"]
                   for one in cluster.status(k).get("problems", []) if one["kind"] == "does-not-vote")

    wait_until(f"node {k} says that it is rejected", says_so)


def overwrite_on_two_then_restore_one(cluster):
    """Node 1 is off and has the old value, only node 2 has the new one, and node 3 is off with a restored disk."""
    put(cluster, 1, {"key": b"old"})
    cluster.wait_healthy()
    stop(cluster, 1)
    back_up(cluster, 3)
    put(cluster, 2, {"key": b"new"})
    cluster.kill(3)
    restore(cluster, 3)


def check_never_old(cluster, nodes):
    for k in nodes:
        try:
            assert cluster.client(k).get_object(Bucket=BUCKET, Key="key")["Body"].read() == b"new"
        except (ClientError, *UNKNOWN_ERRORS) as refused:
            assert "NoSuchKey" not in str(refused)


def test_a_rejection_outlasts_restarts_and_the_node_that_knew(three):
    before = ids(three, 1)
    overwrite_on_two_then_restore_one(three)
    three.start(3)
    wait_rejected(three, 3)
    three.kill(2)
    stop(three, 3)
    three.start_together([1, 3])
    check_never_old(three, [1, 3])
    wait_rejected(three, 3)
    three.start(2)
    wait_until("node 3 has a new ID", lambda: ids(three, 2).get("node3", before["node3"]) != before["node3"])
    wait_settled(three)
    assert contents(three, 3) == {"key": b"new"}


def test_restarts_before_any_peer_is_online_do_not_hide_a_restore(three):
    overwrite_on_two_then_restore_one(three)
    stop(three, 2)
    for _ in range(8):  # each start raises its sequence and its start count
        three.start(3, wait=False)
        wait_until("node 3 answers", lambda: three.status(3))
        three.kill(3)
    three.start_together([2, 3])
    wait_rejected(three, 3)
    check_never_old(three, [2, 3])


def test_the_remaining_nodes_can_continue_without_the_one_that_knew(three):
    """Node 3's backup is newer than what node 1 has, so its rows must not be dropped."""
    stop(three, 1)
    kept = put(three, 2, {"missed-by-node1": os.urandom(100_000)})
    back_up(three, 3)
    put(three, 2, {"lost": b"x"})
    three.kill(3)
    restore(three, 3)
    three.start(3)
    wait_rejected(three, 3)
    three.kill(2)
    three.start(1)
    wait_until("the recovery succeeds", lambda: three.covey(1, "recover", "node2", "--accept-loss").returncode == 0)
    assert contents(three, 1) == kept


@pytest.mark.parametrize("how", ["rebuild", "old-meta-dir", "record-of-cae779d"])
def test_an_offline_node_catches_up_from_peers_whose_metadata_was_replayed(request, how):
    first = request.getfixturevalue("old") if how == "record-of-cae779d" else None
    for cluster in started(request, first):
        put(cluster, 1, {f"{n}": b"x" for n in range(LARGE_PARTITIONS)})
        for k in cluster.nodes:  # afterwards each node follows the logs of the others
            stop(cluster, k)
            cluster.start(k, covey=first)
            cluster.wait_healthy()
        stop(cluster, 3)
        for k in (1, 2):
            shutil.copytree(f"{cluster.dir}/node{k}/meta", f"{cluster.dir}/backup{k}/meta", ignore=shutil.ignore_patterns("*.sock"))
        missed = put(cluster, 1, {f"missed-{n}-{'.' * 200}": os.urandom(5000) for n in range(300)})
        for k in (1, 2):
            stop(cluster, k)
            if how == "old-meta-dir":
                restore(cluster, k, ["meta"])
            else:
                done = cluster.covey(k, "meta", "rebuild", "--cluster", "--replace")
                assert done.returncode == 0, done.stderr
        cluster.start_together([1, 2])
        cluster.start(3)
        cluster.wait_healthy()
        assert cluster.metrics(3)["block_used_bytes"] >= sum(map(len, missed.values()))


@pytest.mark.parametrize(("nodes", "coded"), [(2, False), (3, False), (3, True), (5, False)])
def test_backups_that_were_taken_one_after_another_continue_from_the_newest(request, nodes, coded):
    for cluster in started(request, nodes=nodes):
        wait_settled(cluster)
        if coded:
            assert cluster.covey(1, "class", "set", "STANDARD", "--coded").returncode == 0
        lasting = put(cluster, 1, {f"lasting-{n}": os.urandom(2_500_000) for n in range(8)})
        if coded:
            wait_until("the objects are coded", lambda cluster=cluster: all(
                cluster.metrics(k)["block_used_bytes"] < 14_000_000 for k in cluster.nodes), seconds=600)
        put(cluster, 1, {f"deleted-{n}": os.urandom(10_000) for n in range(20)})
        before = ids(cluster, 1)
        for k in cluster.nodes:
            changing = put(cluster, 1, {f"changing-{n}": f"before backup {k}".encode() for n in range(30)})
            cluster.wait_healthy()
            back_up(cluster, k)
            cluster.wait_healthy()
            for n in range(20 * (k == 1)):
                served(cluster.client(1).delete_object, Bucket=BUCKET, Key=f"deleted-{n}")
        put(cluster, 1, {"after-the-backups": b"lost"})
        cluster.kill_all()
        for k in cluster.nodes:
            restore(cluster, k)
        cluster.start_together(cluster.nodes)

        advice = f"recover the cluster on node{nodes}: covey recover --accept-loss"
        wait_until("status names the command", lambda cluster=cluster, advice=advice: advice in unwrapped(cluster.covey(1, "status").stdout))
        shown = cluster.covey(nodes, "status")
        print(shown.stdout)
        assert shown.returncode != 0 and "after the latest backup or snapshot of a data node will be lost" in unwrapped(shown.stdout)
        assert "will get a new ID" not in unwrapped(shown.stdout)
        elsewhere = cluster.covey(1, "recover", "--accept-loss")
        assert elsewhere.returncode == 1 and f"node{nodes} has the newest state" in elsewhere.stderr
        plan = cluster.covey(nodes, "recover")
        print(plan.stdout)
        assert plan.returncode == 0 and "following will be lost" in plan.stdout and "start the unreachable nodes" not in plan.stdout
        assert not cluster.status(nodes)["healthy"]

        done = cluster.covey(nodes, "recover", "--accept-loss")
        assert done.returncode == 0, done.stderr
        wait_settled(cluster)
        assert ids(cluster, 1) == before
        found = contents(cluster, 1)
        assert found.keys() == {**lasting, **changing}.keys()
        assert all(found[key] == body for key, body in lasting.items())
        # Of five nodes, a partition's newest replica may be any of the last three.
        newest = {f"before backup {k}".encode() for k in (cluster.nodes[2:] or [nodes])}
        assert {found[key] for key in changing} <= newest
        assert not list(pathlib.Path(cluster.dir).glob("node*/meta/aside"))
        if nodes > 2:
            cluster.kill(nodes)
            assert contents(cluster, 2) == found


def test_a_restore_is_detected_between_releases(request, old):
    for cluster in started(request, old):
        stop(cluster, 3)
        cluster.start(3)
        overwrite_on_two_then_restore_one(cluster)
        cluster.start(3)
        wait_rejected(cluster, 3)
        cluster.start(1)
        wait_until("node 3 takes a new ID", lambda cluster=cluster: "starting with a new ID" in cluster.log(3))
        wait_settled(cluster)
        back_up(cluster, 2, covey=old)
        put(cluster, 2, {"key": b"newer"})
        cluster.kill(2)
        restore(cluster, 2)
        cluster.start(2, covey=old)
        wait_until("node 2 takes a new ID", lambda cluster=cluster: "starts under a new id" in cluster.log(2))
        wait_settled(cluster)
        assert contents(cluster, 2) == {"key": b"newer"}

"""Self-healing on four real nodes."""
import json
import os
import time

import local_netns
import pytest
from load import Load
from local import served, wait_until
from test_available import make_available, read
from test_layout import wait_settled
from test_secrets import invitation

pytestmark = pytest.mark.long

MIB = 1 << 20
HEALS_WITHIN_S = 400
REPAIR_BYTES_PER_S = 500_000


def self_healing(cluster, *arguments):
    done = cluster.covey(1, "self-healing", *arguments, "--json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def wait_for_report(cluster, text):
    def report():
        problems = [one for one in cluster.status(2).get("problems", []) if one["kind"] == "self-healing"]
        return next((one for one in problems if text in f"{one['what']}; {one.get('means')}"), None)

    return wait_until(f"status says: {text}", report, HEALS_WITHIN_S, 0.5)


def fill(cluster):
    bodies = {str(n): os.urandom(MIB) for n in range(32)}
    s3 = cluster.client(1)
    served(s3.create_bucket, Bucket="data")
    for key, body in bodies.items():
        served(s3.put_object, Bucket="data", Key=key, Body=body)
    return bodies


def test_a_dead_node_is_replaced_and_the_cluster_survives_another_failure(new_cluster):
    cluster = new_cluster("self-healing", nodes=4, settings=['repair_bandwidth = "4Mbit"']).up()
    bodies = fill(cluster)
    assert not self_healing(cluster, "show")["on"]
    for wrong in "soon", "10s", "400d":
        assert cluster.covey(1, "self-healing", "on", "--after", wrong).returncode != 0
    assert self_healing(cluster, "on", "--after", "1m") == {"on": True, "delay_s": 60, "paused": False, "removed": []}
    self_healing(cluster, "pause")
    wait_for_report(cluster, "self-healing is paused")
    self_healing(cluster, "resume")

    to_move = json.loads(cluster.covey(1, "layout", "plan", "--remove", "node4", "--json").stdout)
    cluster.kill(4)
    killed = time.monotonic()
    wait_for_report(cluster, "self-healing removed node node4, which is still offline")
    transfer_s = max(node["bytes_in"] for node in to_move["nodes"]) / REPAIR_BYTES_PER_S
    assert time.monotonic() - killed > 60 + transfer_s / 2
    wait_until("the cluster is healthy", lambda: cluster.status(1).get("healthy"))

    cluster.kill(3)
    assert wait_for_report(cluster, "cannot remove node node3: all data would have 2 copies instead of 3")["severity"] == "warning"
    for key, body in bodies.items():
        assert wait_until(f"{key} can be read", lambda key=key: read(cluster.client(1), "data", key)) == body
    wait_until("uploads work", lambda: cluster.refusal(1) == "")
    cluster.start(3)

    done = cluster.covey(1, "node", "remove", "node4", timeout=HEALS_WITHIN_S)
    assert done.returncode == 0 and "node4 was removed" in done.stdout, done
    assert self_healing(cluster, "show")["removed"] == []
    cluster.start(4)
    wait_until("node 4 stays out", lambda: "covey node add node4" in cluster.problems(1).get("no-member", {}).get("what", ""))


def test_an_isolated_node_delivers_its_writes_and_rejoins(new_cluster):
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    cluster = new_cluster("self-healing-return", nodes=4, netns=True).up()
    fill(cluster)
    wait_until("the bucket exists", lambda: make_available(cluster.client(4), "available") or True)
    self_healing(cluster, "on", "--after", "1m")
    alone = {f"alone/{n}": os.urandom(size) for n, size in enumerate([100, 2000, 3 * MIB] * 6)}
    with Load(cluster, "data", writers=3, pause=0.2) as load:
        for k in 1, 2, 3:
            cluster.links.cut(4, k)
            cluster.links.cut(k, 4)
        wait_for_report(cluster, "self-healing will remove node node4 in ")
        wait_for_report(cluster, "it will rejoin when it returns")
        for key, body in alone.items():
            served(cluster.client(4).put_object, Bucket="available", Key=key, Body=body)
        cluster.links.heal(cluster.nodes)
        wait_settled(cluster, 1, 2, 3, 4)
    cluster.wait_healthy()
    load.check()
    assert "self-healing" not in cluster.problems(1)
    cluster.kill(4)
    for key, body in alone.items():
        assert wait_until(f"{key} can be read", lambda key=key: read(cluster.client(1), "available", key)) == body


def test_a_node_with_an_outdated_secret_rejoins_only_after_an_invitation(new_cluster):
    cluster = new_cluster("self-healing-secret", nodes=4).up()
    self_healing(cluster, "on", "--after", "1m")
    cluster.kill(4)
    wait_for_report(cluster, "it will rejoin when it returns")
    done = cluster.covey(1, "secret", "rotate", timeout=HEALS_WITHIN_S)
    assert done.returncode == 0, done
    epoch = json.loads(cluster.covey(1, "layout", "show", "--json").stdout)["epoch"]
    cluster.start(4)
    wait_until("node 4 reports its secret", lambda: "outdated-secret" in cluster.problems(4))
    time.sleep(90)  # an empty node with the current secret rejoins at the second attempt, a minute after the first
    assert json.loads(cluster.covey(1, "layout", "show", "--json").stdout)["epoch"] == epoch
    done = cluster.covey(4, "join", invitation(cluster), timeout=HEALS_WITHIN_S)
    assert done.returncode == 0, done
    wait_settled(cluster, 1, 2, 3, 4)

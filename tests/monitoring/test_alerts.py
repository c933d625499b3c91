"""A real Prometheus watches three real nodes, which are killed one after the other."""
import json
import os
import re

import pytest

from local import NO_DISK_WARNING, TREE, LocalCluster, running, wait_until
from prometheus import RULES, Prometheus, promtool, read

DASHBOARD = os.path.join(TREE, "deploy", "monitoring", "dashboard.json")
NODE_DOWN_FOR_S = 3  # five minutes, hurried


@pytest.fixture(scope="module")
def cluster(request):
    # The disk of the machine may be as full as it likes.
    yield from running(request, LocalCluster("monitoring", settings=[NO_DISK_WARNING]))


@pytest.fixture(scope="module")
def prometheus(cluster, tmp_path_factory):
    targets = [f"127.0.0.1:{cluster.port(k, 'admin')}" for k in cluster.nodes]
    with Prometheus(str(tmp_path_factory.mktemp("prometheus")), cluster.base + 7, targets) as made:
        yield made


def used(cluster, folder):
    """Requests of several kinds, good and bad, through the first node; a target of events, and a link without buckets."""
    client = cluster.client(1)
    assert cluster.covey(1, "event", "target", "add", "jobs", "--queue").returncode == 0
    (folder / "secret").write_text("unused")
    address = f"http://127.0.0.1:{cluster.port(2, 's3')}"
    assert cluster.covey(1, "link", "add", "core", address, "--key", "unused", "--secret-file", str(folder / "secret")).returncode == 0
    client.create_bucket(Bucket="watched")
    client.put_object(Bucket="watched", Key="k", Body=bytes(100_000))
    client.get_object(Bucket="watched", Key="k")["Body"].read()
    with pytest.raises(client.exceptions.NoSuchKey):
        client.get_object(Bucket="watched", Key="none")


def test_metrics(cluster, prometheus, tmp_path):
    used(cluster, tmp_path)
    for command in (["meta", "snapshot"], ["bucket", "list"]):  # both have numbers then
        assert cluster.covey(1, *command).returncode == 0
    text = cluster.metrics_text(1)
    said, good = promtool("check", "metrics", text=text)
    assert good, said
    assert 'covey_s3_requests_total{operation="GetObject",code="404"} 1\n' in text
    assert 'covey_s3_received_bytes_total{operation="PutObject"} 100000\n' in text
    assert 'operation="DeleteObject"' not in text, "nobody asked for that"

    # Whatever the alerts and the dashboard ask for is there.
    with open(DASHBOARD) as f:
        shown = [target["expr"] for panel in json.load(f)["panels"] for target in panel.get("targets", [])]
    wanted = set(re.findall(r"\b(?:covey|process)_\w+", read(RULES) + " ".join(shown)))
    wanted -= {"covey_problem"}  # nothing is wrong
    wait_until("Prometheus has it all", lambda: wanted <= set(prometheus.get("label/__name__/values")))
    for query in shown:
        prometheus.get("query", query=query.replace("$__rate_interval", "1m"))


def test_alerts(cluster, prometheus):
    def quiet():
        """For five seconds all nodes were well, in their own eyes, and heard."""
        heard = prometheus.values("min_over_time(covey_healthy[5s]) * (count_over_time(covey_healthy[5s]) > bool 3)")
        return heard == [1, 1, 1]

    wait_until("the cluster is healthy for a while", quiet)
    assert not prometheus.firing()

    cluster.kill(3)
    down = {("CoveyNodeDown", "node3")}
    wait_until("it is said that node 3 is down, and nothing else", lambda: prometheus.firing() == down)
    assert "node-down" in cluster.problems(1)
    noticed = prometheus.first_seen('covey_problem{kind="node-down", node="node3"}')
    fired = prometheus.first_seen('ALERTS{alertname="CoveyNodeDown", alertstate="firing", node="node3"}')
    assert fired >= noticed + NODE_DOWN_FOR_S, "it fired before its time"

    cluster.kill(2)
    down |= {("CoveyNodeDown", "node2"), ("CoveyNoQuorum", "")}
    wait_until("it is said that there is no quorum", lambda: prometheus.firing() == down)
    cluster.kill(1)
    wait_until("it is said that no node answers", lambda: ("CoveyAllDown", "") in prometheus.firing())

    cluster.start_together(cluster.nodes)
    wait_until("all is well again", lambda: quiet() and not prometheus.firing())

"""The text of `covey status` and `covey doctor` on real clusters. Run with -s to read it."""
import json
import os
import pty
import re
import subprocess

from local import served, unwrapped, wait_until
from process import BINARY

MIB = 1 << 20
SIZE = r"[\d.]+ [KMG]iB"


def store_objects(cluster, count, size):
    client = cluster.client(1)
    served(client.create_bucket, Bucket="photos")
    for n in range(count):
        served(client.put_object, Bucket="photos", Key=f"photo-{n}", Body=os.urandom(size))


def status_with(cluster, *patterns):
    """Waits until node 1 prints a status in which each pattern matches at the start of a line."""
    last = []

    def matches():
        last[:] = [cluster.covey(1, "status").stdout]
        return all(re.search("^" + pattern, last[0], re.MULTILINE) for pattern in patterns)

    try:
        wait_until("status shows all expected lines", matches)
    finally:
        print(*last)
    assert max(map(len, last[0].splitlines())) <= 100
    return last[0]


def on_terminal(cluster, *args, **variables):
    ours, theirs = pty.openpty()
    env = {name: value for name, value in os.environ.items() if name not in ("NO_COLOR", "COLUMNS")} | {"TERM": "xterm"} | variables
    subprocess.run([BINARY, "--config", os.path.join(cluster.dir, "node1", "covey.toml"), *args], stdout=theirs, env=env, timeout=60, check=False)
    text = os.read(ours, 65536).decode()
    os.close(ours)
    os.close(theirs)
    return text


def test_one_node(new_cluster):
    cluster = new_cluster("status-one", nodes=1).up()
    store_objects(cluster, 3, MIB)
    text = status_with(cluster, "healthy: 1 node, no redundancy", r"Objects +3 in 1 bucket, 3\.0 MiB", rf"Capacity +{SIZE} free of 10\.0 GiB$",
                       "Redundancy +1 copy; add two nodes to survive a failure: covey invite$")
    identifier = cluster.status(1)["cluster"]
    assert identifier not in text and "partition" not in text and "\033" not in text
    verbose = cluster.covey(1, "status", "--verbose").stdout
    assert identifier in verbose and "256 partitions" in verbose

    assert on_terminal(cluster, "status").startswith("\033[32mhealthy\033[0m: 1 node")
    assert on_terminal(cluster, "status", NO_COLOR="1").startswith("healthy: 1 node")
    assert "no objects can be read, even from an intact data disk" in on_terminal(cluster, "status", COLUMNS="1000")
    assert "1 copy; add two nodes to survive a failure:\r\n" in on_terminal(cluster, "status", COLUMNS="60")


def test_three_healthy_nodes(new_cluster):
    cluster = new_cluster("status-three").up()
    store_objects(cluster, 12, MIB)
    status_with(cluster, "healthy: 3 nodes, tolerates 1 failure", r"Objects +12 in 1 bucket, 12\.0 MiB",
                "Redundancy +3 copies; tolerates the loss of any one of 3 zones$", r"node3 .*\n\Z",  # no problems follow the table
                *(rf"node{k}[ *]+zone{k} +online +{SIZE} +{SIZE}" for k in cluster.nodes))


def test_five_nodes_with_one_dead(new_cluster):
    cluster = new_cluster("status-five", nodes=5).up()
    store_objects(cluster, 40, MIB // 4)
    cluster.wait_healthy()

    findings = json.loads(cluster.covey(1, "doctor", "--json").stdout)["findings"]
    passed = {one["what"] for one in findings if one["verdict"] == "fine" and one["check"].startswith("S3")}
    brief = cluster.covey(1, "doctor").stdout
    print(brief)
    assert "ok:" not in brief and re.search(r"^\d+ errors?, \d+ warnings?, \d+ checks passed", brief, re.MULTILINE)
    verbose = unwrapped(cluster.covey(1, "doctor", "--verbose").stdout)
    assert passed and all(what in verbose for what in passed)
    assert "(node1, node2, node3, node4, node5)" in verbose

    cluster.kill(4)
    text = status_with(cluster, "degraded: 1 of 5 nodes unreachable; all data is available, but no further failure is tolerated",
                       rf"Redundancy +reduced to 2 of 3 copies for about {SIZE} \(\d+% of the data\)$", "Capacity +at most ",
                       r"node4 +zone4 +unreachable for [^-]+ +- +-", " +next: if node4 is permanently lost: covey node remove node4$")
    assert "may fail" not in text and "to repair" not in text
    assert cluster.covey(1, "status").returncode == 1


def test_a_running_refill(new_cluster):
    cluster = new_cluster("status-refill").up()
    store_objects(cluster, 48, MIB)
    wait_until("every object has three copies", lambda: cluster.status(1)["fully_replicated"])
    cluster.wipe(3)
    # At this rate the refill takes far longer than the test.
    with open(os.path.join(cluster.dir, "node3", "covey.toml"), "r+") as settings:
        rest = settings.read()
        settings.seek(0)
        settings.write('repair_bandwidth = "256kbit"\n' + rest)
    cluster.start(3)
    text = status_with(cluster, rf"Refill +[\d.]+ \w+ of {SIZE} copied \(\d+%\)", r"Redundancy +reduced to 2 of 3 copies for about 48\.0 MiB",
                       "node3 +zone3 +online, joining")
    assert not text.startswith("healthy")

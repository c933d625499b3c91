"""`covey bench`: it measures four loads, and leaves nothing behind."""
import json
import os
import signal
import subprocess

import pytest
from local import wait_until
from process import BINARY

pytestmark = pytest.mark.extended


def names(cluster):
    listed = {kind: json.loads(cluster.covey(1, kind, "list", "--json").stdout) for kind in ("bucket", "key", "user")}
    return {kind: sorted(one["name"] for one in all_of_them) for kind, all_of_them in listed.items()}


def test_four_loads_are_measured_and_removed(cluster):
    before = names(cluster)
    done = cluster.covey(2, "bench", "--seconds", "1", "--clients", "8", "--json", timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads(done.stdout)
    loads = [(one["method"], one["object_bytes"], one["clients"]) for one in report["results"]]
    assert loads == [("PUT", 4096, 8), ("GET", 4096, 8), ("PUT", 4 << 20, 2), ("GET", 4 << 20, 2)]
    for one in report["results"]:
        assert one["requests"] > 0 and one["failures"] == 0 and 0 < one["median_ms"] <= one["p99_ms"]
        assert {"processor", "cipher", "network"} <= {use["part"] for use in one["uses"]}
    assert report["silent"] == report["left"] == []
    wait_until("nothing of the benchmark is left", lambda: names(cluster) == before)


def test_a_node_that_is_down_is_named(cluster):
    cluster.kill(3)
    wait_until("node 3 is missed", lambda: not cluster.status(1)["healthy"])
    done = cluster.covey(1, "bench", "--seconds", "1", "--clients", "2", timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "GET 4 MiB" in done.stdout and "not measured: node3" in done.stdout


def test_an_interrupted_run_cleans_up(cluster):
    before = names(cluster)
    config = os.path.join(cluster.dir, "node1", "covey.toml")
    with subprocess.Popen([BINARY, "--config", config, "bench", "--seconds", "100", "--clients", "1"], stderr=subprocess.PIPE, text=True) as bench:
        wait_until("it has its bucket", lambda: names(cluster)["bucket"] != before["bucket"])
        bench.send_signal(signal.SIGTERM)
        assert "interrupted" in bench.communicate(timeout=120)[1]
    assert bench.returncode == 1
    wait_until("nothing of the benchmark is left", lambda: names(cluster) == before)


def test_without_a_majority_nothing_is_begun(cluster):
    cluster.kill(2, 3)
    done = cluster.covey(1, "bench")
    assert (done.returncode, done.stdout) == (1, "")
    assert "covey status" in done.stderr


@pytest.mark.parametrize("option", ["--seconds", "--clients"])
@pytest.mark.parametrize("value", ["0", "1000", "many"])
def test_a_wrong_number_is_refused(cluster, option, value):
    done = cluster.covey(1, "bench", option, value)
    assert done.returncode == 2 and option in done.stderr

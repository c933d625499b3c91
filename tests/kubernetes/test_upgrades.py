"""`helm upgrade` of a cluster that is not well, and changes to its secret and its volumes."""

import json
import subprocess

import pytest
from control_plane import CHART
from local import TREE, wait_until
from test_pods import NAMES, VALUES, check, helm, status, store, wait_whole

CHANGED = {"podAnnotations": {"changed": "yes"}}


def replaced(runner):
    return [pod.name for pod in runner.earlier if pod.name in NAMES]


def wait_rollout(release):
    """It fails while the rolling update is paused."""
    release.kubectl("rollout", "status", "statefulset/covey", "--timeout=300s")


def test_no_ready_pod_is_replaced_while_another_is_down(release, runner, tmp_path):
    old = subprocess.run(["git", "archive", "a058018", "deploy/helm"], cwd=TREE, capture_output=True, check=True)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=old.stdout, check=True)
    release.chart = tmp_path / "deploy/helm"
    helm(release, "install")
    wait_whole(runner)
    objects = store(runner, 3)
    release.chart, runner.held = CHART, {"covey-0"}
    release.kubectl("delete", "pod", "covey-0")
    failed = release.helm("upgrade", "--reuse-values", upgradeGuard={"waitSeconds": 5}, **CHANGED)
    assert failed.returncode != 0 and "waits-for-unready-pods" in failed.stderr
    assert "Still not ready: covey-0." in runner.logs()
    assert replaced(runner) == ["covey-0"] and len(runner.ready()) == 2
    check(runner, objects)

    runner.held = set()
    helm(release, "upgrade", "--wait", **CHANGED)
    assert replaced(runner) == ["covey-0", "covey-2", "covey-1"] and runner.ready_after_deletions == [2, 2, 2]
    wait_rollout(release)
    wait_whole(runner)
    check(runner, objects)
    assert not any("capacity" in pod.execute("cat", "/data/covey/covey.toml").stdout for pod in runner.ready())
    assert not release.kubectl("get", "roles,rolebindings", "--output=name")


@pytest.mark.parametrize("mistake", [{"image": {"tag": "missing"}}, {"settings": "regoin = 1"}], ids=["image", "setting"])
def test_an_upgrade_repairs_a_first_install(release, runner, mistake):
    assert release.helm("install", "--wait", "--timeout=5s", **VALUES | mistake).returncode != 0
    wait_until("the pods exist", lambda: len(runner.pods) == 3)
    helm(release, "upgrade", "--wait")
    assert len(runner.ready()) == 3
    wait_rollout(release)
    wait_whole(runner)


def test_a_rollback_repairs_an_upgrade(plane, release, runner):
    helm(release, "install", "--wait")
    helm(release, "upgrade", settings="regoin = 1")
    wait_until("the new pod fails", lambda: "regoin" in runner.logs())
    done = plane.run("helm", "rollback", "covey", "--namespace", release.namespace, "--wait")
    assert done.returncode == 0, done.stderr
    wait_rollout(release)
    wait_whole(runner)
    assert replaced(runner) == ["covey-2", "covey-2"]


def test_a_changed_secret_is_rotated_in_and_admits_an_empty_pod(release, runner):
    helm(release, "install")
    wait_whole(runner)
    objects, secret = store(runner, 3), "2" * 64
    release.kubectl("patch", "secret", "covey", "-p", json.dumps({"stringData": {"cluster-secret": secret}}))
    pods = runner.ready()
    for pod in pods:
        pod.volume("cluster-secret")  # as the kubelet does within a minute or two
    wait_until("all use it", lambda: all(pod.execute("cat", "/data/covey/secret").stdout.strip() == secret for pod in pods), pause=1)
    helm(release, "upgrade")
    release.kubectl("delete", "pvc", "data-covey-1", "--wait=false")
    release.kubectl("delete", "pod", "covey-1")
    wait_whole(runner)
    check(runner, objects)


def test_a_mistake_in_a_later_cluster_file_stops_no_pod_of_an_empty_cluster(release, runner):
    helm(release, "install", "--wait")
    helm(release, "upgrade", clusterFile="[bucket.photos]\nqota = 1\n", clusterFileSecrets=["mistyped"])
    wait_rollout(release)
    assert "unknown field" in runner.pods["covey-0"].log() and not runner.pods["covey-0"].restarts


def test_the_capacity_grows_with_the_volume(release, runner):
    def capacities():
        return [node["capacity_bytes"] for pod in runner.ready() for node in status(pod).get("nodes", [])]

    helm(release, "install", "--wait", replicas=1, persistence={"size": "1000M"})
    objects = store(runner, 3)
    helm(release, "upgrade", "--wait", replicas=1, persistence={"size": "1000M"}, **CHANGED)
    assert capacities() == [950_000_000]
    larger = {"replicas": 1, "persistence": {"size": "2G"}}
    assert "--cascade=orphan" in release.helm("upgrade", **VALUES | larger).stderr
    release.kubectl("delete", "statefulset", "covey", "--cascade=orphan")
    helm(release, "upgrade", **larger)
    wait_until("it offers more", lambda: capacities() == [1_900_000_000], pause=1)
    check(runner, objects)

"""The chart's pods as whole clusters. The real controllers make, replace and count them."""

import base64
import itertools
import json
import os
import random
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import boto3
import botocore.config
import pytest
from local import served, wait_until

NAMES = [f"covey-{number}" for number in range(3)]
VALUES = {"minReadySeconds": 3, "clusterFile": {"bucket": {"photos": {"lifecycle": [{"prefix": "tmp/", "expire_days": 30}]}}}}


def helm(release, verb, *options, **values):
    done = release.helm(verb, *options, **VALUES | values)
    assert done.returncode == 0, done.stderr


def client(pod, **key):
    root = {name: base64.b64decode(value).decode()
            for name, value in pod.runner.release.call("GET", "secrets/covey")["data"].items()}
    key = key or {"aws_access_key_id": root["access-key"], "aws_secret_access_key": root["secret-key"]}
    return boto3.Session().client("s3", endpoint_url=f"http://{pod.address}:3900", region_name="us-east-1", **key,
                                  config=botocore.config.Config(retries={"total_max_attempts": 1}, proxies={}))


def status(pod):
    return json.loads(pod.execute("covey", "status", "--json").stdout or "{}")


def is_whole(runner, count):
    pods = runner.ready()
    states = [status(pod) for pod in pods]
    return len(pods) == count and all(
        state.get("healthy") and sum(node["member"] for node in state["nodes"]) == count for state in states)


def wait_whole(runner, count=3):
    wait_until(f"{count} ready members", lambda: is_whole(runner, count), pause=0.5)
    assert sum(pod.log().count("created cluster") for pod in [*runner.earlier, *runner.pods.values()]) == 1


def store(runner, count=20):
    objects = {f"first/{number}": os.urandom(number * 50_000) for number in range(count)}
    s3 = client(runner.ready()[0])
    for key, body in objects.items():
        served(s3.put_object, Bucket="photos", Key=key, Body=body)
    return objects


def check(runner, objects):
    for pod in runner.ready():
        s3 = client(pod)
        for key, body in objects.items():
            assert served(s3.get_object, Bucket="photos", Key=key)["Body"].read() == body


@pytest.mark.parametrize("order", list(itertools.permutations(NAMES)), ids=" ".join)
def test_each_order_of_starting_gives_one_cluster(release, runner, order):
    runner.held = set(NAMES)
    helm(release, "install")
    for name in order:
        assert not runner.ready()
        runner.held.remove(name)
        wait_until(f"{name} lives", lambda name=name: name in runner.pods and runner.pods[name].passes("livenessProbe"))
        time.sleep(2)  # time to do something wrong
    wait_whole(runner)
    check(runner, store(runner, 3))
    assert not any(pod.restarts for pod in runner.pods.values())


def test_one_node_serves_the_cluster_file_with_its_secrets(release, runner):
    release.kubectl("create", "secret", "generic", "app", "--from-literal=secret=of-the-application")
    file = """[user.app]\n[key.app]\nuser = "app"\nsecret = { file = "/etc/covey/secrets/app/secret" }
              [bucket.models]\nowner = "app"\n"""
    values = {"replicas": 1, "clusterFileSecrets": ["app"], "podLabels": {"topology.kubernetes.io/zone": "attic"}}
    helm(release, "install", "--wait", clusterFile=file, **values)
    (pod,) = runner.ready()
    client(pod, aws_access_key_id="app", aws_secret_access_key="of-the-application").put_object(Bucket="models", Key="a")
    assert "attic" in pod.execute("covey", "node", "list").stdout
    assert "Read-only" in pod.execute("touch", "/tmp/file").stderr
    # A mistake in a later file must not stop the store.
    helm(release, "upgrade", clusterFile=file + "qota = 1\n", **values)
    wait_until("the next pod is ready", lambda: [one for one in runner.ready() if one is not pod])
    client(runner.ready()[0], aws_access_key_id="app", aws_secret_access_key="of-the-application").head_object(Bucket="models", Key="a")
    assert "cluster.toml:7: unknown field" in runner.ready()[0].log()


def test_all_pods_get_new_addresses_at_once(release, runner):
    helm(release, "install")
    wait_whole(runner)
    objects, before = store(runner), list(runner.pods.values())
    release.kubectl("delete", "pods", "--all", "--wait=false")
    wait_until("the pods have gone", lambda: len(runner.earlier) == 3)
    wait_whole(runner)
    assert not {pod.address for pod in before} & {pod.address for pod in runner.ready()}
    check(runner, objects)


def test_a_pod_without_a_majority_is_alive_and_not_ready(release, runner):
    helm(release, "install")
    wait_whole(runner)
    for name in NAMES[1:]:
        runner.pods[name].send(signal.SIGSTOP)
    wait_until("it is not ready", lambda: not runner.pods["covey-0"].passes("readinessProbe"))
    assert runner.pods["covey-0"].passes("livenessProbe")


def test_no_request_fails_in_a_rolling_restart(release, runner):
    helm(release, "install")
    wait_whole(runner)
    objects, done = {}, threading.Event()

    def write(writer):
        clients = {}
        for number in itertools.takewhile(lambda _: not done.wait(0.1), itertools.count()):
            pod = random.choice(runner.ready())
            s3 = clients[pod] = clients.get(pod) or client(pod)
            key, body = f"{writer}/{number}", os.urandom(random.choice([100, 200_000]))
            s3.put_object(Bucket="photos", Key=key, Body=body)
            assert s3.get_object(Bucket="photos", Key=key)["Body"].read() == body
            objects[key] = body

    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, number) for number in range(2)]
        try:
            helm(release, "upgrade", settings='memory_cap = "200MiB"', clusterFile={"bucket": {"more": {}}})
            release.kubectl("rollout", "status", "statefulset/covey", "--timeout=300s")
        finally:
            done.set()
        for writer in writers:
            writer.result()
    assert [pod.name for pod in runner.earlier if pod.name in NAMES] == NAMES[::-1]
    assert len(objects) > 20
    wait_whole(runner)
    check(runner, objects)
    client(runner.pods["covey-2"]).head_bucket(Bucket="more")


def test_the_first_pod_gets_its_place_back_after_it_has_lost_its_volume(release, runner):
    helm(release, "install")
    wait_whole(runner)
    objects = store(runner)
    release.kubectl("delete", "pvc", "data-covey-0", "--wait=false")
    release.kubectl("delete", "pod", "covey-0")
    wait_whole(runner)
    assert len(list(runner.folder.glob("*/covey/covey.toml"))) == 4
    check(runner, objects)


def test_the_first_pod_founds_nothing_when_it_starts_empty_and_alone(release, runner):
    helm(release, "install")
    wait_whole(runner)
    objects = store(runner)
    # The worst case: nobody is there who could tell it of the cluster.
    runner.held = set(NAMES[1:])
    release.kubectl("delete", "pvc", "data-covey-0", "--wait=false")
    release.kubectl("delete", "pods", "--all", "--wait=false")
    wait_until("the pods have gone", lambda: len(runner.earlier) == 3)
    wait_until("it waits", lambda: "covey-0" in runner.pods and "waiting for covey-1, covey-2" in runner.pods["covey-0"].log())
    assert not runner.ready()
    runner.held = set()
    wait_whole(runner)
    assert len(list(runner.folder.glob("*/covey/covey.toml"))) == 4
    # Its copies are real: it serves everything with one other pod.
    runner.held = {"covey-1"}
    release.kubectl("delete", "pod", "covey-1")
    check(runner, objects)


def test_scaling_down_is_refused_until_the_data_has_moved(release, runner):
    helm(release, "install", replicas=4)
    wait_whole(runner, 4)
    objects = store(runner)
    refused = release.helm("upgrade", **VALUES | {"replicas": 3})
    assert refused.returncode != 0 and "remove-nodes-before-scaling-down" in refused.stderr
    assert "covey node remove covey-3" in runner.logs()
    assert len(runner.ready()) == 4
    removed = runner.pods["covey-0"].execute("covey", "node", "remove", "covey-3", "--yes")
    assert removed.returncode == 0, removed.stderr
    wait_until("it has handed everything over", lambda: not any(
        node.get("partitions_to_hand_over") for node in status(runner.pods["covey-0"])["nodes"]), pause=1)
    helm(release, "upgrade", replicas=3)
    release.kubectl("rollout", "status", "statefulset/covey", "--timeout=300s")
    wait_whole(runner)
    assert "covey-3" not in runner.pods
    check(runner, objects)


def test_one_node_grows_to_three(release, runner):
    helm(release, "install", "--wait", replicas=1)
    objects = store(runner)
    helm(release, "upgrade")
    release.kubectl("rollout", "status", "statefulset/covey", "--timeout=300s")
    wait_whole(runner)
    check(runner, objects)

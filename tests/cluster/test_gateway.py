"""A gateway beside three members: its cache, its absence, and new secrets."""
import json
import pathlib
import random
import re
import shutil
import time

import pytest
from botocore.exceptions import ClientError

from local import served, status_of, unwrapped, wait_until
from process import OwnNode, covey

pytestmark = pytest.mark.extended

MIB = 1 << 20


def token(cluster):
    return json.loads(cluster.covey(1, "invite", "--json").stdout)["token"]


def seen(cluster, name):
    return next((node for node in cluster.status(1)["nodes"] if node["name"] == name), {})


def wait_for_gateway(cluster, name):
    wait_until("the layout names it", lambda: seen(cluster, name).get("role") == "gateway" and not cluster.status(1)["layout"]["changing"])
    cluster.wait_healthy()


@pytest.fixture
def gateway(cluster, tmp_path):
    made = ("join", token(cluster), "--gateway", "--cache", tmp_path / "cache", "32MiB")
    with OwnNode(tmp_path / "gpu", made=made, name=f"gpu{random.randrange(10000)}") as node:
        node.start()
        wait_for_gateway(cluster, node.name)
        node.s3 = node.client((cluster.env["AWS_ACCESS_KEY_ID"], cluster.env["AWS_SECRET_ACCESS_KEY"]))
        node.cache = tmp_path / "cache"
        yield node


def figure(node, name):
    return next(float(line.split()[1]) for line in node.get("/metrics")[2].splitlines() if line.startswith(f"covey_{name} "))


def training_set(cluster, bucket, prefix, count):
    bodies = {f"{prefix}{n}": b"a readable sample " * 100 + random.randbytes(random.choice([30_000, 2 * MIB + 5])) for n in range(count)}
    for key, body in bodies.items():
        served(cluster.client(1).put_object, Bucket=bucket, Key=key, Body=body)
    return bodies


def fetched_by_a_pass(node, bucket, bodies):
    before = figure(node, "cache_fetched_bytes_total")
    for key, body in bodies.items():
        assert served(node.s3.get_object, Bucket=bucket, Key=key)["Body"].read() == body
        first = random.randrange(len(body))
        assert node.s3.get_object(Bucket=bucket, Key=key, Range=f"bytes={first}-{first + 999}")["Body"].read() == body[first:first + 1000]
    return figure(node, "cache_fetched_bytes_total") - before


def test_a_second_pass_fetches_nothing(cluster, bucket, gateway):
    bodies = training_set(cluster, bucket, "first/", 10)
    size = sum(map(len, bodies.values()))
    assert size <= fetched_by_a_pass(gateway, bucket, bodies) < 1.01 * size
    assert fetched_by_a_pass(gateway, bucket, bodies) == 0
    stored = b"".join(file.read_bytes() for file in gateway.cache.iterdir())
    assert len(stored) >= size and b"a readable sample" not in stored and b"first/" not in stored
    assert gateway.stop() == 0
    gateway.start()
    assert fetched_by_a_pass(gateway, bucket, bodies) == 0

    # The head is always asked for.
    cluster.client(2).put_object(Bucket=bucket, Key="first/0", Body=b"new" * MIB)
    assert gateway.s3.get_object(Bucket=bucket, Key="first/0")["Body"].read() == b"new" * MIB
    gateway.s3.put_object(Bucket=bucket, Key="result", Body=b"r" * MIB)
    assert cluster.client(3).get_object(Bucket=bucket, Key="result")["Body"].read() == b"r" * MIB
    assert figure(gateway, "block_used_bytes") == 0
    assert re.search(rf"Cache .*{gateway.name}: \S+ \S+ used of", unwrapped(cluster.covey(1, "status").stdout))


@pytest.mark.long
def test_the_cache_survives_a_crash(cluster, bucket, gateway):
    bodies = training_set(cluster, bucket, "crash/", 10)
    assert fetched_by_a_pass(gateway, bucket, bodies) > 0
    time.sleep(20)  # new entries reach the journal every 5 s
    gateway.process.kill()
    gateway.process.wait()
    gateway.start()
    assert fetched_by_a_pass(gateway, bucket, bodies) == 0


@pytest.mark.long
def test_the_cache_keeps_its_size_and_survives_its_folder(cluster, bucket, gateway):
    (gateway.cache / "notes.txt").write_text("of somebody else")
    fetched_by_a_pass(gateway, bucket, training_set(cluster, bucket, "old/", 60))
    bodies = training_set(cluster, bucket, "new/", 10)
    assert fetched_by_a_pass(gateway, bucket, bodies) > 0 and fetched_by_a_pass(gateway, bucket, bodies) == 0
    assert 24 * MIB < sum(file.stat().st_size for file in gateway.cache.glob("*.blocks")) <= 32 * MIB
    assert (gateway.cache / "notes.txt").exists()

    for file in gateway.cache.glob("*.blocks"):
        with open(file, "r+b") as damaged:
            damaged.seek(20_000)
            damaged.write(b"rot")
    assert fetched_by_a_pass(gateway, bucket, bodies) > 0

    shutil.rmtree(gateway.cache)
    gateway.cache.write_text("no folder")
    fetched_by_a_pass(gateway, bucket, bodies)
    assert wait_until("it is told", lambda: cluster.problems(1).get("cache-failing"))["severity"] == "warning"
    gateway.cache.unlink()
    wait_until("it caches again", lambda: fetched_by_a_pass(gateway, bucket, bodies) == 0)
    assert "cache-failing" not in cluster.problems(1)


def test_it_may_be_off(cluster, gateway, tmp_path):
    check = cluster.covey(1, "node", "check", gateway.name)
    assert check.returncode == 0 and "is a gateway" in check.stdout, check.stdout
    gateway.process.kill()
    wait_until("gossip knows", lambda: seen(cluster, gateway.name)["state"] == "dead")
    status = cluster.status(1)
    assert status["summary"] == "healthy: 3 nodes, tolerates 1 failure" and status["problems"] == []
    assert re.search(r"unreachable( for [^,\n]+)?, gateway", cluster.covey(1, "status").stdout)
    assert cluster.covey(1, "status", "--network").returncode == 0
    namesake = covey("join", token(cluster), "--gateway", "--dir", tmp_path / "other", "--name", gateway.name)
    assert namesake.returncode == 1 and "the cluster already has a node named" in namesake.stderr
    done = cluster.covey(1, "node", "remove", gateway.name)
    assert done.stdout == f"{gateway.name} was removed\n", done
    assert not seen(cluster, gateway.name)


@pytest.mark.long
def test_it_never_votes_and_never_has_the_only_copy(cluster, bucket, gateway):
    key = cluster.env["AWS_ACCESS_KEY_ID"]
    assert cluster.covey(1, "bucket", "create", "cameras", "--key", key, "--consistency", "available").returncode == 0
    served(gateway.s3.put_object, Bucket="cameras", Key="before", Body=b"x")
    for gone, name in (((2, 3), bucket), ((1,), "cameras")):
        cluster.kill(*gone)
        for body in (b"small", bytes(MIB)):
            with pytest.raises(ClientError) as refused:
                gateway.s3.put_object(Bucket=name, Key="alone", Body=body)
            assert status_of(refused.value) == 503
        advice = " ".join(json.loads(gateway.covey("status", "--json").stdout)["next"])
        assert "network connection of this gateway" in advice and "recover" not in advice and "restart" not in advice


def secret_of(folder):
    return next(pathlib.Path(folder).glob("*secret")).read_text()


def rotate(cluster, names=""):
    before = secret_of(f"{cluster.dir}/node1")
    done = cluster.covey(1, "secret", "rotate", timeout=120)
    assert done.returncode == 0 and "must be invited again" not in done.stderr and names in done.stderr, done
    wait_until("all have settled", lambda: all(len(secret_of(f"{cluster.dir}/node{k}").split()) == 1 for k in cluster.nodes))
    after = secret_of(f"{cluster.dir}/node1")
    assert after != before
    return after


@pytest.mark.long
def test_it_follows_rotations_until_it_is_removed(cluster, bucket, gateway):
    def serves_with(secret):
        wait_until("it has the secret", lambda: secret_of(gateway.dir) == secret)
        wait_until("it serves", lambda: gateway.s3.put_object(Bucket=bucket, Key="k", Body=bytes(MIB)))

    def switch_off():
        assert gateway.stop() == 0
        wait_until("gossip knows", lambda: seen(cluster, gateway.name)["state"] in ("dead", "left"))

    serves_with(rotate(cluster))
    switch_off()
    rotate(cluster)
    newest = rotate(cluster, names=gateway.name)
    gateway.launch()
    serves_with(newest)
    assert seen(cluster, gateway.name)["role"] == "gateway"

    switch_off()
    assert cluster.covey(1, "node", "remove", gateway.name).returncode == 0
    rotate(cluster)
    gateway.launch()
    wait_until("it has asked, and was refused", lambda: "CUT OFF" in gateway.covey("status").stdout)
    with pytest.raises(AssertionError, match="in vain"):
        wait_until("it has another secret", lambda: secret_of(gateway.dir) != newest, seconds=12)


@pytest.mark.parametrize(("options", "text"), [
    (["--cache", "cache", "1GB"], "requires --gateway"),
    (["--gateway", "--cache", "1GB", "cache"], "a directory and a size"),
    (["--gateway", "--cache", "cache", "1kB"], "at least 16MiB"),
    (["--gateway", "--cache", "cache"], "--cache"),
    (["--gateway", "--arbiter"], "--arbiter")])
def test_wrong_options_change_nothing(cluster, tmp_path, options, text):
    done = covey("join", token(cluster), "--dir", tmp_path / "box", *options, cwd=tmp_path)
    assert done.returncode == 2 and text in done.stderr, done
    assert list(tmp_path.iterdir()) == []

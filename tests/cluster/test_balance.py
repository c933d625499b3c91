"""One bucket on unequal nodes: the capacity that status reports, rebalancing, and a node that joins."""
import json
import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from local import LocalCluster, running, served, wait_until
from release import built, named

pytestmark = pytest.mark.long
MIB = 1 << 20
OBJECTS, BYTES = 4000, 10_000


@pytest.fixture
def old():
    return built(named("a058018")["commit"])


@pytest.fixture
def old_four(request, old):
    yield from running(request, LocalCluster("balance-old", nodes=4, capacity="400MiB"), covey=old)


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("balance-join", capacity="400MiB"))


def body_of(number):
    return random.Random(number).randbytes(BYTES)


def fill(cluster, bucket, objects=OBJECTS):
    s3 = cluster.client(1)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: served(s3.put_object, Bucket=bucket, Key=str(n), Body=body_of(n)), range(objects)))


def stored(cluster):
    return [cluster.metrics(k)["block_used_bytes"] for k in cluster.nodes]


def usable_bytes(cluster, capacities):
    """Measured: how much the bucket would hold when the first node is full."""
    used = stored(cluster)
    return sum(used) / 3 / max(held / (mib * MIB) for held, mib in zip(used, capacities, strict=True))


def check_balanced(cluster, bucket, capacities):
    def is_at_rest():
        status = cluster.status(1)
        return not status["layout"]["changing"] and all(node["member"] and not node["partitions_to_hand_over"] for node in status["nodes"])

    wait_until("the data has moved", is_at_rest, seconds=600)
    usable = usable_bytes(cluster, capacities)
    print(f"{usable * 3 / (sum(capacities) * MIB):.0%} of the capacity is usable")
    assert usable >= 0.9 * sum(capacities) * MIB / 3
    wait_until("status reports that capacity", lambda: cluster.status(1)["room"]["bytes"] == pytest.approx(usable, rel=0.05))
    assert "unbalanced" not in cluster.problems(1)
    s3 = cluster.client(4)
    for number in range(OBJECTS):
        assert served(s3.get_object, Bucket=bucket, Key=str(number))["Body"].read() == body_of(number)


def make_uneven_bucket(cluster):
    """The old release places a bucket at random. This one has all its shards on one node."""
    for attempt in range(100):
        before, bucket = stored(cluster), f"photos-{attempt}"
        served(cluster.client(1).create_bucket, Bucket=bucket)
        fill(cluster, bucket, 64)
        if max(now - then for now, then in zip(stored(cluster), before, strict=True)) >= 64 * BYTES:
            return bucket
    raise AssertionError("no bucket is uneven")


def test_a_bucket_of_the_last_release_is_rebalanced_during_a_rolling_upgrade(old_four):
    cluster, capacities = old_four, [400] * 4
    bucket = make_uneven_bucket(cluster)
    fill(cluster, bucket)
    cluster.kill(1)
    cluster.start(1)
    cluster.wait_healthy()
    problem = wait_until("status names the imbalance", lambda: cluster.problems(1).get("unbalanced"))
    assert "covey layout apply" in problem["next"][-1]
    assert cluster.status(1)["room"]["bytes"] == pytest.approx(usable_bytes(cluster, capacities), rel=0.05)
    assert json.loads(cluster.covey(1, "layout", "plan", "--json").stdout)["bytes_to_move"] < OBJECTS * BYTES
    done = cluster.covey(1, "layout", "apply", timeout=600)
    assert done.returncode == 0, done.stderr
    check_balanced(cluster, bucket, capacities)


def test_a_node_of_half_the_size_adds_usable_space(three):
    served(three.client(1).create_bucket, Bucket="photos")
    fill(three, "photos")
    with open(os.path.join(three.dir, "cluster.json"), "r+") as file:
        plan = {**json.load(file), "capacity": "200MiB"}
        file.seek(0)
        file.truncate()
        json.dump(plan, file)
    three.add(zone="fourth")
    check_balanced(three, "photos", [400, 400, 400, 200])

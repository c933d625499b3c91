"""Large partitions after a stop or a crash: with files that changed meanwhile, and beside earlier releases."""
import os
import pathlib
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
import release
from local import LocalCluster, noise, running, served, wait_until
from process import BINARY

pytestmark = pytest.mark.long
OBJECTS = 2600  # more than 256 in each of the bucket's eight partitions
QUICK_START = "the segment files match the last checkpoint"


@pytest.fixture(params=["cae779d", "a058018"])
def old(request):
    return release.built(release.named(request.param)["commit"])


@pytest.fixture
def three(request):
    yield from running(request, LocalCluster("quick-start"))


@pytest.fixture
def three_old(request, old):
    yield from running(request, LocalCluster("quick-start-old", settings=['reclaim_delay = "1s"']), covey=old)


def body_of(number):
    return noise(5000, f"{number:10}".encode())


def for_each(cluster, numbers, request):
    s3 = cluster.client(1, timeout=120)
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(lambda number: request(s3, number, Bucket="large", Key=str(number)), numbers))


def put(cluster, numbers):
    for_each(cluster, numbers, lambda s3, number, **at: served(s3.put_object, Body=body_of(number), **at))


def stop(cluster, k, how=signal.SIGTERM):
    os.kill(cluster.pid(k), how)
    wait_until("the node has stopped", lambda: not cluster.pid(k))


def starts_quickly(cluster, k, program=BINARY):
    before = cluster.log(k).count(QUICK_START)
    cluster.start(k, covey=program)
    cluster.wait_healthy()
    return cluster.log(k).count(QUICK_START) > before


def stored(cluster, k):
    return cluster.metrics(k)["block_used_bytes"]


def test_a_node_is_not_healthy_without_its_files_or_missed_writes(three):
    served(three.client(1).create_bucket, Bucket="large")
    put(three, range(OBJECTS))
    for first, how in ((OBJECTS, signal.SIGTERM), (OBJECTS + 100, signal.SIGKILL)):
        before = stored(three, 3)
        stop(three, 3, how)
        put(three, range(first, first + 100))
        assert starts_quickly(three, 3)
        assert stored(three, 3) >= before + 100 * len(body_of(0))
    stop(three, 3)
    for segment in pathlib.Path(three.dir, "node3").glob("**/*.seg"):
        os.truncate(segment, 100_000)
    assert not starts_quickly(three, 3)
    assert stored(three, 3) >= (OBJECTS + 200) * len(body_of(0))


def test_upgrade_and_rollback(three_old, old):
    cluster, count = three_old, OBJECTS
    served(cluster.client(1).create_bucket, Bucket="large")
    put(cluster, range(OBJECTS))
    steps = [(3, BINARY, False), (3, BINARY, True), (2, BINARY, False), (3, BINARY, True), (3, old, False), (3, BINARY, False), (3, old, False),
             (2, old, False)]
    for deleted, (k, program, is_quick) in enumerate(steps):
        served(cluster.client(1).delete_object, Bucket="large", Key=str(deleted))
        stop(cluster, k, signal.SIGKILL if deleted % 2 else signal.SIGTERM)
        put(cluster, range(count, count + 50))
        count += 50
        assert starts_quickly(cluster, k, program) == is_quick
        wait_until("all nodes hold the same blocks", lambda: len({stored(cluster, node) for node in cluster.nodes}) == 1)
    kept = range(len(steps), count)
    assert all(for_each(cluster, kept, lambda s3, number, **at: served(s3.get_object, **at)["Body"].read() == body_of(number)))


def test_a_node_is_refilled_from_the_other_release(three_old, old):
    cluster = three_old
    served(cluster.client(1).create_bucket, Bucket="large")
    put(cluster, range(OBJECTS))
    for k, program in ((3, BINARY), (2, BINARY), (1, old)):
        cluster.wipe(k)
        cluster.start(k, covey=program)
        wait_until("the node is refilled", lambda k=k: stored(cluster, k) >= OBJECTS * len(body_of(0)) and not cluster.status(k)["layout"]["changing"])
        cluster.wait_healthy()
    assert all(for_each(cluster, range(OBJECTS), lambda s3, number, **at: served(s3.get_object, **at)["Body"].read() == body_of(number)))

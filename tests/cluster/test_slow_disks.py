"""Disks that flush slowly or stall, with cold metadata: no client sees an error, and `covey status` names the disk."""
import contextlib
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from local import LocalCluster, running, served, wait_until
from slow_disk import SlowDisk

pytestmark = pytest.mark.long
OBJECTS = 1500
SIZES = (1000, 4096, 200_000)  # in a row of the metadata, on pages of its own, and in a block


def body_of(n):
    return n.to_bytes(4, "big") * (SIZES[n % 3 if n < 30 else n % 2] // 4)


@pytest.fixture(scope="module")
def file_cluster(request):
    made = LocalCluster("slow-disks", capacity="1GiB")
    with contextlib.ExitStack() as undo:
        undo.callback(made.down)
        try:
            made.disks = {k: SlowDisk(undo, os.path.join(made.dir, f"disk{k}")) for k in made.nodes}
        except (OSError, subprocess.CalledProcessError) as e:
            pytest.skip(f"no slow disk can be mounted here: {e}")
        for k, disk in made.disks.items():
            os.makedirs(os.path.join(made.dir, f"node{k}"))
            for part in ("meta", "data"):
                os.makedirs(os.path.join(disk.path, part))
                os.symlink(os.path.join(disk.path, part), os.path.join(made.dir, f"node{k}", part))
        made.keep = True  # until its disks are unmounted
        undo.callback(setattr, made, "keep", False)
        yield from running(request, made)


@pytest.fixture(scope="module")
def stored(file_cluster):
    client = file_cluster.client(1)
    served(client.create_bucket, Bucket="stored")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: served(client.put_object, Bucket="stored", Key=f"{n:05}", Body=body_of(n)), range(OBJECTS)))
    return "stored"


def make_cold(cluster, *nodes):
    for k in nodes:
        assert cluster.covey(k, "meta", "snapshot").returncode == 0  # all rows are in LMDB then
        cluster.disks[k].evict(cluster.pid(k))


def get(client, bucket, n):
    assert client.get_object(Bucket=bucket, Key=f"{n:05}")["Body"].read() == body_of(n)


def put_and_get(client, bucket, n):
    client.put_object(Bucket=bucket, Key=f"{n:05}", Body=body_of(n))
    get(client, bucket, n)


def test_slow_flushes_on_new_journals(cluster, bucket):
    clients = cluster.clients(timeout=90)
    with contextlib.ExitStack() as slow, ThreadPoolExecutor(12) as pool:
        for disk in cluster.disks.values():
            slow.enter_context(disk.slow(flush_s=0.2))
        list(pool.map(lambda n: put_and_get(clients[n % 3], bucket, n), range(90)))


def test_the_benchmark_names_slow_disks(cluster):
    with contextlib.ExitStack() as slow:
        for disk in cluster.disks.values():
            slow.enter_context(disk.slow(flush_s=0.05))
        done = cluster.covey(1, "bench", "--seconds", "3", "--json", timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    small_put, small_get = ({use["part"] for use in one["uses"] if use["is_limit"]} for one in json.loads(done.stdout)["results"][:2])
    assert "disk" in small_put and "network" not in small_put | small_get


def test_one_disk_stalls(cluster, stored, bucket):
    clients = cluster.clients(timeout=90)
    make_cold(cluster, 1)
    get(clients[0], stored, 700)
    with cluster.disks[1].slow(stalls=True), ThreadPoolExecutor(8) as pool:
        # The disk answers only after all of this has ended.
        reads = [pool.submit(get, clients[1 + n % 2], stored, n) for n in range(30, OBJECTS, 37)]
        writes = [pool.submit(put_and_get, clients[1 + n % 2], bucket, n) for n in range(40)]
        writes += [pool.submit(put_and_get, clients[0], bucket, n) for n in range(40, 60, 2)]
        for one in reads + writes:
            one.result()
        began = time.monotonic()
        get(clients[0], stored, 700)
        print(f"a GET of a cached object through the node that stalls: {(time.monotonic() - began) * 1000:.0f} ms")
        for k in (1, 2):
            problem = wait_until("the disk is named", lambda k=k: cluster.problems(k).get("disk-slow"), seconds=40)
            assert problem["node"] == "node1" and problem["severity"] == "warning", problem
            assert "restart" not in cluster.covey(k, "status").stdout
        numbers = cluster.metrics(1)
        assert numbers["disk_longest_wait_seconds"] >= 5
        print(f"the loop's longest turn: {numbers['loop_longest_turn_seconds']} s")
    wait_until("the problem is a note", lambda: cluster.problems(2)["disk-slow"]["severity"] == "note")


def test_all_disks_stall(cluster, stored, bucket):
    clients = cluster.clients(timeout=90)
    for client in clients:
        served(client.put_object, Bucket=bucket, Key="first", Body=b"")
    make_cold(cluster, *cluster.nodes)
    with ThreadPoolExecutor(64) as pool:
        with contextlib.ExitStack() as stall:
            for disk in cluster.disks.values():
                stall.enter_context(disk.slow(stalls=True))
            requests = []
            for n in range(20):
                client = clients[n % 3]
                requests += [pool.submit(put_and_get, client, bucket, n), pool.submit(get, client, stored, 61 * n),
                             pool.submit(client.list_objects_v2, Bucket=stored, Prefix=f"{n % 10:03}")]
                time.sleep(0.5)
            assert not any(write.done() for write in requests[::3])
        for one in requests:
            one.result()


def test_a_listing_does_not_wait_for_a_stalled_journal_without_a_majority(cluster, bucket):
    client = cluster.client(1, timeout=90)
    served(client.put_object, Bucket=bucket, Key="first", Body=b"")  # the first one stores the encryption key
    with cluster.disks[1].slow(stalls=True):
        for n in range(20):  # node 1 has these rows, but not on its disk
            served(client.put_object, Bucket=bucket, Key=str(n), Body=b"")
        cluster.kill(2, 3)
        with pytest.raises(client.exceptions.ClientError, match="ServiceUnavailable"):
            client.list_objects_v2(Bucket=bucket)
    cluster.start_together([2, 3])


def test_a_node_with_a_stalled_disk_and_no_majority_gives_up(cluster, bucket):
    client = cluster.client(1, timeout=90)
    served(client.put_object, Bucket=bucket, Key="first", Body=b"")
    cluster.kill(2, 3)
    wait_until("the others are known to be down", lambda: "no-quorum" in cluster.problems(1))
    with cluster.disks[1].slow(stalls=True), pytest.raises(client.exceptions.ClientError, match="ServiceUnavailable"):
        client.put_object(Bucket=bucket, Key="second", Body=b"")
    cluster.start_together([2, 3])

"""The metadata disk of every node is full: puts are refused, reads and deletes work, nodes start again, and it recovers."""
import errno
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from local import LONG, noise, served, status_of, wait_until

pytestmark = pytest.mark.long
DISK_MIB = 110
REFUSED_IN_A_ROW = 20  # with 507: then the disk is full for every key
FILL_STEPS_MAX = 40
LARGE_METADATA = {"a": "x" * 2000}  # bodies leave the metadata store, so they do not fill it


def fill(path, leave_bytes):
    """A file that leaves about that much room beside it; removing it gives the room back."""
    name = os.path.join(path, "other-data")
    with open(name, "ab") as f:
        for _ in range(FILL_STEPS_MAX):
            subprocess.run(["sync", "--file-system", path], check=True)  # btrfs counts what was taken or freed only now
            space = os.statvfs(path)
            excess = space.f_bavail * space.f_frsize - leave_bytes
            if excess <= 0:
                break
            try:
                os.posix_fallocate(f.fileno(), os.path.getsize(name), excess)
            except OSError as e:  # a node may have taken some of it meanwhile
                if e.errno != errno.ENOSPC:
                    raise
    return name


def put_until_refused(client, bucket, prefix, size):
    kept, refusals, messages = {}, 0, set()
    for n in range(200_000):
        key, body = f"{prefix}{n:06}", noise(size, f"{prefix}{n}".encode())
        try:
            served(client.put_object, Bucket=bucket, Key=key, Body=body, Metadata=LARGE_METADATA)
            kept[key], refusals = body, 0
        except ClientError as e:
            assert status_of(e) == 507, f"after {len(kept)} objects: {e}"
            messages.add((status_of(e), e.response["Error"]["Code"], e.response["Error"]["Message"]))
            refusals += 1
        if refusals == REFUSED_IN_A_ROW:
            return kept, messages
    raise AssertionError("the disk never filled up")


def keys_in(client, bucket):
    pages = client.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    return {entry["Key"] for page in pages for entry in page.get("Contents", [])}


def check(made, bucket, kept, gone):
    for k in made.nodes:
        client = made.client(k, timeout=60)
        for key in list(kept)[:: max(1, len(kept) // 50)]:
            assert served(client.get_object, Bucket=bucket, Key=key)["Body"].read() == kept[key]
        listed = served(keys_in, client=client, bucket=bucket)
        assert set(kept) <= listed, f"node {k} lost {sorted(set(kept) - listed)[:5]}"
        assert not listed & gone, f"node {k} still shows {sorted(listed & gone)[:5]}"


# Bodies that arrive with their rows, and bodies that arrive as blocks.
@pytest.mark.parametrize("size", [4000, pytest.param(20_000, marks=pytest.mark.slow)])
def test_a_full_metadata_disk(size, new_cluster):
    made = new_cluster("full-meta")
    if not all(made.mount_small_disk(f"node{k}/meta", DISK_MIB) for k in made.nodes):
        pytest.skip("a small file system cannot be mounted here")
    made.up()
    client = made.client(1, timeout=60)
    served(client.create_bucket, Bucket="full")
    kept = {}
    for n in range(100):
        served(client.put_object, Bucket="full", Key=f"early-{n}", Body=noise(size, bytes([n])))
        kept[f"early-{n}"] = noise(size, bytes([n]))
    pids = made.pids()
    # Something else takes the rest of the disks, but for a little.
    others = [fill(os.path.join(made.dir, f"node{k}", "meta"), 300_000) for k in made.nodes]
    more, messages = put_until_refused(client, "full", "late-", size)
    kept.update(more)
    print(f"{len(kept)} objects of {size}, then {messages}")
    assert not [text for _, _, text in messages if "/" in text or "journal" in text or "LMDB" in text], messages
    check(made, "full", kept, set())
    told = made.check_told()
    assert all(told.values()), f"the disks are full, and some take uploads: {told}"
    full = wait_until("the full disk is named", lambda: made.problems(2).get("disk-full"))
    assert full["refuses_writes"] and full["disk"].endswith("/meta"), full
    # Deletes go on, as many as a busy user makes, also where reads through the others show them.
    gone = set(list(kept)[::2][: 300 * LONG])
    for key in sorted(gone):
        served(client.delete_object, Bucket="full", Key=key)
        del kept[key]
    check(made, "full", kept, gone)
    assert made.pids() == pids, f"a node ended\n{made.log_tail()}"
    # Killed and started again and again on the full disks.
    for _ in range(4):
        made.kill_all()
        made.start_together(list(made.nodes))
    check(made, "full", kept, gone)
    victim = sorted(kept)[0]
    wait_until("a delete works after the restarts", lambda: made.client(2).delete_object(Bucket="full", Key=victim))
    gone.add(victim)
    del kept[victim]
    # Room again.
    for name in others:
        os.remove(name)
    wait_until("puts are taken again", lambda: client.put_object(Bucket="full", Key="after", Body=b"after" * 200))
    kept["after"] = b"after" * 200
    made.wait_healthy()
    made.check_told()
    check(made, "full", kept, gone)


def test_a_disk_on_which_the_metadata_cannot_grow_by_half_is_reported_early(new_cluster):
    made = new_cluster("tight-meta", nodes=1, settings=["disk_warning = 99"])
    if not made.mount_small_disk("node1/meta", 300):
        pytest.skip("a small file system cannot be mounted here")
    client = made.up().client(1, timeout=60)
    served(client.create_bucket, Bucket="tight")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: served(client.put_object, Bucket="tight", Key=str(n), Body=noise(512), Metadata=LARGE_METADATA), range(8000)))
    assert made.covey(1, "meta", "snapshot").returncode == 0  # folds the rows
    assert "disk-nearly-full" not in made.problems(1)
    fill(os.path.join(made.dir, "node1", "meta"), 6 << 20)  # 98 % are used
    warning = wait_until("the disk is reported", lambda: made.problems(1).get("disk-nearly-full"))
    assert "not enough space for the metadata to grow by 50" in warning["means"]

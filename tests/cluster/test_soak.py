"""Rounds of a mixed load on a bounded set of keys. No resource of a node may keep growing. COVEY_LONG multiplies the rounds."""
import collections
import os
import pathlib
import shlex
import signal
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from local import LONG, LocalCluster, noise, running, served, wait_until
from process import BINARY

pytestmark = pytest.mark.extended

MIB = 1 << 20
ROUNDS, KEYS, BODY_BYTES = 6 * LONG, 40, 20_000
WATCHED, RESTARTED = (1, 2), 3
# With so few descriptors a node keeps 9 segments open, and the first half of a short run fills more than that.
DESCRIPTORS, LARGE_PER_ROUND, LARGE_KEYS = 144, 3, 18
# What the second half may add to the peak of the first. For rows, that is less than one per key and round.
SLACK = {"descriptors": 6, "threads": 4, "memory": 48 * MIB, "bytes beyond the blocks": 192 * MIB}
ROW_SLACK = KEYS
UPLOADS, BLOCK_INDEX, SEGMENTS, REFUSALS, EXPIRING = (f"rows of table {table:#x}" for table in (0x11, 0x40, 0x42, 0x43, 0x48))
# Rows that a round leaves for each key, as docs/reference/limits.md says: ended uploads for a day, and deleted versions until compaction or forever.
UPLOADS_PER_KEY, REFUSALS_PER_KEY = 2, 3


@pytest.fixture
def soaked(request, tmp_path):
    program = tmp_path / "covey"
    program.write_text(f'#!/bin/sh\nexec prlimit --nofile={DESCRIPTORS} {shlex.quote(BINARY)} "$@"\n')
    program.chmod(0o755)
    settings = ['reclaim_delay = "1s"', 'metadata_check_interval = "10s"']
    yield from running(request, LocalCluster("soak", settings=settings), covey=str(program))


def read_field(file):
    size = shift = 0
    while True:
        byte = file.read(1)[0]
        size |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            return file.read(size)


def rows_by_table(snapshot):
    """The format is that of store/meta/snapshot_format.h."""
    counts = collections.Counter()
    with open(snapshot, "rb") as file:
        file.seek(64)
        while rows := struct.unpack("<5I", file.read(20))[2]:
            for _ in range(rows):
                counts[f"rows of table {read_field(file)[0]:#x}"] += 1
                read_field(file)
    return counts


def sample(cluster, k, rounds):
    """The node's resources, without those that the load is entitled to after so many rounds. None: a file went meanwhile."""
    folder, process = pathlib.Path(cluster.dir, f"node{k}"), pathlib.Path(f"/proc/{cluster.pid(k)}")
    if cluster.covey(k, "meta", "snapshot").returncode != 0:
        return None
    try:
        used = rows_by_table(max(folder.glob("**/snapshot-*")))
        on_disk = sum(path.lstat().st_blocks * 512 for path in folder.rglob("*"))
    except FileNotFoundError:
        return None
    large = min(rounds * LARGE_PER_ROUND, LARGE_KEYS)
    used[BLOCK_INDEX] -= 64 * large
    used[SEGMENTS] -= large
    used[UPLOADS] -= rounds * KEYS * UPLOADS_PER_KEY
    used[REFUSALS] -= rounds * (KEYS * REFUSALS_PER_KEY + LARGE_PER_ROUND) - large
    used[EXPIRING] -= cluster.metrics(k)["block_reclaimable_bytes"] // BODY_BYTES  # each needs a record that awaits compaction
    used["bytes beyond the blocks"] = on_disk - large * 64 * MIB
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    used["memory"], used["threads"] = int(status["RssAnon"].split()[0]) * 1024, int(status["Threads"])
    used["descriptors"] = len(os.listdir(process / "fd"))
    return used


def work_on_key(s3, number, round_number):
    """Leaves the same three objects after each round."""
    def at(name):
        return {"Bucket": "soak", "Key": f"{name}/{number}"}

    body, temporary = os.urandom(BODY_BYTES), at(f"temporary-{round_number}")
    served(s3.put_object, **at("small"), Body=body[:500])
    served(s3.put_object, **temporary, Body=body)
    served(s3.copy_object, **at("renamed"), CopySource=temporary)
    served(s3.delete_object, **temporary)
    assert served(s3.get_object, **at("renamed"))["Body"].read() == body
    for completes in (True, False):
        upload = {**at("parts"), "UploadId": served(s3.create_multipart_upload, **at("parts"))["UploadId"]}
        part = {"PartNumber": 1, "ETag": served(s3.upload_part, **upload, PartNumber=1, Body=body)["ETag"]}
        if completes:
            served(s3.complete_multipart_upload, **upload, MultipartUpload={"Parts": [part]})
        else:
            served(s3.abort_multipart_upload, **upload)
    served(s3.list_objects_v2, Bucket="soak", MaxKeys=10)


def run_round(cluster, number):
    clients = [cluster.client(k, timeout=120, request_checksum_calculation="when_required") for k in WATCHED]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda key: work_on_key(clients[key % 2], key, number), range(KEYS)))
    for large in range(number * LARGE_PER_ROUND, (number + 1) * LARGE_PER_ROUND):
        served(clients[0].put_object, Bucket="soak", Key=f"large/{large % LARGE_KEYS}", Body=noise(64 * MIB))
    for client in clients:
        client.close()


def restart(cluster):
    """A node's return makes the others compare their rows and collect tombstones, which they otherwise do every ten minutes."""
    os.kill(cluster.pid(RESTARTED), signal.SIGTERM)
    wait_until("the node has stopped", lambda: not cluster.pid(RESTARTED))
    cluster.start(RESTARTED)
    cluster.wait_healthy()


def test_no_resource_keeps_growing(soaked):
    served(soaked.client(1).create_bucket, Bucket="soak")
    peaks = {}

    def samples(rounds):
        for k in WATCHED:
            used = wait_until("a sample is taken", lambda k=k: sample(soaked, k, rounds))
            yield from (((k, name), value) for name, value in used.items())

    for number in range(ROUNDS):
        run_round(soaked, number)
        restart(soaked)
        if number < ROUNDS // 2:
            for name, value in samples(number + 1):
                peaks[name] = max(value, peaks.get(name, 0))
    # A slow machine may still be cleaning up. A leak stays.
    for _ in range(30):
        grown = {name: (peaks.get(name, 0), value) for name, value in samples(ROUNDS) if value > peaks.get(name, 0) + SLACK.get(name[1], ROW_SLACK)}
        print(f"peak and present value of what has grown: {grown}", flush=True)
        if not grown:
            break
        time.sleep(10)
        restart(soaked)
    assert not grown

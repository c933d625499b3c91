"""The metadata file gives its room back by itself, while the node serves."""
import contextlib
import http.client
import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from local import LocalCluster, running, wait_until

pytestmark = pytest.mark.long
# Each has a head that takes one page of the metadata. Compaction starts when 128 MiB are unused, which is more than three quarters of this file.
OBJECTS = 35_000
WRITERS = 8


@pytest.fixture(scope="module")
def file_cluster(request):
    yield from running(request, LocalCluster("metadata-size", nodes=1, settings=['reclaim_delay = "1s"']))


def body_of(n):
    return n.to_bytes(4, "big") * 25


def fill(cluster, bucket, first):
    """Without boto3, which takes several times as long as the node."""
    with contextlib.closing(http.client.HTTPConnection(cluster.host(1), cluster.port(1), timeout=90)) as connection:
        for n in range(first, OBJECTS, WRITERS):
            connection.request("PUT", f"/{bucket}/{n:05}", body_of(n), {"x-amz-meta-a": "x" * 2000})
            answer = connection.getresponse()
            assert (answer.status, answer.read()) == (200, b"")


def test_the_file_shrinks_after_a_mass_delete(cluster, bucket):
    client, file = cluster.client(1), os.path.join(cluster.dir, "node1", "meta", "meta.mdb")
    anyone = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/*"}
    client.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [anyone]}))
    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(lambda first: fill(cluster, bucket, first), range(WRITERS)))
    assert cluster.covey(1, "meta", "snapshot").returncode == 0
    full = os.path.getsize(file)
    for first in range(0, OBJECTS, 1000):
        client.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": f"{n:05}"} for n in range(first + 50, first + 1000)]})
    kept = [n for n in range(OBJECTS) if n % 1000 < 50]

    def writes_and_has_shrunk():
        kept.append(kept[-1] + 1)
        client.put_object(Bucket=bucket, Key=f"{kept[-1]:05}", Body=body_of(kept[-1]))
        cluster.covey(1, "meta", "snapshot")  # folds the last deletions
        return os.path.getsize(file) < full / 4

    wait_until("the file has shrunk", writes_and_has_shrunk, seconds=600, pause=5)
    print(f"from {full >> 20} to {os.path.getsize(file) >> 20} MiB")
    wait_until("the old file is closed", lambda: "compacted the metadata file" in cluster.log(1))
    folder = f"/proc/{cluster.pid(1)}/map_files"
    assert "meta.mdb (deleted)" not in " ".join(os.path.realpath(os.path.join(folder, name)) for name in os.listdir(folder))
    cluster.kill(1)
    cluster.heal()
    pages = client.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    assert [one["Key"] for page in pages for one in page["Contents"]] == [f"{n:05}" for n in kept]
    for n in kept:
        assert client.get_object(Bucket=bucket, Key=f"{n:05}")["Body"].read() == body_of(n)

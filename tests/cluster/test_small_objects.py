"""The bodies of small objects leave the metadata store, and still behave like any other."""
import hashlib
import json
import os
import random

import pytest
from botocore.exceptions import ClientError

from load import Load
from local import LocalCluster, running, served, status_of, wait_until
from release import built, named
from test_lost import copy_at
from test_scrub import check, fill, scrubbed

SIZES = [600, 2000, 4090, 4096]


@pytest.fixture(scope="module")
def file_cluster(request):
    """Bodies are found on the disks by their bytes."""
    yield from running(request, LocalCluster("small-objects", settings=['encryption = "off"']))


@pytest.fixture
def with_arbiter(request):
    yield from running(request, LocalCluster("small-objects-arbiter", arbiter=3))


@pytest.fixture
def last_release(request):
    yield from running(request, LocalCluster("small-objects-old"), covey=built(named("cae779d")["commit"]))


def block_bytes(cluster, k):
    return cluster.metrics(k)["block_used_bytes"]


def damage(cluster, k, body):
    path, at = wait_until(f"node {k} has moved the body", lambda: copy_at(cluster, k, body))
    with open(path, "r+b") as file:
        file.seek(at + 100)
        file.write(bytes([body[100] ^ 1]))


@pytest.mark.parametrize("size", [513, 4096, 4097, 65_520, 65_536, 65_537])
def test_ranges_copies_and_part_copies(cluster, bucket, size):
    s3, body = cluster.client(1), os.urandom(size)
    s3.put_object(Bucket=bucket, Key="source", Body=body)
    s3.put_object(Bucket=bucket, Key="encrypted", Body=body, ServerSideEncryption="AES256")
    for source in "source", "encrypted":
        s3.copy_object(Bucket=bucket, Key=f"{source}-copy", CopySource=f"{bucket}/{source}")
        at = {"Bucket": bucket, "Key": f"{source}-part"}
        upload = s3.create_multipart_upload(**at)["UploadId"]
        part = s3.upload_part_copy(**at, UploadId=upload, PartNumber=1, CopySource=f"{bucket}/{source}")["CopyPartResult"]
        s3.complete_multipart_upload(**at, UploadId=upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
        for key in source, f"{source}-copy", f"{source}-part":
            assert cluster.client(2).get_object(Bucket=bucket, Key=key)["Body"].read() == body
            assert cluster.client(3).get_object(Bucket=bucket, Key=key, Range="bytes=-20")["Body"].read() == body[-20:]


@pytest.mark.extended
def test_a_damaged_body_is_repaired_or_reported(cluster, bucket):
    bodies = {key: random.Random(key).randbytes(2000) for key in ("repaired", "lost")}
    for key, body in bodies.items():
        cluster.client(1).put_object(Bucket=bucket, Key=key, Body=body)
    damage(cluster, 1, bodies["repaired"])
    assert cluster.client(1).get_object(Bucket=bucket, Key="repaired")["Body"].read() == bodies["repaired"]
    wait_until("the copy is replaced", lambda: json.loads(cluster.covey(1, "repair", "status", "--json").stdout)["repaired"] == 1)
    for k in cluster.nodes:
        damage(cluster, k, bodies["lost"])

    def is_reported():
        with pytest.raises(ClientError) as error:
            cluster.client(2).get_object(Bucket=bucket, Key="lost")
        assert status_of(error.value) in (500, 503)
        return "data lost: 1 object" in cluster.covey(2, "status").stdout

    wait_until("the object is reported as lost", is_reported)
    cluster.client(1).delete_object(Bucket=bucket, Key="lost")


@pytest.mark.long
def test_a_new_arbiter_gets_and_keeps_moved_bodies(with_arbiter):
    cluster = with_arbiter
    served(cluster.client(1).create_bucket, Bucket="small")
    digests = fill(cluster, "small", 100, "arbiter", sizes=SIZES)
    for k in 1, 2:
        wait_until(f"node {k} has moved all bodies", lambda k=k: scrubbed(cluster, k)["checked_blocks"] == len(digests))
    cluster.wipe(3)
    cluster.start(3)
    cluster.wait_healthy()
    assert block_bytes(cluster, 3) == 0
    cluster.kill(1, 2)
    for k in 1, 2:
        for name in os.listdir(folder := os.path.join(cluster.dir, f"node{k}", "data", "segments")):
            os.truncate(os.path.join(folder, name), 64)
    cluster.start_together([1, 2])
    check(cluster, "small", digests, [1])
    cluster.wait_healthy()


@pytest.mark.slow  # the level rises after ten minutes
def test_a_store_of_the_last_release_is_converted(last_release):
    cluster = last_release
    served(cluster.client(1).create_bucket, Bucket="small")
    digests = fill(cluster, "small", 4000, "upgrade", sizes=SIZES)
    tagged = os.urandom(4096)
    cluster.client(1).put_object(Bucket="small", Key="tagged", Body=tagged, Tagging="a=b")
    digests["tagged"] = hashlib.sha256(tagged).hexdigest()
    cluster.client(1).create_bucket(Bucket="load")
    with Load(cluster, "load", writers=1, pause=1) as load:
        for k in cluster.nodes:
            cluster.kill(k)
            cluster.start(k, covey=None)
            cluster.wait_healthy()
        wait_until("the level has risen", lambda: cluster.status(1)["layout"]["level"] >= 16, seconds=1200)
        cluster.kill_all()
        cluster.heal()
    load.check()
    for k in cluster.nodes:
        wait_until(f"node {k} has moved all bodies", lambda k=k: scrubbed(cluster, k)["checked_blocks"] >= len(digests))
    check(cluster, "small", digests, cluster.nodes)

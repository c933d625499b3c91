"""All copies of some data are damaged: reads and copies fail as the server's fault, never as a missing key, and people are told
which objects it is until they are replaced or deleted."""
import glob
import json
import os
import random

import pytest
from botocore.exceptions import ClientError

from local import LocalCluster, running, status_of, unwrapped, wait_until

pytestmark = pytest.mark.long
BODY = 300_000


@pytest.fixture(scope="module")
def file_cluster(request):
    """Bodies are found on the disks by their bytes."""
    yield from running(request, LocalCluster("lost", settings=['encryption = "off"']))


def put(cluster, bucket, key, seed):
    body = random.Random(seed).randbytes(BODY)
    cluster.client(1).put_object(Bucket=bucket, Key=key, Body=body)
    return body


def copy_at(cluster, k, body):
    """Where node K keeps BODY: the segment and the offset."""
    for path in glob.glob(os.path.join(cluster.dir, f"node{k}", "data", "segments", "*.seg")):
        with open(path, "rb") as f:
            at = f.read().find(body[:64])
        if at >= 0:
            return path, at
    return None


def damage_everywhere(cluster, body):
    """A byte of each copy of BODY."""
    for k in cluster.nodes:
        path, at = wait_until(f"node {k} has a copy", lambda k=k: copy_at(cluster, k, body))
        with open(path, "r+b") as f:
            f.seek(at + 1000)
            f.write(bytes([body[1000] ^ 1]))


def refused(call, **args):
    with pytest.raises(ClientError) as error:
        call(**args)
    assert status_of(error.value) == 500
    assert error.value.response["Error"]["Code"] == "InternalError"


def lost(cluster, k):
    """The keys that node K calls lost."""
    shown = json.loads(cluster.covey(k, "repair", "status", "--json").stdout)
    assert len(shown["lost"]) == shown["lost_objects"]
    return {(one["bucket"], one["key"]) for one in shown["lost"]}


def test_lost_data_are_an_error_and_said_by_name(cluster, bucket):
    body = put(cluster, bucket, "photos/lost", 1)
    whole = put(cluster, bucket, "whole", 2)
    s3 = cluster.client(2)
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/photos/lost")
    damage_everywhere(cluster, body)
    for k in cluster.nodes:
        refused(cluster.client(k).get_object, Bucket=bucket, Key="photos/lost")
    refused(s3.get_object, Bucket=bucket, Key="copy")
    assert s3.head_object(Bucket=bucket, Key="photos/lost")["ContentLength"] == BODY
    refused(s3.copy_object, Bucket=bucket, Key="again", CopySource=f"{bucket}/photos/lost")
    upload = s3.create_multipart_upload(Bucket=bucket, Key="again")["UploadId"]
    refused(s3.upload_part_copy, Bucket=bucket, Key="again", UploadId=upload, PartNumber=1, CopySource=f"{bucket}/photos/lost")
    assert s3.get_object(Bucket=bucket, Key="whole")["Body"].read() == whole

    for k in cluster.nodes:
        wait_until(f"node {k} names both", lambda k=k: lost(cluster, k) == {(bucket, "photos/lost"), (bucket, "copy")})
        shown = cluster.covey(k, "status")
        assert shown.returncode != 0
        assert "data lost: 2 objects" in shown.stdout and f"in bucket {bucket}: copy, photos/lost" in unwrapped(shown.stdout)
    assert max(cluster.metrics(k)["lost_objects"] for k in cluster.nodes) == 2

    body = put(cluster, bucket, "photos/lost", 3)
    s3.delete_object(Bucket=bucket, Key="copy")
    cluster.wait_healthy()
    wait_until("nothing is called lost", lambda: lost(cluster, 1) == set())
    assert s3.get_object(Bucket=bucket, Key="photos/lost")["Body"].read() == body


def test_the_scrub_finds_what_nobody_reads(cluster, bucket):
    body = put(cluster, bucket, "never read", 4)
    damage_everywhere(cluster, body)
    for k in cluster.nodes:
        assert cluster.covey(k, "repair", "start").returncode == 0
    wait_until("the loss is known", lambda: lost(cluster, 1) == {(bucket, "never%20read")})
    cluster.client(1).delete_object(Bucket=bucket, Key="never read")
    cluster.wait_healthy()

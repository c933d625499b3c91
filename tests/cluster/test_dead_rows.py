"""Nodes of the last release and of this tree list the same among delete markers, tombstones and ended uploads."""
import pytest

from local import LocalCluster, running, served
from release import built, named

pytestmark = pytest.mark.long  # the program of the old release has to be built

DEAD = 3000  # more than one remembered run in each index shard


@pytest.fixture
def mixed(request):
    yield from running(request, LocalCluster("dead-rows"), covey=built(named("0a131fa")["commit"]))


def delete(client, bucket, keys):
    while keys:
        failed = served(client.delete_objects, Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys[:1000]]}).get("Errors", [])
        keys = [one["Key"] for one in failed] + keys[1000:]


def test_old_and_new_nodes_list_the_same(mixed):
    for k in (2, 3):
        mixed.kill(k)
        mixed.start(k)
        mixed.wait_healthy()
    old, new, _ = mixed.clients(timeout=60)
    buckets = ("tombstones", "markers")
    for bucket in buckets:
        served(new.create_bucket, Bucket=bucket)
    served(new.put_bucket_versioning, Bucket="markers", VersioningConfiguration={"Status": "Enabled"})
    for bucket in buckets:
        served(new.put_object, Bucket=bucket, Key="z", Body=b"x")
        delete(new, bucket, [f"d{n:04}" for n in range(DEAD)])
    uploads = [{"Bucket": "markers", "Key": f"upload{n}"} for n in range(12)]
    for upload in uploads:
        upload["UploadId"] = served(new.create_multipart_upload, **upload)["UploadId"]
    for upload in uploads[1:]:
        served(new.abort_multipart_upload, **upload)

    def check(clients, keys):
        for client in clients * 2:
            for bucket in buckets:
                assert [one["Key"] for one in served(client.list_objects_v2, Bucket=bucket)["Contents"]] == keys
            assert [one["Key"] for one in served(client.list_multipart_uploads, Bucket="markers")["Uploads"]] == ["upload0"]

    check([old, new], ["z"])
    # The old node misses two writes, and then has to make a quorum with a new one.
    mixed.kill(1)
    for bucket in buckets:
        served(new.put_object, Bucket=bucket, Key="d1000", Body=b"x")
        delete(new, bucket, ["z"])
    mixed.start(1, covey=built(named("0a131fa")["commit"]))
    mixed.kill(3)
    check([mixed.client(1, timeout=60), new], ["d1000"])

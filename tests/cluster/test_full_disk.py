"""A full disk accepts the requests that free it, and the space returns. Data and metadata share the disk."""
import contextlib
import itertools
import shutil

import pytest
from botocore.exceptions import ClientError
from local import UNKNOWN_ERRORS, LocalCluster, noise, running, served, status_of, wait_until
from plain import PlainClient

pytestmark = pytest.mark.long
MIB = 1 << 20
SOON = ['reclaim_delay = "2s"', 'lifecycle_day = "2s"']


@contextlib.contextmanager
def small_cluster(request, nodes, settings=()):
    made = LocalCluster("full-disk", nodes=nodes, settings=settings, capacity="400MiB")
    if not all(made.mount_small_disk(f"node{k}", 480) for k in made.nodes):
        made.down()
        pytest.skip("a small file system cannot be mounted here")
    with contextlib.contextmanager(running)(request, made):
        served(made.client(1).create_bucket, Bucket="data")
        yield made, made.client(1, timeout=120)


def until_full(cluster, send):
    """Until 507 is the answer for keys of all partitions."""
    client, refusals = PlainClient(cluster, 1, 120), 0
    for number in itertools.count(1):
        reply = send(client, number)
        assert reply.status in (200, 503, 507, 0) and number < 200_000, reply
        refusals = refusals + 1 if reply.status == 507 else 0
        if refusals == 20:
            return client.close()


def fill_with_upload(cluster, s3):
    upload = s3.create_multipart_upload(Bucket="data", Key="large")["UploadId"]
    until_full(cluster, lambda client, n: client.request("PUT", "data", "large", noise(MIB // 2), query=[("partNumber", str(n)), ("uploadId", upload)]))
    return upload


def fill_metadata(cluster):
    until_full(cluster, lambda client, n: client.request("PUT", "small", str(n), noise(4000)))


def wait_for_space(cluster, s3, bucket):
    wait_until("the space is back", lambda: all(shutil.disk_usage(f"{cluster.dir}/node{k}").free > 70 * MIB for k in cluster.nodes), 300)
    wait_until("an upload is accepted", lambda: s3.put_object(Bucket=bucket, Key="after", Body=noise(5 * MIB)))


@pytest.mark.parametrize("way,nodes", [("abort", 3), ("lifecycle", 1), ("delete-bucket", 1)])
def test_an_upload_that_fills_the_disk_can_be_removed(request, way, nodes):
    with small_cluster(request, nodes, SOON) as (cluster, s3):
        s3.create_bucket(Bucket="small")
        other = s3.create_multipart_upload(Bucket="small", Key="other")["UploadId"]
        upload = fill_with_upload(cluster, s3)
        fill_metadata(cluster)
        if way == "abort":
            served(s3.abort_multipart_upload, Bucket="data", Key="large", UploadId=upload)
        elif way == "lifecycle":
            rule = {"Status": "Enabled", "Filter": {}, "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}}
            served(s3.put_bucket_lifecycle_configuration, Bucket="data", LifecycleConfiguration={"Rules": [rule]})
        else:
            served(s3.delete_bucket, Bucket="data")
        wait_for_space(cluster, s3, "small")
        assert [one["UploadId"] for one in s3.list_multipart_uploads(Bucket="small")["Uploads"]] == [other]


def test_every_kind_of_deletion_works_and_markers_cannot_use_up_the_reserve(request):
    with small_cluster(request, 1, SOON) as (cluster, s3):
        plain = PlainClient(cluster, 1, 120)
        assert plain.request("PUT", "available", "", headers=[("x-covey-consistency", "available")]).status == 200
        s3.put_object(Bucket="available", Key="k", Body=noise(MIB))
        s3.create_bucket(Bucket="small")
        s3.create_bucket(Bucket="versions", ObjectLockEnabledForBucket=True)
        held = {"Bucket": "versions", "Key": "k"}
        version = s3.put_object(**held, Body=noise(MIB), ObjectLockLegalHoldStatus="ON")["VersionId"]
        upload = fill_with_upload(cluster, s3)
        fill_metadata(cluster)
        assert served(s3.delete_object, **held)["DeleteMarker"]
        served(s3.put_object_legal_hold, **held, VersionId=version, LegalHold={"Status": "OFF"})
        markers = next(n for n in range(100_000) if plain.request("DELETE", "versions", f"{n:030}").status == 507)
        print(f"{markers} delete markers fit")
        assert markers > 1000
        served(s3.delete_object, **held, VersionId=version)
        served(s3.delete_object, Bucket="available", Key="k")
        served(s3.delete_bucket, Bucket="available")
        served(s3.abort_multipart_upload, Bucket="data", Key="large", UploadId=upload)
        wait_for_space(cluster, s3, "data")


def test_a_node_can_be_added_to_a_full_cluster(request):
    with small_cluster(request, 1) as (cluster, s3):
        s3.create_bucket(Bucket="small")
        fill_with_upload(cluster, s3)
        fill_metadata(cluster)
        cluster.add()
        wait_until("both nodes hold the data", lambda: cluster.status(1)["layout"]["copies"] == 2, 300)


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_failed_put_frees_its_space_without_the_orphan_pass(request, nodes):
    with small_cluster(request, nodes) as (cluster, s3):
        with pytest.raises((ClientError, *UNKNOWN_ERRORS)):  # the connection may close while the client still sends
            s3.put_object(Bucket="data", Key="too large", Body=noise(600 * MIB))
        wait_for_space(cluster, s3, "data")
        with pytest.raises(ClientError) as refused:
            s3.put_object(Bucket="data", Key="damaged", Body=noise(100 * MIB), ContentMD5="A" * 22 + "==")
        assert status_of(refused.value) == 400
        wait_until("its blocks are dropped", lambda: all(node["used_bytes"] < 20 * MIB for node in cluster.status(1)["nodes"]))

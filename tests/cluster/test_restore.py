"""`covey bucket restore`."""

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from local import served, wait_until
from plain import PlainClient
from process import covey

pytestmark = pytest.mark.extended

KEYS = int(os.environ.get("COVEY_KEYS", "100000"))
CLIENT_KEY = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}


@pytest.fixture
def s3(cluster, bucket):
    client = cluster.client(1, timeout=120)
    client.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    return client


def moment():
    time.sleep(0.05)
    now = datetime.now(UTC).isoformat(timespec="microseconds")
    time.sleep(0.05)
    return now


def listing(s3, bucket):
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    return {one["Key"]: (one["ETag"], one["Size"]) for page in pages for one in page.get("Contents", [])}


def versions(s3, bucket):
    listed = s3.list_object_versions(Bucket=bucket)
    return {one["VersionId"] for one in listed.get("Versions", []) + listed.get("DeleteMarkers", [])}


def restore(cluster, bucket, to, *options, status=0):
    done = cluster.covey(2, "bucket", "restore", bucket, "--to", to, "--yes", "--json", *options)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout)


def test_it_undoes_ransomware_and_can_be_undone(cluster, s3, bucket):
    def seen(key, **secret):
        got = s3.get_object(Bucket=bucket, Key=key, **secret)
        names = ("ETag", "ContentType", "Metadata", "TagCount", "ServerSideEncryption", "SSEKMSKeyId", "StorageClass")
        return got["Body"].read(), {name: got.get(name) for name in names}

    s3.put_object(Bucket=bucket, Key="plain ü", Body=b"a", ContentType="text/x", Metadata={"a": "1"}, Tagging="b=2")
    s3.put_object(Bucket=bucket, Key="kms", Body=os.urandom(2 << 20), ServerSideEncryption="aws:kms", StorageClass="STANDARD_IA")
    s3.put_object(Bucket=bucket, Key="own key", Body=os.urandom(100_000), **CLIENT_KEY)
    upload = {"Bucket": bucket, "Key": "parts", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]}
    parts = [{"PartNumber": n, "ETag": s3.upload_part(PartNumber=n, Body=os.urandom(5 << 20), **upload)["ETag"]} for n in (1, 2)]
    s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **upload)
    for key in ("same", "gone before"):
        s3.put_object(Bucket=bucket, Key=key)
    s3.delete_object(Bucket=bucket, Key="gone before")

    def everything():
        return [listing(s3, bucket), *map(seen, ("plain ü", "kms", "parts")), seen("own key", **CLIENT_KEY)]

    then, to = everything(), moment()
    s3.copy_object(Bucket=bucket, Key="plain ü", CopySource={"Bucket": bucket, "Key": "plain ü"}, **CLIENT_KEY)
    for key in ("kms", "ransom note", "gone before"):
        s3.put_object(Bucket=bucket, Key=key, Body=b"pay")
    for key in ("parts", "own key"):
        s3.delete_object(Bucket=bucket, Key=key)
    ruined, before = listing(s3, bucket), versions(s3, bucket)

    plan = restore(cluster, bucket, to, "--dry-run")
    assert (plan["restored"], plan["deleted"], plan["same"]) == (4, 2, 1)
    assert cluster.covey(1, "bucket", "restore", bucket, "--to", to).returncode == 1  # nobody said yes
    assert versions(s3, bucket) == before
    done = restore(cluster, bucket, to)
    assert (done["state"], done["restored"], done["deleted"]) == ("done", 4, 2)
    assert everything() == then
    assert s3.head_object(Bucket=bucket, Key="parts", PartNumber=2)["PartsCount"] == 2
    assert before < versions(s3, bucket)
    again = restore(cluster, bucket, to)
    assert (again["restored"], again["deleted"]) == (0, 0)
    restore(cluster, bucket, datetime.fromtimestamp(done["began_ms"] / 1000, UTC).isoformat(timespec="milliseconds"))
    assert listing(s3, bucket) == ruined


def test_a_data_set_of_then_takes_no_room_and_outlives_its_source(cluster, s3, bucket):
    def stored():
        # Not the files' sizes: a node preallocates its next segment at a time of its own.
        return sum(cluster.metrics(k)["block_used_bytes"] for k in cluster.nodes)

    body = os.urandom(40 << 20)
    for key in ("cats/1", "dogs/1"):
        s3.put_object(Bucket=bucket, Key=key, Body=body if key == "cats/1" else b"")
    to = moment()
    s3.put_object(Bucket=bucket, Key="cats/1", Body=b"relabelled")
    s3.put_object(Bucket=bucket, Key="cats/2")
    wait_until("all nodes have the body", lambda: all(cluster.metrics(k)["block_used_bytes"] >= len(body) for k in cluster.nodes))
    now, room = listing(s3, bucket), stored()
    restore(cluster, bucket, to, "--prefix", "cats/", "--into", "run-17")
    assert list(listing(s3, "run-17")) == ["cats/1"] and listing(s3, bucket) == now
    assert room > len(body) and stored() - room < len(body)
    refused = cluster.covey(1, "bucket", "restore", bucket, "--to", moment(), "--into", "run-17", "--yes")
    assert refused.returncode == 1 and "already contains objects" in refused.stderr
    for version in s3.list_object_versions(Bucket=bucket)["Versions"]:
        s3.delete_object(Bucket=bucket, Key=version["Key"], VersionId=version["VersionId"])
    assert s3.get_object(Bucket="run-17", Key="cats/1")["Body"].read() == body


def test_keys_whose_version_is_gone_are_named_and_left(cluster, s3, bucket):
    s3.put_object(Bucket=bucket, Key="an older one is left", Body=b"too old")
    then = {key: s3.put_object(Bucket=bucket, Key=key, Body=b"then")["VersionId"] for key in ("an older one is left", "none is left")}
    to = moment()
    for key, version in then.items():
        s3.put_object(Bucket=bucket, Key=key, Body=b"now")
        s3.delete_object(Bucket=bucket, Key=key, VersionId=version)
    now = listing(s3, bucket)
    told = restore(cluster, bucket, to, status=1)
    assert [one["key"] for one in told["left"]] == list(then) and listing(s3, bucket) == now


@pytest.mark.parametrize("hours,form", [
    (0, "%Y-%m-%dT%H:%M:%S.000Z"), (0, "%a, %d %b %Y %H:%M:%S GMT"), (1, "%Y-%m-%d %H:%M:%S CET"), (1, "%Y-%m-%d %H:%M:%S+01"),
    (8, "[%Y-%m-%d %H:%M:%S CST]"), (8, "%Y-%m-%d %H:%M:%S")])
def test_the_listed_time_of_a_version_restores_that_version(cluster, s3, bucket, hours, form):
    def restore_in_china():
        done = covey("--config", f"{cluster.dir}/node1", "bucket", "restore", bucket, "--to", to, "--yes", wrapper=("env", "TZ=CST-8"))
        assert done.returncode == 0, done.stderr
        return s3.get_object(Bucket=bucket, Key="k")["Body"].read()

    s3.put_object(Bucket=bucket, Key="k", Body=b"good")
    listed = s3.list_objects_v2(Bucket=bucket)["Contents"][0]["LastModified"]
    to = (listed + timedelta(hours=hours)).strftime(form)
    assert restore_in_china() == b"good"  # usually within that second
    wait_until("the second is over", lambda: time.time() > listed.timestamp() + 1)
    s3.put_object(Bucket=bucket, Key="k", Body=b"bad")
    assert restore_in_china() == b"good"


def test_what_cannot_be_restored_is_refused(cluster, s3, bucket):
    s3.create_bucket(Bucket="no-versions")
    for name, to, said in [("no-versions", "1s", "versioning"), (bucket, "2001-01-01", "did not exist"),
                           (bucket, "2999-01-01", "is in the future"), (bucket, "yesterday", "2026-12-24")]:
        done = cluster.covey(1, "bucket", "restore", name, "--to", to, "--yes")
        assert done.returncode != 0 and said in done.stderr


@pytest.mark.parametrize("count", [4000, pytest.param(KEYS, marks=pytest.mark.slow)])
def test_many_keys_are_restored_although_the_working_node_dies(cluster, s3, bucket, count):
    def write(method, keys, body):
        def share(first):
            client = PlainClient(cluster, first % 3 + 1, 120)
            for key in keys[first::12]:
                wait_until(f"{key} is written", lambda key=key: client.request(method, bucket, key, body(key)).status in (200, 204))
            client.close()

        with ThreadPoolExecutor(12) as pool:
            list(pool.map(share, range(12)))

    def state(k):
        return json.loads(cluster.covey(k, "bucket", "restore", bucket, "--status", "--no-wait", "--json").stdout)

    keys = [f"set/{number:06}" for number in range(count)]
    write("PUT", keys, str.encode)
    then, to = listing(s3, bucket), moment()
    write("PUT", keys[::2] + [f"new/{number}" for number in range(100)], lambda _: b"ruined")
    write("DELETE", keys[1::2], lambda _: b"")
    began = time.monotonic()
    assert cluster.covey(2, "bucket", "restore", bucket, "--to", to, "--yes", "--no-wait", timeout=600).returncode == 0
    # The first member works.
    worker = int(min(cluster.status(1)["nodes"], key=lambda node: node["id"])["name"].removeprefix("node"))
    other = worker % 3 + 1
    wait_until("it is under way", lambda: state(worker)["keys"] > 0, pause=0.01)
    cluster.kill(worker)
    assert state(other)["state"] == "running"
    wait_until("it has ended", lambda: state(other)["state"] == "done", seconds=1800, pause=0.5)
    print(f"{count} keys in {time.monotonic() - began:.0f} s")
    assert (state(other)["restored"], state(other)["deleted"]) == (count, 100)
    assert len(then) == count and listing(cluster.client(other, timeout=120), bucket) == then
    cluster.heal()
    assert listing(cluster.client(worker, timeout=120), bucket) == then
    assert served(s3.get_object, Bucket=bucket, Key=keys[-1])["Body"].read() == keys[-1].encode()

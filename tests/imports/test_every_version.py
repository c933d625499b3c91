"""Every version comes from Ceph and from MinIO, whatever key stands at the end of a page.

The comparison is with the record of what the test has written. It reads no listing of the old store.
"""
import hashlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from ceph_store import Ceph
from holdings import assert_same
from old_stores import Minio, Minio2023
from proxy import Proxy, hiding

pytestmark = pytest.mark.long

HIVE = [f"t/ts=2024-01-01 10%3A{minute:02}%3A00/part-{part:02}.parquet" for minute in range(60) for part in range(20)]
AWKWARD = [f" C++/ü %41\x01&{number:04} " for number in range(1100)] + ["!", "C++", "_under", "z", "日本語"]
MANY = "C++/many %41"


def write(s3, bucket, key, serial):
    """Returns (key, version id, MD5 of the body). Every 100th write of a key is a delete marker, which has no MD5."""
    if serial % 100 == 99:
        return key, s3.delete_object(Bucket=bucket, Key=key)["VersionId"], ""
    body = f"{key} {serial}".encode() * (500 if serial % 100 == 50 else 1)
    return key, s3.put_object(Bucket=bucket, Key=key, Body=body).get("VersionId", "null"), hashlib.md5(body).hexdigest()


def write_once(s3, bucket, keys):
    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(lambda key: write(s3, bucket, key, 0), keys))


def read_back(s3, bucket):
    """As write() returns them, with the MD5 of what a GET sends. The versions of a key come in their order, the oldest first."""
    def read(one):
        body = s3.get_object(Bucket=bucket, Key=one["Key"], VersionId=one["VersionId"])["Body"].read()
        return one["Key"], one["VersionId"], hashlib.md5(body).hexdigest()

    pages = list(s3.client.get_paginator("list_object_versions").paginate(Bucket=bucket))
    with ThreadPoolExecutor(4) as pool:
        versions = list(pool.map(read, [one for page in pages for one in page.get("Versions", [])]))
    markers = [(one["Key"], one["VersionId"], "") for page in pages for one in page.get("DeleteMarkers", [])]
    return in_order(versions[::-1] + markers[::-1])


def in_order(record):
    """By key, and each key's delete markers apart, as boto3 shows them."""
    return sorted(record, key=lambda one: (one[0], not one[2]))


@pytest.fixture
def old(request):
    with request.param() as store:
        yield store


@pytest.mark.parametrize("old, kind", [(Ceph, "s3"), (Minio, "minio"), (Minio, "s3"), (Minio2023, "minio")], indirect=["old"])
def test_every_version_comes(single, old, kind):
    hive, plain, versioned, many = old.bucket(versions=True), old.bucket(), old.bucket(versions=True), old.bucket(versions=True)
    written = {bucket: write_once(old.s3, bucket, keys) for bucket, keys in ((hive, HIVE), (plain, AWKWARD), (versioned, AWKWARD))}
    written[many] = write_once(old.s3, many, ["A", "z"]) + [write(old.s3, many, MANY, serial) for serial in range(1050)]
    old.s3.create_multipart_upload(Bucket=plain, Key=MANY)
    single.begin(old, "--fast", kind=kind)
    assert single.wait_for_names()["some_failed"] == []
    single.switch()
    single.wait_for_bodies()
    assert f"{sum(map(len, written.values()))} compared, no differences" in single.imports("check")
    single.finish()
    old.kill()
    for bucket, record in written.items():
        assert_same(read_back(single.s3_of(old.key), bucket), in_order(record))


def test_the_count_of_ceph_shows_an_object_that_no_listing_has(single):
    """Delete markers are not in that count, and the parts of open uploads are."""
    with Ceph() as ceph, Proxy(ceph) as proxy:
        bucket = ceph.bucket(versions=True)
        for key, serial in (("held", 0), ("k", 0), ("k", 1), ("k", 99)):
            write(ceph.s3, bucket, key, serial)
        upload = {"Bucket": bucket, "Key": "open %41+ü"}
        upload["UploadId"] = ceph.s3.create_multipart_upload(**upload)["UploadId"]
        for number in (1, 2):
            ceph.s3.upload_part(PartNumber=number, Body=b"part", **upload)
        proxy.answer = hiding("held", "versions", "list-type")
        single.begin(proxy, "--fast")
        single.switch()
        single.wait_for_bodies()
        [difference] = json.loads(single.try_import("check", "--json").stdout)["differences"]
        assert "reports 3 versions in this bucket but lists only 2" in difference["what"]
        assert "reports 3 versions" in single.refusal_of("finish", "--yes")

        [held] = ceph.s3.list_object_versions(Bucket=bucket, Prefix="held")["Versions"]
        ceph.s3.delete_object(Bucket=bucket, Key="held", VersionId=held["VersionId"])
        single.imports("check")
        single.finish()

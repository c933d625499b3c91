"""Bodies that are still in the old store, and the pace of the import."""
import datetime
import os
import time

import botocore.exceptions
import pytest

from holdings import listed, status_for
from local import status_of, wait_until
from sites import MIB, has

PARTS = (5 * MIB + 7, 5 * MIB, 1234)


def upload(s3, bucket, key, body, sizes, **options):
    which = {"Bucket": bucket, "Key": key}
    which["UploadId"] = s3.create_multipart_upload(**which, **options)["UploadId"]
    parts = []
    for number, size in enumerate(sizes, 1):
        answer = s3.upload_part(PartNumber=number, Body=body[:size], **which, **options)
        parts.append({"PartNumber": number} | {name: value for name, value in answer.items() if name in ("ETag", "ChecksumCRC32")})
        body = body[size:]
    return s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **which)


def switch_with_far_bodies(cluster, minio, line):
    """The bandwidth lets no body of 1 MiB through before the pause. Returns a client."""
    cluster.begin(minio, "--bandwidth", "64kbit", "--fast", url=line.url)
    cluster.wait_for_names()
    cluster.imports("pause")
    cluster.switch()
    return cluster.s3_of(minio.key)


def body_of(s3, **which):
    return s3.get_object(**which)["Body"].read()


def let_bodies_come(cluster):
    cluster.imports("set", "--bandwidth", "1000MB")
    cluster.imports("resume")
    cluster.wait_for_bodies()


def test_far_bodies_are_read_on_demand_and_kept(cluster, minio, line):
    bucket, body = minio.bucket(versions=True), os.urandom(sum(PARTS))
    for key in ("ranges", "parts", "source"):
        etag = upload(minio.s3, bucket, key, body, PARTS, ChecksumAlgorithm="CRC32")["ETag"]
    checksum = minio.s3.head_object(Bucket=bucket, Key="parts", ChecksumMode="ENABLED")["ChecksumCRC32"]
    past = minio.s3.put_object(Bucket=bucket, Key="small", Body=body[:MIB], ChecksumAlgorithm="SHA256")
    minio.s3.put_object(Bucket=bucket, Key="small", Body=body[MIB:2 * MIB])
    s3 = switch_with_far_bodies(cluster, minio, line)
    assert cluster.reach("far bodies are counted", lambda now: now["counted"])["far_versions"] == 5

    before = line.back.bytes
    assert s3.head_object(Bucket=bucket, Key="ranges")["ETag"] == etag
    for k in cluster.nodes:
        got = cluster.s3_of(minio.key, k).get_object(Bucket=bucket, Key="small", VersionId=past["VersionId"], ChecksumMode="ENABLED")
        assert (got["Body"].read(), got["ChecksumSHA256"]) == (body[:MIB], past["ChecksumSHA256"])
    assert MIB <= line.back.bytes - before < 2 * MIB

    for asked, wanted in (("bytes=5-9", body[5:10]), ("bytes=-100", body[-100:]), (f"bytes={6 * MIB}-", body[6 * MIB:])):
        assert body_of(s3, Bucket=bucket, Key="ranges", Range=asked) == wanted
    part = s3.get_object(Bucket=bucket, Key="parts", PartNumber=2)
    assert (part["PartsCount"], part["Body"].read()) == (3, body[PARTS[0]:PARTS[0] + PARTS[1]])
    s3.copy_object(Bucket=bucket, Key="copy", CopySource={"Bucket": bucket, "Key": "source"})
    which = {"Bucket": bucket, "Key": "piece", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="piece")["UploadId"]}
    piece = s3.upload_part_copy(PartNumber=1, CopySource={"Bucket": bucket, "Key": "small"}, CopySourceRange="bytes=10-9999", **which)
    s3.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": piece["CopyPartResult"]["ETag"]}]}, **which)

    let_bodies_come(cluster)
    assert cluster.progress()["unproven"] == 0
    line.cut()
    assert [body_of(s3, Bucket=bucket, Key=key) == body for key in ("ranges", "parts", "source", "copy")] == [True] * 4
    assert body_of(s3, Bucket=bucket, Key="piece") == body[MIB + 10:MIB + 10_000]
    assert body_of(s3, Bucket=bucket, Key="parts", PartNumber=3) == body[-PARTS[2]:]
    assert s3.head_object(Bucket=bucket, Key="parts", ChecksumMode="ENABLED")["ChecksumCRC32"] == checksum


@pytest.mark.parametrize("away", ["killed", "hanging"])
def test_without_the_old_store_only_far_bodies_fail(single, minio, line, away):
    bucket, body = minio.bucket(), os.urandom(MIB)
    for key, size in (("far", MIB), ("read", MIB), ("tiny", 100)):
        minio.s3.put_object(Bucket=bucket, Key=key, Body=body[:size])
    s3 = switch_with_far_bodies(single, minio, line)
    assert body_of(s3, Bucket=bucket, Key="read") == body
    minio.kill() if away == "killed" else minio.hang()

    def fails_in_time():
        began = time.monotonic()
        with pytest.raises(botocore.exceptions.ClientError) as refused:
            s3.client.get_object(Bucket=bucket, Key="far")
        assert status_of(refused.value) == 503
        return time.monotonic() - began < 5

    wait_until("a far body is refused within 5 s", fails_in_time)  # a slow machine gets more than one try
    assert s3.head_object(Bucket=bucket, Key="far")["ContentLength"] == MIB
    assert (body_of(s3, Bucket=bucket, Key="read"), body_of(s3, Bucket=bucket, Key="tiny")) == (body, body[:100])
    s3.put_object(Bucket=bucket, Key="new", Body=body)
    assert [version.key for version in listed(s3, bucket)] == ["far", "new", "read", "tiny"]
    assert "has not been copied" in single.refusal_of("finish", "--yes")

    minio.start() if away == "killed" else minio.go_on()
    assert body_of(s3, Bucket=bucket, Key="far") == body
    wait_until("the way back goes on", lambda: has(minio.s3, bucket, "new"))


def test_what_is_deleted_or_replaced_here_does_not_come_back(cluster, minio, line):
    plain, versioned, body = minio.bucket(), minio.bucket(versions=True), os.urandom(MIB)
    for key in ("deleted", "replaced", "kept"):
        minio.s3.put_object(Bucket=plain, Key=key, Body=body)
    first, second = (minio.s3.put_object(Bucket=versioned, Key="k", Body=body)["VersionId"] for _ in range(2))
    s3 = switch_with_far_bodies(cluster, minio, line)
    s3.delete_object(Bucket=plain, Key="deleted")
    s3.put_object(Bucket=plain, Key="replaced", Body=b"new")
    s3.delete_object(Bucket=versioned, Key="k", VersionId=second)
    cluster.kill(1)  # the next node takes the import over
    cluster.start(1)
    let_bodies_come(cluster)
    cluster.finish()
    assert [(version.key, version.size) for version in listed(s3, plain)] == [("kept", MIB), ("replaced", 3)]
    assert [version.id for version in listed(s3, versioned)] == [first]
    assert body_of(s3, Bucket=versioned, Key="k") == body


def test_cancel_removes_what_came_and_leaves_the_old_store(single, minio):
    bucket = minio.bucket(lock=True)
    for size in (10, MIB):
        minio.s3.put_object(Bucket=bucket, Key="k", Body=os.urandom(size), ObjectLockLegalHoldStatus="ON", ChecksumAlgorithm="CRC32")
    there = listed(minio.s3, bucket)
    single.begin(minio, "--fast")
    single.wait_for_names()
    s3 = single.s3_of(minio.key)
    assert status_for(s3.client.get_object, Bucket=bucket, Key="k") == 503
    single.imports("cancel", "--yes")
    wait_until("the import is gone", lambda: single.progress() == {"phase": "none"})
    assert status_for(single.s3.head_bucket, Bucket=bucket) == 404
    assert listed(minio.s3, bucket) == there

    single.begin(minio, "--fast")
    single.switch()
    assert listed(s3, bucket) == there


def test_hours_pause_and_bandwidth_hold_bodies_back(single, minio, line):
    def stands_still():
        before = line.back.bytes
        time.sleep(3)
        return line.back.bytes - before < 50_000

    bucket, objects, size, rate = minio.bucket(), 60, 200_000, 1_000_000
    for number in range(objects):
        minio.s3.put_object(Bucket=bucket, Key=f"k{number}", Body=os.urandom(size))
    hour = datetime.datetime.now().hour
    single.begin(minio, "--hours", f"{(hour + 3) % 24:02}:00-{(hour + 4) % 24:02}:00", "--bandwidth", "1MB", "--fast", url=line.url)
    wait_until("nothing moves outside of the hours", stands_still)
    assert line.back.bytes < 2 * size

    began = time.monotonic()
    single.imports("set", "--hours", f"{(hour - 1) % 24:02}:00-{(hour + 2) % 24:02}:00")
    wait_until("bodies come", lambda: line.back.bytes > 10 * size)
    single.imports("pause")
    paused = time.monotonic()
    wait_until("nothing moves in a pause", stands_still)
    assert single.progress()["paused"]
    resumed = time.monotonic()
    single.imports("resume")
    wait_until("all bodies have come", lambda: line.back.bytes >= objects * size)
    assert time.monotonic() - began - (resumed - paused) > 0.6 * objects * size / rate
    single.switch()
    single.wait_for_bodies()
    assert line.back.bytes < 1.5 * objects * size

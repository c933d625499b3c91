"""Edge to core: one cluster sends to another."""
import datetime
import os
from concurrent.futures import ThreadPoolExecutor

import botocore.exceptions
import pytest

from local import wait_until
from sites import MIB, become_equal, has, listed_versions, put_in_parts, set_tags, versions

ODD_KEYS = ["a b+c%20&=?#", "ü/日本語", "folder/", "x//y/../z", "k" * 1024]


def equal(edge, core, bucket):
    return become_equal(lambda: versions(edge.s3, bucket), lambda: versions(core.s3, bucket))


def in_days(days):
    return datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=days)


def fill(s3, bucket, prefix):
    for size in (0, 1, 5000, 64 * 1024, 200_000, MIB, 3 * MIB + 1):
        s3.put_object(Bucket=bucket, Key=f"{prefix}sizes", Body=os.urandom(size))
    s3.put_object(Bucket=bucket, Key=f"{prefix}described", Body=b"text", ContentType="text/plain", CacheControl="no-store",
                  Metadata={"camera": "gate  2"}, Tagging="a=b&c=d%20e", ChecksumAlgorithm="SHA256")
    s3.put_object(Bucket=bucket, Key=f"{prefix}encrypted", Body=os.urandom(2 * MIB), ServerSideEncryption="AES256")
    put_in_parts(s3, bucket, f"{prefix}parts", [5 * MIB + 3, 70_000])
    s3.put_object(Bucket=bucket, Key=f"{prefix}deleted", Body=b"gone")
    s3.delete_object(Bucket=bucket, Key=f"{prefix}deleted")


def test_versions_arrive_with_their_ids_dates_and_etags(edge, core):
    bucket = edge.bucket(versions=False)
    edge.s3.put_object(Bucket=bucket, Key="from before versions", Body=b"null")
    edge.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    fill(edge.s3, bucket, "old/")
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket)
    fill(edge.s3, bucket, "new/")
    for key in ODD_KEYS:
        edge.s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
    assert len(equal(edge, core, bucket)) == 1 + 2 * 12 + len(ODD_KEYS)

    set_tags(edge.s3, bucket, "old/described", later="yes")
    equal(edge, core, bucket)
    edge.catch_up(link)
    assert edge.check(link).returncode == 0
    assert core.s3.head_object(Bucket=bucket, Key="new/parts", PartNumber=2)["ContentLength"] == 70_000
    sums = [site.s3.head_object(Bucket=bucket, Key="new/described", ChecksumMode="ENABLED") for site in (edge, core)]
    assert sums[0]["ChecksumSHA256"] == sums[1]["ChecksumSHA256"]
    assert sums[1]["ReplicationStatus"] == "REPLICA"
    wait_until("COMPLETED", lambda: edge.s3.head_object(Bucket=bucket, Key="new/described").get("ReplicationStatus") == "COMPLETED")


def test_check_names_what_is_missing(edge, core):
    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket)
    edge.s3.put_object(Bucket=bucket, Key="kept", Body=b"1")
    version = edge.s3.put_object(Bucket=bucket, Key="taken-away", Body=b"2")["VersionId"]
    equal(edge, core, bucket)
    edge.catch_up(link)
    core.s3.delete_object(Bucket=bucket, Key="taken-away", VersionId=version)
    found = edge.check(link)
    assert found.returncode != 0 and "taken-away" in found.stdout and "kept" not in found.stdout


def test_locks_arrive_and_bind_and_the_other_bucket_encrypts(edge, core):
    bucket = edge.bucket(lock=True)
    key = core.accept(bucket, "--lock")
    core.s3.put_bucket_encryption(Bucket=bucket, ServerSideEncryptionConfiguration={
        "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
    edge.add(core.endpoint(1), key, bucket, "--mirror")
    made = edge.s3.put_object(Bucket=bucket, Key="locked", Body=os.urandom(2 * MIB), ObjectLockMode="COMPLIANCE",
                              ObjectLockRetainUntilDate=in_days(1))
    edge.s3.put_object(Bucket=bucket, Key="held", Body=b"held")
    equal(edge, core, bucket)
    edge.s3.put_object_retention(Bucket=bucket, Key="locked", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": in_days(2)})
    edge.s3.put_object_legal_hold(Bucket=bucket, Key="held", LegalHold={"Status": "ON"})
    equal(edge, core, bucket)
    assert core.s3.head_object(Bucket=bucket, Key="held")["ObjectLockLegalHoldStatus"] == "ON"
    assert {core.s3.head_object(Bucket=bucket, Key=key)["ServerSideEncryption"] for key in ("held", "locked")} == {"AES256"}
    with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
        core.s3.delete_object(Bucket=bucket, Key="locked", VersionId=made["VersionId"])


@pytest.mark.parametrize("options, stays", [((), True), (("--mirror",), False)])
def test_a_removal_goes_along_only_to_a_mirror(edge, core, options, stays):
    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket, *options)
    version = edge.s3.put_object(Bucket=bucket, Key="key", Body=b"1")["VersionId"]
    equal(edge, core, bucket)
    edge.s3.delete_object(Bucket=bucket, Key="key", VersionId=version)
    edge.s3.put_object(Bucket=bucket, Key="later", Body=b"2")
    wait_until("the later object arrives", lambda: has(core.s3, bucket, "later"))
    edge.catch_up(link)
    wait_until("the version has its fate", lambda: has(core.s3, bucket, "key", VersionId=version) == stays)


def test_a_backup_keeps_what_the_source_removes(edge, core):
    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket, "--keep-removed", "30d"), bucket, "--mirror")
    version = edge.s3.put_object(Bucket=bucket, Key="key", Body=b"precious")["VersionId"]
    equal(edge, core, bucket)
    before = edge.catch_up(link)["sent"]
    edge.s3.delete_object(Bucket=bucket, Key="key", VersionId=version)
    wait_until("the removal is told", lambda: edge.report(link)["sent"] > before)
    assert core.s3.get_object(Bucket=bucket, Key="key", VersionId=version)["Body"].read() == b"precious"


def test_a_large_body_goes_on_where_the_line_broke(edge, core, line_to):
    bucket, line, size = edge.bucket(), line_to(core, mbit=100), 40 * MIB
    link = edge.add(line.url, core.accept(bucket), bucket)
    line.cut_after(size * 7 // 8)
    edge.s3.put_object(Bucket=bucket, Key="large", Body=os.urandom(size))
    wait_until("the line breaks", lambda: line.is_cut)
    wait_until("the status says why", lambda: edge.report(link).get("error"))
    assert edge.s3.head_object(Bucket=bucket, Key="large")["ReplicationStatus"] == "PENDING"
    line.mend()
    edge.link("retry", link)
    wait_until("it arrives", lambda: has(core.s3, bucket, "large"))
    equal(edge, core, bucket)
    assert line.out.bytes < 1.8 * size


def test_a_byte_that_changes_on_the_line_is_noticed(edge, core, line_to):
    bucket, line = edge.bucket(), line_to(core)
    edge.add(line.url, core.accept(bucket), bucket)
    line.damage_after(100_000)
    edge.s3.put_object(Bucket=bucket, Key="key", Body=os.urandom(900_000))
    equal(edge, core, bucket)
    assert line.damage_at is None


@pytest.mark.long
def test_nodes_are_killed_on_both_sides(edge, core, line_to):
    bucket, line = edge.bucket(), line_to(core, mbit=40)
    link = edge.add(line.url, core.accept(bucket), bucket, "--mirror")

    def write(i):
        made = edge.s3.put_object(Bucket=bucket, Key=f"key-{i % 50}", Body=os.urandom(3 * MIB if i % 40 == 0 else 20_000))
        if i % 7 == 0:
            edge.s3.delete_object(Bucket=bucket, Key=f"key-{i % 50}", **({"VersionId": made["VersionId"]} if i % 2 else {}))

    with ThreadPoolExecutor(2) as pool:
        for site, k in ((edge, 2), (core, 2), (edge, 3), (core, 3)):
            writes = [pool.submit(write, i) for i in range(100)]
            writes[30].result()
            site.kill(k)
            for one in writes:
                one.result()
            site.heal()
    for site in (edge, core):
        write(40)
        site.kill_all()
        site.heal()
    edge.link("retry", link)
    become_equal(lambda: listed_versions(edge.s3, bucket), lambda: listed_versions(core.s3, bucket))
    assert len(equal(edge, core, bucket)) >= 370
    edge.catch_up(link)
    assert edge.check(link).returncode == 0

"""What is special about MinIO: its listings, its events, its encryption, and the survey."""
import datetime
import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdings import assert_same, holdings, listed, status_for
from old_stores import Minio
from sites import set_tags

UNTIL = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=1)


def put_all(s3, bucket, keys):
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda key: s3.put_object(Bucket=bucket, Key=key, Body=b"x"), keys))


@pytest.mark.parametrize("told_by", ["events", "listings"])
def test_changes_after_the_first_pass_arrive(single, minio, line, told_by):
    """While the line is cut MinIO's events are lost, and only a listing can show what has changed."""
    s3, locked, plain, gone = minio.s3, minio.bucket(lock=True), minio.bucket(), minio.bucket()
    ids = {key: s3.put_object(Bucket=locked, Key=key, Body=os.urandom(5000), Tagging="a=1", ChecksumAlgorithm="CRC32")["VersionId"]
           for key in ("tags", "no tags", "retention", "hold", "removed", "hidden")}
    put_all(s3, plain, ["metadata", "deleted", "a+b %41", "folder/", "together"])
    s3.put_object(Bucket=plain, Key="odd metadata", Body=b"x", Metadata={"no*xml!": "1"})
    single.begin(minio, "--fast", url=line.url)
    single.reach("it follows", lambda now: now["phase"] == "following" and now["following"])

    if told_by == "listings":
        line.cut()
    set_tags(s3, locked, "tags", a="2")
    s3.delete_object_tagging(Bucket=locked, Key="no tags")
    s3.put_object_retention(Bucket=locked, Key="retention", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": UNTIL})
    s3.put_object_legal_hold(Bucket=locked, Key="hold", LegalHold={"Status": "ON"})
    s3.delete_object(Bucket=locked, Key="removed", VersionId=ids["removed"])
    s3.delete_object(Bucket=locked, Key="hidden")
    s3.copy_object(Bucket=plain, Key="metadata", CopySource=f"{plain}/metadata", MetadataDirective="REPLACE", Metadata={"new": "1"})
    s3.delete_object(Bucket=plain, Key="deleted")
    s3.delete_objects(Bucket=plain, Delete={"Objects": [{"Key": "together"}, {"Key": "folder/"}]})
    for key in ("a+b %41", "new folder/"):
        s3.put_object(Bucket=plain, Key=key, Body=b"")
    s3.delete_bucket(Bucket=gone)
    put_all(s3, later := minio.bucket(), ["k"])
    line.mend()

    single.switch()
    here = single.s3_of(minio.key)
    for bucket in (locked, plain, later):
        assert_same(holdings(here, bucket), holdings(s3, bucket))
    assert status_for(here.head_bucket, Bucket=gone) == 404
    single.imports("check")


@pytest.mark.long
@pytest.mark.parametrize("versions", [False, True])
def test_no_key_is_lost_between_pages(single, minio, versions):
    """Asked for the keys after "logs/...", MinIO can count those of "logs-old/" and end the listing early."""
    bucket = minio.bucket(versions)
    keys = [f"{folder}/{number:04}" for folder in ("logs-old", "logs") for number in range(1200)] + ["z"]
    put_all(minio.s3, bucket, keys + ["logs/0500"] * (1100 if versions else 0))
    single.begin(minio, "--fast")
    single.switch()
    here = listed(single.s3_of(minio.key), bucket)
    assert sorted({version.key for version in here}) == keys
    assert_same(here, listed(minio.s3, bucket))


def test_objects_under_a_clients_key_are_named_as_failed(single):
    with Minio(tls=True) as minio:
        bucket = minio.bucket()
        for key, size in (("secret-small", 10), ("secret-large", 9000)):
            minio.s3.put_object(Bucket=bucket, Key=key, Body=os.urandom(size), SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
        for key, kind in (("s3", "AES256"), ("kms", "aws:kms")):
            minio.s3.put_object(Bucket=bucket, Key=key, Body=os.urandom(9000), ServerSideEncryption=kind)
        assert "SSE-C" in single.begin(minio, "--fast")
        failed = single.wait_for_names()["some_failed"]
        assert sorted(one["key"] for one in failed) == ["secret-large", "secret-small"]
        assert all("SSE-C" in one["error"] for one in failed)
        assert "--force" in single.refusal_of("switch", "--yes")
        single.switch("--force")
        single.wait_for_bodies()
        readable = [version for version in listed(minio.s3, bucket) if not version.key.startswith("secret")]
        assert_same(holdings(single.s3_of(minio.key), bucket), holdings(minio.s3, bucket, readable))
        assert "secret-small" in single.refusal_of("check")


def test_the_survey_counts_and_writes_nothing(single, minio):
    plain, locked = minio.bucket(), minio.bucket(lock=True)
    put_all(minio.s3, plain, ["a", "b"])
    put_all(minio.s3, locked, ["a", "a"])
    minio.s3.delete_object(Bucket=locked, Key="a")
    minio.s3.create_multipart_upload(Bucket=plain, Key="open")
    minio.service_account(minio.user("somebody", "readonly")["access_key"])
    survey = json.loads(single.begin(minio, "--dry-run", "--json"))
    assert {bucket["name"]: (bucket["versioning"], bucket["lock"], bucket["versions"], bucket["bytes"]) for bucket in survey["buckets"]} == {
        plain: (False, False, 2, 2), locked: (True, True, 3, 2)}
    assert (survey["exact"], survey["open_uploads"], survey["users"]["users"], survey["users"]["service_accounts"]) == (True, 1, 1, 1)
    assert single.progress() == {"phase": "none"}
    assert status_for(single.s3_of(minio.key).list_buckets) == 403

    def refusal(*options, **others):
        done = single.try_begin(minio, *options, **others)
        assert done.returncode != 0
        return done.stderr

    assert "secret key" in refusal(key=minio.key | {"secret_key": "another-secret"})
    assert "bucket missing does not exist" in refusal("--bucket", "missing")
    minio.hang()
    assert "source store is not responding" in refusal()
    minio.kill()
    assert "cannot connect to" in refusal()

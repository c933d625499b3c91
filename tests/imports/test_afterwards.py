"""Imported versions keep their old ids in all that a cluster does with them later."""
import json
import os

from holdings import assert_same, holdings, status_for
from local import wait_until
from sites import MIB, Site, become_equal, listed_versions, put_in_parts, set_tags


def test_a_link_takes_old_ids_and_far_bodies_along(single, minio):
    bucket = minio.bucket(versions=True)
    ids = [minio.s3.put_object(Bucket=bucket, Key="k", Body=os.urandom(size))["VersionId"] for size in (10, 2 * MIB, 50_000)]
    put_in_parts(minio.s3, bucket, "parts", [5 * MIB, 1000])
    minio.s3.delete_object(Bucket=bucket, Key="k")
    there = holdings(minio.s3, bucket)
    single.begin(minio, "--no-way-back", "--bandwidth", "10KB")
    single.switch()
    here = single.s3_of(minio.key)
    core = Site("core", nodes=1)
    try:
        core.up()
        link = single.add(core.endpoint(1), core.accept(bucket), bucket, "--mirror", "--all-owners")
        become_equal(lambda: listed_versions(here, bucket), lambda: listed_versions(core.s3, bucket))
        assert_same(holdings(core.s3, bucket), there)
        here.delete_object(Bucket=bucket, Key="k", VersionId=ids[1])
        assert len(become_equal(lambda: listed_versions(here, bucket), lambda: listed_versions(core.s3, bucket))) == 4
        single.catch_up(link)
        assert single.check(link).returncode == 0
    finally:
        core.down()


def test_events_name_old_ids(single, minio):
    bucket = minio.bucket(versions=True)
    ids = [minio.s3.put_object(Bucket=bucket, Key="k", Body=os.urandom(9000))["VersionId"] for _ in range(2)]
    single.begin(minio, "--fast")
    single.switch()
    here = single.s3_of(minio.key)
    sqs, url = single.queue_for(bucket, "s3:ObjectRemoved:*", "s3:ObjectTagging:*", "s3:ObjectCreated:*", s3=here)
    set_tags(here, bucket, "k", a="b")
    here.delete_object(Bucket=bucket, Key="k", VersionId=ids[0])
    single.finish()
    told = set()

    def has_both():
        for message in sqs.receive_message(QueueUrl=url, WaitTimeSeconds=1, MaxNumberOfMessages=10).get("Messages", []):
            told.update((one["eventName"], one["s3"]["object"]["versionId"]) for one in json.loads(message["Body"]).get("Records", []))
        return len(told) >= 2

    wait_until("both changes are told", has_both)
    assert told == {("ObjectTagging:Put", ids[1]), ("ObjectRemoved:Delete", ids[0])}


def test_no_client_changes_or_borrows_the_way_back(single, minio):
    bucket, other = minio.bucket(versions=True), minio.bucket(versions=True)
    single.begin(minio, "--fast")
    single.switch()
    here = single.s3_of(minio.key)
    here.create_bucket(Bucket="later")
    rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": f"arn:covey:s3::import:{other}"}}
    for name in (bucket, "later"):
        assert status_for(here.put_bucket_replication, Bucket=name, ReplicationConfiguration={"Role": "", "Rules": [rule]}) == 409
    assert status_for(here.delete_bucket_replication, Bucket=bucket) == 409
    here.put_object(Bucket=bucket, Key="k", Body=b"1")
    wait_until("the write is in MinIO", lambda: status_for(minio.s3.head_object, Bucket=bucket, Key="k") == 200)

"""Objects that the other side refuses: who hears of it, and how they arrive in the end."""
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from local import wait_until
from sites import become_equal, listed_versions


def set_quota(site, bucket, *options):
    done = site.covey(1, "bucket", "quota", bucket, *options)
    assert done.returncode == 0, done.stderr


def test_a_failure_is_an_event(edge, core):
    bucket = edge.bucket()
    key = core.accept(bucket)
    set_quota(core, bucket, "--bytes", "1K")
    sqs, url = edge.queue_for(bucket, "s3:Replication:OperationFailedReplication")
    edge.add(core.endpoint(1), key, bucket)
    edge.s3.put_object(Bucket=bucket, Key="fits", Body=b"1")
    version = edge.s3.put_object(Bucket=bucket, Key="too-large", Body=bytes(5000))["VersionId"]

    def records():
        messages = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=1, MaxNumberOfMessages=10).get("Messages", [])
        return [record for message in messages for record in json.loads(message["Body"]).get("Records", [])]

    record = wait_until("the failure is told", records)[0]
    assert record["eventName"] == "Replication:OperationFailedReplication"
    assert (record["s3"]["object"]["key"], record["s3"]["object"]["versionId"]) == ("too-large", version)


@pytest.mark.long
def test_more_failures_than_a_link_keeps_all_arrive(edge, core):
    """Each of a bucket's 8 shards keeps 256 failures. Only a walk finds the others again."""
    count, bucket = 2600, edge.bucket()
    key = core.accept(bucket)
    set_quota(core, bucket, "--bytes", "1K")
    link = edge.add(core.endpoint(1), key, bucket)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda i: edge.s3.put_object(Bucket=bucket, Key=str(i), Body=bytes(2000)), range(count)))
    wait_until("all have failed", lambda: edge.report(link).get("failed", 0) >= count, pause=0.5)
    set_quota(core, bucket, "--none")
    edge.link("retry", link)
    assert len(become_equal(lambda: listed_versions(edge.s3, bucket), lambda: listed_versions(core.s3, bucket))) == count
    edge.catch_up(link)

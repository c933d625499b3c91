"""What nodes of an earlier release stored opens whole in this tree: bytes, versions, locks, settings, users."""
import contextlib
import datetime
import json

import pytest
from botocore.exceptions import ClientError

from hook import Hook
from local import LocalCluster, running, shown, status_of, wait_until
from release import TRIED, built, name_of
from whole_state import changes, state_of

pytestmark = pytest.mark.long  # the program of the old release has to be built

CUSTOMER_KEY = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "a customer's key has 32 bytes..."}
PART = bytes(range(256)) * (5 << 12)  # 5 MiB, the smallest that may be followed by another
LEVEL_RISES_WITHIN_S = 1500  # a bound: 10 minutes after the last node was upgraded


class Writer:
    """Writes through the nodes in turn. A release that has no such operation says so, which `missing` remembers."""

    def __init__(self, cluster):
        self.clients = cluster.clients(timeout=60)
        self.turn = 0
        self.missing = set()

    def __call__(self, operation, **request):
        self.turn += 1
        client = self.clients[self.turn % len(self.clients)]
        try:
            return getattr(client, operation)(**request)
        except ClientError as e:
            if status_of(e) != 501:
                raise
            self.missing.add(operation)
            return {}


def upload_parts(write, bucket, key, parts, **more):
    upload = write("create_multipart_upload", Bucket=bucket, Key=key, **more)["UploadId"]
    at = {"Bucket": bucket, "Key": key, "UploadId": upload}
    return at, [{"PartNumber": n, "ETag": write("upload_part", PartNumber=n, Body=body, **at)["ETag"]}
                for n, body in enumerate(parts, 1)]


def write_settings(write):
    write("create_bucket", Bucket="settings")
    of = {"Bucket": "settings"}
    write("put_bucket_tagging", Tagging={"TagSet": [{"Key": "team", "Value": "archive"}]}, **of)
    write("put_bucket_cors", CORSConfiguration={"CORSRules": [
        {"AllowedMethods": ["GET"], "AllowedOrigins": ["https://example.net"], "MaxAgeSeconds": 60}]}, **of)
    write("put_bucket_lifecycle_configuration", LifecycleConfiguration={"Rules": [
        {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 300}}]}, **of)
    write("put_bucket_policy", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
        {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::settings/public/*"}]}), **of)
    write("put_bucket_website", WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}}, **of)
    write("put_bucket_encryption", ServerSideEncryptionConfiguration={"Rules": [
        {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]}, **of)


def write_objects(write):
    """Objects of all sizes, also encrypted, an upload that is finished, and one that is under way: its parts are returned."""
    write("create_bucket", Bucket="objects")
    of = {"Bucket": "objects"}
    for size in (0, 1, 900, 4096, 4097, 70_000, 1 << 20, 3_500_000):
        write("put_object", Key=f"sizes/{size:07}", Body=PART[:size], ContentType="text/x-old", Metadata={"size": str(size)}, **of)
    write("put_object", Key="names/ü & <x> \u4e2d", Body=b"a name", **of)
    write("put_object", Key="tagged", Body=b"tagged", Tagging="a=1&b=2", **of)
    write("put_object", Key="sum", Body=b"with a checksum", ChecksumAlgorithm="SHA256", **of)
    write("put_object", Key="sse-s3", Body=PART[:90_000], ServerSideEncryption="AES256", **of)
    write("put_object", Key="sse-kms", Body=PART[:90_000], ServerSideEncryption="aws:kms", SSEKMSKeyId="testkey-1", **of)
    write("put_object", Key="sse-c", Body=PART[:1_200_000], **CUSTOMER_KEY, **of)
    write("put_object", Key="deleted", Body=b"x", **of)
    write("delete_object", Key="deleted", **of)
    write("copy_object", Key="copy", CopySource="objects/sizes/3500000", **of)
    at, parts = upload_parts(write, "objects", "upload/finished", [PART, b"the end"], Metadata={"by": "parts"})
    write("complete_multipart_upload", MultipartUpload={"Parts": parts}, **at)
    return upload_parts(write, "objects", "upload/under-way", [PART])


def write_versions(write):
    """Versions, one of them retained and one held: (key, version) of both."""
    if not write("create_bucket", Bucket="versions", ObjectLockEnabledForBucket=True):
        return []
    of = {"Bucket": "versions"}
    for body in (b"first", b"second", PART[:50_000]):
        write("put_object", Key="rewritten", Body=body, **of)
    write("delete_object", Key="rewritten", **of)
    until = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=2)
    retained = write("put_object", Key="retained", Body=b"kept", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until, **of)
    held = write("put_object", Key="held", Body=b"kept", ObjectLockLegalHoldStatus="ON", **of)
    return [("retained", retained["VersionId"]), ("held", held["VersionId"])]


class Reader:
    """A user who may only read: by a policy, or by a grant where the old release has no policies."""

    def __init__(self, cluster):
        made = cluster.covey(1, "key", "create", "--name", "reader", "--json")
        assert made.returncode == 0, made.stderr
        self.key = json.loads(made.stdout)
        self.limited = cluster.covey(2, "user", "policy", "put", "reader", "readonly").returncode == 0
        if not self.limited:
            allowed = cluster.covey(2, "bucket", "allow", "objects", "--key", self.key["access_key"], "--read")
            assert allowed.returncode == 0, allowed.stderr

    def check(self, cluster, k):
        client = cluster.client_of(self.key["access_key"], self.key["secret_key"], k)
        assert client.get_object(Bucket="objects", Key="sizes/0000900")["Body"].read() == PART[:900]
        with pytest.raises(ClientError) as refused:
            client.put_object(Bucket="objects", Key="written-by-reader", Body=b"x")
        assert status_of(refused.value) == 403


def forget_unbuilt_settings(state):
    """Before levels there were no policies and no encryption, and these two always answered 404. Now they tell the default."""
    for bucket in state["list_buckets"]["Buckets"]:
        for operation in ("get_bucket_encryption", "get_bucket_policy_status"):
            assert state[f"bucket {bucket['Name']}"].pop(operation).startswith("404")


@pytest.fixture(scope="module", params=TRIED, ids=name_of)
def release(request):
    return request.param


@pytest.fixture(scope="module")
def upgraded(request, release):
    """A cluster of this tree's nodes on the folders of an old one, with what the old one wrote and answered."""
    old_program = built(release["commit"])
    for cluster in running(request, LocalCluster("old-data"), covey=old_program):
        cluster.program = old_program
        write = Writer(cluster)
        write_settings(write)
        cluster.under_way = write_objects(write)
        cluster.locked = write_versions(write)
        cluster.missing = write.missing
        cluster.reader = Reader(cluster)
        # Nodes of fe3455d refuse a read by their cached copy of the bucket for a moment.
        wait_until("the reader's grant holds", lambda cluster=cluster: cluster.reader.check(cluster, 3) is None)
        cluster.wait_healthy()
        cluster.before = state_of(cluster, 1, CUSTOMER_KEY)
        if release["level"] == 0:
            forget_unbuilt_settings(cluster.before)
        cluster.tool("down")
        cluster.program = None
        cluster.up()
        cluster.wait_healthy()
        yield cluster


def test_all_opens_whole(upgraded, release):
    if release["level"] > 0:
        assert not upgraded.missing, "the release has these operations"
    encrypted = 3 if release["level"] > 0 else 0
    assert len(upgraded.before["bucket objects"]["list_objects_v2"]["Contents"]) == 13 + encrypted
    for k in upgraded.nodes:
        changed = changes(upgraded.before, state_of(upgraded, k, CUSTOMER_KEY))
        assert not changed, "\n".join([f"through node {k}:", *changed])


def test_locks_hold(upgraded):
    for key, version in upgraded.locked:
        with pytest.raises(ClientError) as refused:
            upgraded.client(1).delete_object(Bucket="versions", Key=key, VersionId=version, BypassGovernanceRetention=True)
        assert status_of(refused.value) == 403


def test_users_sign_in(upgraded):
    for k in upgraded.nodes:
        upgraded.reader.check(upgraded, k)


def test_an_upload_can_be_finished(upgraded):
    at, parts = upgraded.under_way
    client = upgraded.client(2)
    last = client.upload_part(PartNumber=2, Body=b"written after the upgrade", **at)
    client.complete_multipart_upload(MultipartUpload={"Parts": [*parts, {"PartNumber": 2, "ETag": last["ETag"]}]}, **at)
    body = upgraded.client(3).get_object(Bucket=at["Bucket"], Key=at["Key"])["Body"].read()
    assert body == PART + b"written after the upgrade"


def test_a_lost_node_gets_the_old_data(upgraded):
    """With the refilled node and one other, a majority of the copies is there."""
    before = state_of(upgraded, 1, CUSTOMER_KEY)
    upgraded.wipe(3)
    upgraded.start(3)
    upgraded.wait_healthy()
    upgraded.kill(1)
    assert not changes(before["bucket objects"], state_of(upgraded, 3, CUSTOMER_KEY)["bucket objects"])
    upgraded.start(1)
    upgraded.wait_healthy()


def test_the_level_is_the_newest_in_the_end(upgraded, release):
    """A lower one rises by itself, when all nodes have run the new release for 10 minutes. The data is as it was."""
    before = state_of(upgraded, 1, CUSTOMER_KEY)
    newest = int(upgraded.covey(1, "version").stdout.rpartition("level")[2])
    assert newest >= release["level"]
    wait_until("the cluster has that level", lambda: upgraded.status(1)["layout"]["level"] == newest, LEVEL_RISES_WITHIN_S, pause=2)
    upgraded.wait_healthy()
    for k in upgraded.nodes:
        assert not changes(before, state_of(upgraded, k, CUSTOMER_KEY)), f"through node {k}"


def test_compression_is_off_until_a_bucket_enables_it(upgraded):
    def saved_bytes(bucket):
        usage = shown(upgraded, 1, "bucket", "show", bucket)
        return usage["bytes"] - usage["compressed_bytes"]

    client = upgraded.client(1)
    client.create_bucket(Bucket="later")
    assert "compression of new objects: off" in upgraded.covey(1, "bucket", "show", "later").stdout
    assert saved_bytes("objects") == 0
    assert "compression of new objects: on" in upgraded.covey(1, "bucket", "compression", "objects", "on").stdout
    client.put_object(Bucket="objects", Key="compressed", Body=PART)
    wait_until("the saving is counted", lambda: saved_bytes("objects") > len(PART) / 2)
    for k in upgraded.nodes:
        assert upgraded.client(k).get_object(Bucket="objects", Key="compressed")["Body"].read() == PART
        assert upgraded.client(k).get_object(Bucket="objects", Key="sizes/3500000")["Body"].read() == PART[:3_500_000]


def test_new_versions_go_above_the_old_ones(upgraded):
    """At the newest level a version's order has another form. Old ids stay valid, and an old bucket can have events."""
    if not upgraded.locked:
        upgraded.client(1).create_bucket(Bucket="versions", ObjectLockEnabledForBucket=True)
    s3, at = upgraded.client(2), {"Bucket": "versions", "Key": "rewritten"}

    def versions():
        return [one["VersionId"] for one in s3.list_object_versions(Bucket="versions", Prefix="rewritten").get("Versions", [])]

    with contextlib.closing(Hook()) as hook:
        added = upgraded.covey(1, "event", "target", "add", "hook", "--webhook", hook.url, "--all-owners", "--json")
        assert added.returncode == 0, added.stderr
        s3.put_bucket_notification_configuration(Bucket="versions", NotificationConfiguration={"QueueConfigurations": [
            {"QueueArn": json.loads(added.stdout)["arn"], "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]}]})
        old = versions()
        new = [s3.put_object(Body=body, **at)["VersionId"] for body in (b"fourth", b"fifth")]
        assert versions() == [*reversed(new), *old]
        hook.wait_for(["rewritten"])
        for version in old[:1] + new[1:]:
            s3.delete_object(VersionId=version, **at)
        assert versions() == new[:1] + old[1:]
        assert [s3.get_object(VersionId=version, **at)["Body"].read() for version in old[1:]] == [b"second", b"first"][:len(old)]
        assert s3.get_object(**at)["Body"].read() == b"fourth"
        hook.wait_for(["rewritten"], "ObjectRemoved:Delete")

"""Local reads and stale reads, as an operator uses them. test_history.py has local reads under random faults."""
import json
import time

import pytest
from botocore import UNSIGNED
from botocore.exceptions import ClientError

from local import LocalCluster, local_netns, running, served, unwrapped, wait_until
from process import BINARY
from release import built, named

pytestmark = pytest.mark.extended

STALE = "x-covey-stale"
BLOCK = bytes(range(256)) * 400


@pytest.fixture(scope="module")
def three(request):
    if trouble := local_netns.missing():
        pytest.skip(trouble)
    yield from running(request, LocalCluster("local-reads", netns=True))


@pytest.fixture
def cluster(three):
    three.heal()
    yield three
    three.heal()
    succeeds(three, "local-reads", "off")


def succeeds(cluster, *args):
    done = cluster.covey(1, *args)
    assert done.returncode == 0, done.stderr
    return done.stdout


def figures(cluster, k):
    return json.loads(cluster.covey(k, "local-reads", "show", "--json").stdout)


def body(client, bucket, key, **more):
    return client.get_object(Bucket=bucket, Key=key, **more)["Body"].read()


def needs_no_quorum(cluster, k, reads):
    """Until READS go through node K under leases alone."""
    def tried():
        before = figures(cluster, k)
        reads()
        after = figures(cluster, k)
        return after["quorum_reads"] == before["quorum_reads"] and after["leased_reads"] > before["leased_reads"]
    wait_until(f"node {k} reads under leases", tried)


def cut_off(cluster, k):
    for other in cluster.nodes:
        if other != k:
            cluster.links.cut(k, other)
            cluster.links.cut(other, k)


def answer(call, **arguments):
    """The status, and the header of a stale answer."""
    try:
        reply = call(**arguments)
    except ClientError as error:
        reply = error.response
    return reply["ResponseMetadata"]["HTTPStatusCode"], reply["ResponseMetadata"]["HTTPHeaders"].get(STALE)


def test_leases_come_and_go_with_the_switch(cluster):
    writer, reader = cluster.client(1), cluster.client(3)
    served(writer.create_bucket, Bucket="switch")
    writer.put_object(Bucket="switch", Key="a/small", Body=b"small")
    writer.put_object(Bucket="switch", Key="a/large", Body=BLOCK)

    def reads():
        assert (body(reader, "switch", "a/small"), body(reader, "switch", "a/large")) == (b"small", BLOCK)
        assert answer(reader.head_object, Bucket="switch", Key="none") == (404, None)
        assert answer(reader.head_bucket, Bucket="switch") == (200, None)
        assert reader.list_objects_v2(Bucket="switch", Delimiter="/")["CommonPrefixes"] == [{"Prefix": "a/"}]
    reads()
    assert (figures(cluster, 3)["on"], figures(cluster, 3)["leases"]) == (False, 0)
    assert "local reads are on" in succeeds(cluster, "local-reads", "on")
    needs_no_quorum(cluster, 3, reads)
    assert cluster.metrics(3)["read_leases"] > 0
    assert cluster.metrics(2)["read_leases"] == 0
    assert "local reads are on" in cluster.covey(3, "status").stdout
    cluster.kill(3)
    cluster.heal()
    needs_no_quorum(cluster, 3, reads)
    succeeds(cluster, "local-reads", "off")
    wait_until("the leases are given back", lambda: figures(cluster, 3)["leases"] == 0)


def test_a_read_under_a_lease_sees_the_last_write_and_the_last_policy(cluster):
    writer, reader = cluster.client(1), cluster.client(3)
    served(writer.create_bucket, Bucket="fresh")
    writer.put_bucket_versioning(Bucket="fresh", VersioningConfiguration={"Status": "Enabled"})
    first = writer.put_object(Bucket="fresh", Key="key", Body=b"first")["VersionId"]
    succeeds(cluster, "local-reads", "on")
    for turn in range(5):
        needs_no_quorum(cluster, 3, lambda: body(reader, "fresh", "key", VersionId=first))
        writer.put_object(Bucket="fresh", Key="key", Body=b"%d" % turn)
        assert body(reader, "fresh", "key") == b"%d" % turn
        assert body(reader, "fresh", "key", VersionId=first) == b"first"
    needs_no_quorum(cluster, 3, lambda: body(reader, "fresh", "key"))
    deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::fresh/*"}
    writer.put_bucket_policy(Bucket="fresh", Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
    assert answer(reader.get_object, Bucket="fresh", Key="key") == (403, None)


@pytest.mark.parametrize("fault", ["paused", "cut"])
def test_a_lease_holder_that_misses_a_write_never_shows_the_old_object(cluster, fault):
    writer, reader = cluster.client(1), cluster.client(3)
    bucket = f"missed-{fault}"
    served(writer.create_bucket, Bucket=bucket)
    writer.put_object(Bucket=bucket, Key="key", Body=b"old")
    succeeds(cluster, "local-reads", "on")
    needs_no_quorum(cluster, 3, lambda: body(reader, bucket, "key"))
    cut_off(cluster, 3)
    if fault == "paused":
        cluster.pause(3)
    began = time.monotonic()
    served(writer.put_object, Bucket=bucket, Key="key", Body=b"new")
    print(f"the write took {time.monotonic() - began:.1f} s")
    cluster.resume(3)
    assert answer(reader.get_object, Bucket=bucket, Key="key") == (503, None)
    cluster.heal()
    assert served(reader.get_object, Bucket=bucket, Key="key")["Body"].read() == b"new"


def test_a_site_that_is_cut_off_reads_its_own_copy_where_the_bucket_allows_it(cluster):
    writer, reader = cluster.client(1), cluster.client(3)
    for bucket in ("registry", "locks"):
        served(writer.create_bucket, Bucket=bucket)
        reader.put_object(Bucket=bucket, Key="key", Body=BLOCK)
    assert "serves its local copy" in succeeds(cluster, "bucket", "stale-reads", "registry", "on")
    wait_until("it has all copies", lambda: cluster.covey(1, "node", "check", "node1").returncode == 0)
    assert answer(reader.get_object, Bucket="registry", Key="key") == (200, None)
    assert cluster.covey(3, "bucket", "list").returncode == 0  # status knows the setting from here on
    cut_off(cluster, 3)
    served(writer.put_object, Bucket="registry", Key="key", Body=b"new")
    served(writer.put_object, Bucket="registry", Key="later", Body=b"new")

    def reads_are_stale():
        assert body(reader, "registry", "key") == BLOCK
        assert answer(reader.get_object, Bucket="registry", Key="key") == (200, "true")
        assert answer(reader.head_object, Bucket="registry", Key="later") == (404, "true")
        assert answer(reader.list_objects_v2, Bucket="registry") == (200, "true")
        assert answer(reader.head_bucket, Bucket="registry") == (200, "true")
    reads_are_stale()
    assert cluster.metrics(3)["s3_stale_answers_total"] == 5
    wait_until("status says so", lambda: "except for stale reads of bucket registry" in unwrapped(cluster.covey(3, "status").stdout))
    nobody = cluster.client(3, signature_version=UNSIGNED)
    assert answer(nobody.get_object, Bucket="registry", Key="later") == (403, "true")
    assert answer(reader.get_object, Bucket="locks", Key="key") == (503, None)
    assert answer(reader.copy_object, Bucket="registry", Key="copy", CopySource="registry/key") == (503, None)
    assert answer(writer.get_object, Bucket="registry", Key="key") == (200, None)
    cluster.kill(3)
    cluster.start(3, wait=False)
    wait_until("it answers after a restart", lambda: cluster.covey(3, "local-reads", "show").returncode == 0)
    served(reader.head_bucket, Bucket="registry")
    reads_are_stale()

    cluster.heal()
    wait_until("its answers are exact", lambda: answer(reader.get_object, Bucket="registry", Key="key") == (200, None))
    assert body(reader, "registry", "key") == b"new"
    succeeds(cluster, "bucket", "stale-reads", "registry", "off")
    assert served(reader.get_object, Bucket="registry", Key="key")["Body"].read() == b"new"
    cut_off(cluster, 3)
    assert answer(reader.get_object, Bucket="registry", Key="key") == (503, None)


def test_stale_reads_are_refused_where_they_mean_nothing(cluster):
    succeeds(cluster, "bucket", "create", "cameras", "--key", cluster.env["AWS_ACCESS_KEY_ID"], "--consistency", "available")
    for arguments, said in ((("cameras", "on"), "can already read it"), (("nowhere", "on"), "no such bucket"), (("cameras", "yes"), "yes")):
        done = cluster.covey(1, "bucket", "stale-reads", *arguments)
        assert done.returncode != 0
        assert said in done.stderr


@pytest.fixture
def earlier_release(request):
    yield from running(request, LocalCluster("local-reads-old"), covey=built(named("0a131fa")["commit"]))


@pytest.mark.long
def test_nothing_is_switched_on_beside_an_earlier_release(earlier_release):
    cluster = earlier_release
    served(cluster.client(1).create_bucket, Bucket="mixed")
    cluster.kill(1)
    cluster.program = None  # for the commands
    cluster.start(1, covey=BINARY)
    for command in (("local-reads", "on"), ("bucket", "stale-reads", "mixed", "on")):
        wait_until("it is refused", lambda command=command: "upgrade them" in cluster.covey(1, *command).stderr)
    for k in cluster.nodes:
        served(cluster.client(k).put_object, Bucket="mixed", Key=str(k), Body=b"x")
        for through in cluster.nodes:
            assert cluster.client(through).list_objects_v2(Bucket="mixed")["KeyCount"] == k

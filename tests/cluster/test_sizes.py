"""What buckets hold is what a full listing shows, whatever was done to them and to the nodes; quotas keep to it."""
import collections
import itertools
import json
import random
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from local import LONG, LocalCluster, noise, running, shown, wait_until
from plain import PlainClient, Upload
from process import OwnNode

pytestmark = pytest.mark.long
OPERATIONS = 10_000 * LONG
CLIENTS = 8
KEYS = 700
SIZES = [0, 5, 900, 4096, 4097, 30_000]
WEIGHTS = [1, 6, 4, 2, 2, 1]
PART = bytes(5 << 20)


@pytest.fixture(scope="module")
def file_cluster(request):
    yield from running(request, LocalCluster("sizes"))


def counted(cluster, k, bucket):
    """Objects, bytes and unfinished uploads as a node says; None while it says that it is not sure."""
    told = shown(cluster, k, "bucket", "show", bucket)
    return (told["objects"], told["bytes"], told["unfinished_uploads"]) if told["exact"] else None


def listed(cluster, k, bucket):
    client = cluster.client(k)
    objects = [one["Size"] for page in client.get_paginator("list_objects_v2").paginate(Bucket=bucket)
               for one in page.get("Contents", [])]
    uploads = [one for page in client.get_paginator("list_multipart_uploads").paginate(Bucket=bucket)
               for one in page.get("Uploads", [])]
    return len(objects), sum(objects), len(uploads)


def operate(client, buckets, rng):
    """One random operation. Whether it was answered: what it did does not matter, but what is there at the end."""
    bucket, key = rng.choice(buckets), f"{rng.randrange(KEYS):04}"
    what = rng.random()
    if what < 0.6:
        return client.request("PUT", bucket, key, bytes(rng.choices(SIZES, WEIGHTS)[0])).status
    if what < 0.85:
        return client.request("DELETE", bucket, key).status
    if what < 0.95:
        source = f"/{rng.choice(buckets)}/{rng.randrange(KEYS):04}"
        return client.request("PUT", bucket, key, headers=[("x-amz-copy-source", source)]).status
    upload = client.upload_parts(bucket, key, [bytes(rng.randrange(20_000))])
    if not isinstance(upload, Upload):
        return upload.status
    if what < 0.975:
        client.complete(bucket, key, upload)
    elif what < 0.997:
        client.request("DELETE", bucket, key, query=[("uploadId", upload.name)])
    return 200


def test_sizes_are_what_a_listing_shows(cluster):
    buckets = ["sizes-a", "sizes-b", "sizes-c"]
    for bucket in buckets:
        wait_until("a bucket can be made", lambda b=bucket: cluster.client(1).create_bucket(Bucket=b))
    done = collections.Counter()
    members = list(cluster.nodes)

    def work(number):
        rng, client = random.Random(number), PlainClient(cluster, members[number % len(members)], timeout=20)
        while done.total() < OPERATIONS:
            if operate(client, buckets, rng):
                done[number] += 1
            else:
                time.sleep(0.1)  # the node is dead
        client.close()

    def reached(share):
        wait_until(f"{share:.0%} of the operations", lambda: done.total() > share * OPERATIONS, seconds=600)

    began = time.monotonic()
    with ThreadPoolExecutor(CLIENTS) as pool:
        jobs = [pool.submit(work, number) for number in range(CLIENTS)]
        reached(0.2)
        cluster.kill(2)
        reached(0.3)
        cluster.start(2)
        cluster.add()  # the layout changes
        reached(0.6)
        cluster.kill(1, 3)
        cluster.start_together([1, 3])
        for job in jobs:
            job.result()
    print(f"{OPERATIONS} operations in {time.monotonic() - began:.0f} s")
    wait_until("the new node is a member and nothing moves", lambda: [
        node["name"] for node in cluster.status(1)["nodes"] if node["role"] == "member"].count("node4") and
        not cluster.status(1)["layout"]["changing"])
    cluster.wait_healthy()

    # A write that was never answered may still take effect when the replicas compare. So each try lists again.
    def figures():
        """Pairs of what is counted and what is listed."""
        pairs = {(bucket, k): (counted(cluster, k, bucket), listed(cluster, k, bucket))
                 for bucket, k in itertools.product(buckets, cluster.nodes)}
        everything = [pairs[bucket, 1][1] for bucket in buckets]
        assert all(objects > 0 for objects, _, _ in everything)
        owner, = [user for user in shown(cluster, 1, "user", "list")
                  if cluster.env["AWS_ACCESS_KEY_ID"] in user["access_keys"]]
        pairs["owner"] = (owner["objects"], owner["bytes"]), (sum(n for n, _, _ in everything), sum(size for _, size, _ in everything))
        return pairs

    def agree():
        wrong = {what: pair for what, pair in figures().items() if pair[0] != pair[1]}
        if wrong:
            print("counted and listed:", wrong)
        return not wrong

    wait_until("every count is what a listing shows", agree, pause=2)


def refused(call):
    with pytest.raises(ClientError) as error:
        call()
    said = error.value.response
    assert (said["ResponseMetadata"]["HTTPStatusCode"], said["Error"]["Code"]) == (403, "QuotaExceeded")
    return said["Error"]["Message"]


def test_quota_of_a_bucket(cluster, bucket):
    clients = [cluster.client(k) for k in (1, 2, 3)]

    def put(k, key, size):
        return clients[k - 1].put_object(Bucket=bucket, Key=key, Body=bytes(size))

    def refuses(k, call):
        """What other nodes let in just now a node may not know yet, until it looks."""
        shown(cluster, k, "bucket", "show", bucket)
        return refused(call)

    assert shown(cluster, 1, "bucket", "quota", bucket, "--bytes", "1M", "--objects", "4")["quota"] == {
        "bytes": 1 << 20, "objects": 4}
    put(1, "a", 600_000)
    said = refuses(2, lambda: put(2, "b", 600_000))
    assert bucket in said and "1048576 bytes" in said and "600000" in said
    assert cluster.covey(3, "status").returncode == 0
    # What adds nothing works: the same again, less, a deletion; and then there is room at once.
    put(2, "a", 600_000)
    put(3, "a", 500_000)
    put(3, "b", 500_000)
    refuses(1, lambda: put(1, "a", 600_000))
    refuses(2, lambda: clients[1].copy_object(Bucket=bucket, Key="c", CopySource=f"{bucket}/a"))
    full = wait_until("it is a problem", lambda: cluster.problems(2).get("quota-nearly-used"), seconds=90)
    assert full["bucket"] == bucket and full["severity"] == "warning"
    clients[0].delete_object(Bucket=bucket, Key="b")
    put(2, "b", 500_000)
    # As many objects as allowed.
    put(1, "c", 1)
    put(2, "d", 1)
    assert "4 objects" in refuses(3, lambda: put(3, "e", 0))
    put(3, "d", 0)
    # More, and then none.
    shown(cluster, 2, "bucket", "quota", bucket, "--bytes", "none", "--objects", "5")
    put(1, "e", 2_000_000)
    refuses(1, lambda: put(1, "f", 1))
    assert shown(cluster, 3, "bucket", "quota", bucket, "--none")["quota"] == {"bytes": None, "objects": None}
    put(1, "f", 2_000_000)


def test_what_is_written_over_counts_in_a_bucket_with_versions(cluster, bucket):
    client = cluster.client(1)
    client.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    shown(cluster, 1, "bucket", "quota", bucket, "--bytes", "1M")

    def put():
        return client.put_object(Bucket=bucket, Key="k", Body=bytes(300_000))["VersionId"]

    versions = [put() for _ in range(3)]
    refused(put)
    client.delete_object(Bucket=bucket, Key="k")  # the marker frees nothing
    refused(put)
    client.delete_object(Bucket=bucket, Key="k", VersionId=versions[0])
    put()
    refused(put)
    wait_until("they are counted", lambda: counted(cluster, 2, bucket) == (1, 900_000, 0))


def test_quota_counts_an_upload_of_parts_when_it_is_completed(cluster, bucket):
    shown(cluster, 1, "bucket", "quota", bucket, "--bytes", "8M")
    client = cluster.client(2)
    upload = {"Bucket": bucket, "Key": "large"}
    upload["UploadId"] = client.create_multipart_upload(**upload)["UploadId"]
    parts = [{"PartNumber": n, "ETag": client.upload_part(**upload, PartNumber=n, Body=PART)["ETag"]} for n in (1, 2)]
    refused(lambda: client.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts}))
    # The upload is still there.
    client.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts[:1]})
    upload["Key"] = "more"
    upload["UploadId"] = client.create_multipart_upload(**{k: upload[k] for k in ("Bucket", "Key")})["UploadId"]
    refused(lambda: client.upload_part(**upload, PartNumber=1, Body=PART))


def test_quota_of_a_user(cluster):
    made = shown(cluster, 1, "key", "create", "--name", "alice")
    clients = [cluster.client_of(made["access_key"], made["secret_key"], k) for k in (1, 2, 3)]
    for name in ("alices-1", "alices-2"):
        clients[0].create_bucket(Bucket=name)
    user = shown(cluster, 2, "user", "quota", "alice", "--bytes", "1M")
    assert (user["buckets"], user["quota"]) == (2, {"bytes": 1 << 20, "objects": None})
    clients[1].put_object(Bucket="alices-1", Key="k", Body=bytes(700_000))
    shown(cluster, 3, "user", "list")  # it looks
    assert "owner" in refused(lambda: clients[2].put_object(Bucket="alices-2", Key="k", Body=bytes(700_000)))
    clients[2].put_object(Bucket="alices-2", Key="k", Body=bytes(300_000))
    user = shown(cluster, 3, "user", "show", "alice")
    assert (user["objects"], user["bytes"], user["quota_used_percent"]) == (2, 1_000_000, 95)
    shown(cluster, 3, "user", "quota", "alice", "--none")
    clients[2].put_object(Bucket="alices-2", Key="k", Body=bytes(700_000))


def test_small_objects_are_shown_as_used(tmp_path):
    with OwnNode(tmp_path) as node:  # no space of other tests comes back there meanwhile
        node.start()

        def used():
            return json.loads(node.covey("status", "--json").stdout)["nodes"][0]["used_bytes"]

        before, client = used(), node.client(node.new_key("someone"))
        client.create_bucket(Bucket="small")
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda n: client.put_object(Bucket="small", Key=str(n), Body=noise(4096)), range(1000)))
        wait_until("they are used space", lambda: used() >= before + 1000 * 4096)


def test_a_figure_that_lacks_something_says_so(cluster, bucket):
    cluster.client(1).put_object(Bucket=bucket, Key="k", Body=b"four")
    wait_until("it is counted", lambda: counted(cluster, 3, bucket) == (1, 4, 0))
    cluster.kill(2)
    began = time.monotonic()
    told = shown(cluster, 1, "bucket", "show", bucket)  # the others know
    assert (told["objects"], told["bytes"]) == (1, 4)
    cluster.kill(3)
    done = cluster.covey(1, "bucket", "show", bucket, "--json")
    print(f"answered after {time.monotonic() - began:.1f} s")
    assert done.returncode != 0 or not json.loads(done.stdout)["exact"]

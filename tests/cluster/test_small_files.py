"""Bulk uploads while nodes die, and `covey find`."""
import hashlib
import itertools
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from archives import put_archive, tar_of
from local import LocalCluster, running, served, wait_until
from process import BINARY
from release import built, named


def find(cluster, *arguments, k=1):
    done = cluster.covey(k, "find", *arguments, "--json")
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def test_acknowledged_archives_survive_a_killed_node(cluster, bucket):
    acknowledged, stop = [], threading.Event()

    def send(k, client):
        for number in itertools.count():
            files = {f"{k}/{number}/{n}": f"{k} {number} {n};".encode() * 8 * n for n in range(100)}
            try:
                put_archive(client, bucket, tar_of(files))
                acknowledged.append(files)
            except (BotoCoreError, ClientError):
                stop.wait(0.2)
            if stop.is_set():
                return

    with ThreadPoolExecutor() as pool:
        senders = [pool.submit(send, k, cluster.client(k)) for k in cluster.nodes]
        try:
            wait_until("each node acknowledges archives", lambda: len({min(files)[0] for files in acknowledged}) == 3)
            cluster.kill(1)
            before = len(acknowledged)
            wait_until("the others continue", lambda: len(acknowledged) > before + 3)
        finally:
            stop.set()
    assert [sender.exception() for sender in senders] == [None] * 3
    etags, client = {one["key"]: one["etag"] for one in find(cluster, bucket, k=2)}, cluster.client(3)
    for files in acknowledged:
        assert [etags.get(key) for key in files] == [hashlib.md5(data).hexdigest() for data in files.values()]
        for key in list(files)[::11]:
            assert served(client.get_object, Bucket=bucket, Key=key)["Body"].read() == files[key]
    cluster.heal()


def test_entries_are_logged_and_count_for_quotas(cluster, bucket):
    put_archive(cluster.client(1), bucket, tar_of({"a": b"1"}))
    said = cluster.covey(2, "who", f"{bucket}/").stdout
    assert f"wrote {bucket}/a, from an archive" in said and "bulk.tar" not in said
    assert cluster.covey(1, "bucket", "quota", bucket, "--bytes", "1000").returncode == 0
    with pytest.raises(ClientError, match=r"(?i)quota.*entry large; 1 object stored"):
        put_archive(cluster.client(1), bucket, tar_of({"small": b"1", "large": bytes(2000)}))


def test_find_filters_and_agrees_with_head(cluster, bucket):
    s3 = cluster.client(2)
    first, second, third = "v/a/1.npy", "v/b/ä.npy", 'w\x1b"\n.txt'
    s3.put_object(Bucket=bucket, Key=first, Body=bytes(10), Metadata={"model": "v2.1", "note": 'a="b"'}, Tagging="set=train")
    s3.put_object(Bucket=bucket, Key=second, Body=bytes(5000), Metadata={"model": "v2.10"}, StorageClass="STANDARD_IA")
    s3.put_object(Bucket=bucket, Key=third, ContentType="text/plain", Tagging="set=test")
    for options, keys in {
        "--meta model=v2.1 --newer 48h": [first], "--meta X-Amz-Meta-Model=v2*": [first, second], '--meta model --meta note=a="b"': [first],
        "--meta content-type=text/*": [third], "--tag set": [first, third], "--tag set=test": [third], "--tag model": [],
        "--name ?.npy": [first, second], "--path v/b*": [second], "--larger 10": [second], "--smaller 10": [third],
        "--class STANDARD": [first, third], "--older 1h": [], "--newer 2999-01-01": [], "--older 2999-01-01": [first, second, third],
    }.items():
        assert [one["key"] for one in find(cluster, bucket, *options.split())] == keys, options
    for one in find(cluster, bucket):
        head = s3.head_object(Bucket=bucket, Key=one["key"])
        assert (one["size"], f'"{one["etag"]}"', one["modified"][:19], one["metadata"], one["storage_class"]) == (
            head["ContentLength"], head["ETag"], head["LastModified"].isoformat()[:19], head["Metadata"], head.get("StorageClass", "STANDARD"))
        assert one["tags"] == {tag["Key"]: tag["Value"] for tag in s3.get_object_tagging(Bucket=bucket, Key=one["key"])["TagSet"]}
    assert cluster.covey(1, "find", f"s3://{bucket}/w").stdout == f'{bucket}/w?"?.txt\n'
    assert cluster.covey(1, "find", f"{bucket}/w", "--print0").stdout == f"{bucket}/{third}\0"


def test_find_takes_the_units_of_mc(cluster, bucket):
    sizes = [999, 1001, 1025, 1_000_001]
    put_archive(cluster.client(1), bucket, tar_of({f"{size:07}": bytes(size) for size in sizes}))
    for larger, smallest in {"1k": 1001, "1kb": 1001, "1Kb": 1001, "1K": 1025, "1ki": 1025, "1kib": 1025, "0.5 mb": 1_000_001, "1m": 1_000_001,
                             "1M": None, "1p": None, "1000b": 1001}.items():
        assert min((one["size"] for one in find(cluster, bucket, "--larger", larger)), default=None) == smallest, larger
    for age, is_recent in {"7d10h": True, "1w": True, "1y": True, "1ms1h": True, "1.5h30m": True, "0": False, "0w1ms": False}.items():
        assert [bool(find(cluster, bucket, option, age)) for option in ("--newer", "--older")] == [is_recent, not is_recent], age
    for options in ("--larger 1,5GB", "--larger 1kk", "--larger 1k1", "--larger 99e", "--newer 7d10", "--newer 1.2.3h", "--newer 1fortnight"):
        assert cluster.covey(1, "find", bucket, *options.split()).returncode == 2, options


def test_find_decodes_metadata(cluster, bucket):
    values = {"b": "=?UTF-8?B?S8O2bG4=?=", "latin": "=?iso-8859-1?q?K=F6ln?=", "q": "=?UTF-8?Q?K=C3=B6ln?=", "split": "=?utf-8?Q?K=C3=B6?= =?UTF-8?B?bG4=?=",
              "within": "in =?UTF-8?Q?K=C3=B6ln_am?= Rhein", "wrong": "=?UTF-8?Q?K=C?= =?UTF-8?B?!?= =?"}
    for key, value in values.items():
        cluster.client(1).put_object(Bucket=bucket, Key=key, Metadata={"city": value})
    for pattern, keys in {"Köln": ["b", "latin", "q", "split"], "in K?ln am Rhein": ["within"], values["q"]: ["q"], "*!*": ["wrong"]}.items():
        assert [one["key"] for one in find(cluster, bucket, "--meta", f"city={pattern}")] == keys, pattern


def test_find_continues_over_pages_and_sums(cluster, bucket):
    s3 = cluster.client(1, timeout=120)
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    files = {f"{folder}{n:03}": b"12" for folder in ("a/", "a/x/", "a/z", "b/x/y/") for n in range(300)}
    for run in "12":
        put_archive(s3, bucket, tar_of(files), run=run, fills_pages="x" * 1500)
    assert [one["key"] for one in find(cluster, bucket)] == list(files)
    s3.delete_object(Bucket=bucket, Key="a/000")
    versions = find(cluster, bucket, "--versions")
    assert [(one["key"], one["metadata"].get("run")) for one in versions] == [("a/000", None), *itertools.product(files, "21")]
    assert [(one["latest"], one["delete_marker"]) for one in versions[:4]] == [(True, True), (False, False), (False, False), (True, False)]
    assert [(one["prefix"], one["objects"]) for one in find(cluster, bucket, "--sum", "--depth", "2")] == [
        ("a/x/", 300), ("a/", 899), ("b/x/", 300), ("b/", 300), ("", 1199)]
    assert find(cluster, f"{bucket}/a/", "--sum", "--depth", "0", "--versions") == [{"prefix": "a/", "objects": 1800, "size": 3600}]
    assert find(cluster, bucket, "--sum", "--meta", "run=1") == [{"prefix": "", "objects": 0, "size": 0}]


def test_find_fails_instead_of_finding_nothing(cluster, bucket):
    for options in ("--newer soon", "--larger big", "--meta =x", "--class COLD", "--name a/b", "--depth 2"):
        done = cluster.covey(1, "find", bucket, *options.split())
        assert done.returncode != 0 and options.split()[0] in done.stderr, done
    assert cluster.covey(1, "find", "no-such-bucket").returncode == 2
    cluster.kill(2, 3)
    done = cluster.covey(1, "find", bucket, "--sum", timeout=120)
    assert (done.returncode, done.stdout) == (1, "")
    cluster.heal()


@pytest.fixture
def old_node(request):
    yield from running(request, LocalCluster("bulk-old", nodes=1), covey=built(named("a058018")["commit"]))


@pytest.mark.long
def test_an_earlier_release_gets_no_archives_and_keeps_those_it_stored(old_node, tmp_path):
    tar = tar_of({"inner": b"1"})
    old_node.client(1).create_bucket(Bucket="files")
    put_archive(old_node.client(1), "files", tar)
    (tmp_path / "small").write_bytes(b"1")
    assert old_node.covey(1, "import", "folder", str(tmp_path), "--bucket", "files").returncode == 0
    old_node.kill(1)
    old_node.start(1, covey=BINARY)
    assert [one["key"] for one in find(old_node, "files")] == ["bulk.tar", "small"]
    assert [one["size"] for one in find(old_node, "files", "--meta", "snowball-auto-extract")] == [len(tar)]

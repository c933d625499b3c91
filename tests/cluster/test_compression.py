"""Compression as operators see it: the setting, both sizes, and clusters of earlier releases. tests/s3 has the clients' view."""
import random

import pytest
from archives import put_archive, tar_of
from local import served, shown, unwrapped, wait_until
from process import BINARY
from release import built, named
from test_old_data import upload_parts
from text_files import text_file

BODY = text_file("JSON lines", 6 << 20)


def sizes(cluster, bucket, objects):
    """The size of the bucket for clients and after compression, once it has that many objects."""
    def counted():
        usage = shown(cluster, 1, "bucket", "show", bucket)
        return usage["objects"] == objects and (usage["bytes"], usage["compressed_bytes"])

    return wait_until("all objects are counted", counted)


def used_bytes(cluster):
    return sum(cluster.metrics(k)["block_used_bytes"] for k in cluster.nodes)


def upload_in_parts(client, bucket, body):
    at, parts = upload_parts(lambda operation, **request: getattr(client, operation)(**request), bucket, "k", [body[:-2000], body[-2000:]])
    client.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})


UPLOADS = {
    "small": lambda client, bucket, body: client.put_object(Bucket=bucket, Key="k", Body=body),
    "single": lambda client, bucket, body: client.put_object(Bucket=bucket, Key="k", Body=body),
    "multipart": upload_in_parts,
    "bulk": lambda client, bucket, body: put_archive(client, bucket, tar_of({"k": body})),
}


@pytest.mark.parametrize("how", UPLOADS)
def test_every_kind_of_upload_is_compressed(cluster, bucket, how):
    body = BODY[:4000] if how == "small" else BODY
    before = cluster.metrics(2)["block_used_bytes"]
    UPLOADS[how](cluster.client(1), bucket, body)
    size, compressed = sizes(cluster, bucket, 1)
    assert size == len(body) and compressed < size / 3
    for k in cluster.nodes:
        assert cluster.client(k).get_object(Bucket=bucket, Key="k")["Body"].read() == body
    wait_until("node 2 has its copy", lambda: cluster.metrics(2)["block_used_bytes"] - before >= compressed)
    assert cluster.metrics(2)["block_used_bytes"] - before < compressed * 1.01 + 4096


def test_the_setting_applies_to_new_objects(cluster, bucket):
    client = cluster.client(1)  # the other nodes notice a change a little later
    client.put_object(Bucket=bucket, Key="before", Body=BODY)
    _, compressed = sizes(cluster, bucket, 1)
    assert "compression of new objects: off" in cluster.covey(1, "bucket", "compression", bucket, "off").stdout
    client.put_object(Bucket=bucket, Key="after", Body=BODY)
    assert sizes(cluster, bucket, 2) == (2 * len(BODY), compressed + len(BODY))
    assert client.get_object(Bucket=bucket, Key="before")["Body"].read() == BODY
    client.delete_object(Bucket=bucket, Key="before")
    assert sizes(cluster, bucket, 1) == (len(BODY), len(BODY))
    for arguments, message in ((("nowhere", "on"), "no such bucket"), ((bucket, "zstd"), "zstd")):
        done = cluster.covey(1, "bucket", "compression", *arguments)
        assert done.returncode != 0 and message in done.stderr


def test_status_and_metrics_show_both_sizes_and_quotas_count_the_clients_bytes(cluster, bucket):
    shown(cluster, 1, "bucket", "quota", bucket, "--bytes", str(len(BODY) * 3 // 2))
    client = cluster.client(1)
    client.put_object(Bucket=bucket, Key="k", Body=BODY)
    size, compressed = sizes(cluster, bucket, 1)
    with pytest.raises(client.exceptions.ClientError, match="quota"):
        client.put_object(Bucket=bucket, Key="second", Body=BODY)
    assert f"6.0 MiB ({compressed / 1024:.1f} KiB after compression)" in cluster.covey(1, "bucket", "show", bucket).stdout
    wait_until("status shows both", lambda: "after compression)" in unwrapped(cluster.covey(1, "status").stdout))
    lines = {f'covey_bucket_{name}_bytes{{bucket="{bucket}"}} {value}' for name, value in (("size", size), ("compressed", compressed))}
    wait_until("the metrics show both", lambda: lines <= set(cluster.metrics_text(1).splitlines()), pause=1)


def test_the_cluster_file_sets_it_and_otherwise_leaves_it(cluster, tmp_path):
    def apply(fields):
        (tmp_path / "cluster.toml").write_text(f'[user.app]\n[bucket.declared]\nowner = "app"\n{fields}')
        shown(cluster, 1, "apply", str(tmp_path / "cluster.toml"))
        return shown(cluster, 1, "bucket", "show", "declared")["compression"]

    assert [apply(fields) for fields in ("compression = false", "", "compression = true", "")] == [False, False, True, True]


@pytest.mark.extended
def test_erasure_coding_uses_the_compressed_bytes(cluster, bucket):
    # Blocks of very different sizes share a stripe.
    body = b"".join(BODY[:1_500_000] + random.Random(n).randbytes(2_000_000) for n in range(6))
    before = used_bytes(cluster)
    shown(cluster, 1, "class", "set", "STANDARD_IA", "--coded")
    cluster.client(1).put_object(Bucket=bucket, Key="k", Body=body, StorageClass="STANDARD_IA")
    _, compressed = sizes(cluster, bucket, 1)
    assert compressed < 0.85 * len(body)
    wait_until("it is coded", lambda: used_bytes(cluster) - before < 1.9 * compressed)
    for dead in cluster.nodes:
        cluster.kill(dead)
        client = cluster.client(dead % 3 + 1)
        assert served(client.get_object, Bucket=bucket, Key="k")["Body"].read() == body
        assert client.get_object(Bucket=bucket, Key="k", Range="bytes=7000000-7000099")["Body"].read() == body[7_000_000:7_000_100]
        cluster.heal()


@pytest.mark.long
def test_nothing_is_compressed_beside_an_earlier_release(new_cluster):
    cluster = new_cluster("compression-old").up(built(named("cae779d")["commit"]))
    cluster.kill(1)
    cluster.program = None  # for the commands
    cluster.start(1, covey=BINARY)
    served(cluster.client(1).create_bucket, Bucket="mixed")
    assert "upgrade them" in cluster.covey(1, "bucket", "compression", "mixed", "on").stderr
    served(cluster.client(1).put_object, Bucket="mixed", Key="k", Body=BODY)
    assert sizes(cluster, "mixed", 1) == (len(BODY), len(BODY))
    assert cluster.client(2).get_object(Bucket="mixed", Key="k")["Body"].read() == BODY

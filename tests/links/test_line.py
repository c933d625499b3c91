"""The line itself: pauses, hours, bandwidth, TLS, and what a link says when it cannot be made."""
import datetime
import os
import socket
import time

import pytest

from local import wait_until
from process import OwnNode, certificate
from sites import MIB, Patient, become_equal, has, new_name, objects, versions


def stays_here(edge, core, bucket, link):
    """A new object waits. The nodes hear of a change of the link one by one, so it may take some tries."""
    def waits():
        key = new_name("key")
        edge.s3.put_object(Bucket=bucket, Key=key, Body=b"waits")
        time.sleep(2)
        return not has(core.s3, bucket, key) and edge.report(link)["waiting"] > 0 and key

    return wait_until("an object stays here", waits)


def test_a_paused_link_sends_nothing(edge, core):
    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket)
    edge.link("pause", link)
    key = stays_here(edge, core, bucket, link)
    edge.link("resume", link)
    wait_until("it arrives", lambda: has(core.s3, bucket, key))


@pytest.mark.long
def test_a_link_keeps_to_its_hours(edge, core):
    def hours(begin, end):
        return "-".join(f"{datetime.datetime.now() + datetime.timedelta(hours=h):%H:%M}" for h in (begin, end))

    bucket = edge.bucket()
    link = edge.add(core.endpoint(1), core.accept(bucket), bucket, "--hours", hours(3, 5))
    key = stays_here(edge, core, bucket, link)
    edge.link("set", link, "--hours", hours(-2, 2))
    wait_until("it arrives", lambda: has(core.s3, bucket, key))


@pytest.mark.long
@pytest.mark.parametrize("plain", [False, True])
def test_all_nodes_together_keep_to_the_bandwidth(edge, core, plain):
    bucket, count = edge.bucket(), 48
    for i in range(count):
        edge.s3.put_object(Bucket=bucket, Key=f"key-{i}", Body=os.urandom(250_000))
    key = core.accept(bucket)
    began = time.monotonic()
    edge.add(core.endpoint(1), core.key if plain else key, bucket, "--bandwidth", "8Mbit", *(["--plain"] if plain else []))
    wait_until("all arrive", lambda: core.s3.list_objects_v2(Bucket=bucket)["KeyCount"] == count)
    assert time.monotonic() - began > 9  # of 12 s; the nodes need a moment to share the line


def test_https_needs_a_trusted_certificate(edge, tmp_path):
    (cert, key), (other, _) = certificate(tmp_path, "core"), certificate(tmp_path, "other")
    with OwnNode(tmp_path / "node", tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as node:
        owner = node.start().new_key("owner")
        there = Patient(node.client(owner, "https", verify=str(cert)))
        url, access = f"https://localhost:{node.port('s3')}", {"access_key": owner[0], "secret_key": owner[1]}
        bucket = edge.bucket()
        for name in (bucket, "plain"):
            there.create_bucket(Bucket=name)
            there.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        assert "not trusted" in edge.refusal_to_add(url, access, bucket)
        assert "not trusted" in edge.refusal_to_add(url, access, bucket, "--ca", str(other))
        edge.add(url, access, bucket, "--ca", str(cert))
        edge.add(url, access, f"{bucket}=plain", "--ca", str(cert), "--plain")
        for size in (1, 100_000, 9 * MIB):
            edge.s3.put_object(Bucket=bucket, Key=f"size-{size}", Body=os.urandom(size), ContentType="image/png")
        become_equal(lambda: versions(edge.s3, bucket), lambda: versions(there, bucket))
        become_equal(lambda: objects(edge.s3, bucket), lambda: objects(there, "plain"))


@pytest.mark.parametrize("plain", [False, True])
def test_an_object_under_a_key_of_its_client_is_named(edge, core, plain):
    bucket = edge.bucket()
    key = core.accept(bucket)
    link = edge.add(core.endpoint(1), core.key if plain else key, bucket, *(["--plain"] if plain else []))
    edge.s3.put_object(Bucket=bucket, Key="sealed", Body=b"1", SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
    edge.s3.put_object(Bucket=bucket, Key="open", Body=b"2")
    wait_until("the other one arrives", lambda: has(core.s3, bucket, "open"))
    edge.link("resync", link)  # meets it a second time
    (failed,) = edge.catch_up(link, failed=1)["some_failed"]
    assert failed["key"] == "sealed" and "SSE-C" in failed["error"]
    edge.link("forget", link, "--yes")
    edge.catch_up(link)


def test_a_link_that_cannot_work_is_refused_with_the_reason(edge, core):
    bucket = edge.bucket()
    key, url = core.accept(bucket), core.endpoint(1)
    assert "secret key" in edge.refusal_to_add(url, key | {"secret_key": "not-the-right-one"}, bucket)
    assert "access key" in edge.refusal_to_add(url, key | {"access_key": "NOBODY"}, bucket)
    assert "NoSuchBucket" in edge.refusal_to_add(url, key, f"{bucket}=missing")
    assert "AccessDenied" in edge.refusal_to_add(url, key, f"{bucket}={core.bucket()}")
    assert "TLS" in edge.refusal_to_add(url.replace("http:", "https:"), key, bucket)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert "cannot connect to" in edge.refusal_to_add(f"http://127.0.0.1:{closed.getsockname()[1]}", key, bucket)

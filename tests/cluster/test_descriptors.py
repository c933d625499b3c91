"""A node under a low limit on file descriptors, and one that has none left."""
import contextlib
import json
import os
import resource
import shutil
import socket

import pytest
from botocore.exceptions import ClientError
from local import noise, served, status_of, wait_until
from process import OwnNode

LIMIT = 256
SEGMENT = noise(64 << 20)
OPEN_SEGMENTS = LIMIT // 16


@pytest.fixture
def node(tmp_path):
    with OwnNode(tmp_path / "node") as made:
        made.wrapper = ["prlimit", f"--nofile={LIMIT // 2}:{LIMIT}"]
        made.s3 = made.start().client(made.new_key("me"))
        made.s3.create_bucket(Bucket="data")
        yield made
    shutil.rmtree(made.dir)


def descriptors(node):
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


def problems(node):
    return {one["kind"] for one in json.loads(node.covey("status", "--json").stdout)["problems"]}


@pytest.mark.parametrize("gib", [pytest.param(2, marks=pytest.mark.long), pytest.param(40, marks=pytest.mark.slow)])
def test_descriptors_do_not_grow_with_the_data(node, gib):
    counts = []
    for number in range(16 * gib):
        served(node.s3.put_object, Bucket="data", Key=str(number), Body=SEGMENT)
        counts.append(descriptors(node))
    steady = counts[OPEN_SEGMENTS:]
    print(f"{gib} GiB: {counts[0]} descriptors at first, then {min(steady)} to {max(steady)}")
    assert max(steady) - min(steady) <= 8, counts  # background jobs open a few files briefly
    assert node.s3.get_object(Bucket="data", Key="0")["Body"].read() == SEGMENT


def test_connections_leave_descriptors_for_the_store(node):
    assert resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE) == (LIMIT, LIMIT)
    assert "too-many-open-files" not in problems(node)
    with contextlib.ExitStack() as stack:
        for port in map(node.port, ("admin", "s3")):
            idle = [stack.enter_context(socket.create_connection(("127.0.0.1", port), 60)) for _ in range(LIMIT)]
            assert idle[-1].recv(12) == b"HTTP/1.1 503"
        node.s3.put_object(Bucket="data", Key="k", Body=SEGMENT)  # on the connection that it has
        assert "too-many-open-files" in problems(node)
        assert node.covey("status").returncode == 1


def test_no_free_descriptor_is_overload_and_no_disk_failure(node):
    node.s3.put_object(Bucket="data", Key="before", Body=SEGMENT[1 << 21:])
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, LIMIT))
    with pytest.raises(ClientError) as refused:
        for number in range(100):  # until the next segment is needed
            node.s3.put_object(Bucket="data", Key=str(number), Body=noise(100_000))
    assert status_of(refused.value) == 503
    wait_until("the log reports it", lambda: "running out of file descriptors" in node.log())
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (LIMIT, LIMIT))
    served(node.s3.put_object, Bucket="data", Key="after", Body=noise(5 << 20))
    assert node.s3.get_object(Bucket="data", Key="before")["Body"].read() == SEGMENT[1 << 21:]
    assert "missing" not in node.log() and "disk-missing" not in problems(node)

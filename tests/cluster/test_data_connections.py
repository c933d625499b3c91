"""What somebody on the line between two nodes sees of a block (docs/internals/adr/0031-data-connections.md)."""
import contextlib
import json
import os
import pathlib
import re

import pytest

from local import served, wait_until
from process import OwnNode
from tap import tapped

pytestmark = pytest.mark.extended

TRIES = 10  # a data connection that may open has done so after a few blocks


class Pair:
    """Two nodes. The first takes the requests, and the line to the second is tapped."""

    def __init__(self, stack, folder, first_settings, second_settings):
        self.first = stack.enter_context(OwnNode(folder / "first", name="first", broadcast="false", **first_settings)).start()
        join = ("join", json.loads(self.first.covey("invite", "--json").stdout)["token"])
        self.second = stack.enter_context(OwnNode(folder / "second", made=join, name="second", zone='"far"', broadcast="false", **second_settings))
        self.tap = tapped(stack, self.second)
        self.s3 = self.first.client(self.first.new_key("me"))
        self.second.start()
        served(self.s3.create_bucket, Bucket="pets")
        wait_until("both are members", self.is_settled)

    def is_settled(self):
        status = json.loads(self.first.covey("status", "--json").stdout)
        return status["healthy"] and not status["layout"]["changing"] and [node["role"] for node in status["nodes"]] == ["member"] * 2

    def block_shows(self):
        """Puts an object, and tells whether its block has crossed the line as it lies on the disk."""
        name, body = f"secret-{os.urandom(8).hex()}", os.urandom(20_000)
        served(self.s3.put_object, Bucket="pets", Key=name, Body=body)
        assert served(self.s3.get_object, Bucket="pets", Key=name)["Body"].read() == body
        assert not self.tap.shows(name.encode()) and not self.tap.shows(body[:32])
        for segment in pathlib.Path(self.second.dir).rglob("*.seg"):
            stored = segment.read_bytes()
            if (record := stored.find(name.encode())) >= 0:
                return self.tap.shows(stored[record + 1000:][:32])
        raise AssertionError("the second node has no copy")

    def counted_bytes(self):
        return int(re.search(r"^covey_data_connection_bytes_total (\d+)$", self.first.get("/metrics")[2], re.MULTILINE)[1])


@pytest.fixture
def stack():
    with contextlib.ExitStack() as one:
        yield one


def test_a_sealed_block_needs_no_tls_unless_a_thief_may_have_its_key(stack, tmp_path):
    pair = Pair(stack, tmp_path, {}, {})
    wait_until("a block crosses as it is", pair.block_shows)
    assert pair.counted_bytes() >= 20_000

    assert pair.first.covey("secret", "rotate").returncode == 0
    wait_until("the rotation is done", lambda: pair.first.covey("secret", "status").returncode == 0)
    assert not any(pair.block_shows() for _ in range(TRIES))
    assert pair.first.covey("kms", "rotate", "aws/sse-s3").returncode == 0
    wait_until("a block under the new key crosses as it is", pair.block_shows)


@pytest.mark.parametrize("first, second", [({"encryption": '"off"'}, {}), ({}, {"tls_for_blocks": "true"})])
def test_settings_keep_blocks_in_tls(stack, tmp_path, first, second):
    pair = Pair(stack, tmp_path, first, second)
    assert not any(pair.block_shows() for _ in range(TRIES))
    assert pair.counted_bytes() == 0

"""Copies of a single node's folders, as from a cloned card or virtual machine."""
import contextlib
import json
import os
import shutil

import pytest
from local import served, wait_until
from process import ENDS_WITHIN_S, OwnNode, set_lines

EXIT_CLONE = 4


@pytest.fixture
def original(tmp_path):
    with OwnNode(tmp_path / "original", name="pi1") as node:
        node.key = node.start().new_key("me")
        yield node


@pytest.fixture
def clone(original, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        def make(name, **settings):
            node = stack.enter_context(OwnNode(tmp_path_factory.mktemp("clone"), name=name, **settings))
            original.stop()
            shutil.copytree(original.dir, node.dir, ignore=shutil.ignore_patterns("covey.toml", "log"), dirs_exist_ok=True)
            original.start()
            return node

        yield make


def status(node):
    return json.loads(node.covey("status", "--json").stdout)


def seeds(node):
    return f"[{node.listen('gossip')}]"


def join(node, inviter):
    return node.covey("join", json.loads(inviter.covey("invite", "--json").stdout)["token"], "--yes")


def wait_for_members(node, names):
    wait_until(f"the members are {names}", lambda: [one["name"] for one in status(node)["nodes"] if one["member"]] == names)


def test_a_renamed_clone_does_not_start_and_joins_as_advised(original, clone):
    s3 = original.client(original.key)
    s3.create_bucket(Bucket="photos")
    s3.put_object(Bucket="photos", Key="k", Body=b"kept")
    copy = clone("pi2", seeds=seeds(original))
    assert copy.launch().process.wait(ENDS_WITHIN_S) == EXIT_CLONE and "clone of pi1" in copy.log()
    refused = join(copy, original)
    assert refused.returncode == 1 and "is a clone" in refused.stderr and "photos" in refused.stderr
    for folder in ("meta", "data"):
        os.rename(f"{copy.dir}/{folder}", f"{copy.dir}/{folder}.old")
    joined = join(copy, original)
    assert joined.returncode == 0, joined.stderr
    wait_for_members(copy.start(), ["pi1", "pi2"])
    assert served(copy.client(original.key).get_object, Bucket="photos", Key="k")["Body"].read() == b"kept"


def test_a_running_clone_without_buckets_joins_under_a_new_id(original, clone):
    copy = clone("pi1").start()
    assert "nothing to do" in join(original, original).stdout
    joined = join(copy, original)
    assert joined.returncode == 0 and "cloned data directory" in joined.stderr, joined
    wait_for_members(original, ["pi1", "pi1-2"])


@pytest.mark.long
def test_clones_that_already_run_apart_are_not_healthy(original, clone):
    same_name, renamed = clone("pi1", seeds=seeds(original)), clone("pi3")
    same_name.start()
    renamed.start()
    set_lines(renamed.config, seeds=seeds(original))
    assert renamed.covey("reload").returncode == 0
    for node in (original, same_name, renamed):
        wait_until("it names its clone", lambda: "one is a clone" in status(node)["summary"])
        assert not status(node)["healthy"]
    same_name.stop()
    renamed.stop()
    wait_until("the original is healthy", lambda: status(original)["healthy"])


def test_a_node_that_is_its_own_seed_is_no_clone(original):
    original.stop()
    set_lines(original.config, seeds=f'["localhost:{original.port("gossip")}"]', advertise='"127.0.0.2"')
    original.start()
    wait_until("it is healthy", lambda: status(original)["healthy"])
    assert "clone of" not in original.log()

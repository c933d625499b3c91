"""A single node has the only copy of the secret, and says so until a backup is confirmed."""
import json
import shutil
from pathlib import Path

import pytest
from local import unwrapped, wait_until
from process import OwnNode, covey

SETTINGS = {"disk_warning": 100, "broadcast": "false"}


@pytest.fixture
def node(tmp_path):
    with OwnNode(tmp_path / "first", **SETTINGS) as made:
        yield made.start()


def reminds(node):
    problems = json.loads(node.covey("status", "--json").stdout)["problems"]
    return [one["severity"] for one in problems if one["kind"] == "secret-not-backed-up"] == ["note"]


def test_init_asks_for_a_copy(tmp_path):
    assert "back up the cluster secret" in covey("init", "--dir", tmp_path).stdout


def test_the_reminder_lasts_until_a_correct_copy_is_confirmed(node, tmp_path):
    wait_until("it reminds", lambda: reminds(node))
    status = node.covey("status")
    assert status.returncode == 0 and "covey secret confirm" in unwrapped(status.stdout)
    findings = json.loads(node.covey("doctor", "--json").stdout)["findings"]
    assert [one["verdict"] for one in findings if "covey secret confirm" in one["mend"]] == ["warning"]

    secret = node.covey("secret", "show").stdout
    (tmp_path / "copy").write_text(secret)
    assert "same file system" in node.covey("secret", "confirm", tmp_path / "copy").stderr
    for wrong in ("", secret[:40], "0" * 64):
        assert node.covey("secret", "confirm", stdin=wrong).returncode != 0
    assert reminds(node)

    assert node.covey("secret", "confirm", "/dev/stdin", stdin=secret).returncode == 0
    wait_until("the reminder ends", lambda: not reminds(node))
    node.stop()
    assert not reminds(node.start())
    assert "covey secret confirm" not in unwrapped(node.covey("doctor", "--verbose").stdout)

    assert node.covey("secret", "rotate").returncode == 0
    wait_until("the copy is outdated", lambda: reminds(node))
    assert node.covey("secret", "confirm", stdin=secret).returncode != 0


def test_a_second_node_ends_the_reminder(node, tmp_path):
    wait_until("it reminds", lambda: reminds(node))
    token = json.loads(node.covey("invite", "--json").stdout)["token"]
    with OwnNode(tmp_path / "second", made=("join", token), name="second", **SETTINGS) as second:
        second.start()
        wait_until("the reminder ends", lambda: not reminds(node) and not reminds(second))


def test_the_copy_and_the_data_disk_restore_the_store(node):
    key, body = node.new_key("me"), bytes(range(256)) * 1000
    node.client(key).create_bucket(Bucket="photos")
    node.client(key).put_object(Bucket="photos", Key="cat", Body=body)
    copy = node.covey("secret", "show").stdout
    node.process.kill()
    node.process.wait()
    shutil.rmtree(Path(node.dir, "meta"))
    secret = Path(node.dir, "secret")
    secret.unlink()
    assert node.covey("meta", "rebuild", "--cluster").returncode != 0
    secret.touch(0o600)
    secret.write_text(copy)
    assert node.covey("meta", "rebuild", "--cluster").returncode == 0
    assert node.start().client(key).get_object(Bucket="photos", Key="cat")["Body"].read() == body

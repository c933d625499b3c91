"""Keys with a policy, an expiry and a description; keys and users that are disabled."""

import json
import time

import pytest
import release
from botocore.exceptions import ClientError
from folder_node import FolderNode
from local import LocalCluster, running, wait_until
from process import BINARY, covey


@pytest.fixture
def node(tmp_path):
    with FolderNode(tmp_path / "data") as made:
        made.start("--bucket", "photos", "--bucket", "other")
        for bucket in ("photos", "other"):
            made.client().put_object(Bucket=bucket, Key="a")
        yield made


def new_key(node, *options):
    made = json.loads(node.covey("key", "create", "--json", *options))
    return made["access_key"], made["secret_key"]


def works(call, bucket="photos"):
    try:
        return bool(call(Bucket=bucket, Key="a"))
    except ClientError as e:
        assert e.response["ResponseMetadata"]["HTTPStatusCode"] in (400, 403)
        return False


@pytest.mark.parametrize("whose", [("--name", "viewer"), ("--user", "admin")])
def test_a_key_for_one_application(node, whose):
    key = new_key(node, *whose, "--policy", "readonly", "--bucket", "photos", "--expires", "90d", "--description", "The gallery")
    s3 = node.client(*key)
    assert works(s3.get_object) and not works(s3.put_object) and not works(s3.get_object, "other")
    shown = node.covey("key", "show", key[0])
    assert "The gallery" in shown and "arn:aws:s3:::photos/*" in shown
    told = json.loads(node.covey("key", "show", key[0], "--json"))
    assert told["expires_ms"] / 1000 == pytest.approx(time.time() + 90 * 86400, abs=3600)
    for action, allowed in [("s3:GetObject", True), ("s3:PutObject", False)]:
        explained = covey("--config", node.folder, "access", "explain", "--json", "--key", key[0], action, "photos/a")
        assert json.loads(explained.stdout)["allowed"] is allowed


def test_a_limited_key_gets_no_more_through_iam_or_sts(node):
    key = new_key(node, "--user", "admin", "--policy", "readonly", "--bucket", "photos")
    with pytest.raises(ClientError, match="AccessDenied"):
        node.client(*key, service="iam").create_access_key()
    try:
        given = node.client(*key, service="sts").get_session_token()["Credentials"]
    except ClientError as e:
        assert "AccessDenied" in str(e)
    else:
        s3 = node.client(given["AccessKeyId"], given["SecretAccessKey"], aws_session_token=given["SessionToken"])
        assert not works(s3.put_object)


def test_a_key_expires(node):
    key = new_key(node, "--user", "admin", "--expires", "2s")
    wait_until("it has expired", lambda: not works(node.client(*key).get_object))
    assert json.loads(node.covey("key", "show", key[0], "--json"))["state"] == "expired"


def test_keys_and_users_are_disabled_and_enabled(node):
    key = new_key(node, "--name", "app", "--bucket", "photos")
    s3 = node.client(*key)
    for kind, name, state in [("key", key[0], "disabled"), ("user", "app", "user-disabled")]:
        node.covey(kind, "disable", name)
        assert not works(s3.get_object)
        assert json.loads(node.covey("key", "show", key[0], "--json"))["state"] == state
        node.covey(kind, "enable", name)
        assert works(s3.get_object) and not works(s3.get_object, "other")


@pytest.mark.parametrize("options", [("--expires", "2020-01-01"), ("--expires", "soon"), ("--policy", "reedonly"),
                                     ("--policy", "admin", "--bucket", "photos"), ("--bucket", "photos/*"),
                                     ("--policy", ""), ("--expires", ""), ("--bucket", "")])
def test_wrong_limits_make_no_key(node, options):
    assert covey("--config", node.folder, "key", "create", "--name", "app", *options).returncode != 0
    assert len(json.loads(node.covey("key", "list", "--json"))) == 1


@pytest.mark.long
def test_nothing_that_the_last_release_would_ignore_is_made_beside_it(request, tmp_path):
    (tmp_path / "cluster.toml").write_text("[user.app]\n")
    for mixed in running(request, LocalCluster("key-limits"), release.built(release.named("0a131fa")["commit"])):
        mixed.kill(1)
        mixed.start(1, covey=BINARY)
        mixed.wait_healthy()
        for command in ["key create --name app --policy readonly", f"key disable {mixed.env['AWS_ACCESS_KEY_ID']}",
                        "sso set --issuer https://id.example.org --client-id a --group a=readonly",
                        "bucket restore photos --to 1m --yes", f"apply {tmp_path}/cluster.toml"]:
            done = mixed.covey(1, *command.split())
            assert done.returncode == 1 and "upgrade them" in done.stderr, command

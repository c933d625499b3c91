"""Revoked access ends on every node, and for every session that derives from it."""
import json
import time

import pytest
from botocore.exceptions import ClientError
from folder_node import FolderNode
from local import local_netns, status_of, wait_until
from process import covey

from lab import ACCESS_KEY, Lab


def works(s3):
    try:
        return bool(s3.list_objects_v2(Bucket="photos"))
    except ClientError as e:
        if status_of(e) != 403:
            raise
        return False


def policy(**statement):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]})


@pytest.fixture
def node(tmp_path):
    with FolderNode(tmp_path / "data") as made:
        iam = made.start("--bucket", "photos").client(service="iam")
        made.role = iam.create_role(RoleName="job", AssumeRolePolicyDocument=policy(Principal="*", Action="sts:AssumeRole"))["Role"]["Arn"]
        iam.put_role_policy(RoleName="job", PolicyName="all", PolicyDocument=policy(Action="s3:*", Resource="*"))
        yield made


def assume(node, credentials):
    given = node.client(service="sts", **credentials).assume_role(RoleArn=node.role, RoleSessionName="run")["Credentials"]
    return {"access_key": given["AccessKeyId"], "secret_key": given["SecretAccessKey"], "aws_session_token": given["SessionToken"]}


@pytest.mark.parametrize("command", ["user disable alice", "user end-sessions alice", "key disable {}", "key delete {}"])
def test_role_sessions_end_with_the_user_or_key_that_began_them(node, command):
    key = json.loads(node.covey("key", "create", "--name", "alice", "--json"))
    direct = assume(node, {name: key[name] for name in ("access_key", "secret_key")})
    chained, of_root = assume(node, direct), assume(node, {})
    clients = [node.client(**one) for one in (direct, chained, of_root)]
    assert all(map(works, clients))
    node.covey(*command.format(key["access_key"]).split())
    assert list(map(works, clients)) == [False, False, True]
    with pytest.raises(ClientError):
        assume(node, direct)


def test_a_root_key_that_is_created_again_does_not_revive_its_sessions(node):
    session = node.client(**assume(node, {}))
    node.covey("key", "delete", "me", "--yes")
    node.stop()
    assert works(node.start().client()) and not works(session)


def test_rotation_lists_what_to_replace_and_all_sessions_can_be_ended(node):
    session = node.client(**assume(node, {}))
    rotated = covey("--config", node.folder, "secret", "rotate")
    assert rotated.returncode == 0 and "all access keys" in rotated.stderr and "covey secret end-sessions" in rotated.stderr
    assert works(session)
    node.covey("secret", "end-sessions")
    assert not works(session) and works(node.client(**assume(node, {})))


class LabWithGateway(Lab):
    """One member, and a gateway at a distant site."""

    def configure(self, site, **settings):
        self.shape(0)
        super().configure(site, role="gateway" if site else "data", **settings)

    def wait_healthy(self):
        def has_gateway(status):
            return status["healthy"] and status["layout"]["version"] > 1 and not status["layout"]["changing"]
        self.wait("the gateway has joined", lambda: all(has_gateway(self.status(site)) for site in self.sites))


@pytest.mark.long
def test_a_disconnected_gateway_is_named_and_gets_the_change(tmp_path):
    def pending():
        return [one["node"] for one in lab.status(0)["problems"] if one["kind"] == "access-change-pending"]

    if trouble := local_netns.missing():
        pytest.skip(trouble)
    with LabWithGateway(sites=2) as lab, lab.inside(1):
        s3 = lab.client()
        wait_until("the key works at the gateway", lambda: works(s3) and not pending())
        lab.shape(0, loss=1)
        done = lab.covey(0, "key", "disable", ACCESS_KEY, check=True)
        assert "has not yet reached box1" in done.stderr and pending() == ["box1"]
        (tmp_path / "cluster.toml").write_text("prune = true\n[bucket.photos]\n")
        assert "has not yet reached box1" in lab.covey(0, "apply", str(tmp_path / "cluster.toml"), check=True).stderr
        time.sleep(3)
        lab.shape(0)
        began = time.monotonic()
        wait_until("the change has arrived", lambda: not pending())
        print(f"the gateway had the change {time.monotonic() - began:.1f} s after its link returned")
        assert not works(s3)

"""A node that joins by invitation answers clients as its cluster does."""
import json
import subprocess
import tomllib
from pathlib import Path

import pytest
import release
from folder_node import ROOT, FolderNode
from local import served
from process import BINARY, OwnNode

DEFAULTS = {"any_region": True, "ignore_acls": True, "any_role": True, "cors_origins": ["*"]}


@pytest.fixture
def first(tmp_path):
    with FolderNode(tmp_path / "first") as made:
        yield made


def invitation(first, program=BINARY, **env):
    first.start("--bucket", "photos", command=(program, "server"), env=ROOT | env)
    return json.loads(first.covey("invite", "--json"))["token"]


def settings(folder):
    return tomllib.loads(Path(folder, "covey.toml").read_text())


def test_a_new_node(first, tmp_path):
    with OwnNode(tmp_path / "second", made=("join", invitation(first, MINIO_REGION="attic")), broadcast="false") as second:
        assert settings(second.dir).items() >= (DEFAULTS | {"region": "attic"}).items()
        s3 = second.start().client(list(ROOT.values()))
        served(lambda: s3.put_object(Bucket="photos", Key="k", ACL="public-read"))
        assert len(served(lambda: s3.get_object_acl(Bucket="photos", Key="k"))["Grants"]) == 1


@pytest.mark.parametrize("running", [False, True])
def test_a_node_that_was_set_up_keeps_only_what_it_sets_itself(first, tmp_path, running):
    with OwnNode(tmp_path / "second", any_role="false", broadcast="false") as second:
        if running:
            second.start()
        done = second.covey("join", invitation(first), "--yes")
        assert done.returncode == 0, done.stderr
        assert settings(second.dir).items() >= (DEFAULTS | {"any_role": False}).items()


def test_a_setting_that_does_not_fit_is_named(first, tmp_path):
    token = invitation(first, MINIO_API_CORS_ALLOW_ORIGIN=",".join(f"https://app{n}.example.net" for n in range(50)))
    with OwnNode(tmp_path / "second", made=("join", token)) as second:
        assert settings(second.dir)["ignore_acls"] and "cors_origins" not in settings(second.dir)
    first.stop()
    assert "cannot inherit `cors_origins`" in first.said()


@pytest.mark.long
@pytest.mark.parametrize("old_invites", [False, True])
def test_joining_works_with_the_release(first, tmp_path, old_invites):
    old = release.built(release.named("a058018")["commit"])
    inviter, guest = (old, BINARY) if old_invites else (BINARY, old)
    subprocess.run([guest, "join", invitation(first, inviter), "--dir", tmp_path / "second", "--name", "second"], check=True)
    assert settings(tmp_path / "second")["seeds"] and not set(DEFAULTS) & set(settings(tmp_path / "second"))

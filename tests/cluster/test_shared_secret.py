"""COVEY_CLUSTER_SECRET as a read-only file that the operator changes."""
import contextlib
import json
import pathlib

import pytest
import release
from folder_node import ROOT, FolderNode
from local import served, wait_until
from process import BINARY, covey

FIRST, SECOND = "1" * 64, "2" * 64


class MountingNode(FolderNode):
    def __init__(self, folder, secret, seed=None):
        super().__init__(folder)
        self.mount = pathlib.Path(f"{folder}.mounted")
        self.mount.write_text(secret)
        pathlib.Path(f"{self.mount}.new").mkdir()  # so that even root cannot replace the file
        self.gossip = f"127.0.0.1:{self.port + 101}"
        settings = f'gossip_listen = "{self.gossip}"\nrpc_listen = "127.0.0.1:{self.port + 201}"\nbroadcast = false'
        self.env = ROOT | {"COVEY_NAME": folder.name, "COVEY_CLUSTER_SECRET": str(self.mount), "COVEY_SETTINGS": settings}
        self.env |= {"COVEY_SEEDS": seed.gossip} if seed else {"COVEY_BUCKET": "photos"}

    def launch(self, binary=BINARY):
        return super().launch(env=self.env, command=(binary, "serve"))

    def secret(self):
        """During a rotation it has further lines."""
        return pathlib.Path(self.folder, "secret").read_text().strip()

    def status(self):
        return json.loads(covey("--config", self.folder, "status", "--json").stdout or "{}")

    def warning(self):
        return "".join(one["what"] for one in self.status()["problems"] if one["kind"] == "shared-secret")

    def has_members(self, count):
        now = self.status()
        return now.get("healthy") and not now["layout"]["changing"] and sum(one["member"] for one in now["nodes"]) == count


def test_an_invalid_secret_is_refused_until_it_is_corrected(tmp_path):
    with MountingNode(tmp_path / "node", "a password") as node:
        status, said = node.refused()
        assert status != 0 and str(node.mount) in said and "a password" not in said
        node.mount.write_text(FIRST)
        assert node.start().secret() == FIRST


@pytest.mark.long
def test_a_node_with_a_wrong_secret_joins_when_it_is_corrected(tmp_path):
    with MountingNode(tmp_path / "first", FIRST) as first, MountingNode(tmp_path / "second", SECOND, first) as second:
        first.start()
        second.launch()
        wait_until("it waits", lambda: "not serving yet" in second.said())
        second.mount.write_text(FIRST)
        wait_until("it has joined", lambda: second.has_members(2))
        served(second.client().put_object, Bucket="photos", Key="k")


@pytest.mark.long
def test_a_cluster_rotates_to_a_new_secret_and_never_back(tmp_path):
    with contextlib.ExitStack() as stack:
        first = stack.enter_context(MountingNode(tmp_path / "node1", FIRST)).start()
        second, third = (stack.enter_context(MountingNode(tmp_path / f"node{k}", FIRST, first)).start() for k in (2, 3))
        wait_until("there are three members", lambda: all(node.has_members(3) for node in (first, second, third)))
        served(first.client().put_object, Bucket="photos", Key="k", Body=b"kept", ServerSideEncryption="AES256")
        third.stop()
        first.mount.write_text(SECOND)
        wait_until("the rotation has begun", lambda: SECOND in second.secret())
        first.covey("secret", "rotate", "--force")
        wait_until("the mount that lags is reported", lambda: "is outdated" in second.warning())
        second.mount.write_text("a password")
        wait_until("the invalid one is reported", lambda: "hexadecimal" in second.warning())
        assert first.secret() == second.secret() == SECOND
        for node in (second, third):
            node.mount.write_text(SECOND)
        third.start()
        wait_until("the node that missed it is back", lambda: third.secret() == SECOND and third.has_members(3) and not third.warning())
        assert served(third.client().get_object, Bucket="photos", Key="k")["Body"].read() == b"kept"
        first.stop()
        first.mount.write_text(FIRST)
        wait_until("the replaced secret is reported", first.start().warning)
        assert first.secret() == SECOND


@pytest.mark.long
def test_the_copies_of_an_earlier_release(tmp_path):
    old = release.built(release.named("a058018")["commit"])
    with MountingNode(tmp_path / "invalid", "a password") as node:
        assert node.refused(binary=old)[0] != 0 and node.secret() == "a password"
        node.mount.write_text(FIRST)
        assert node.start().secret() == FIRST
    with MountingNode(tmp_path / "rotated", FIRST) as node:
        node.start(binary=old).covey("secret", "rotate")
        node.stop()
        rotated = node.secret()
        wait_until("the mount is reported", node.start().warning)
        assert node.secret() == rotated != FIRST
        node.mount.write_text(SECOND)
        wait_until("it has rotated", lambda: node.secret() == SECOND)
        node.stop()
        node.start(binary=old).client().head_bucket(Bucket="photos")

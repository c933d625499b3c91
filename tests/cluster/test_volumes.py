"""Nodes on the volumes that containers get."""
import subprocess
from pathlib import Path

import pytest
from folder_node import ROOT, FolderNode
from process import BINARY


@pytest.mark.parametrize("command", [("serve",), ("server",), ("serve", "--config")], ids=" ".join)
def test_a_node_restarts_after_kubernetes_has_applied_fs_group(tmp_path, command):
    with FolderNode(tmp_path / "data") as node:
        node.start("--bucket", "photos").client().put_object(Bucket="photos", Key="k", Body=b"kept")
        node.stop()
        subprocess.run(["chmod", "-R", "g+rwX", node.folder], check=True)
        node.start(command=(BINARY, *command), with_address=False)
        assert node.client().get_object(Bucket="photos", Key="k")["Body"].read() == b"kept"
        node.stop()
        secret = Path(node.folder, "secret")
        assert secret.stat().st_mode & 0o777 == 0o600
        secret.chmod(0o664)
        assert "is accessible by other users" in node.refused()[1]


def test_a_folder_without_sockets_and_hard_links(tmp_path):
    library = tmp_path / "shared_folder.so"
    subprocess.run(["cc", "-shared", "-fPIC", Path(__file__).with_name("shared_folder.c"), "-o", library], check=True)
    env = ROOT | {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    with FolderNode(tmp_path / "data") as node, FolderNode(tmp_path / "data") as second:
        node.start("--bucket", "photos", env=env).process.kill()
        node.process.wait()
        assert "photos" in node.start(env=env).covey("bucket", "list")
        socket = Path(Path(node.folder, "meta/admin.sock.path").read_text())
        assert socket.is_socket() and socket.parent.stat().st_mode & 0o077 == 0
        assert "already" in second.refused(env=env)[1]
        node.stop()
        assert not socket.exists()
        # The folder has moved to an ordinary file system.
        assert "photos" in node.start().covey("bucket", "list")

"""covey_cluster_file with what `covey export` writes. The nodes run in local folders: no machines are needed."""
import glob
import json
import os
import subprocess
from pathlib import Path

import pytest
from conftest import COLLECTION

from folder_node import FolderNode
from process import BINARY

pytestmark = pytest.mark.skipif(not os.path.exists(BINARY), reason="needs `deploy/build release node/covey`")


def apply_by_role(node: FolderNode, secrets: dict[str, str]) -> str:
    task = {"import_role": {"name": "covey", "tasks_from": "apply"}}
    Path("play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task],
                                             "vars": {"covey_cluster_file": "cluster.toml", "covey_cluster_secrets": secrets}}]))
    env = os.environ | {"ANSIBLE_ROLES_PATH": os.path.join(COLLECTION, "roles"), "COVEY_CONFIG": node.folder,
                        "PATH": os.path.dirname(BINARY) + os.pathsep + os.environ["PATH"]}
    done = subprocess.run(["ansible-playbook", "--diff", "-v", "play.yml"], env=env, stdin=subprocess.DEVNULL, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("path,in_inventory", [
    ("secrets", False),
    *(pytest.param(*case, marks=pytest.mark.long) for case in [("secrets", True), ("../covey-apply-outside", False), ("{}/all", True), ("{}/all", False)])])
def test_an_export_is_applied_with_its_secrets(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, path: str, in_inventory: bool) -> None:
    (tmp_path / "site").mkdir()
    monkeypatch.chdir(tmp_path / "site")
    folder, secrets = Path(path.format(tmp_path)), {}
    with FolderNode(tmp_path / "old") as old, FolderNode(tmp_path / "new") as new:
        key = json.loads(old.start("--bucket", "photos").covey("key", "create", "--name", "app", "--policy", "readonly", "--json"))
        Path("cluster.toml").write_text(old.covey("export", "--secrets", str(folder)))
        if in_inventory:
            secrets = {str(file): file.read_text() for file in folder.iterdir()}
            folder.rename(tmp_path / "moved")
        output = apply_by_role(new.start(), secrets)
        assert "changed=1" in output and key["secret_key"] not in output and not glob.glob("/run/covey-apply-*")
        assert new.client(key["access_key"], key["secret_key"]).list_objects_v2(Bucket="photos")["KeyCount"] == 0

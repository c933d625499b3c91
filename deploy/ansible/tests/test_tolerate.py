"""covey_tolerate. The nodes run in local folders: no machines are needed."""
import json
import os
import subprocess
from pathlib import Path

import pytest
from conftest import COLLECTION

from local import LocalCluster, wait_until
from process import BINARY

pytestmark = pytest.mark.skipif(not os.path.exists(BINARY), reason="needs `deploy/build release node/covey`")


def run_role(cluster: LocalCluster, folder: Path, tolerate: int) -> str:
    task = {"import_role": {"name": "covey", "tasks_from": "tolerate"}}
    play = folder / "play.yml"
    play.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task], "vars": {"covey_tolerate": tolerate}}]))
    env = os.environ | {"ANSIBLE_ROLES_PATH": os.path.join(COLLECTION, "roles"), "COVEY_CONFIG": os.path.join(cluster.dir, "node1", "covey.toml"),
                        "PATH": os.path.dirname(BINARY) + os.pathsep + os.environ["PATH"]}
    done = subprocess.run(["ansible-playbook", str(play)], env=env, stdin=subprocess.DEVNULL, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_tolerance_is_changed_once(tmp_path: Path) -> None:
    cluster = LocalCluster("ansible-tolerate", nodes=5)
    try:
        cluster.up()
        for tolerate, copies in ((2, 5), (1, 3)):
            assert "changed=1" in run_role(cluster, tmp_path, tolerate)
            assert "changed=0" in run_role(cluster, tmp_path, tolerate)
            wait_until(f"there are {copies} replicas", lambda: cluster.status(1)["layout"]["copies"] == copies)
    finally:
        cluster.down()

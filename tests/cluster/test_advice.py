"""Advice fits the situation, and works when it is followed."""
import json
import os
import re

from folder_node import FolderNode
from process import OwnNode, covey, set_lines


def test_unreadable_settings_ask_for_sudo(tmp_path):
    as_user = ("setpriv", "--bounding-set=-dac_override,-dac_read_search") if os.geteuid() == 0 else ()
    with OwnNode(tmp_path) as node:
        os.chmod(node.config, 0)
        for command in ("status", "doctor"):
            done = node.covey(command, wrapper=as_user)
            said = done.stdout + done.stderr
            assert done.returncode != 0 and "sudo" in said and "covey init" not in said, said
    assert "covey init" in covey("--config", tmp_path / "missing.toml", "status").stderr


def test_invite_on_loopback_says_what_to_change(tmp_path):
    with FolderNode(tmp_path / "data") as node:
        node.start()
        done = covey("--config", node.folder, "invite")
        assert "other machines cannot join" in done.stderr and "on this machine" in done.stdout
        node.stop()
        set_lines(f"{node.folder}/covey.toml", **dict(re.findall(r'(\w+_listen) = (".*?")', done.stderr)))
        node.start()
        assert "loopback" not in covey("--config", node.folder, "invite").stderr
        own, = json.loads(covey("--config", node.folder, "status", "--json").stdout)["nodes"]
        assert re.fullmatch(r".+:\d+", own["address"]) and not own["address"].startswith("0.0.0.0")

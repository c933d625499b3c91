"""The image's entry point accepts both a command of covey and a program."""
import os
import subprocess

import pytest
from local import TREE
from process import BINARY


@pytest.mark.parametrize(("command", "printed"), [
    (["serve", "--help"], "Usage: covey serve"),
    (["covey", "serve", "--help"], "Usage: covey serve"),
    (["join", "--help"], "Usage: covey join"),
    (["--config=/data", "status", "--help"], "Usage: covey status"),
    (["sh", "-c", "echo two  words"], "two words"),
    (["/bin/echo", "two  spaces"], "two  spaces"),
])
def test_a_command_reaches_its_program(tmp_path, command, printed):
    (tmp_path / "covey").symlink_to(os.path.abspath(BINARY))
    environment = {"PATH": f"{tmp_path}:{os.defpath}"}
    assert printed in subprocess.check_output([f"{TREE}/deploy/packaging/image-entrypoint", *command], env=environment, text=True)

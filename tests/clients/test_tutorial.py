"""Runs the `sh` blocks of docs/guide/tutorial.md as printed, in one shell. A `text` block is the output of the block before it."""
import os
import pathlib
import re
import shutil

import pytest

from local import take_ports
from process import BINARY
from rig import TREE, run

PAGE = pathlib.Path(TREE, "docs/guide/tutorial.md")
END_OF_BLOCK = "end-of-tutorial-block"


@pytest.fixture
def memory():
    """Replaces the fixture that starts the shared cluster: the tutorial starts its own."""


@pytest.fixture
def checkout(tmp_path):
    """A source tree that already has the binary under test. Its scripts for compiling and for system packages do nothing."""
    root = tmp_path / "covey"
    shutil.copytree(os.path.join(TREE, "deploy"), root / "deploy", symlinks=True)
    for script in ("build", "install-deps"):
        (root / "deploy" / script).write_text("#!/bin/sh\n")
    binary = root / "build/release/node/covey"
    binary.parent.mkdir(parents=True)
    binary.symlink_to(os.path.abspath(BINARY))
    yield root
    cluster = root / "build/quickstart"
    if (cluster / "cluster.json").exists():
        run([root / "deploy/local-cluster", "down", "--dir", cluster], os.environ)
    shutil.rmtree(root)  # the virtual environment is large


def test_the_tutorial_works_as_printed(checkout, home):
    for client in ("lancedb", "duckdb_extension_httpfs"):
        pytest.importorskip(client, reason=f"{client} is not installed on this machine")
    blocks = re.findall(r"^```(\w*)\n(.*?)^```$", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    assert {language for language, _ in blocks} == {"sh", "text"}
    script = "".join(f"{text}echo {END_OF_BLOCK}\n" for language, text in blocks if language == "sh")

    port, lock = take_ports()
    with lock:
        # DuckDB installs its extension in the home directory. pip keeps the caller's index and cache.
        env = {"XDG_CONFIG_HOME": os.path.expanduser("~/.config"), "XDG_CACHE_HOME": os.path.expanduser("~/.cache")}
        env |= {name: value for name, value in os.environ.items() if not name.startswith("COVEY")}
        env |= {"HOME": str(home), "COVEY_S3_PORT": str(port)}
        printed = run(["bash", "-euo", "pipefail", "-c", script], env, cwd=checkout).decode()

    outputs, output = iter(printed.split(f"{END_OF_BLOCK}\n")), None
    for language, text in blocks:
        if language == "sh":
            output = next(outputs)
        else:
            assert output == text

"""The release files under test. COVEY_ARCHIVE and COVEY_WHEEL name existing ones; otherwise they are made from build/release."""
import functools
import os
import subprocess
from pathlib import Path

import pytest

TREE = Path(__file__).resolve().parents[2]


@functools.cache
def built_files():
    return [TREE / line for line in subprocess.check_output([TREE / "deploy/package", "archive"], text=True).splitlines()]


@pytest.fixture(scope="session")
def wheel():
    return os.path.abspath(os.environ.get("COVEY_WHEEL") or built_files()[1])


@pytest.fixture(scope="session")
def bundle(tmp_path_factory):
    folder = tmp_path_factory.mktemp("bundle")
    subprocess.run(["tar", "-xf", os.environ.get("COVEY_ARCHIVE") or built_files()[0], "-C", folder], check=True)
    [unpacked] = folder.iterdir()
    return unpacked

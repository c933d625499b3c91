"""The programs of earlier releases, built beside this tree."""
import fcntl
import os
import subprocess
import time
import tomllib

import pytest

from local import TREE

with open(os.path.join(TREE, "tests", "cluster", "releases", "commits.toml"), "rb") as file:
    RELEASES = tomllib.load(file)["release"]
# Whose data the tests open. `tests/run old-data` sets the variable.
TRIED = RELEASES if os.environ.get("COVEY_ALL_RELEASES") else RELEASES[:1]
TIMED_OUT = 124  # the status of timeout(1)


def name_of(release):
    return release["commit"][:7]


def named(name):
    [release] = [one for one in RELEASES if name_of(one) == name]
    return release


def build_in_time(commit, folder):
    """A build takes up to half an hour, so it ends with the time of `tests/run --minutes`. The test is then left out (tests/deadline.py)."""
    until = os.environ.get("COVEY_TESTS_UNTIL")
    command = ["tests/cluster/build-release", commit, folder]
    if not until:
        subprocess.run(command, cwd=TREE, check=True)
        return
    done = subprocess.run(["timeout", str(max(1, int(float(until) - time.time()))), *command], cwd=TREE, check=False)
    if done.returncode == TIMED_OUT:
        pytest.skip("no time left")
    done.check_returncode()


def built(commit):
    """The path of that release's `covey`. A commit that this clone lacks is an error, not a reason to test less."""
    known = subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=TREE, capture_output=True, check=False)
    assert known.returncode == 0, f"the released commit {commit} is not in this clone; get it with: git fetch --unshallow"
    folder = os.path.join(TREE, "build", "releases", commit)
    binary = os.path.join(folder, "build", "release", "node", "covey")
    os.makedirs(folder, exist_ok=True)
    with open(folder + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests of several files may need it at once
        if not os.path.exists(binary):
            began = time.monotonic()
            print(f"building the release {commit[:7]} in {folder}", flush=True)
            build_in_time(commit, folder)
            print(f"the release {commit[:7]} is built after {time.monotonic() - began:.0f} s", flush=True)
    return binary

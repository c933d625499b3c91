"""The programs of earlier releases, built beside this tree."""
import fcntl
import os
import subprocess
import time
import tomllib

from local import TREE

with open(os.path.join(TREE, "tests", "cluster", "releases", "commits.toml"), "rb") as file:
    RELEASES = tomllib.load(file)["release"]
# Whose data the tests open. `tests/run old-data` sets the variable.
TRIED = RELEASES if os.environ.get("COVEY_ALL_RELEASES") else RELEASES[:1]


def name_of(release):
    return release["commit"][:7]


def named(name):
    [release] = [one for one in RELEASES if name_of(one) == name]
    return release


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
            subprocess.run(["tests/cluster/build-release", commit, folder], cwd=TREE, check=True)
            print(f"the release {commit[:7]} is built after {time.monotonic() - began:.0f} s", flush=True)
    return binary

"""The long suites of CI take turns (.ci/run)."""

import os
import subprocess
from pathlib import Path

from local import TREE


def ci_list(**environment):
    inherited = {name: value for name, value in os.environ.items() if name != "COVEY_CI_TURN"}
    command = [Path(TREE, ".ci", "run"), "--list", "all"]
    return subprocess.run(
        command, env=inherited | environment, capture_output=True, text=True, check=False
    )


def order(**environment):
    done = ci_list(**environment)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_each_turn_runs_the_same_suites_and_begins_with_its_own():
    usual = order(COVEY_CI_TURN="operator")
    fixed = usual.index("operator long")
    assert {"s3", "sim short", "sim extended", "cluster extended", "console short", "lint long"} <= set(usual[:fixed])
    for suite in usual[fixed:]:
        turned = order(COVEY_CI_TURN=suite.split()[0])
        assert turned[: fixed + 1] == [*usual[:fixed], suite]
        assert sorted(turned) == sorted(usual)


def test_commits_choose_every_turn(tmp_path):
    usual = order(COVEY_CI_TURN="operator")
    fixed = usual.index("operator long")
    turns = usual[fixed:]
    git = tmp_path / "git"
    git.write_text('#!/bin/sh\necho "$HASH"\n')
    git.chmod(0o755)
    path = f"{tmp_path}:{os.environ['PATH']}"
    hashes = [f"{0xFEDCBA00 + number:08x}{'0' * 32}" for number in range(len(turns))]
    assert {order(PATH=path, HASH=one)[fixed] for one in hashes} == set(turns)


def test_an_unknown_turn_is_refused():
    done = ci_list(COVEY_CI_TURN="s3")
    assert done.returncode == 2
    assert "monitoring brokers" in done.stderr

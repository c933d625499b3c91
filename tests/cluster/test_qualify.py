"""tests/qualify reports only what has run completely, and on which commit."""
import importlib.machinery
import os
import subprocess
import sys
import types

import pytest

from local import TREE

COMMIT = "git -c user.name=test -c user.email=test@localhost commit --quiet --allow-empty -m change"


@pytest.fixture
def qualify(tmp_path):
    module = types.ModuleType("qualify")
    module.__file__ = os.path.join(TREE, "tests", "qualify")
    importlib.machinery.SourceFileLoader("qualify", module.__file__).exec_module(module)
    subprocess.run(f"git init --quiet tree && cd tree && {COMMIT}", shell=True, cwd=tmp_path, check=True)
    module.TREE, module.RESULTS, module.steps = tmp_path / "tree", tmp_path / "results", {module.PACKAGE_STEP: "true"}
    module.all_steps = lambda: module.steps
    return module


@pytest.mark.parametrize(("command", "result"), [
    ("echo 3 passed, 0 failed", "passed"), ("false", "failed"),
    (f"echo 'def test(): __import__(\"pytest\").skip()' >../test_a.py; {sys.executable} -m pytest -rs ../test_a.py", "not run"),
    (f"source {TREE}/tests/common/report.sh; skipped+=(one); summary", "not run"),
    (f"source {TREE}/tests/common/report.sh; left_out+=(one); summary", "not run")])
def test_only_a_complete_step_passes(qualify, capsys, command, result):
    qualify.steps["suite"] = command
    assert qualify.main([]) == (result != "passed")
    assert f"| suite | {result} |" in capsys.readouterr().out


def test_a_step_is_repeated_only_on_a_new_commit_and_with_a_new_seed(qualify, tmp_path):
    qualify.steps["suite"] = "echo $COVEY_SEED >>../seeds"
    assert qualify.main([]) == qualify.main([]) == 0
    subprocess.run(COMMIT, shell=True, cwd=qualify.TREE, check=True)
    assert qualify.main(["--summary"]) == 1
    assert qualify.main([]) == 0
    first, second = (tmp_path / "seeds").read_text().split()
    assert first != second


@pytest.mark.parametrize("command", ["touch source", COMMIT])
def test_a_tree_that_changes_during_a_step_voids_it(qualify, command):
    qualify.steps["suite"] = command
    with pytest.raises(SystemExit):
        qualify.main([])
    assert qualify.recorded("suite")["result"] == "not run"


def test_nothing_runs_without_the_package(qualify):
    qualify.steps |= {qualify.PACKAGE_STEP: "false", "suite": "true"}
    assert qualify.main(["suite"]) == 1
    assert qualify.recorded("suite")["result"] == "not run"


@pytest.mark.parametrize(("changed", "builds"), [("README.md", 1), ("main.cpp", 2)])
def test_the_package_is_rebuilt_only_if_its_sources_change(qualify, tmp_path, changed, builds):
    qualify.steps[qualify.PACKAGE_STEP] = "echo >>../builds"
    assert qualify.main([]) == 0
    subprocess.run(f"touch {changed} && git add . && {COMMIT}", shell=True, cwd=qualify.TREE, check=True)
    assert qualify.main([]) == 0
    assert (tmp_path / "builds").read_text().count("\n") == builds

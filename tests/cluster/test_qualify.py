"""tests/qualify and tests/figures report only what has run completely, and on which commit."""
import importlib.machinery
import os
import subprocess
import sys
import types

import pytest

from local import TREE

COMMIT = "git -c user.name=test -c user.email=test@localhost commit --quiet --allow-empty -m change"


def load_script(name, directory):
    module = types.ModuleType(name)
    module.__file__ = os.path.join(TREE, "tests", name)
    importlib.machinery.SourceFileLoader(name, module.__file__).exec_module(module)
    module.TREE, module.RESULTS = directory / "tree", directory / "results"
    return module


@pytest.fixture
def qualify(tmp_path):
    module = load_script("qualify", tmp_path)
    subprocess.run(f"git init --quiet tree && cd tree && {COMMIT}", shell=True, cwd=tmp_path, check=True)
    module.steps = {module.PACKAGE_STEP: "true"}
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


@pytest.mark.parametrize("name", ["suite", "seeds-1"])
def test_a_step_that_crashed_is_repeated_with_its_seed(qualify, tmp_path, name):
    qualify.steps[name] = "echo $COVEY_SEED >>../seeds; echo 'replay: true --trace'; false"
    assert qualify.main([]) == qualify.main([]) == 1
    first, second = (tmp_path / "seeds").read_text().split()
    assert first == second


def test_replayed_seeds_do_not_qualify_the_new_commit(qualify, tmp_path, capsys):
    qualify.steps["seeds-1"] = "printf 'replay: %s --trace\\n' 'test -e ../fixed' true; echo '9 seeds, 2 bad;'; false"
    assert qualify.main([]) == qualify.main([]) == 1
    assert qualify.recorded("seeds-1")["result"] == "failed"
    before = qualify.clean_commit()
    (tmp_path / "fixed").touch()
    subprocess.run(COMMIT, shell=True, cwd=qualify.TREE, check=True)
    assert qualify.main([]) == 1
    assert f"| seeds-1 | passed | {before:.7}; failed seeds replayed on {qualify.clean_commit():.7} |" in capsys.readouterr().out


@pytest.mark.parametrize(("second", "figure"), [("echo 1 kills; echo 600 kills", "1,100"), ("echo 600 kills; false", "old"), ("true", "old")])
def test_figures_need_a_result_from_every_step(qualify, tmp_path, second, figure):
    qualify.steps |= {"first": "echo 500 kills", "second": second}
    qualify.main([])
    figures = load_script("figures", tmp_path)
    figures.BLOCKS = {"kills": ("page.md", lambda: figures.Logs("first", "second").total("kills"))}
    page, text = qualify.TREE / "page.md", "<!-- figures: kills -->\n\n{}\n\n<!-- end -->\ntext\n<!-- figures: other -->\n<!-- end -->\n"
    page.write_text(text.format("old"))
    assert figures.main([]) == (figure == "old")
    assert page.read_text() == text.format(figure)


def test_figures_add_up_logs_without_a_summary(qualify, tmp_path):
    qualify.steps |= {"first": "echo 500 operations; echo 600 operations", "second": "echo 7 operations"}
    qualify.main([])
    assert load_script("figures", tmp_path).Logs("first", "second").count("operations") == "1,107"


@pytest.mark.parametrize(("version", "machine", "is_published"), [("1.2.3", "one", True), ("1.2.4", "one", False), ("1.2.3", "other", False)])
def test_a_table_measures_one_release_on_one_machine(qualify, tmp_path, version, machine, is_published):
    for step, release, where in (("bench-one-node", "1.2.3", "one"), ("bench-latency", version, machine)):
        (qualify.TREE / "meson.build").write_text(f"project('covey',\n  version: '{release}',\n  meson_version: '>=1.0')\n")
        subprocess.run(f"git add . && {COMMIT}", shell=True, cwd=qualify.TREE, check=True)
        qualify.machine = lambda where=where: f"{where} processor"
        qualify.steps[step] = r"printf 'progress\n| load | Covey |\n|---|---|\n| GET | 1,234 |\n'"
        qualify.main([step])
    figures = load_script("figures", tmp_path)
    block = (lambda _, log: figures.printed_table(log), "one-node", "latency")
    if is_published:
        assert figures.measured(*block) == "| load | Covey |\n| --- | --- |\n| GET | 1,234 |\n\n*Release 1.2.3 on one processor.*"
    else:
        with pytest.raises(figures.NoFigures, match="different releases or machines"):
            figures.measured(*block)

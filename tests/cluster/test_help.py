"""The help of all commands, and what a wrong word leads to."""

import interface
import pytest
from process import covey

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def lines():
    return list(interface.commands())


def paths(lines):
    return [line.split()[2:] for line in lines if line.startswith("command ")]


def test_every_command_has_json(lines):
    groups = {tuple(path[:-1]) for path in paths(lines)}
    commands = [" ".join(path) for path in paths(lines) if tuple(path) not in groups]
    assert len(commands) > 100
    assert [one for one in commands if f"option covey {one} --json" not in lines] == []


def test_help_fits_a_terminal_but_for_its_examples(lines):
    for path in [[], *paths(lines)]:
        wide = [line for line in covey(*path, "--help").stdout.split("\nExample")[0].splitlines() if len(line) > 80]
        assert not wide, path


@pytest.mark.parametrize(("typed", "meant"), [
    ("key ls", "list"), ("bucket add photos", "create"), ("bucket rm photos", "delete"),
    ("node rm pi3", "remove"), ("status --jsno", "--json"), ("bucket restore photos --prefx a", "--prefix")])
def test_a_wrong_word_leads_to_the_right_one(typed, meant):
    done = covey(*typed.split())
    assert done.returncode == 2 and f"did you mean `{meant}`" in done.stderr

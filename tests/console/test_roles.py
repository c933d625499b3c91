"""An arbiter and a gateway on the page of the boxes."""
import shlex

import pytest
from browsing import expect
from process import OwnNode


def invited(tab, button):
    tab.click("Home", "Boxes")
    tab.main.get_by_text("A box without a share").click()
    tab.click(button)
    return shlex.split(tab.main.locator(".command code").inner_text())[1:-1]


@pytest.mark.long
def test_they_are_invited_and_shown(tab, tmp_path):
    with OwnNode(tmp_path / "gpu", made=[*invited(tab, "Invite a gateway"), "--cache", tmp_path / "cache", "1GB"], name="gpu") as gpu:
        gpu.start()
        expect(tab.row("gpu").first).to_contain_text("gateway", timeout=60_000)
        tab.click("May I unplug it?", within=tab.row("gpu"))
        tab.shows("Yes. gpu may be unplugged")
        tab.shows("Cache")
    tab.shows("gpu is off.")
    tab.check_looks("boxes-gateway")
    with OwnNode(tmp_path / "tiny", made=invited(tab, "Invite an arbiter"), name="tiny", capacity='"1GB"') as tiny:
        tiny.start()
        tab.click("May I unplug it?", within=tab.row("tiny"))
        tab.click("Let it join")
        tab.shows("objects are kept in 2 copies, not in 3")
        tab.click("Move data onto it")
        expect(tab.row("tiny").first).to_contain_text("arbiter", timeout=120_000)
        tab.shows("It is an arbiter. While a box with data is down, it has room for")
        tab.check_looks("boxes-arbiter")
        tab.click("May I unplug it?", within=tab.row("node2"))
        tab.shows("Older files have only one copy until then.")
        tab.click("Home")
        tab.shows("Your data is safe: every file is kept on 2 boxes")

"""An arbiter and a gateway on the page of the boxes."""
import shlex

import pytest
from browsing import expect
from process import OwnNode


def invited(tab, button):
    tab.click("Home", "Nodes")
    tab.main.get_by_text("Arbiters and gateways").click()
    tab.click(button)
    return shlex.split(tab.main.locator(".command code").inner_text())[1:-1]


@pytest.mark.long
def test_they_are_invited_and_shown(tab, tmp_path):
    with OwnNode(tmp_path / "gpu", made=[*invited(tab, "Invite a gateway"), "--cache", tmp_path / "cache", "1GB"], name="gpu") as gpu:
        gpu.start()
        expect(tab.row("gpu").first).to_contain_text("gateway", timeout=60_000)
        tab.click("Check before shutdown", within=tab.row("gpu"))
        tab.shows("gpu can be shut down safely")
        tab.shows("Cache")
    tab.shows("gpu is offline.")
    tab.check_looks("boxes-gateway")
    with OwnNode(tmp_path / "tiny", made=invited(tab, "Invite an arbiter"), name="tiny", capacity='"1GB"') as tiny:
        tiny.start()
        tab.click("Check before shutdown", within=tab.row("tiny"))
        tab.click("Add to cluster")
        tab.shows("objects would have 2 copies instead of 3")
        tab.click("Move data to this node")
        expect(tab.row("tiny").first).to_contain_text("arbiter", timeout=120_000)
        tab.shows("It is an arbiter. While a data node is down, it can store")
        tab.check_looks("boxes-arbiter")
        tab.click("Check before shutdown", within=tab.row("node2"))
        tab.shows("Existing files will have only one copy while it is offline.")
        tab.click("Home")
        tab.shows("Your data is safe: every file is stored on 2 nodes")

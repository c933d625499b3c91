"""Nodes join, leave and are replaced. This needs its own cluster, which cannot become healthy afterwards."""
import io
import shlex

import PIL.Image
import pytest
import zxingcpp
from browsing import expect
from local import wait_until
from process import OwnNode, set_lines


@pytest.mark.long
def test_a_box_joins_by_the_qr_code_and_leaves_and_another_is_replaced(cluster, tab, bucket, tmp_path):
    bucket.put("kept", bytes(1 << 20))
    tab.click("Nodes", "Invite a node")
    picture = PIL.Image.open(io.BytesIO(tab.page.locator(".qr").screenshot(caret="initial")))
    # A row of a QR code may by chance be a valid bar code, too.
    [code] = zxingcpp.read_barcodes(picture, formats=zxingcpp.BarcodeFormat.QRCode)
    command = tab.main.locator(".command code")
    expect(command).to_have_text(code.text)
    with OwnNode(tmp_path / "old", made=shlex.split(code.text)[1:3], name="attic", capacity='"10GiB"') as old:
        old.start()
        tab.shows("attic has joined")
        tab.check_looks("boxes-joined")
        tab.click("Check before shutdown", within=tab.row("attic"))
        tab.click("Drain attic")
        tab.shows("be moved between nodes")
        tab.check_looks("boxes-drain")
        tab.click("Remove from cluster")
        tab.shows("It holds no data that the cluster needs")
        tab.click("Home")
        expect(tab.section("Notices")).to_contain_text("attic is not a member")
        tab.click("Check before shutdown")
        tab.shows("attic can be shut down safely")
    assert [node["name"] for node in cluster.status(1)["nodes"] if node["member"]] == ["node1", "node2", "node3"]
    cluster.kill(3)
    tab.click("What to do", within=tab.row("node3"))
    tab.shows("node3 is not responding.")
    tab.click("Replace with a new node")
    expect(command).to_contain_text("--name node3 --zone zone3")
    wait_until("gossip gives the box up", lambda: all(cluster.status(k)["nodes"][-1]["state"] == "dead" for k in (1, 2)))
    with OwnNode(tmp_path / "new", made=shlex.split(command.inner_text())[1:3], name="node3", zone='"zone3"', capacity='"10GiB"') as new:
        set_lines(new.config, **{f"{what}_listen": f'"127.0.0.1:{cluster.port(3, what)}"' for what in ("gossip", "rpc")})
        new.start()
        tab.shows("node3 has joined")
        tab.click("Home")
        tab.shows("Your data is safe")
    assert bucket.get("kept") == bytes(1 << 20)

"""The first page and the page of the boxes, while boxes die, join and leave."""
import io
import shlex

import PIL.Image
import pytest
import zxingcpp
from browsing import expect
from local import wait_until
from process import OwnNode, set_lines


@pytest.fixture(autouse=True)
def healthy(cluster):
    cluster.heal()


def test_requests_of_other_boxes_are_traced(cluster, tab, carol, bucket):
    tab.click("Nodes", "Watch")

    def traced():
        cluster.client_of(*carol.key, 3).put_object(Bucket=bucket.name, Key="<b>traced", Body=b"")
        return tab.row(f"PutObject {bucket.name}/<b>traced").filter(has_text="node3").count()

    wait_until("the request is shown", traced, pause=0.5)
    tab.click("Stop watching")
    tab.check_looks("boxes-trace")


def test_the_network_is_drawn(tab, carol):
    tab.click("Nodes")
    tab.shows("All nodes reach each other directly.")
    expect(tab.main.locator("svg.network path.direct")).to_have_count(3)
    network = carol.api("network").json()
    first, second, third = network["pairs"]
    first["a"]["way"] = "reverse"
    second.update(path="none", a=second["a"] | {"failure": "<b>no answer"})
    third.update(path="relayed", relay="node1")
    tab.page.route("**/-/api/network", lambda route: route.fulfill(json=network))
    tab.click("Home", "Nodes")
    for text in ("Some nodes cannot reach each other", "direct, initiated by node2", "relayed by node1", "<b>no answer"):
        tab.shows(text)
    expect(tab.main.locator("svg.network path.relayed")).to_have_count(1)
    tab.check_looks("boxes-network")


def test_a_single_node_asks_for_a_backup_of_its_secret(new_tab, tmp_path):
    with OwnNode(tmp_path, broadcast="false") as node:
        set_lines(node.config, console_listen=node.listen("console"), gossip_listen=f'"127.0.0.1:{node.port("gossip") + 1}"')
        key = node.start().new_key("owner")
        assert node.covey("user", "policy", "put", "owner", "covey-admin").returncode == 0
        tab = new_tab(node.port("console")).sign_in(key)
        expect(tab.section("Notices")).to_contain_text("covey secret confirm")
        assert node.covey("secret", "confirm", stdin=node.covey("secret", "show").stdout).returncode == 0
        expect(tab.section("Notices")).not_to_contain_text("secret")


@pytest.mark.long
def test_the_pages_follow_as_one_box_after_the_other_dies(cluster, tab, bucket):
    tab.shows("Your data is safe: every file is stored on 3 nodes")
    expect(tab.main.locator("h1")).to_have_text(cluster.status(1)["summary"])
    tab.shows("Last hour")
    tab.click("node2")
    tab.shows("node2 can be shut down safely")
    tab.shows(f"{cluster.dir}/node2")
    tab.page.get_by_text("Jobs", exact=True).click()
    tab.shows("Verifying disks")
    tab.check_looks("boxes")
    cluster.kill(3)
    tab.shows("Do not shut down node2 now")
    expect(tab.page.locator(".strip")).to_contain_text("degraded")
    tab.check_looks("boxes-no")
    tab.click("Home")
    tab.shows("The other nodes are serving your files. Bring node3 back")
    expect(tab.main.locator(".command code").first).to_have_text("systemctl restart covey")
    tab.check_looks("home-away")
    cluster.kill(2)
    tab.shows("No data has been deleted. Start node2 and node3")
    tab.shows("Start the nodes that are not responding")
    expect(tab.main).not_to_contain_text("seeds")
    tab.check_looks("home-cut")
    tab.open("files", bucket=bucket.name)
    tab.shows("This folder could not be loaded")
    tab.shows("Too few nodes are responding, or they are overloaded")
    tab.click("Home")
    cluster.kill(1)
    tab.shows("The current status is unknown")
    expect(tab.page.locator(".strip a").first).to_have_attribute("href", f"http://127.0.0.1:{cluster.port(2, 'console')}/")
    cluster.heal()
    tab.shows("Your data is safe")


@pytest.mark.long
def test_a_box_joins_by_the_qr_code_and_leaves_and_another_is_replaced(cluster, tab, bucket, tmp_path):
    """Keep this test last, because the cluster cannot become healthy without the replacement of node3."""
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

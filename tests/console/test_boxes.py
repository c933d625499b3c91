"""The first page and the page of the boxes, while boxes die."""
import pytest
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

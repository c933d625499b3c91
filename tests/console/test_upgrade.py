"""The console of one upgraded box, among boxes of the last release without a console."""
import pytest
from browsing import Bucket, User
from local import LocalCluster, running
from release import built, named

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(request):
    yield from running(request, LocalCluster("console"), built(named("e842b0b")["commit"]))


def test_an_upgrade_hands_out_nothing_and_old_boxes_are_shown(cluster, new_tab):
    admin = User(cluster, "admin")
    bucket = Bucket(admin)
    bucket.put("notes", b"stored before")
    cluster.kill(1)
    cluster.start(1)
    cluster.wait_healthy()
    assert admin.api("session").json()["actions"] == []
    carol = User(cluster, "covey-admin")
    tab = new_tab().sign_in(carol.key)
    tab.shows("Last hour")
    tab.click("node2")
    tab.shows("node2 can be shut down safely")
    tab.open("files", bucket=bucket.name, file="notes")
    tab.shows("stored before")
    assert cluster.client_of(*carol.key, 2).get_object(Bucket=bucket.name, Key="notes")["Body"].read() == b"stored before"

"""The page of links, with a second cluster as the other side."""
import json

import pytest
from browsing import Bucket, User, allow, expect, policy
from local import LocalCluster, running, wait_until


@pytest.fixture(scope="module")
def core(request):
    yield from running(request, LocalCluster("core", nodes=1))


def link(cluster, *arguments, stdin=""):
    done = cluster.covey(1, "link", *arguments, "--json", stdin=stdin)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_only_those_with_the_action_see_links(cluster, new_tab):
    tab = new_tab().sign_in(User(cluster).key)
    expect(tab.control("Links")).to_have_count(0)
    tab.open("links")
    tab.shows("You do not have permission to view replication links")


def test_an_administrator_follows_a_link_and_steers_it(cluster, core, carol, tab, new_tab):
    tab.click("Links")
    tab.shows("No buckets are replicated")
    bucket, there = Bucket(carol, "cameras", versions=True), User(core)
    key = link(core, "accept", "edge", "--bucket", "site1", "--owner", there.name)
    link(cluster, "add", "core", core.endpoint(1), "--key", key["access_key"], "--bucket", "cameras=site1", stdin=key["secret_key"])
    section = tab.section("core")
    expect(section.locator(".lead")).to_have_text("Up to date.")

    rules = bucket.call("get_bucket_replication")["ReplicationConfiguration"]
    tab.open("settings", bucket=Bucket(carol).name)
    expect(tab.section("Replication")).to_contain_text("This bucket is not replicated")
    tab.open("settings", bucket=bucket.name)
    for status in ("Disabled", "Enabled"):
        tab.section("Replication").get_by_label("site1").first.set_checked(status == "Enabled")
        tab.click("Save")
        expect(tab.control("Discard")).to_be_hidden()
        rules["Rules"][0]["Status"] = status
        assert bucket.call("get_bucket_replication")["ReplicationConfiguration"] == rules
    tab.click("View replication status", "Pause")
    expect(section).to_contain_text("Paused.")
    assert link(cluster, "status")[0]["paused"]
    wait_until("the line is closed", lambda: all(cluster.metrics(k)['link_resting{link="core"}'] for k in cluster.nodes))
    bucket.put("cat", bytes(2048))
    expect(tab.row("site1")).to_contain_text("Replication lag")
    core.kill(1)
    tab.click("Resume")
    expect(section).to_contain_text("Replication has been failing for")
    core.start(1)
    expect(section.locator(".lead")).to_have_text("Up to date.")
    assert there.s3.get_object(Bucket="site1", Key="cat")["Body"].read() == bytes(2048)

    assert core.covey(1, "bucket", "quota", "site1", "--objects", "1").returncode == 0
    bucket.put("<b>dog</b>")
    expect(tab.row("cameras/<b>dog</b>")).to_contain_text("quota")
    expect(tab.main).not_to_contain_text(key["secret_key"])
    tab.check_looks("links")

    watcher = new_tab(locale="de-DE").sign_in(User(cluster, policy(allow("covey:GetLinks"))).key)
    watcher.click("Links")
    watcher.shows("1 Datei ist fehlgeschlagen.")
    expect(watcher.control("Anhalten")).to_have_count(0)

    tab.click("Try again")
    tab.shows("Retrying now.")
    assert core.covey(1, "bucket", "quota", "site1", "--none").returncode == 0
    link(cluster, "retry", "core")
    expect(section.locator(".lead")).to_have_text("Up to date.")

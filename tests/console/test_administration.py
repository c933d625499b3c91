"""Keys with limits, disabled users, targets, public folders, storage classes and restores."""

import json
import time
from contextlib import closing

import botocore.exceptions
import pytest
import requests
from browsing import Bucket, User, expect
from hook import Hook

pytestmark = pytest.mark.long


def test_a_key_for_one_application_and_a_disabled_user(cluster, tab):
    user = User(cluster, name="gallery")
    bucket = Bucket(user)
    bucket.put("a")
    tab.open("users", user="gallery")
    tab.click("New application key")
    tab.page.get_by_label("Description").fill("<b>the frame</b>")
    tab.section("Keys").get_by_role("combobox", name="In", exact=True).select_option(bucket.name)
    tab.page.get_by_label("Expires at").fill("2099-01-31T18:00")
    tab.check_looks("users-new-key")
    tab.click("Create the key")
    tab.shows("expires on 31 Jan 2099")
    tab.shows("<b>the frame</b>")
    key = tab.main.locator(".command code").all_inner_texts()
    s3 = cluster.client_of(*key, 1)
    s3.get_object(Bucket=bucket.name, Key="a")
    with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
        s3.put_object(Bucket=bucket.name, Key="a")
    tab.page.get_by_label("Bucket and file").fill(bucket.name)
    for chosen, verdict in [("", "Yes."), (key[0], "No.")]:
        tab.page.get_by_role("combobox", name="Access key").select_option(chosen)
        tab.click("Check access")
        expect(tab.page.locator(".verdict")).to_have_text(verdict)

    row = tab.section("Keys").get_by_role("listitem").filter(has_text=key[0])
    tab.click("Disable", within=row)
    expect(row).to_contain_text("disabled")
    with pytest.raises(botocore.exceptions.ClientError):
        s3.get_object(Bucket=bucket.name, Key="a")
    tab.click("Disable the user")
    tab.click("Disable", within=tab.section("Access"))
    tab.shows("This user is disabled.")
    tab.check_looks("users-disabled")
    with pytest.raises(botocore.exceptions.ClientError):
        bucket.get("a")
    tab.click("Enable the user")
    expect(tab.control("Disable the user")).to_be_visible()
    assert bucket.get("a") == b"x"


def test_a_new_target_gets_a_test_event(tab, bucket):
    with closing(Hook()) as hook:
        tab.click("Buckets", "New target")
        tab.page.get_by_role("textbox", name="Name").fill("kitchen")
        tab.page.get_by_label("Address").fill(hook.url + "/a-secret")
        tab.check_looks("buckets-new-target")
        with tab.page.expect_request("**/add-target") as sent:
            tab.click("Add the target")
        tab.shows("The target accepted a test event.")
        tab.shows("whsec_")
        assert "a-secret" not in sent.value.post_data and "whsec_" not in sent.value.response().text()
        tab.click(bucket.name, "Settings", "Add event rule")
        tab.shows("kitchen (webhook)")


def test_one_folder_becomes_public(cluster, tab, bucket):
    for key in ("web*/a", "website/a"):
        bucket.put(key)
    tab.open("settings", bucket=bucket.name)
    tab.click("Make a folder public")
    tab.page.get_by_label("Public if the name begins with").fill("web*/")
    tab.check_looks("settings-public-folder")
    tab.click("Save")
    tab.shows("Saved.")
    assert [requests.get(f"{cluster.endpoint(1)}/{bucket.name}/{key}").status_code for key in ("web*/a", "website/a")] == [200, 403]


def test_storage_classes_are_changed(cluster, tab, bucket):
    tab.click("Buckets", "Storage classes")
    box = tab.page.get_by_label("STANDARD_IA: Erasure coded")
    box.click()
    expect(box).not_to_be_checked()
    tab.click("Change the class")
    expect(box).to_be_checked()
    tab.page.get_by_label("Choose a bucket").select_option(bucket.name)
    tab.click("Set the class")
    expect(tab.row("STANDARD_IA")).to_contain_text(bucket.name)
    tab.click("Pause moving files")
    tab.shows("paused on all nodes")
    tab.check_looks("classes")
    told = json.loads(cluster.covey(2, "class", "list", "--json").stdout)
    assert told["paused"] and [one["name"] for one in told["classes"] if one["coded"]] == ["STANDARD_IA"]


def test_a_folder_is_restored(tab, carol):
    bucket = Bucket(carol, versions=True)
    for key in ("set/changed", "set/deleted", "outside"):
        bucket.put(key, b"then")
    time.sleep(0.05)
    then = int(time.time() * 1000)
    time.sleep(0.05)
    for key in ("set/changed", "set/new", "outside"):
        bucket.put(key, b"now")
    bucket.call("delete_object", Key="set/deleted")
    tab.open("files", bucket=bucket.name, folder="set/", at=then)
    tab.click("Restore to this time")
    tab.shows("Files to restore: 2. Newer files to delete: 1.")
    tab.check_looks("files-restore")
    assert bucket.get("set/changed") == b"now"
    tab.click("Restore now")
    tab.shows("The restore has finished.")
    assert bucket.contents() == {"set/changed": b"then", "set/deleted": b"then", "outside": b"now"}

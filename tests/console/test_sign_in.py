"""Signing in and out, where the secret is, users without rights, the keyboard, German."""
import datetime

import pytest
from browsing import Bucket, User, allow, expect, policy
from process import OwnNode, certificate, set_lines

STORAGE = "JSON.stringify([{...localStorage}, {...sessionStorage}, document.cookie])"


def test_the_secret_stays_in_the_tab_without_webcrypto(new_tab, carol):
    tab, sent = new_tab(), []
    tab.page.on("request", lambda request: sent.append(f"{request.url} {request.headers} {request.post_data}"))
    tab.page.goto(tab.url)
    assert tab.page.evaluate("crypto.subtle === undefined")
    tab.enter((carol.key[0], "wrong"))
    tab.shows("The access key or secret key is incorrect")
    tab.check_looks("sign-in")
    tab.enter((f" {carol.key[0]} ", carol.key[1] + " "))
    tab.shows("Your data is safe")
    assert carol.key[1] not in str(sent) + tab.page.evaluate(STORAGE)
    tab.page.reload()
    tab.enter(carol.key, stay=True)
    tab.shows("Your data is safe")
    tab.page.reload()
    tab.click("Sign out")
    tab.shows("Sign in to Covey")
    assert carol.key[1] not in tab.page.evaluate(STORAGE)


def test_a_temporary_key_works_on_a_computer_with_a_wrong_clock(new_tab, carol):
    given, tab = carol.aws("sts").get_session_token()["Credentials"], new_tab()
    tab.page.clock.set_system_time(datetime.datetime(2020, 1, 1))
    tab.page.goto(tab.url)
    tab.page.get_by_text("My key is temporary").click()
    tab.page.get_by_label("Session token").fill(given["SessionToken"])
    tab.enter((given["AccessKeyId"], given["SecretAccessKey"]))
    tab.shows("Your data is safe")


def test_a_user_without_rights_is_told_what_is_lacking(new_tab, cluster, carol, bucket):
    bucket.put("plan.txt", b"confidential")
    user = User(cluster, policy(allow("s3:ListBucket", resource=f"arn:aws:s3:::{bucket.name}")))
    tab = new_tab().sign_in(user.key)
    tab.shows("3 nodes, tolerates 1 failure")
    expect(tab.main).not_to_contain_text("node2")
    for page, text in [("Users", "covey:ListUsers"), ("Nodes", "covey:GetStatus"), ("Buckets", "You do not have permission to list buckets")]:
        tab.click(page)
        tab.shows(text)
    tab.check_looks("denied")
    tab.page.get_by_label("Bucket and folder").fill(bucket.name)
    tab.click("Open by name", "plan.txt")
    tab.shows("You have permission to list this file, but not to read it")
    tab.page.locator("#pick-files").set_input_files({"name": "new", "mimeType": "text/plain", "buffer": b"x"})
    tab.shows("Your key does not have permission to do this")
    tab.click("Settings")
    tab.shows("Your key does not have the s3:GetBucketPolicy permission")
    tab.open("files", bucket=Bucket(carol).name)
    tab.shows("You do not have permission to list this folder")
    cluster.covey(1, "key", "delete", user.key[0], "--yes")
    tab.shows("Your key was deleted")


def test_the_keyboard_alone_brings_a_version_back(new_tab, carol):
    bucket, tab = Bucket(carol, versions=True), new_tab()
    bucket.put("notes", b"old")
    bucket.put("notes", b"new")
    tab.page.goto(tab.url)
    expect(tab.page.get_by_label("Access key")).to_be_focused()
    keys = tab.page.keyboard
    for text, then in zip(carol.key, ["Tab", "Enter"]):
        keys.type(text)
        keys.press(then)
    for name in [bucket.name, "notes", "Restore this version"]:
        for _ in range(30):
            if tab.control(name).evaluate("(it) => it.matches(':focus-visible')"):
                break
            keys.press("Tab")
        expect(tab.control(name)).to_be_focused()
        keys.press("Enter")
    tab.shows("This is now the latest version")
    assert bucket.get("notes") == b"old"


@pytest.mark.long
def test_german_follows_the_browser_and_fits_a_phone(new_tab, carol):
    bucket, tab = Bucket(carol, "a" * 63, versions=True), new_tab(locale="de-DE").sign_in(carol.key)
    bucket.put("Größe.bin", bytes(1536))
    for page, params, text in [("home", {}, "Alle Buckets"), ("buckets", {}, "Geschützt durch"),
                               ("files", {"bucket": bucket.name}, "1,5 KiB"),
                               ("settings", {"bucket": bucket.name}, "GiB höchstens"), ("users", {"user": "carol"}, "Zuweisen"),
                               ("boxes", {"box": "node2"}, "darf ausgeschaltet werden")]:
        tab.open(page, **params)
        tab.shows(text)
        tab.check_looks("german-" + page)
    tab.click("English")
    tab.shows("can be shut down safely")
    expect(tab.page.locator("html")).to_have_attribute("lang", "en")


@pytest.mark.long
def test_a_first_box_with_tls_in_another_region(new_tab, tmp_path):
    cert, private = certificate(tmp_path, "box")
    with OwnNode(tmp_path / "node", tls_certificate=f'"{cert}"', tls_key=f'"{private}"', region='"home"') as node:
        set_lines(node.config, console_listen=node.listen("console"))
        key = node.start().new_key("me")
        node.covey("user", "policy", "put", "me", "covey-admin")
        tab = new_tab(node.port("console"), scheme="https", ignore_https_errors=True).sign_in(key)
        tab.shows("There is only one copy of your files")
        tab.shows("Last hour")
        tab.check_looks("home-new")
        tab.click("Create a bucket", "New bucket")
        tab.page.get_by_role("textbox", name="Name").fill("first")
        tab.check_looks("bucket-new")
        tab.click("Create")
        tab.shows("first is empty")
        tab.check_looks("files-empty")
        assert "versioning is enabled" in node.covey("bucket", "show", "first").stdout
        tab.click("Users", "me", "New key")
        tab.shows("Copy the secret now")
        expect(tab.main).not_to_contain_text("not encrypted")

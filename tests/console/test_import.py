"""The page of the import, with a second cluster as the old store."""
import json
import os

import pytest
from browsing import Bucket, User, allow, expect, policy
from local import LocalCluster, running, served


@pytest.fixture(scope="module")
def old(request):
    yield from running(request, LocalCluster("old", nodes=1))


def survey(tab, old, key):
    tab.click("Import")
    tab.page.get_by_label("Type").select_option("s3")
    tab.page.get_by_label("Address").fill(old.endpoint(1))
    tab.page.get_by_label("Access key").fill(key[0])
    tab.page.get_by_label("Secret key", exact=True).fill(key[1])
    tab.click("Preview the import")


def test_only_those_with_the_actions_see_and_start_an_import(cluster, new_tab):
    nobody, watcher = User(cluster, "admin"), User(cluster, policy(allow("covey:GetImport")))
    tab = new_tab().sign_in(nobody.key)
    expect(tab.control("Import")).to_have_count(0)
    tab.open("import")
    tab.shows("You do not have permission to view the import")
    tab = new_tab().sign_in(watcher.key)
    tab.click("Import")
    tab.shows("No import is in progress")
    assert nobody.api("import").status_code == 403
    assert {watcher.api(name).status_code for name in ("survey-import", "start-import", "switch-import", "cancel-import")} == {403}


def test_secrets_that_cannot_be_opened_are_refused(carol):
    for sealed in ("no hex", "00" * 16, "00" * 21, "00" * 48):
        answer = carol.api("survey-import", key="key", secrets=sealed)
        assert (answer.status_code, answer.json()["message"]) == (400, "cannot decrypt the secrets in the request; try again")


def test_an_administrator_moves_in(cluster, old, tab, new_tab):
    owner = User(old)
    photos, files = Bucket(owner, "photos", versions=True), {f"<b>{n}</b>": os.urandom(200_000) for n in range(40)}
    for key, body in files.items():
        photos.put(key, body)
    sent = []
    tab.page.on("request", lambda request: sent.append(request.post_data or ""))

    survey(tab, old, (owner.key[0], "wröng secret"))
    expect(tab.page.get_by_role("alert")).to_contain_text("SignatureDoesNotMatch")
    tab.page.get_by_text("More options").click()
    tab.page.get_by_label("Limit in Mbit/s").fill("0.1")
    tab.check_looks("import-form")
    survey(tab, old, owner.key)
    tab.shows("40 files (7.6\u00a0MiB) would be imported.")
    tab.check_looks("import-survey")
    tab.click("Start the import")
    tab.shows("Applications can switch to Covey now.")
    assert not any(owner.key[1] in body for body in sent)

    tab.shows("to be copied.")
    early = new_tab().sign_in(owner.key)
    early.open("files", bucket="photos", file="<b>0</b>")
    expect(early.page.get_by_role("alert")).to_have_text(
        ["The bucket photos is unavailable during the import. Use the source store until `covey import switch` has been run."] * 3)
    with early.page.expect_file_chooser() as chooser:
        early.click("Upload")
    chooser.value.set_files({"name": "early", "mimeType": "text/plain", "buffer": b"early"})
    expect(early.main.locator("li.upload")).to_contain_text("is unavailable during the import")
    early.click("Pause", "Cancel", within=early.main.locator("li.upload"))
    tab.click("Pause")
    tab.shows("Paused.")
    assert json.loads(cluster.covey(1, "import", "status", "--json").stdout)["paused"]
    tab.click("Prepare the switch", "Cancel the switch", "Prepare the switch")
    tab.shows("Now point the applications to Covey")
    tab.check_looks("import-switch")
    tab.click("Complete the switch")
    tab.shows("% of the files have been copied.")
    expect(tab.control("Finish the import")).to_be_disabled()
    tab.check_looks("import")
    home = new_tab().sign_in(User(cluster, policy(allow("covey:GetStatus"))).key)
    expect(home.main.locator("h1")).to_contain_text("of object data exists only in the source store")
    home.shows("Do not shut down the source store")

    watcher = new_tab(locale="de-DE").sign_in(User(cluster, policy(allow("covey:GetImport"))).key)
    watcher.click("Import")
    watcher.shows("Anwendungen nutzen Covey.")
    expect(watcher.control("Fortsetzen")).to_have_count(0)
    watcher.check_looks("import-german")

    tab.click("Change the speed")
    tab.page.get_by_label("Limit in Mbit/s").fill("")
    tab.click("Save")
    expect(tab.control("Change the speed")).to_be_visible()  # of two concurrent changes, one is refused
    tab.click("Resume")
    tab.shows("Applications are using Covey, and all files have been copied.")
    expect(home.main.locator("h1")).to_contain_text("healthy:")
    home.shows("Do not shut down the source store")  # only the check can say that nothing was left there
    tab.click("Compare both stores")
    tab.shows("40 compared, partly by sampling; no differences found.")
    tab.shows("legal holds: 16 of 40.")
    tab.click("Compare every version, not a sample")
    tab.shows("40 compared, no differences found.")
    tab.shows("legal holds: 40 of 40.")
    photos.put("<i>late</i>")
    tab.click("Compare both stores")
    expect(tab.section("Check")).to_contain_text("photos/<i>late</i>")
    tab.check_looks("import-check")
    tab.click("Finish the import", "Finish and disable rollback")
    expect(tab.section("Finish")).to_contain_text("the source store may contain data that is missing from this cluster (photos/<i>late</i>")
    late, = photos.call("list_object_versions", Prefix="<i>")["Versions"]
    photos.call("delete_object", Key=late["Key"], VersionId=late["VersionId"])
    tab.click("Finish the import", "Finish and disable rollback")
    tab.shows("Migrate from another store")
    home.shows("Your data is safe")

    old.kill(1)
    here = cluster.client_of(*owner.key, 1, timeout=120)
    assert {key: served(here.get_object, Bucket="photos", Key=key)["Body"].read() for key in files} == files
    old.start(1)


@pytest.mark.long
def test_an_administrator_goes_back_and_cancels(cluster, old, tab):
    owner = User(old)
    notes = Bucket(owner, "notes")
    notes.put("first")
    survey(tab, old, owner.key)
    tab.click("Start the import", "Prepare the switch", "Complete the switch")
    tab.shows("Applications are using Covey")
    served(cluster.client_of(*owner.key, 1, timeout=120).put_object, Bucket="notes", Key="second", Body=b"new")
    tab.click("Roll back to the source store", "Confirm the rollback")
    tab.shows("Point the applications to the source store.")
    assert notes.contents() == {"first": b"x", "second": b"new"}
    tab.click("Cancel the import", "Remove imported data")
    tab.shows("Migrate from another store")


@pytest.mark.long
def test_a_temporary_key_comes_with_its_token(old, carol, tab):
    owner = User(old)
    Bucket(owner, "borrowed").put("file")
    given = owner.aws("sts").get_session_token()["Credentials"]
    key, sent = (given["AccessKeyId"], given["SecretAccessKey"]), []
    tab.page.on("request", lambda request: sent.append(request.post_data or ""))
    survey(tab, old, key)
    expect(tab.page.get_by_role("alert")).to_contain_text("InvalidAccessKeyId")
    tab.page.get_by_text("More options").click()
    tab.page.get_by_label("Session token").fill(f" {given['SessionToken']} ")
    tab.page.get_by_label("Owner of the imported buckets").fill(carol.name)
    survey(tab, old, key)
    tab.shows("The buckets will belong to carol.")
    tab.click("Start the import")
    tab.shows("Applications can switch to Covey now.")
    assert not any(given["SessionToken"] in body for body in sent)
    tab.click("Cancel the import", "Remove imported data")
    tab.shows("Migrate from another store")

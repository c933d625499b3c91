"""Users, keys, groups, policies, sessions, and why somebody may not write."""
import json

import botocore.exceptions
import pytest
from browsing import Bucket, User, allow, expect, policy, signed


def make(tab, kind, name):
    tab.click(f"New {kind}")
    tab.page.get_by_role("textbox", name="Name").fill(name)
    tab.click("Create")
    expect(tab.page.locator("h2.big")).to_have_text(name)


def test_why_may_alice_not_write_there(cluster, carol, new_tab):
    Bucket(carol, "photos")
    alice = User(cluster, policy(allow("s3:*"), {"Sid": "NoChanges", **allow("s3:PutObject", effect="Deny", resource="arn:aws:s3:::photos/2026/*")}), "alice")
    for k in cluster.nodes:
        with pytest.raises(botocore.exceptions.ClientError):
            cluster.client_of(*alice.key, k).put_object(Bucket="photos", Key="2026/<b>.jpg", Body=b"")
    tab = new_tab().sign_in(carol.key)
    tab.shows("3 × AccessDenied: alice, s3:PutObject photos, for example 2026/<b>.jpg")
    tab.shows("0 failed, 3 denied")
    tab.check_looks("home")
    tab.click("Explain")
    tab.shows("Explicit deny in a user policy: rules, statement 2 (NoChanges)")
    tab.shows('"Resource": "arn:aws:s3:::photos/2026/*"')
    tab.check_looks("users")
    tab = new_tab().sign_in(carol.key)
    tab.click("Users", "alice")
    for place, verdict in [("s3://photos/2026/", "No."), ("photos", "Yes.")]:
        tab.page.get_by_label("Bucket and file").fill(place)
        tab.click("Check access")
        expect(tab.page.locator(".verdict")).to_have_text(verdict)


@pytest.mark.long
def test_a_user_from_the_first_key_to_the_removal(cluster, tab, bucket):
    tab.click("Users")
    make(tab, "user", "erik")
    with tab.page.expect_response("**/create-key") as answer:
        tab.click("New key")
    tab.shows("Copy the secret now")
    key = tab.main.locator(".command code").all_inner_texts()
    assert key[1] not in answer.value.text()
    tab.page.get_by_label("Choose a bucket").select_option(bucket.name)
    tab.page.get_by_label("Bucket and file").fill(bucket.name)
    tab.click("Check access")
    tab.shows("erik has not been granted access to this bucket")
    for right, reason in [("read", "but not for this"), ("write", "erik has been granted access to this bucket.")]:
        tab.page.get_by_label("Permission").select_option(right)
        tab.click("Grant access")
        tab.shows(reason)
    erik = cluster.client_of(*key, 1)
    erik.put_object(Bucket=bucket.name, Key="mine", Body=b"x")
    tab.page.get_by_label("files maximum").fill("7")
    tab.click("Change the quota")
    tab.shows("Saved.")
    assert json.loads(cluster.covey(1, "user", "show", "erik", "--json").stdout)["quota"]["objects"] == 7
    tab.click("Write a policy")
    tab.page.get_by_label("Policy name").fill("no-reads")
    tab.page.get_by_label("Policy as JSON").fill(policy(allow("s3:GetObjekt", effect="Deny")))
    tab.click("Save")
    tab.shows("invalid action")
    tab.check_looks("users-key")
    tab.page.get_by_label("Policy as JSON").fill(policy(allow("s3:GetObject", effect="Deny")))
    tab.click("Save")
    expect(tab.control("no-reads")).to_be_visible()
    with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
        erik.get_object(Bucket=bucket.name, Key="mine")
    erik.create_bucket(Bucket="eriks")
    tab.click("Remove", "Delete permanently")
    tab.shows("still owns buckets")
    erik.delete_bucket(Bucket="eriks")
    tab.click("Remove", "Delete permanently")
    tab.shows("You will see the user's permissions")
    assert "erik" not in cluster.covey(1, "user", "list").stdout


@pytest.mark.long
def test_a_group_passes_a_shared_policy_on(cluster, tab, bucket):
    user = User(cluster, name="<script>alert(1)</script>")
    tab.click("Users")
    make(tab, "policy", "writers")
    for version in range(6):  # IAM keeps five
        tab.page.get_by_label("writers as JSON").fill(policy({"Sid": f"V{version}", **allow("s3:PutObject")}))
        if version == 0:
            tab.click("Home")
            tab.shows("This page has unsaved changes")
        with tab.page.expect_response(lambda answer: "ListEntities" in (answer.request.post_data or "")):
            tab.click("Save")
    make(tab, "group", "family")
    tab.page.get_by_label("Choose a user").select_option(user.name)
    tab.click("Add")
    tab.page.get_by_label("Choose a policy").select_option(label="writers")
    tab.click("Attach")
    tab.shows("Revoke")
    tab.check_looks("users-group")
    tab.click(user.name, within=tab.section("Members"))
    tab.page.get_by_label("Bucket and file").fill(bucket.name)
    tab.click("Check access")
    tab.shows('"Sid": "V5"')
    user.s3.put_object(Bucket=bucket.name, Key="x", Body=b"")
    tab.click("Remove from group")
    expect(tab.page.locator(".verdict")).to_have_text("No.")
    for name in ["family", "writers"]:
        tab.click(name)
        expect(tab.page.locator("h2.big")).to_have_text(name)
        tab.click("Remove", "Delete permanently")
        expect(tab.control(name)).to_be_hidden()


def test_sessions_end_and_keys_are_deleted(cluster, tab):
    user, url = User(cluster, "covey-admin"), cluster.env["COVEY_CONSOLE"] + "/-/api/keys"
    given = user.aws("sts").get_session_token()["Credentials"]
    temporary = [given[name] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")]
    assert signed(url, temporary).status_code == 200
    tab.click("Users", user.name, "End all sessions", "End the sessions")
    tab.shows("All sessions have ended")
    assert (signed(url, temporary).status_code, signed(url, user.key).status_code) == (403, 200)
    tab.click("Delete", "Delete the key")
    tab.shows("The user needs a key")
    assert signed(url, user.key).status_code == 403


def test_a_key_with_the_name_of_another_user_misleads_nothing(cluster, carol, tab):
    other, dora = User(cluster, name="backup"), carol.aws("iam").create_user(UserName="dora")["User"]["UserId"]
    key = json.loads(cluster.covey(1, "key", "create", "--name", "backup", "--user", dora, "--json").stdout)
    tab.open("users", user=dora)
    tab.page.get_by_label("Choose a policy").select_option("arn:aws:iam::aws:policy/covey-admin")
    tab.click("Attach")
    expect(tab.control("covey-admin")).to_be_visible()
    assert signed(cluster.env["COVEY_CONSOLE"] + "/-/api/keys", (key["access_key"], key["secret_key"])).status_code == 200
    assert other.api("keys").status_code == 403


def test_a_role_shows_whom_it_trusts(carol, tab):
    arn = carol.aws("iam").get_user()["User"]["Arn"]
    carol.aws("iam").create_role(RoleName="nightly", AssumeRolePolicyDocument=policy({"Effect": "Allow", "Principal": {"AWS": arn}, "Action": "sts:AssumeRole"}))
    tab.click("Users", "nightly")
    tab.shows(arn)
    tab.click("End all sessions", "End the sessions")
    tab.shows("AWSRevokeOlderSessions")

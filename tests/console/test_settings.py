"""The forms of a bucket store what S3 clients read back, and keep what they cannot show."""
import datetime
import json
import re

import botocore.exceptions
import pytest
import requests
from browsing import Bucket, expect, policy


def save(tab):
    tab.click("Save")
    expect(tab.control("Discard")).to_be_hidden()


def test_public_read_warns_and_keeps_other_statements(cluster, tab, bucket):
    other = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": f"arn:aws:s3:::{bucket.name}/a  b/*"}
    bucket.call("put_bucket_policy", Policy=policy(other))
    bucket.put("file")
    url = f"{cluster.endpoint(1)}/{bucket.name}/file"
    tab.click("Buckets")
    tab.shows("Owner and grantees")
    tab.click(bucket.name, "Settings")
    tab.page.get_by_label("Anyone, without a key").check()
    tab.shows("files in this bucket are public")
    assert requests.get(url).status_code == 403
    save(tab)
    assert requests.get(url).status_code == 200
    tab.click("Buckets")
    expect(tab.row(bucket.name)).to_contain_text("public")
    tab.check_looks("buckets")
    tab.page.go_back()
    tab.page.get_by_label("Only authorized users").check()
    save(tab)
    assert json.loads(bucket.call("get_bucket_policy")["Policy"])["Statement"] == [other]
    tab.page.get_by_label("Block all public access").check()
    save(tab)
    expect(tab.page.get_by_label("Anyone, without a key")).to_be_disabled()


def test_each_form_is_stored(cluster, tab, bucket):
    label = tab.page.get_by_label
    bucket.put("from before the lock")
    tab.open("settings", bucket=bucket.name)
    label("Enable object lock").check()
    label("Lock every new file").check()
    label("days of retention").fill("12")
    save(tab)
    expect(label("Keep previous versions")).to_be_checked()
    assert bucket.call("get_object_lock_configuration")["ObjectLockConfiguration"]["Rule"] == {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 12}}
    tab.click("Allow a website")
    label("Website", exact=True).fill("https://app.example.org")
    label("PUT", exact=True).check()
    save(tab)
    [rule] = bucket.call("get_bucket_cors")["CORSRules"]
    assert (rule["AllowedOrigins"], set(rule["AllowedMethods"])) == (["https://app.example.org"], {"GET", "HEAD", "PUT"})
    label("GiB maximum").press_sequentially("1.5", delay=50)
    save(tab)
    assert json.loads(cluster.covey(1, "bucket", "show", bucket.name, "--json").stdout)["quota"] == {"bytes": 3 << 29, "objects": None}
    label("With a named key").check()
    label("Key name").fill("mistyped")
    tab.click("Save")
    tab.shows("does not exist")
    label("Key name").fill("testkey-1")
    save(tab)
    assert "testkey-1" in bucket.put("file")["SSEKMSKeyId"]
    tab.click("Add rule for old versions")
    tab.check_looks("settings")
    save(tab)
    assert bucket.call("get_bucket_lifecycle_configuration")["Rules"][0]["NoncurrentVersionExpiration"] == {"NoncurrentDays": 30}
    tab.click(f"Delete {bucket.name}", "Delete permanently")
    tab.shows("those files and the bucket will remain, but other files will still be deleted")
    label("Type the bucket name").fill(bucket.name)
    tab.click("Delete everything permanently")
    expect(tab.page.get_by_role("alert")).to_have_text(re.compile("file cannot be deleted: .*object lock. 1 other file or version was deleted."))
    assert bucket.contents() == {"file": b"x"}
    with pytest.raises(botocore.exceptions.ClientError):
        bucket.call("delete_object", Key="file", VersionId=bucket.call("head_object", Key="file")["VersionId"])
    tab.click("Home")
    refusal = tab.section("Last hour").get_by_role("listitem").filter(has_text="object lock")
    expect(refusal.first).to_be_visible()
    expect(refusal.get_by_role("link")).to_have_count(0)  # the policies would answer "Yes."


def test_a_bucket_with_old_versions_goes_once_its_name_is_typed(tab, bucket):
    bucket.put("before versions")
    bucket.versioning("Enabled")
    bucket.put("a/b")
    bucket.call("delete_objects", Delete={"Objects": [{"Key": "a/b"}, {"Key": "only a marker"}]})
    tab.open("settings", bucket=bucket.name)
    tab.click(f"Delete {bucket.name}", "Delete permanently")
    for name, text in [("another", "The bucket name does not match"), (bucket.name, "New bucket")]:
        assert bucket.contents()
        tab.page.get_by_label("Type the bucket name").fill(name)
        tab.click("Delete everything permanently")
        tab.shows(text)
    assert bucket.name not in [one["Name"] for one in bucket.s3.list_buckets()["Buckets"]]


def test_rules_of_programs_survive_the_form(tab, bucket):
    bucket.call("put_bucket_lifecycle_configuration", TransitionDefaultMinimumObjectSize="varies_by_storage_class", LifecycleConfiguration={"Rules": [
        {"ID": "007", "Status": "Enabled", "Expiration": {"Days": 400}, "Transitions": [{"Days": 30, "StorageClass": "STANDARD_IA"}],
         "Filter": {"And": {"Prefix": "a&b <c>/", "ObjectSizeGreaterThan": 5, "Tags": [{"Key": "k", "Value": "1"}, {"Key": "l", "Value": "true"}]}}},
        {"ID": "dated", "Status": "Disabled", "Filter": {"Tag": {"Key": "k", "Value": "v"}}, "Expiration": {"Date": datetime.datetime(2090, 1, 1)},
         "NoncurrentVersionExpiration": {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2}}]})
    before = bucket.call("get_bucket_lifecycle_configuration")["Rules"]
    tab.open("settings", bucket=bucket.name)
    tab.click("Add rule for files")
    save(tab)
    after = bucket.call("get_bucket_lifecycle_configuration")
    assert after["Rules"] == [*before, {"ID": "files", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 7}}]
    assert after["TransitionDefaultMinimumObjectSize"] == "varies_by_storage_class"


def test_wrong_json_and_a_change_of_somebody_else_lose_nothing(tab, bucket):
    tab.open("settings", bucket=bucket.name)
    text = tab.page.get_by_label("Versions as JSON")
    text.fill('{"Status": ')
    tab.click("Save")
    tab.shows("This is not a JSON object")
    expect(text).to_have_value('{"Status": ')
    text.fill('{"Status": "enabled"}')
    tab.click("Save")
    tab.shows("Status must be Enabled or Suspended")
    text.fill('{"Status": "Enabled"}')
    expect(tab.page.get_by_label("Keep previous versions")).to_be_checked()
    bucket.versioning("Suspended")
    tab.click("Save")
    tab.shows("Someone else has changed this setting")
    tab.click("Discard")
    expect(text).to_have_value('{ "Status": "Suspended" }')
    tab.click(f"Delete {bucket.name}", "Delete permanently")
    tab.shows("New bucket")
    assert bucket.name not in [one["Name"] for one in bucket.s3.list_buckets()["Buckets"]]


def test_a_change_that_is_not_saved_is_not_dropped_unasked(tab, carol, bucket):
    tab.click("Buckets", bucket.name, "Settings")
    address, keeps = tab.page.url, tab.page.get_by_label("Keep previous versions")
    keeps.check()
    for leave in [lambda: tab.click("Users"), lambda: tab.page.evaluate("history.back()")]:
        leave()
        tab.shows("This page has unsaved changes")
        tab.check_looks("settings-unsaved")
        tab.click("Cancel")
        expect(keeps).to_be_checked()
        expect(tab.page).to_have_url(address)
    with tab.page.expect_event("dialog"):
        tab.page.reload()
    tab.enter(carol.key)
    keeps.check()
    tab.click("Buckets", "Leave without saving")
    tab.shows("New bucket")
    assert "Status" not in bucket.call("get_bucket_versioning")


def test_a_bucket_is_shown_as_what_it_is(tab, carol):
    bucket = Bucket(carol, consistency="available")
    tab.open("settings", bucket=bucket.name)
    expect(tab.section("Versions")).to_contain_text("This setting is not supported")
    for choice, public in [("Anyone, without a key", True), ("Block all public access", False)]:
        tab.page.get_by_label(choice).check()
        save(tab)
        assert carol.api("bucket", bucket=bucket.name).json()["public"] is public
    expect(tab.main).not_to_contain_text("files in this bucket are public")


def test_a_bucket_with_a_public_folder_is_not_shown_as_private(cluster, tab, bucket):
    arn, label = f"arn:aws:s3:::{bucket.name}", tab.page.get_by_label
    everybody = {"Effect": "Allow", "Principal": {"AWS": ["*"]}}
    kept = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": f"{arn}/*"}
    bucket.call("put_bucket_policy", Policy=policy(  # as `mc anonymous set download` writes it for a prefix
        {**everybody, "Action": ["s3:ListBucket"], "Resource": [arn], "Condition": {"StringEquals": {"s3:prefix": ["web"]}}},
        {**everybody, "Action": ["s3:GetObject"], "Resource": [f"{arn}/web*"]}, kept))
    bucket.put("web/file", ACL="private")
    url = f"{cluster.endpoint(1)}/{bucket.name}/web/file"
    assert requests.get(url).status_code == 200
    tab.click("Buckets")
    expect(tab.row(bucket.name)).to_contain_text("public")
    tab.open("settings", bucket=bucket.name)
    expect(label("Partly public")).to_be_checked()
    tab.shows(f"{bucket.name}: s3:ListBucket (with a condition)")
    tab.shows(f"{bucket.name}/web*: s3:GetObject")
    tab.check_looks("settings-partly-public")
    label("Only authorized users").check()
    save(tab)
    assert requests.get(url).status_code == 403
    assert json.loads(bucket.call("get_bucket_policy")["Policy"])["Statement"] == [kept]

    bucket.call("put_bucket_acl", ACL="public-read")
    tab.click(bucket.name, "Settings")
    expect(label("Partly public")).to_be_checked()
    tab.shows("The bucket ACL grants public access")
    label("Block all public access").check()
    save(tab)
    expect(label("Only authorized users")).to_be_checked()

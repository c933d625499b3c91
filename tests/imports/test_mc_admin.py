"""The `mc admin` commands of set-up scripts. A test with `store` holds for MinIO, too."""
import datetime
import json
import os
import re
import subprocess

import botocore.exceptions
import pytest
import release
from folder_node import FolderNode
from local import LocalCluster, served, wait_until
from old_stores import InPlaceOfMinio, program, s3_client
from process import BINARY

PHOTOS = {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::photos/*", "arn:aws:s3:::photos"]}
READ = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::*"]}


def admin(store, words, *more, key=None):
    """The lines that mc prints, read as JSON. `key`: instead of the root's."""
    key = key or store.key
    env = store.env | {"MC_HOST_it": store.url.replace("://", f"://{key['access_key']}:{key['secret_key']}@"), "TZ": "Asia/Kolkata"}
    done = subprocess.run([program("mc"), "--json", *words.split(), *more], env=env, text=True, capture_output=True, timeout=120, check=False)
    return [json.loads(line) for line in done.stdout.splitlines()]


def did(store, words, *more, key=None):
    lines = admin(store, f"admin {words}", *more, key=key)
    assert all(line["status"] == "success" for line in lines), lines
    return lines


def failure(store, words, *more, key=None):
    [line] = admin(store, f"admin {words}", *more, key=key)
    return line["error"]["cause"]["error"]["Code"]


def rights(store, key):
    """Such as "r-rw": what the key may do in `photos`, and in `other`."""
    s3, found = store.client(key), ""
    for bucket in ("photos", "other"):
        for letter, call, name in (("r", s3.get_object, "k"), ("w", s3.put_object, "written")):
            try:
                call(Bucket=bucket, Key=name)
                found += letter
            except botocore.exceptions.ClientError as e:
                assert e.response["ResponseMetadata"]["HTTPStatusCode"] == 403
                found += "-"
    return found


def document(store, *statements):
    return store.write("policy.json", json.dumps({"Version": "2012-10-17", "Statement": statements}))


def test_users(store):
    key = store.user("alice")
    assert rights(store, key) == "----"
    did(store, "policy attach it readwrite --user alice")
    account = store.service_account("alice")
    assert rights(store, key) == rights(store, account) == "rwrw"
    store.client(key).create_bucket(Bucket="hers")
    assert store.s3.list_objects_v2(Bucket="hers")["KeyCount"] == 0
    did(store, "user disable it alice")
    assert rights(store, key) == "----"
    assert [(one["accessKey"], one["userStatus"], one["policyName"]) for one in did(store, "user list it")] == [("alice", "disabled", "readwrite")]
    did(store, "user enable it alice")
    did(store, "user add it alice a-new-secret")
    assert (rights(store, key), rights(store, key | {"secret_key": "a-new-secret"})) == ("----", "rwrw")
    did(store, "user remove it alice")
    assert failure(store, "user info it alice") == "XMinioAdminNoSuchUser"
    assert rights(store, store.user("alice")) == rights(store, account) == "----"


def test_policies(store):
    key = store.user("alice")
    store.policy("photos", PHOTOS)
    for _ in range(2):  # scripts run at every start
        did(store, "policy attach it photos readonly --user alice")
    assert rights(store, key) == "rwr-"
    assert {one["policy"] for one in did(store, "policy list it")} == {"consoleAdmin", "diagnostics", "photos", "readonly", "readwrite", "writeonly"}
    [statement] = did(store, "policy info it photos")[0]["policyInfo"]["Policy"]["Statement"]
    assert statement | {"Resource": sorted(statement["Resource"], reverse=True)} == PHOTOS
    assert did(store, "policy entities it --policy photos")[0]["result"]["policyMappings"][0]["users"] == ["alice"]
    assert failure(store, "policy remove it photos") == "XMinioIAMPolicyInUse"
    assert failure(store, "policy attach it writeonly missing --user alice") == "XMinioAdminNoSuchPolicy"
    store.policy("photos", PHOTOS | {"Action": ["s3:PutObject"]})
    did(store, "policy detach it readonly --user alice")
    assert rights(store, key) == "-w--"
    did(store, "policy detach it photos --user alice")
    did(store, "policy remove it photos")
    assert failure(store, "policy info it photos") == "XMinioAdminNoSuchPolicy"


def test_groups(store):
    key = store.user("alice")
    did(store, "group add it staff alice")
    did(store, "policy attach it readonly --group staff")
    assert rights(store, key) == "r-r-" and did(store, "group list it")[0]["groups"] == ["staff"]
    assert did(store, "user info it alice")[0]["memberOf"] == [{"name": "staff", "policies": ["readonly"]}]
    did(store, "group disable it staff")
    assert rights(store, key) == "----" and did(store, "group info it staff")[0]["groupStatus"] == "disabled"
    did(store, "group enable it staff")
    assert rights(store, key) == "r-r-" and failure(store, "group remove it staff") == "XMinioAdminGroupNotEmpty"
    did(store, "group remove it staff alice")
    did(store, "group remove it staff")
    did(store, "group add it staff alice")
    assert rights(store, key) == "----" and failure(store, "group add it staff nobody") == "XMinioAdminNoSuchUser"


def test_service_accounts(store):
    key = {"access_key": "backup", "secret_key": "backup-secret"}
    ends = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=2)).replace(microsecond=0)
    in_india = (ends + datetime.timedelta(hours=5, minutes=30)).strftime("%Y-%m-%dT%H:%M:%S")
    store.user("alice", "consoleAdmin")
    did(store, "user svcacct add it alice --access-key backup --secret-key backup-secret --name nightly",
        "--description", "Für die Nacht", "--policy", document(store, READ), "--expiry", in_india)
    assert rights(store, key) == "r-r-"
    did(store, "user svcacct disable it backup")
    [shown] = did(store, "user svcacct info it backup")
    assert (shown["parentUser"], shown["accountStatus"], shown["name"], shown["description"]) == ("alice", "off", "nightly", "Für die Nacht")
    assert datetime.datetime.fromisoformat(shown["expiration"]) == ends and rights(store, key) == "----"
    did(store, "accesskey enable it backup")
    assert rights(store, key) == ("r-r-" if isinstance(store, InPlaceOfMinio) else "rwrw")  # MinIO 2025-01 drops the key's policy
    did(store, "accesskey edit it backup --secret-key another-secret --policy", document(store, PHOTOS))
    assert (rights(store, key), rights(store, key | {"secret_key": "another-secret"})) == ("----", "rw--")
    assert failure(store, "user add it eve eves-secret", key=key | {"secret_key": "another-secret"}) == "AccessDenied"
    did(store, "accesskey remove it backup")
    [made] = did(store, "accesskey create it")
    assert rights(store, {"access_key": made["accessKey"], "secret_key": made["secretKey"]}) == "rwrw"
    assert [one["accessKey"] for user in did(store, "accesskey list it") for one in user["svcaccs"] or []] == [made["accessKey"]]


def test_who_administers(store):
    plain, boss = store.user("plain", "readwrite"), store.user("boss", "consoleAdmin")
    for words in ("user list it", "policy attach it consoleAdmin --user plain", f"user svcacct add it {store.key['access_key']}"):
        assert failure(store, words, key=plain) == "AccessDenied"
    did(store, "user add it third a-third-secret", key=boss)
    did(store, "policy attach it readonly --user third", key=boss)
    assert rights(store, {"access_key": "third", "secret_key": "a-third-secret"}) == "r-r-"
    store.policy("no-new-users", {"Effect": "Deny", "Action": ["admin:CreateUser"]})
    assert failure(store, "user add it fourth a-fourth-secret", key=store.user("limited", "consoleAdmin", "no-new-users")) == "AccessDenied"
    did(store, "user disable it boss")
    assert failure(store, "user enable it boss", key=boss) in ("AccessDenied", "InvalidAccessKeyId", "XMinioInvalidIAMCredentials")


def test_each_root_has_its_own_users_and_policies(ours):
    other = json.loads(ours.covey("key", "create", "--name", "second", "--json"))
    ours.covey("user", "policy", "put", "second", "covey-admin")
    ours.client(other).create_bucket(Bucket="seconds")
    ours.user("alice", "readwrite")
    did(ours, "user add it bob bobs-secret", key=other)
    did(ours, "policy attach it readwrite --user bob", key=other)
    bob = {"access_key": "bob", "secret_key": "bobs-secret"}
    assert rights(ours, bob) == "----" and ours.client(bob).list_objects_v2(Bucket="seconds")["KeyCount"] == 0
    assert [(one["accessKey"], one["policyName"]) for one in did(ours, "user list it", key=other)] == [("bob", "readwrite")]
    for name in ("bob", "second", other["access_key"], ours.key["access_key"]):
        assert failure(ours, f"user add it {name} taken-over") == "XMinioAdminInvalidArgument"
    assert failure(ours, "user remove it bob") == failure(ours, f"user svcacct add it {other['access_key']}") == "XMinioAdminNoSuchUser"


def test_a_user_may_be_named_admin(store):
    key = store.user("admin", "readonly")
    assert rights(store, key) == rights(store, store.service_account("admin")) == "r-r-"
    did(store, "user remove it admin")
    assert (rights(store, key), rights(store, store.key)) == ("----", "rwrw")


def test_the_messages_by_which_terraform_sees_that_something_is_gone(store):
    def message(words):
        return admin(store, words)[0]["error"]["cause"]["message"]

    assert "group does not exist" in message("admin group info it missing")
    assert message("admin user svcacct info it missing") == "The specified service account is not found (Specified service account does not exist)"


@pytest.mark.parametrize("root_name", ["admin", "renamed"])
def test_each_key_keeps_its_permissions_after_export_and_apply(ours, tmp_path, root_name):
    ours.policy("photos", PHOTOS)
    keys = [ours.key, ours.user("alice", "photos", "readonly"), ours.user("bob"), ours.user("off", "readwrite"),
            ours.service_account("alice", "--policy", document(ours, READ)), ours.service_account(ours.key["access_key"], "--policy", document(ours, PHOTOS))]
    for words in ("group add it staff bob", "policy attach it writeonly --group staff", "user disable it off"):
        did(ours, words)
    root = json.loads(ours.covey("user", "show", "admin", "--json"))
    for bucket, principal in (("photos", {"AWS": root["arn"]}), ("other", {"CanonicalUser": ours.s3.list_buckets()["Owner"]["ID"]})):
        deny = {"Effect": "Deny", "Principal": principal, "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"}
        ours.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [deny]}))
    keys.append(ours.user("admin", "readonly"))
    expected = ["-w-w", "rwr-", "-w-w", "----", "r-r-", "-w--", "r-r-"]
    assert [rights(ours, key) for key in keys] == expected
    users, file = did(ours, "user list it"), tmp_path / "cluster.toml"
    text = ours.covey("export", "--secrets", str(tmp_path / "secrets"))
    file.write_text(re.sub(r'(\[user\.|(?:user|owner|account|minio_root) = ")admin\b', rf"\1{root_name}", text))
    with FolderNode(tmp_path / "new") as new:
        ours.url = new.start("--apply", file, env=ours.env).url
        for bucket in ("photos", "other"):
            ours.client(ours.key).put_object(Bucket=bucket, Key="k")
        assert [rights(ours, key) for key in keys] == expected
        assert sorted(did(ours, "user list it"), key=str) == sorted(users, key=str)
        assert "nothing to do" in new.covey("apply", str(file))


def test_bad_policies_are_refused(ours):
    for statements in ([], [READ | {"Effect": "allow"}], [{"Effect": "Allow", "Action": ["admin:Heal"]}]):
        assert failure(ours, "policy create it bad", document(ours, *statements)) == "XMinioMalformedIAMPolicy"
    assert failure(ours, "policy create it bad", ours.write("bad.json", "{")) == "XMinioMalformedIAMPolicy"
    assert failure(ours, "policy create it a/b", document(ours, READ)) == "XMinioAdminInvalidArgument"
    assert len(did(ours, "policy list it")) == 5
    in_lower_case = ours.write("lower.json", json.dumps({"version": "2012-10-17", "statement": [READ]}))
    assert failure(ours, f"user svcacct add it {ours.key['access_key']} --policy", in_lower_case) == "XMinioMalformedIAMPolicy"


def test_stat_shows_the_size_of_what_the_user_may_list(ours):
    def usage(key=None):
        return admin(ours, "stat it/photos", key=key)[0]["Usage"]

    assert (usage()["size"], usage()["objectsCount"]) == (1000, 1)
    ours.policy("photos", PHOTOS)
    assert usage(ours.user("alice", "photos"))["size"] == 1000
    ours.policy("settings", PHOTOS | {"Action": ["s3:GetBucket*"]})
    assert "1000" not in json.dumps(admin(ours, "stat it/photos", key=ours.user("bob", "settings")))


def test_the_audit_log_has_changes_but_no_secrets(ours):
    key = ours.user("alice", "readonly")

    def audited():
        with open(os.path.join(ours.dir, "data", "data", "logs", "audit.log")) as f:
            return f.read()

    wait_until("the log has the change", lambda: "policies=readonly" in audited())
    assert "add-user accessKey=alice" in audited() and key["secret_key"] not in audited()


def refusal_of(s3):
    try:
        served(s3.list_buckets)
    except botocore.exceptions.ClientError as e:
        return e.response["Error"]["Code"]
    return None


@pytest.mark.long
def test_a_node_of_the_release_refuses_what_is_disabled(ours):
    mixed = LocalCluster("mc-admin")
    try:
        mixed.up(release.built(release.named("0a131fa")["commit"]))
        mixed.kill(1)
        mixed.start(1, covey=BINARY)
        mixed.wait_healthy()
        ours.key = json.loads(mixed.covey(1, "key", "create", "--name", "root", "--json").stdout)
        assert mixed.covey(1, "user", "policy", "put", "root", "covey-admin").returncode == 0
        ours.url = mixed.endpoint(1)
        user, account = ours.user("alice", "readwrite"), ours.service_account(ours.key["access_key"])
        at_old = [s3_client(mixed.endpoint(2), key) for key in (user, account)]
        assert [served(s3.list_buckets)["Buckets"] for s3 in at_old] == [[], []]
        did(ours, "user disable it alice")
        did(ours, f"accesskey disable it {account['access_key']}")
        for s3 in at_old:
            assert wait_until("the old node refuses", lambda s3=s3: refusal_of(s3)) in ("AccessDenied", "InvalidAccessKeyId")
    finally:
        mixed.down()

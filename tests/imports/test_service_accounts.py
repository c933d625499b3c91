"""A service account from MinIO ends when it would have ended there. What MinIO does not say never widens its rights."""
import datetime
import io
import json
import os
import subprocess
import urllib.error
import urllib.request
import zipfile

import boto3
import botocore.config
import pytest

from holdings import status_for
from local import TREE, wait_until
from old_stores import Minio, Minio2023
from proxy import Answer, Proxy, refusal

HOUR_S = 3600
ALLOW_ALL = [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]}]


@pytest.fixture
def older():
    with Minio2023() as store:
        yield store


@pytest.fixture(params=[Minio2023, Minio], ids=["2023-08", "newest"])
def release(request):
    with request.param() as store:
        yield store


def in_hours(hours):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=hours)).strftime("%Y-%m-%dT%H:%M:%SZ")


def accepted(cluster, keys, after_hours=0):
    """The names of the keys that may list buckets once the node's clock has moved on. A presigned URL outlasts that."""
    if after_hours:
        library = os.path.join(cluster.dir, "wrong_clock.so")
        subprocess.run(["cc", "-shared", "-fPIC", os.path.join(TREE, "tests", "operator", "wrong_clock.c"), "-o", library], check=True)
        cluster.kill(1)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("LD_PRELOAD", library)
            patch.setenv("WRONG_CLOCK_S", str(after_hours * HOUR_S))
            cluster.start(1)

    def status(key):
        s3 = boto3.client("s3", endpoint_url=cluster.endpoint(1), region_name="us-east-1", aws_access_key_id=key["access_key"],
                          aws_secret_access_key=key["secret_key"], config=botocore.config.Config(signature_version="s3v4"))
        url = s3.generate_presigned_url("list_buckets", ExpiresIn=100 * HOUR_S)
        try:
            return urllib.request.urlopen(url).status
        except urllib.error.HTTPError as error:
            return error.code == 403 and error.code

    return {name for name, key in keys.items() if wait_until("the node answers", lambda: status(key)) == 200}


def add_accounts(minio, parents):
    """Service accounts by name, which expire in 10 hours. MinIO takes them from an export, because mc needs a process for each."""
    path = minio.write("iam.zip", "")
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in {
            "users": {user: {"secretKey": "secret-of-user", "status": "enabled"} for user in parents.values()},
            "user_mappings": {user: {"version": 1, "policy": "readwrite"} for user in parents.values()},
            "svcaccts": {name: {"parent": user, "accessKey": name, "secretKey": "secret-of-account", "status": "on", "expiration": in_hours(10)}
                         for name, user in parents.items()},
        }.items():
            archive.writestr(f"iam-assets/{name}.json", json.dumps(content))
    minio.mc("admin", "cluster", "iam", "import", "old", path)
    return {name: {"access_key": name, "secret_key": "secret-of-account"} for name in parents}


def test_a_service_account_keeps_its_expiry(single, release):
    release.user("app", "readwrite")
    keys = {"lasting": release.service_account("app"), "edited": release.service_account("app"), "disabled": release.service_account("app"),
            "short": release.service_account("app", "--expiry", in_hours(10)), "long": release.service_account("app", "--expiry", in_hours(30)),
            "of root": release.service_account(release.key["access_key"], "--expiry", in_hours(10))}
    release.mc("admin", "user", "svcacct", "disable", "old", keys["disabled"]["access_key"])
    single.begin(release, "--fast")
    single.wait_for_names()
    release.mc("admin", "user", "svcacct", "edit", "old", keys["edited"]["access_key"], "--expiry", in_hours(10))
    single.switch()
    single.finish()
    assert accepted(single, keys, after_hours=9) == set(keys) - {"disabled"}
    assert accepted(single, keys, after_hours=11) == {"lasting", "long"}
    assert accepted(single, keys, after_hours=31) == {"lasting"}


@pytest.mark.long
@pytest.mark.parametrize("users, accounts", [(1, 300), (60, 60)])
def test_many_accounts_keep_their_expiry(single, older, users, accounts):
    """The list of 300 accounts is encrypted in two fragments. The questions about 60 users take longer than the start waits."""
    keys = add_accounts(older, {f"service-account-{n:03}": f"user{n % users}" for n in range(accounts)})
    keys = dict(list(keys.items())[::accounts // 10] + list(keys.items())[-1:])
    assert json.loads(single.begin(older, "--fast", "--json"))["users"]["service_accounts"] == accounts
    print(single.switch())
    single.finish()
    assert accepted(single, keys) == set(keys)
    assert accepted(single, keys, after_hours=11) == set()


def test_each_account_is_asked_for_if_the_list_does_not_tell(single, older):
    older.user("app", "readwrite")
    keys = {"lasting": older.service_account("app"), "short": older.service_account("app", "--expiry", in_hours(10))}
    with Proxy(older) as proxy:
        proxy.answer = lambda request: refusal(404, "NotFound") if request.key.endswith("list-service-accounts") else request.forward()
        single.begin(proxy, "--fast")
        single.switch()
        single.finish()
    assert accepted(single, keys) == set(keys)
    assert accepted(single, keys, after_hours=11) == {"lasting"}


@pytest.mark.parametrize("fault", ["refused", "damaged", "plain"])
def test_no_key_comes_while_minio_does_not_tell_its_expiry(single, older, fault):
    older.user("app", "readwrite")
    key = older.service_account("app", "--expiry", in_hours(10))

    def answer(request):
        got = request.forward()
        if "service-account" not in request.key:
            return got
        return {"refused": refusal(403, "AccessDenied"), "damaged": Answer(200, {}, got.body[:-1]), "plain": Answer(200, {}, b'{"parentUser":"app"}')}[fault]

    with Proxy(older) as proxy:
        proxy.answer = answer
        done = single.try_begin(proxy)
    assert done.returncode != 0 and f"expiration time of service account {key['access_key']}" in done.stderr and "--no-users" in done.stderr
    assert accepted(single, {"key": key}) == set() and single.progress() == {"phase": "none"}


def test_a_policy_without_a_version_allows_what_it_allowed(single, release):
    works = not isinstance(release, Minio2023)
    bucket = release.bucket()
    release.user("app", "readwrite")
    keys = [release.service_account("app", "--policy", release.write("policy.json", json.dumps({"Statement": ALLOW_ALL} | version)))
            for version in ({}, {"Version": "2012-10-17"})]
    assert ("has no Version" in single.begin(release, "--fast", "--no-way-back")) != works
    single.switch()
    for client in (release.client, single.s3_of):
        assert [status_for(client(key).put_object, Bucket=bucket, Key="k") for key in keys] == [200 if works else 403, 200]


def test_what_the_export_lacks_is_not_taken_as_the_wider_right(single, minio):
    changes = {
        "unchanged": {}, "empty status": {"status": ""}, "its user's group": {"groups": ["staff"]},
        "no status": {"status": ...}, "odd status": {"status": "paused"}, "no policy": {"sessionPolicy": ..., "claims": None},
        "lost policy": {"claims": {"sa-policy": "embedded-policy"}}, "role": {"claims": {"sa-policy": "inherited-policy", "roleArn": "arn:x"}},
        "another group": {"groups": ["strangers"]}, "no parent": {"parent": ...},
        "odd expiry": {"expiration": 1}, "expiry in a zone": {"expiration": in_hours(5).replace("Z", "+09:00")},
    }  # ... removes the field
    minio.user("app", "readwrite")
    keys = {name: minio.service_account("app") for name in changes} | {"member": minio.user("member")}
    minio.mc("admin", "group", "add", "old", "staff", "app")
    minio.mc("admin", "group", "add", "old", "unclear", "member")
    minio.mc("admin", "policy", "attach", "old", "readwrite", "--group", "unclear")

    def answer(request):
        got = request.forward()
        if not request.key.endswith("export-iam"):
            return got
        archive = zipfile.ZipFile(io.BytesIO(got.body))
        files = {name: json.loads(archive.read(name)) for name in archive.namelist()}
        del files["iam-assets/groups.json"]["unclear"]["status"]
        accounts = files["iam-assets/svcaccts.json"]
        for name, change in changes.items():
            access_key = keys[name]["access_key"]
            accounts[access_key] = {field: value for field, value in (accounts[access_key] | change).items() if value is not ...}
        with zipfile.ZipFile(changed := io.BytesIO(), "w") as archive:
            for name, content in files.items():
                archive.writestr(name, json.dumps(content))
        return Answer(200, {}, changed.getvalue())

    with Proxy(minio) as proxy:
        proxy.answer = answer
        said = single.begin(proxy, "--fast")
        single.switch()
    come = {"unchanged", "empty status", "its user's group"}
    assert accepted(single, keys) == come
    assert {name for name in changes if keys[name]["access_key"] not in said} == come

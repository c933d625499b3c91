"""An import with a temporary key from MinIO's STS."""
import os
import pathlib

import boto3
import pytest

from holdings import assert_same, current, holdings, status_for
from local import wait_until
from proxy import Proxy, refusal


def temporary_key(minio, user):
    sts = boto3.client("sts", endpoint_url=minio.url, region_name="us-east-1", aws_access_key_id=user["access_key"],
                       aws_secret_access_key=user["secret_key"])
    given = sts.assume_role(RoleArn="arn:aws:iam::0:role/ignored", RoleSessionName="import")["Credentials"]
    return {"access_key": given["AccessKeyId"], "secret_key": given["SecretAccessKey"], "token": given["SessionToken"]}


def set_key(cluster, key):
    return cluster.try_import("set", "--key", key["access_key"], "--session-token-stdin", stdin=f"\ufeff{key['secret_key']}\r\n {key['token']} \r\n")


@pytest.fixture
def key(minio):
    return temporary_key(minio, minio.user("mover", "consoleAdmin"))


@pytest.mark.parametrize("expired", [(400, "ExpiredToken"), (403, "InvalidAccessKeyId")], ids=["as AWS", "as MinIO"])
def test_an_expired_key_is_replaced_while_the_import_runs(single, minio, key, expired):
    """MinIO gives no key for less than 15 minutes, so the proxy ends it."""
    bucket = minio.bucket()
    for n in range(3):
        minio.s3.put_object(Bucket=bucket, Key=f"k{n}", Body=os.urandom(100_000))
    with Proxy(minio) as proxy:
        single.begin(proxy, "--no-users", "--owner", "main", "--fast", "--bandwidth", "64kbit",
                     "--session-token-file", minio.write("token", key["token"] + "\n"), key=key)
        single.switch()
        proxy.answer = lambda request: refusal(*expired) if request.headers["x-amz-security-token"] == key["token"] else request.forward()
        single.s3.put_object(Bucket=bucket, Key="new", Body=b"for the way back")
        single.imports("set", "--bandwidth", "unlimited")
        state = single.reach("the way back fails", lambda now: now["way_back"]["error"])
        for error in (state["way_back"]["error"], single.refusal_of("check")):
            assert expired[1] in error and "covey import set --key" in error
        assert (state["failed_bodies"], state["way_back"]["failed"]) == (0, 0)

        fresh = temporary_key(minio, minio.user("second", "readwrite"))
        assert set_key(single, fresh | {"token": key["token"]}).returncode != 0
        done = set_key(single, fresh)
        assert done.returncode == 0, done.stderr
        single.wait_for_bodies()
        wait_until("the way back has caught up", lambda: status_for(minio.s3.head_object, Bucket=bucket, Key="new") == 200)
        assert current(single.s3, bucket) == current(minio.s3, bucket)
        shown = done.stdout + single.imports("status", "--json") + single.link("status", "--json")
    stored = b"".join(path.read_bytes() for path in pathlib.Path(single.dir).rglob("*") if path.is_file() and path.stat().st_size < 200 << 20)
    for token in (key["token"], fresh["token"]):
        assert token not in shown and token.encode() not in stored


def test_the_token_in_the_environment_counts_only_for_its_key(single, minio, key, monkeypatch):
    bucket = minio.bucket()
    minio.s3.put_object(Bucket=bucket, Key="k", Body=os.urandom(1_000_000))
    monkeypatch.setenv("AWS_SESSION_TOKEN", key["token"])
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", key["access_key"])
    single.begin(minio, "--no-users", "--owner", "main", "--fast", key=key)
    single.wait_for_names()
    # The token in the environment belongs to another key, and the stored one goes with its key.
    done = single.try_import("set", "--key", minio.key["access_key"], stdin=minio.key["secret_key"])
    assert done.returncode == 0, done.stderr
    minio.mc("admin", "user", "remove", "old", "mover")
    minio.s3.put_object(Bucket=bucket, Key="late", Body=b"x")
    single.switch()
    single.finish()
    assert_same(holdings(single.s3, bucket), holdings(minio.s3, bucket))


def test_a_temporary_key_never_becomes_a_key_here(single, minio, key):
    token = ("--session-token-file", minio.write("token", key["token"]))
    for options, advice in ((token, "MINIO_ROOT_USER"), ((*token, "--no-users"), "--owner"), (("--no-users",), "session token"),
                            ((*token, "--session-token-stdin"), "cannot be used together"),
                            (("--session-token-file", minio.write("words", "export X=1")), "contain no spaces")):
        done = single.try_begin(minio, *options, key=key)
        assert done.returncode != 0 and advice in done.stderr and key["token"] not in done.stderr
    single.begin(minio, "--fast")
    assert "MINIO_ROOT_USER" in set_key(single, key).stderr
    single.switch()
    assert status_for(single.s3_of(key).list_buckets) == 403

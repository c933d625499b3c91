"""What is read from the old store, and when."""
import datetime
import json
import time

import pytest
from holdings import assert_same, holdings
from proxy import Proxy
from sites import set_tags


def record_reads(proxy, delay_s=0):
    """Returns the list that gets the key of each version that is read."""
    keys = []

    def answer(request):
        if request.reads_object():
            keys.append(request.key)
            time.sleep(delay_s)
        return request.forward()

    proxy.answer = answer
    return keys


def test_a_prepared_switch_reads_only_new_versions(single, minio):
    bucket = minio.bucket(versions=True)
    minio.s3.put_object(Bucket=bucket, Key="old", Body=b"x")
    with Proxy(minio) as proxy:
        single.begin(minio, "--fast", url=proxy.url, kind="s3")
        single.wait_for_names()
        assert "reads every version again first" in single.imports("status")
        assert "covey import prepare" in single.refusal_of("switch", "--prepared", "--yes")
        set_tags(minio.s3, bucket, "old", late="1")
        assert "covey import switch --prepared" in single.imports("prepare")
        read = record_reads(proxy)
        minio.s3.put_object(Bucket=bucket, Key="new", Body=b"y")
        single.switch("--prepared")
        assert set(read) == {"new"}
        assert_same(holdings(single.s3_of(minio.key), bucket), holdings(minio.s3, bucket))
        single.wait_for_bodies()
        done = single.try_import("finish", "--yes")
        assert done.returncode == 0 and "Hidden objects" in done.stderr


def test_the_reported_pause_includes_the_preparation(single, minio):
    minio.s3.put_object(Bucket=minio.bucket(), Key="k", Body=b"x")
    with Proxy(minio) as proxy:
        single.begin(minio, "--fast", url=proxy.url, kind="s3")
        single.wait_for_names()
        record_reads(proxy, delay_s=3)
        # The old store must also be quiet for 2 s.
        assert json.loads(single.switch("--json"))["paused_ms"] >= 5000


@pytest.mark.parametrize("detail", ["tags", "hold"])
def test_a_detail_that_changes_back_is_read_again(single, minio, detail):
    """Both listings show the same entry, but the version differs while the import reads it."""
    s3, bucket = minio.s3, minio.bucket(lock=True)
    until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
    for key in ("changes", "stays"):
        s3.put_object(Bucket=bucket, Key=key, Body=b"x", Tagging="a=OFF&b+c=d%2Fe", ChecksumAlgorithm="CRC32",
                      ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until, ObjectLockLegalHoldStatus="OFF")

    def change(value):
        if detail == "tags":
            set_tags(s3, bucket, "changes", a=value)
        else:
            s3.put_object_legal_hold(Bucket=bucket, Key="changes", LegalHold={"Status": value})

    def answer(request):
        if request.key != "changes":
            return request.forward()
        change("ON")
        got = request.forward()
        change("OFF")
        return got

    change("OFF")
    with Proxy(minio) as proxy:
        proxy.answer = answer
        single.begin(minio, "--fast", url=proxy.url)
        single.wait_for_names()
        read = record_reads(proxy)
        single.switch()
        assert_same(holdings(single.s3_of(minio.key), bucket), holdings(s3, bucket))
        assert "changes" in read and "stays" not in read
        single.wait_for_bodies()
        assert "Hidden objects" in single.try_import("finish", "--yes").stderr
